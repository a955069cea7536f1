public import HTTP
public import Reactor
public import TLS

/// The options of an HTTP client.
public struct HTTPClientOptions: Sendable {
    public var limits = HTTPLimits()
    public var connectTimeoutMilliseconds: UInt64 = 1_000
    /// The maximum number of unanswered requests; beyond it sending fails with `.overloaded`.
    public var maxRequests = 1024
    /// The maximum size of these requests, in bytes.
    public var maxBytes = 64 << 20
    /// The maximum number of requests sent and not answered. Others wait, and fail with `.notSent` if the connection is lost.
    public var maxInFlight = 128
    /// The pause after the first failure to connect; it doubles with each further one.
    public var backoffMinMilliseconds: UInt64 = 50
    public var backoffMaxMilliseconds: UInt64 = 2_000
    /// The time for which sent bytes may stay unacknowledged (`TCP_USER_TIMEOUT`); nil for the system's default.
    public var userTimeoutMilliseconds: UInt32?
    /// Header fields of every request.
    public var headers: [HTTPHeader] = []
    /// Nil for plain HTTP.
    public var tls: ClientTLS?

    public init() {}
}

/// The TLS of a client.
public struct ClientTLS: Sendable {
    public let context: TLSContext
    /// The host name or IP address that the server's certificate must have; nil checks only its authority.
    public let serverName: String?
    /// True to connect without TLS after a handshake has failed, and with it again after that.
    public let mayFallBack: Bool

    public init(_ context: TLSContext, serverName: String?, mayFallBack: Bool = false) {
        self.context = context
        self.serverName = serverName
        self.mayFallBack = mayFallBack
    }
}

/// The reason why a request has no response. It tells whether the server may have acted on the request.
public enum HTTPClientError: Error, CustomStringConvertible {
    /// Too many requests are queued. Never sent.
    case overloaded
    /// The server's port is closed. Never sent.
    case refused(ReactorError)
    /// Never written to a connection: safe to retry.
    case notSent(String)
    /// Sent, then the connection was lost: the outcome is unknown.
    case lost(String)
    /// No response in time. If the request was sent, the outcome is unknown.
    case timedOut(wasSent: Bool)
    /// Sent, but the response is not valid HTTP: the outcome is unknown.
    case malformed(HTTPParseError)

    /// True if the server may have acted on the request.
    public var mayHaveBeenReceived: Bool {
        switch self {
        case .overloaded, .refused, .notSent, .timedOut(wasSent: false): false
        case .lost, .malformed, .timedOut(wasSent: true): true
        }
    }

    /// The cause alone, without what it means for the request.
    var reason: String {
        switch self {
        case .notSent(let reason), .lost(let reason): reason
        default: description
        }
    }

    public var description: String {
        switch self {
        case .overloaded: "too many requests are queued for this server"
        case .refused(let error): "\(error)"
        case .notSent(let reason): "not sent: \(reason)"
        case .lost(let reason): "sent, but the connection was lost: \(reason)"
        case .timedOut(wasSent: true): "sent, but no response arrived in time"
        case .timedOut(wasSent: false): "not sent in time"
        case .malformed(let error): "the response is not HTTP: \(error.message)"
        }
    }
}

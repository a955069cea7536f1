public import HTTP
public import Reactor

/// The options of an HTTP server.
public struct HTTPServerOptions {
    public var limits = HTTPLimits()
    public var timeouts = ServerTimeouts()
    /// Added to every response, also to the rejection of a connection or of a malformed request.
    public var responseHeaders: [HTTPHeader] = []
    /// The maximum number of connections; further ones get 503 `overloaded` and are closed.
    public var maxConnections = 4096
    /// Appended to the message for a connection beyond the limit.
    public var connectionLimitAdvice: String = ""
    /// The maximum number of further connections that are closing, after a 503 or their last response. Beyond both limits connections are
    /// closed without a response, to save descriptors.
    public var maxLingering = 256
    /// Decides from a request's head how to receive it; nil applies `limits` alone.
    public var policy: ((HTTPRequest, HTTPClientIdentity) -> RequestPolicy)?
    /// Decides from its address whether a connection is served; returns the response to one that is not.
    public var admission: ((SocketAddress?) -> HTTPResponse?)?
    /// The maximum number of connections of one IP address; further ones get 503 `overloaded`.
    public var maxConnectionsPerAddress = Int.max
    /// True if an idle connection without a certificate and a `ResponseHandle.connectionTag` closes when a new one has no room.
    public var prefersKnownClients = false
    /// True if connections that begin with HTTP/2's preface are served. `maxConnections` also limits their open requests.
    public var servesHTTP2: Bool = false
    /// Takes some streams of these connections in place of the handler.
    public var http2Service: HTTP2Service?
    /// The size of the whole bodies of all open HTTP/2 requests beyond which further ones get 503 `overloaded`.
    public var multiplexedBodyBytes: Int = 256 << 20
    /// The most HTTP/1.1 connections that hold a request body of more than 3 MiB; further ones wait.
    public var maxLargeBodies: Int = .max
    /// The size of the parts that HTTP/2 clients have sent before they were asked for, beyond which their connections are not read.
    public var readAheadBytes: Int = 64 << 20
    /// The treatment of clients without TLS, if the server has it.
    public var plainText = PlainTextPolicy.accept
    /// True if the TLS handshakes and large responses of this server come before those of others.
    public var isUrgent = false
    /// The time within which a TLS handshake must be complete.
    public var handshakeMilliseconds: UInt64 = 10_000
    /// Makes the response to a request that cannot be parsed, from the error and the request's head if that was parsed; nil sends the
    /// error's own response.
    public var refusal: ((HTTPParseError, HTTPRequest?, HTTPClientIdentity) -> HTTPResponse)?
    /// The size of each pool of the server's `ResponseBudget`.
    public var responsePoolBytes: Int = 128 << 20
    /// The number of bytes waiting for a client at which its stream stops being writable.
    public var streamBytes = 128 << 10
    /// The same for a stream that stays open. The kernel keeps `streamBytes` more for it.
    public var liveStreamBytes = 16 << 10
    /// The interval at which deadlines are checked.
    public var sweepMilliseconds: UInt64 = 500
    /// The time for which input is read and ignored after the last response. Closing with unread input would reset the connection, and the client
    /// might lose the response (RFC 9112, section 9.6).
    public var lingerMilliseconds: UInt64 = 1_000
    /// The time after which a connection is reset if its client accepts no data.
    public var writeStallMilliseconds: UInt64 = 30_000
    /// The same while another response waits for the connection's share of the budget.
    public var contendedStallMilliseconds: UInt64 = 2_000

    public init() {}
}

import Bytes

/// A request to send. The encoder adds `Host`, `Content-Length` and `Connection`.
public struct HTTPClientRequest: Sendable {
    /// The way in which the body is sent.
    public enum Framing: Sendable {
        /// As `body`, with the head.
        case whole
        /// In parts, of so many bytes together, or of an unknown number.
        case parts(length: Int)
        case chunked
    }

    public var framing = Framing.whole
    public var method: HTTPMethod
    /// The target in origin form: a percent-encoded path that starts with `/`, and an optional query.
    public var target: String
    public var headers: [HTTPHeader]
    public var body: [UInt8]

    public init(_ method: HTTPMethod, _ target: String, headers: [HTTPHeader] = [], body: [UInt8] = []) {
        invariant(method != .other && method != .connect, "a client sends methods that it knows")
        assert(
            target.utf8.first == UInt8(ascii: "/") && target.allBytes(satisfy: ASCII.isVisible),
            "\(target) is not a target in origin form"
        )
        self.method = method
        self.target = target
        self.headers = headers
        self.body = body
    }
}

/// A received response.
public struct HTTPClientResponse: Sendable {
    public let status: HTTPStatus
    public let headers: HTTPHeaders
    public internal(set) var body: [UInt8] = []
    /// True if the server keeps the connection open.
    public internal(set) var keepAlive: Bool
}

/// A received request, with its whole body unless that comes in parts.
public struct HTTPRequest: Sendable {
    public let method: HTTPMethod
    public let version: HTTPVersion
    public let headers: HTTPHeaders
    /// The body without its chunked coding; trailers are dropped.
    public internal(set) var body: [UInt8] = []
    /// True if the client keeps the connection open after the response (RFC 9112, section 9.3).
    public let keepAlive: Bool
    /// True if `body` is empty, and the handler reads it: see ``RequestPolicy/takesParts``.
    public internal(set) var comesInParts = false
    /// The number of the route that handles the request, from `RequestPolicy.route`; nil if there is none.
    public internal(set) var route: Int?
    /// True if the response may be a stream; see `RequestPolicy`.
    var mayStream = false
    /// See ``RequestPolicy/responseHeaders``.
    public internal(set) var responseHeaders: [HTTPHeader] = []

    let methodRange: Range<Int>
    let pathRange: Range<Int>
    /// Without the question mark; nil if the target has none.
    let queryRange: Range<Int>?
    /// The authority of an absolute-form target, else the value of `Host`; nil if an HTTP/1.0 request has neither.
    let authorityRange: Range<Int>?

    /// The method as sent, also for `.other`.
    public var methodText: String { String(decoding: headers.bytes[methodRange], as: UTF8.self) }

    /// The path of the target, still percent-encoded: visible ASCII that starts with `/`, or `*`.
    public var path: ArraySlice<UInt8> { headers.bytes[pathRange] }

    /// The part after the first `?`, still percent-encoded; nil if there is none.
    public var query: ArraySlice<UInt8>? { queryRange.map { headers.bytes[$0] } }

    /// The `host` or `host:port` that the request is for. The authority of an absolute-form target takes precedence over `Host` (RFC 9112,
    /// section 3.2.2).
    public var authority: ArraySlice<UInt8>? { authorityRange.map { headers.bytes[$0] } }

    /// The length of the body in bytes; nil if it is chunked, or there is none.
    public var contentLength: UInt64? { headers.first("content-length").flatMap { UInt64($0) } }

    /// True if the path is `text`. Allocates nothing.
    public func pathIs(_ text: String) -> Bool { headers.bytes.equals(text, in: pathRange) }
}

/// The versions on a request line; any other is rejected with 505. A request of HTTP/2 is translated to HTTP/1.1.
public enum HTTPVersion: Sendable, Hashable {
    case http10, http11
}

/// A request method (RFC 9110, section 9).
public enum HTTPMethod: Int, CaseIterable, Sendable {
    case get, head, post, put, delete, patch, options, trace, connect
    /// Any other valid token; its text is `HTTPRequest.methodText`.
    case other

    /// Methods are case-sensitive: `get` is `.other`.
    init(_ bytes: [UInt8], in range: Range<Int>) {
        for method in HTTPMethod.known where bytes.equals(method.name, in: range) {
            self = method
            return
        }
        self = .other
    }

    /// True for methods that only read (RFC 9110, section 9.2.1).
    public var isSafe: Bool {
        switch self {
        case .get, .head, .options, .trace: true
        case .post, .put, .delete, .patch, .connect, .other: false
        }
    }

    /// The token as it stands on the request line; empty for `.other`.
    public var name: String {
        switch self {
        case .get: "GET"
        case .head: "HEAD"
        case .post: "POST"
        case .put: "PUT"
        case .delete: "DELETE"
        case .patch: "PATCH"
        case .options: "OPTIONS"
        case .trace: "TRACE"
        case .connect: "CONNECT"
        case .other: ""
        }
    }

    /// In order of frequency, since the look-up is linear.
    private static let known: [HTTPMethod] = [.get, .put, .post, .delete, .head, .patch, .options, .trace, .connect]
}

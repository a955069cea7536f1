import Bytes

/// A response to send. The encoder adds `Content-Length` and `Connection`; they must not be in `headers`.
public struct HTTPResponse: Sendable {
    private enum Content {
        case ready([UInt8])
        case late(@Sendable () -> [UInt8], byteCount: Int)
        case pieces([[UInt8]])
    }

    public var status: HTTPStatus
    /// The `Content-Type`; nil leaves the header out.
    public var contentType: String?
    public var headers: [HTTPHeader]
    /// True if the server closes a connection of HTTP/1 after this response.
    public var closesConnection = false
    private let content: Content

    /// The body. One given by `json(_:late:byteCount:)` is made again at each access.
    public var body: [UInt8] {
        switch content {
        case .ready(let bytes): bytes
        case .late(let make, _): make()
        case .pieces(let pieces): Array(pieces.joined())
        }
    }

    /// The length of the body; an estimate while it is not made.
    public var bodyByteCount: Int {
        switch content {
        case .ready(let bytes): bytes.count
        case .late(_, let byteCount): byteCount
        case .pieces(let pieces): pieces.byteCount
        }
    }

    /// True if the body has yet to be made.
    public var isLate: Bool { if case .late = content { true } else { false } }

    /// The body, if it is kept in pieces.
    public var pieces: [[UInt8]]? { if case .pieces(let pieces) = content { pieces } else { nil } }

    /// This response with its body made and cut into pieces, which are sent and freed one by one.
    public func inPieces() -> HTTPResponse {
        var response: HTTPResponse = HTTPResponse(status, contentType, headers, .pieces([[UInt8]](cutting: body)))
        response.closesConnection = closesConnection
        return response
    }

    /// A response whose body is JSON text in pieces.
    public static func json(_ status: HTTPStatus, pieces: [[UInt8]]) -> HTTPResponse {
        HTTPResponse(status, "application/json", [], .pieces(pieces))
    }

    public init(
        _ status: HTTPStatus, contentType: String? = nil, headers: [HTTPHeader] = [], body: [UInt8] = []
    ) {
        self.init(status, contentType, headers, .ready(body))
    }

    private init(_ status: HTTPStatus, _ contentType: String?, _ headers: [HTTPHeader], _ content: Content) {
        assert(contentType?.allBytes(satisfy: ASCII.isFieldContent) ?? true, "a content type is the program's own")
        self.status = status
        self.contentType = contentType
        self.headers = headers
        self.content = content
    }

    /// A response whose body is JSON text.
    public static func json(_ status: HTTPStatus, _ body: [UInt8], headers: [HTTPHeader] = []) -> HTTPResponse {
        HTTPResponse(status, contentType: "application/json", headers: headers, body: body)
    }

    /// A response whose JSON text is made when it is encoded. Until then only the values that `body` captures take memory.
    /// - Parameter byteCount: about the length of the text.
    public static func json(
        _ status: HTTPStatus, late body: @escaping @Sendable () -> [UInt8], byteCount: Int
    ) -> HTTPResponse {
        HTTPResponse(status, "application/json", [], .late(body, byteCount: byteCount))
    }

    /// An error response with the body `{"error": message, "code": code}`, and with `Retry-After` if a retry makes sense.
    public static func error(
        _ status: HTTPStatus, code: String, message: String, fields: [ErrorField] = [], retryAfterSeconds: Int? = nil
    ) -> HTTPResponse {
        var body = JSONWriter(reserving: message.utf8.count + code.utf8.count + 32)
        body.beginObject()
        body.key("error")
        body.value(message)
        body.key("code")
        body.value(code)
        for field in fields { field.write(to: &body) }
        body.endObject()
        let headers = retryAfterSeconds.map { [HTTPHeader("Retry-After", String($0))] } ?? []
        return .json(status, body.bytes, headers: headers)
    }
}

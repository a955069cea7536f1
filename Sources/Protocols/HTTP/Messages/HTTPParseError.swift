/// The reason why a message is refused. A connection of HTTP/1 must close, since the start of the next message is unknown.
public struct HTTPParseError: Error, Sendable, Hashable, CustomStringConvertible {
    /// The status of a server's error response.
    public let status: HTTPStatus
    public let message: String
    /// The `code` of the error body.
    public let code: String
    /// Further header fields of the error response.
    public let headers: [HTTPHeader]
    /// Further members of the error body.
    public var fields: [ErrorField] = []

    init(_ status: HTTPStatus, _ message: String) {
        self.init(status, code: HTTPParseError.code(of: status), message, headers: [])
    }

    public init(_ status: HTTPStatus, code: String, _ message: String, headers: [HTTPHeader]) {
        self.status = status
        self.code = code
        self.message = message
        self.headers = headers
    }

    static func badRequest(_ message: String) -> HTTPParseError { HTTPParseError(.badRequest, message) }

    /// - Parameter part: "header" or "body".
    public static func timeout(of part: String) -> HTTPParseError {
        HTTPParseError(.requestTimeout, "the request's \(part) did not arrive in time")
    }

    private static func code(of status: HTTPStatus) -> String {
        switch status {
        case .requestTimeout: "request_timeout"
        case .contentTooLarge: "too_large"
        case .uriTooLong: "uri_too_long"
        case .expectationFailed: "expectation_failed"
        case .headerFieldsTooLarge: "headers_too_large"
        case .notImplemented: "not_implemented"
        case .versionNotSupported: "version_not_supported"
        default: "bad_request"
        }
    }

    /// The error response of a server.
    public var response: HTTPResponse {
        var response = HTTPResponse.error(status, code: code, message: message, fields: fields)
        response.headers += headers
        response.closesConnection = true
        return response
    }

    public var description: String { "\(status.code) \(message)" }
}

public import HTTP

/// An error response to a request that has changed nothing.
public struct APIError: Error {
    public let response: HTTPResponse
    /// The code and the message in the response body; nil if it is not of that form.
    public let reason: (code: String, message: String)?
    private var fields: [ErrorField] = []

    public init(
        _ status: HTTPStatus, _ code: String, _ message: String, _ headers: [HTTPHeader] = [], fields: [ErrorField] = []
    ) {
        var response = HTTPResponse.error(status, code: code, message: message, fields: fields)
        response.headers += headers
        self.response = response
        reason = (code, message)
        self.fields = fields
    }

    public init(_ response: HTTPResponse) {
        self.response = response
        reason = nil
    }

    public static func badRequest(_ code: String, _ message: String) -> APIError {
        APIError(.badRequest, code, message)
    }

    /// - Parameter allowed: the methods of the path, in the format of the `Allow` header.
    public static func methodNotAllowed(_ allowed: String) -> APIError {
        APIError(
            .methodNotAllowed, "method_not_allowed", "this path allows only \(allowed)", [HTTPHeader("Allow", allowed)])
    }

    /// - Parameters:
    ///   - limit: in bytes.
    ///   - option: the node's option that sets it.
    static func tooLarge(code: String, _ message: String, limit: some BinaryInteger, option: String? = nil) -> APIError
    {
        APIError(.contentTooLarge, code, message, fields: [.limit(UInt64(limit), option: option)])
    }

    public static func overloaded(_ reason: String) -> APIError { .unavailable(reason, "overloaded") }

    public static func unavailable(_ reason: String, _ code: String = "unavailable") -> APIError {
        APIError(.serviceUnavailable, code, reason, [HTTPHeader("Retry-After", "1")])
    }

    /// The same error for a request whose body is not received.
    public var parseError: HTTPParseError {
        var error: HTTPParseError = HTTPParseError(
            response.status, code: reason?.code ?? "", reason?.message ?? "", headers: response.headers)
        error.fields = fields
        return error
    }

    /// The result of `read`.
    /// - Throws: 400 with `code` if `read` fails; its message is `introduction` and the failure.
    static func unlessRead<Value>(
        _ code: String, _ introduction: @autoclosure () -> String = "", _ read: () throws -> Value
    ) throws(APIError) -> Value {
        do {
            return try read()
        } catch {
            throw .badRequest(code, "\(introduction())\(error)")
        }
    }
}

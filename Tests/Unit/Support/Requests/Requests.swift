public import API
public import Bytes
public import HTTP

/// The request that a parser makes of these lines.
/// - Parameters:
///   - line: a method and a target.
///   - routes: give the request its route.
public func request(
    _ line: String, _ fields: [String] = [], host: String = "node1:8080", body: [UInt8] = [], to routes: Routes? = nil
) throws -> HTTPRequest {
    let head = ["\(line) HTTP/1.1", "Host: \(host)", "Content-Length: \(body.count)"] + fields + ["", ""]
    let bytes = Array(head.joined(separator: "\r\n").utf8) + body
    var parser = RequestParser { request in
        var policy = routes?.policy(for: request) ?? RequestPolicy(bodyBytes: 0)
        // The routes themselves say what is too large.
        policy.bodyBytes = .max
        return policy
    }
    var offset = 0
    guard case .request(let request)? = try parser.next(bytes.span, from: &offset), offset == bytes.count else {
        throw NoRequest(text: head.joined(separator: "|"))
    }
    return request
}

extension Routes {
    /// Finds the route of a request that anybody sends.
    public func admit(_ request: HTTPRequest) throws(APIError) -> (Route, APIRequest) {
        try admit(request, by: .anybody, clock: { 0 })
    }
}

/// The bytes of a test that should be a request, but are none.
public struct NoRequest: Error {
    public let text: String

    public init(text: String) { self.text = text }
}

/// A request that should be refused was not.
public struct NoRefusal: Error {}

/// The answer with which `body` is refused.
public func refusal(of body: () throws -> Void) throws -> HTTPResponse {
    do {
        try body()
    } catch let error as APIError {
        return error.response
    }
    throw NoRefusal()
}

extension HTTPResponse {
    /// The values of all headers called `name`.
    public func values(_ name: String) -> [String] {
        headers.filter { $0.name.lowercased() == name.lowercased() }.map(\.value)
    }

    /// The body as JSON.
    /// - Throws: when its type does not say so.
    public func json() throws -> JSONValue {
        guard contentType == "application/json" else {
            throw NoRequest(text: "a body of type \(contentType ?? "none")")
        }
        return try JSONParser.parse(body)
    }

    /// The code of a body `{"error": …, "code": …}`; `nil` when it has another shape or tells nothing.
    public func errorCode() throws -> String? {
        let object = try json().object
        guard let names = object?.members.map(\.key), names.starts(with: ["error", "code"]),
            names.dropFirst(2).allSatisfy(["limit", "option", "resource", "port"].contains),
            object?["error"]?.string?.isEmpty == false
        else {
            return nil
        }
        return object?["code"]?.string
    }

    public var text: String { String(decoding: body, as: UTF8.self) }
}

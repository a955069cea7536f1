import ArgumentParser
import Bytes
import HTTP

extension HTTPClientRequest {
    /// A request with a JSON body.
    static func json(_ method: HTTPMethod, _ target: String, _ body: [UInt8], headers: [HTTPHeader] = []) -> Self {
        HTTPClientRequest(
            method, target, headers: headers + [HTTPHeader("Content-Type", "application/json")], body: body)
    }

    /// A request to the cluster port, whose body is a JSON object.
    static func administration(_ path: String, _ members: KeyValuePairs<String, JSONValue>) -> Self {
        let object = JSONObject(members.map { JSONObject.Member(key: $0.key, value: $0.value) })
        return .json(.post, path, JSONValue.object(object).encoded)
    }
}

/// The paths of the API.
enum APIPath {
    static func key(_ key: String) -> String { "/v1/kv/" + RequestTarget.percentEncoded(key.utf8) }
    static func heap(_ name: String) -> String { "/v1/heaps/" + RequestTarget.percentEncoded(name.utf8) }
    static func session(_ name: String) -> String { "/v1/sessions/" + RequestTarget.percentEncoded(name.utf8) }
}

/// The header `Idempotency-Key`, which is the same for all attempts of a write.
enum IdempotencyHeader {
    static func make(_ given: String?) -> HTTPHeader { HTTPHeader("Idempotency-Key", given ?? random()) }

    /// True for a valid key: 1 to 255 visible ASCII characters.
    static func isValid(_ text: String) -> Bool {
        (1...255).contains(text.utf8.count) && text.utf8.allSatisfy { (0x21...0x7E).contains($0) }
    }

    private static func random() -> String {
        var system = SystemRandomNumberGenerator()
        return Hex.encode(system.next() as UInt64) + Hex.encode(system.next() as UInt64)
    }
}

/// An error response of a node: `{"error": "...", "code": "..."}`.
struct ServerError {
    let status: HTTPStatus
    let code: String
    let message: String
    /// True if the request may have taken effect: after a node's 504, or a proxy's error in place of the response.
    let isOutcomeUnknown: Bool

    init(_ response: HTTPClientResponse) {
        self.init(response.status, body: response.body)
    }

    init(_ status: HTTPStatus, body: [UInt8]) {
        self.status = status
        let document = JSONObject(reading: body)
        isOutcomeUnknown =
            status.isGatewayError
            || status.hundreds == 5 && status != .serviceUnavailable && document?["code"]?.string == nil
        code = document?["code"]?.string ?? "\(status.code)"
        message = document?["error"]?.string ?? ServerError.plainText(body) ?? "\(status.code) \(status.reason)"
    }

    /// The first line of an answer that is neither JSON nor a page, such as that of a TLS port to a request without TLS.
    private static func plainText(_ body: [UInt8]) -> String? {
        guard let line = body.split(separator: UInt8(ascii: "\n")).first, line.first != UInt8(ascii: "<") else {
            return nil
        }
        return ShownText.shown(line.filter { $0 != UInt8(ascii: "\r") }, limit: 256)
    }

    /// True if another node, or this one later, may answer otherwise: there is no leader, or too much to do.
    var isTemporary: Bool { status == .serviceUnavailable && code != "not_found" }

    /// True if it is about the token.
    var isDenial: Bool { failure.status == ToolExit.accessDenied }

    /// The error of the command.
    var failure: ToolFailure {
        let exit: ExitCode =
            switch status {
            case .preconditionFailed: ToolExit.compareFailed
            case .serviceUnavailable where isTemporary: ToolExit.unavailable
            case _ where isOutcomeUnknown: ToolExit.outcomeUnknown
            case HTTPStatus(401), .forbidden: ToolExit.accessDenied
            default: .failure
            }
        return ToolFailure(message, exit)
    }
}

extension HTTPStatus {
    fileprivate var isGatewayError: Bool { code == 502 || self == .gatewayTimeout }
}

extension HTTPClientResponse {
    /// See ``ServerError/isOutcomeUnknown``.
    var isOutcomeUnknown: Bool { status.hundreds == 5 && ServerError(self).isOutcomeUnknown }

    /// The JSON object in a successful response.
    /// - Throws: the server's error, or that the response is malformed.
    func document() throws(ToolFailure) -> JSONObject {
        guard status.hundreds == 2 else { throw ServerError(self).failure }
        do {
            if let object = try JSONParser.parse(body).object { return object }
        } catch {
            throw ToolFailure("the response is not valid JSON (\(error)): check that the endpoint is a raftd port")
        }
        throw ToolFailure("the response is not a JSON object: check that the endpoint is a raftd port")
    }
}

public import Bytes
public import HTTP

/// A JSON-RPC 2.0 message with MCP's restrictions: ids are strings or integers, parameters are objects.
public enum RPCMessage: Sendable {
    case request(RPCRequest)
    case notification(method: String, params: JSONObject)
    /// A client's response. This server sends no requests.
    case response

    /// - Throws: the error for a malformed message, with its id if that is readable.
    public init(_ value: JSONValue) throws(RPCFailure) {
        guard let object = value.object else {
            throw RPCFailure(id: nil, .invalidRequest("a message must be a JSON object"))
        }
        let id = object["id"].flatMap(RPCID.init)
        guard object["jsonrpc"]?.string == "2.0" else {
            throw RPCFailure(id: id, .invalidRequest("`jsonrpc` must be \"2.0\""))
        }
        if object.given("method") == nil, object.given("result") ?? object.given("error") != nil {
            self = .response
            return
        }
        guard let method = object["method"]?.string else {
            throw RPCFailure(id: id, .invalidRequest("`method` must be a string"))
        }
        let params = object.given("params") ?? .object(JSONObject())
        // Some clients send a notification with the id `null`.
        let isNotification = object.given("id") == nil && (object["id"] == nil || method.hasPrefix("notifications/"))
        guard !isNotification else {
            self = .notification(method: method, params: params.object ?? JSONObject())
            return
        }
        guard let id else {
            throw RPCFailure(
                id: nil,
                .invalidRequest("`id` must be a string of at most \(RPCID.maximumCount) bytes, or a whole number"))
        }
        guard let params = params.object else {
            throw RPCFailure(id: id, .invalidRequest("`params` must be an object"))
        }
        self = .request(RPCRequest(id: id, method: method, params: params))
    }

    /// `nil` for a message that is not a request.
    var request: RPCRequest? {
        guard case .request(let request) = self else { return nil }
        return request
    }
}

extension JSONObject {
    /// The value of `key`; `nil` also for `null`, which many clients send for absent members.
    func given(_ key: String) -> JSONValue? {
        guard let value = self[key], !value.isNull else { return nil }
        return value
    }
}

public struct RPCRequest: Sendable {
    public let id: RPCID
    public let method: String
    public let params: JSONObject

    public init(id: RPCID, method: String, params: JSONObject) {
        self.id = id
        self.method = method
        self.params = params
    }

    /// True for the request that begins a session (MCP 2025-11-25, "Lifecycle").
    public var isInitialize: Bool { method == "initialize" }

    /// `params._meta`; empty if absent.
    public var meta: JSONObject { params["_meta"]?.object ?? JSONObject() }
}

/// The id of a request. Its JSON type is kept: `1` is not `"1"`.
public struct RPCID: Sendable, Equatable {
    public let value: JSONValue

    /// The maximum length of a string id, in bytes.
    public static let maximumCount = 1024

    public init?(_ value: JSONValue) {
        switch value {
        case .string(let text) where text.utf8.count > RPCID.maximumCount: return nil
        case .string, .integer, .unsigned: self.value = value
        // Some languages write integers as `1.0`.
        case .number, .decimal:
            guard let number = value.double, number == number.rounded() else { return nil }
            self.value = value
        default: return nil
        }
    }
}

/// A JSON-RPC error (JSON-RPC 2.0, section 5.1).
public struct RPCError: Error, Sendable, Equatable {
    public let code: Int64
    public let message: String
    public let data: JSONValue?

    public init(_ code: Int64, _ message: String, data: JSONValue? = nil) {
        self.code = code
        self.message = message
        self.data = data
    }

    public static func parseError(_ message: String) -> RPCError { RPCError(-32700, message) }
    public static func invalidRequest(_ message: String) -> RPCError { RPCError(-32600, message) }
    public static func methodNotFound(_ method: String) -> RPCError {
        RPCError(-32601, "the method `\(method.prefix(100))` does not exist")
    }
    public static func invalidParams(_ message: String) -> RPCError { RPCError(-32602, message) }
    public static func headerMismatch(_ message: String) -> RPCError { RPCError(-32020, message) }

    /// The session has ended or never existed; the client must initialize again.
    public static let noSuchSession = RPCError(
        -32600, "the session does not exist or has expired: start a new one with initialize",
        data: ["code": "session_not_found"])

    /// The request was executed, but its response exceeds the size limit.
    public static func answerTooLong(_ count: Int) -> RPCError {
        RPCError(
            -32603,
            "the response has \(count) bytes, which exceeds the limit for one message: request less, or send the request on its own over Streamable HTTP",
            data: ["code": "answer_too_long"])
    }

    static let foreignCursor = invalidParams("`cursor` was not issued by this server")

    /// The replica's answer does not fit the request, which is a bug in this program.
    public static let unrelatedAnswer = RPCError(-32603, "the request produced an unexpected result")

    // Revision 2026-07-28 keeps -32768 to -32000 for itself and JSON-RPC, so errors of this server have other codes there: the HTTP status
    // that says the same, times -100.

    /// The cluster could not execute the request; `data.code` has the reason.
    /// - Parameter status: the HTTP status that says the same.
    public static func unavailable(
        _ message: String, code: String, status: HTTPStatus = .serviceUnavailable, _ revision: ProtocolRevision
    ) -> RPCError {
        RPCError(revision.hasHandshake ? -32010 : -100 * Int64(status.code), message, data: ["code": .string(code)])
    }

    /// The sender's token does not allow the request. The HTTP status is 200: 403 would make clients ask for more rights by OAuth.
    public static func forbidden(_ message: String, _ revision: ProtocolRevision) -> RPCError {
        RPCError(revision.hasHandshake ? -32011 : -40300, message, data: ["code": "forbidden"])
    }

    public static func unsupportedVersion(_ requested: String) -> RPCError {
        let supported = ProtocolRevision.allCases.reversed().map { JSONValue.string($0.rawValue) }
        return RPCError(
            -32022, "unsupported protocol version",
            data: ["supported": .array(supported), "requested": .string(requested)])
    }

    /// An unknown resource. Revisions with a handshake have an error code of their own for it.
    public static func resourceNotFound(_ uri: String, _ revision: ProtocolRevision) -> RPCError {
        RPCError(
            revision.hasHandshake ? -32002 : -32602, "resource not found",
            data: ["uri": .string(String(uri.prefix(4096)))])
    }

    /// The HTTP status of a response that consists of this error.
    /// - Parameter revision: `nil` if it is unknown.
    func httpStatus(_ revision: ProtocolRevision?) -> HTTPStatus {
        switch code {
        case _ where self == .noSuchSession: .notFound
        case -32700, -32600: .badRequest
        case -32602, -32020, -32021, -32022: revision?.hasHandshake == true ? .ok : .badRequest
        case -32601: revision?.hasHandshake == true ? .ok : .notFound
        case -50300: .serviceUnavailable
        case -50700: .insufficientStorage
        default: .ok
        }
    }
}

/// An error with the id of its request.
public struct RPCFailure: Error, Sendable {
    /// `nil` if the id is unknown; the response then has `null`.
    public let id: RPCID?
    public let error: RPCError

    public init(id: RPCID?, _ error: RPCError) {
        self.id = id
        self.error = error
    }
}

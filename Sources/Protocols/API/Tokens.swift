import Bytes
import HTTP
import Raft
import ReplicaTypes
import StateMachine

/// `/v1/tokens`: the access tokens. The client makes a token's secret and sends only its SHA-256, so that a repeated request does no harm.
enum Tokens {
    private static let members = ["name", "id", "sha256", "read", "write", "admin", "expires_in"]
    /// The time for which a replaced secret works on, in seconds, unless the request says.
    private static let standardOverlap: UInt64 = 3600
    /// The longest time that a request may name, in seconds: a hundred years.
    private static let maximumSeconds: UInt64 = 100 * 366 * 86_400

    // MARK: Requests

    static func list(_: APIRequest) throws(APIError) -> APICall {
        APICall(.read(.tokens, .linearizable)) { answer in
            guard case .tokens(let tokens, let isClosed) = answer else { return answer.refusal }
            return .object(reserving: 64 + 512 * tokens.count) { json in
                json.pair("closed", isClosed)
                json.list("tokens", tokens, write)
            }
        }
    }

    static func create(_ request: APIRequest) throws(APIError) -> APICall {
        let arguments = try arguments(of: request, allowed: members)
        let name = try name(try APIError.unlessRead("invalid_body") { try arguments.requiredText("name") })
        let isAnonymous = name == AccessToken.anonymousName
        if isAnonymous, arguments.contains("id") || arguments.contains("sha256") {
            throw .badRequest("invalid_body", "`anonymous` has no secret: it applies to requests without a token")
        }
        let rules = try AccessRules(
            read: try texts("read", arguments), write: try texts("write", arguments),
            isAdministrator: try flag("admin", arguments))
        let lifetime = try seconds("expires_in", arguments)
        let command = TokenCommand.create(
            name: name, isAnonymous ? nil : try secret(arguments), rules,
            expiresAt: lifetime.map { request.clock() + $0 * 1000 }, by: Array(request.caller.name.utf8))
        return APICall(.write(.token(command))) { changed($0, name) }
    }

    static func rotate(_ request: APIRequest) throws(APIError) -> APICall {
        let name = try name(try request.name())
        let arguments = try arguments(of: request, allowed: ["id", "sha256", "overlap"])
        let overlap = try seconds("overlap", arguments) ?? standardOverlap
        let command = TokenCommand.rotate(
            name: name, try secret(arguments), oldExpiresAt: request.clock() + overlap * 1000)
        return APICall(.write(.token(command))) { changed($0, name) }
    }

    static func revoke(_ request: APIRequest) throws(APIError) -> APICall {
        let name = try name(try request.name())
        return APICall(.write(.token(.revoke(name: name)))) { changed($0, name) }
    }

    static func open(_ request: APIRequest) throws(APIError) -> APICall {
        guard request.parameters.first("confirm") == Array("open".utf8) else {
            throw .badRequest(
                "invalid_query", "this deletes all tokens and disables authentication: confirm with ?confirm=open")
        }
        return APICall(.write(.token(.open))) { changed($0, []) }
    }

    // MARK: Parts of a request

    private static func arguments(of request: APIRequest, allowed: [String]) throws(APIError) -> Arguments {
        try request.readObject("invalid_body") { try Arguments($0, allowed: allowed) }
    }

    /// The rule of node ids, so that a name can stand in paths and log lines as it is.
    private static func name(_ text: [UInt8]) throws(APIError) -> [UInt8] {
        guard NodeName.isValid(String(decoding: text, as: UTF8.self)) else {
            throw .badRequest("invalid_name", "a token's name must have \(NodeName.rule)")
        }
        guard text != Array(Caller.nodeOperator.name.utf8) else {
            throw .badRequest(
                "invalid_name", "the name `\(Caller.nodeOperator.name)` is reserved for a node's operator-token")
        }
        return text
    }

    private static func secret(_ arguments: Arguments) throws(APIError) -> AccessToken.Secret {
        try APIError.unlessRead("invalid_body") {
            let id = Hex.decode(String(decoding: try arguments.requiredText("id"), as: UTF8.self))
            guard let id, id.count == 8 else { throw ArgumentFailure("id", "must be 16 hexadecimal digits") }
            let digest = Hex.decode(String(decoding: try arguments.requiredText("sha256"), as: UTF8.self))
            guard let digest, digest.count == 32 else {
                throw ArgumentFailure("sha256", "must be the SHA-256 of the token in 64 hexadecimal digits")
            }
            return AccessToken.Secret(id: id.reduce(0) { $0 << 8 | UInt64($1) }, digest: digest)
        }
    }

    private static func texts(_ name: String, _ arguments: Arguments) throws(APIError) -> [String] {
        guard let value = arguments.value(name) else { return [] }
        guard let elements = value.array, case let texts = elements.compactMap(\.string), texts.count == elements.count
        else { throw .badRequest("invalid_body", "`\(name)` must be an array of strings") }
        return texts
    }

    private static func flag(_ name: String, _ arguments: Arguments) throws(APIError) -> Bool {
        guard let value = arguments.value(name) else { return false }
        guard let flag = value.bool else { throw .badRequest("invalid_body", "`\(name)` must be true or false") }
        return flag
    }

    private static func seconds(_ name: String, _ arguments: Arguments) throws(APIError) -> UInt64? {
        guard let value = arguments.value(name) else { return nil }
        guard let seconds = value.uint64, seconds <= maximumSeconds else {
            throw .badRequest("invalid_body", "`\(name)` must be a number of seconds, at most \(maximumSeconds)")
        }
        return seconds
    }

    // MARK: Responses

    private static func changed(_ answer: Answer, _ name: [UInt8]) -> HTTPResponse {
        guard case .outcome(.token(let outcome)) = answer else { return answer.refusal }
        switch outcome {
        case .created(let revision): return named(name, revision, .created)
        case .unchanged(let revision), .rotated(let revision): return named(name, revision, .ok)
        case .revoked(let revision, let existed): return .deleted(revision, existed)
        case .exists:
            return .error(
                .conflict, code: "token_exists",
                message: "a token with this name and a different secret exists: rotate it, or revoke it first")
        case .unknown: return Absence(.token, name).response("there is no such token")
        case .full:
            return .error(
                .conflict, code: "too_many_tokens", message: "there are too many tokens or rules: revoke some")
        }
    }

    private static func named(_ name: [UInt8], _ revision: UInt64, _ status: HTTPStatus) -> HTTPResponse {
        .object(status) { json in
            json.pair("name", utf8: name)
            json.pair("revision", revision)
        }
    }

    private static func write(_ token: AccessToken, to json: inout JSONWriter) {
        json.pair("name", utf8: token.name)
        json.list("read", token.rules.readTexts)
        json.list("write", token.rules.writeTexts)
        json.pair("admin", token.rules.isAdministrator)
        json.pair("created_at", UTCTime.text(milliseconds: token.createdAt))
        json.pair("created_by", utf8: token.createdBy)
        json.pair("expires_at", optional: token.expiresAt.map(UTCTime.text(milliseconds:)))
        json.list("secrets", token.secrets) { secret, json in
            json.pair("id", Hex.encode(secret.id))
            json.pair("expires_at", optional: secret.expiresAt.map(UTCTime.text(milliseconds:)))
        }
    }
}

import Bytes
import HTTP
import ReplicaTypes
import StateMachine

/// `/v1/kv`: keys and their values.
enum KeyValue {
    private static let path = Array("/v1/kv/".utf8)

    // MARK: Requests

    static func get(_ request: APIRequest) throws(APIError) -> APICall {
        let key = try key(request)
        let question = ClientRequest.Body.read(.get(key: key), try request.consistency())
        guard let tags = try EntityTags(request.http.headers.allBytes("if-none-match"), header: "If-None-Match") else {
            return APICall(question) { value($0, of: key) }
        }
        return APICall(question) { answer in
            guard case .value(let found?) = answer, tags.matchesWeakly(found.revision) else {
                return value(answer, of: key)
            }
            return HTTPResponse(.notModified, headers: [.entityTag(found.revision)])
        }
    }

    static func put(_ request: APIRequest) throws(APIError) -> APICall {
        let (key, value) = (try key(request), request.http.body)
        try request.checkSize(value.count, of: "the value")
        let condition = try request.putCondition()
        let retryKey = try request.idempotencyKey(path: path + key)
        let operation = try request.expiring(.put(key: key, value: value, condition: condition))
        return APICall(.write(operation, key: retryKey), written)
    }

    static func delete(_ request: APIRequest) throws(APIError) -> APICall {
        let key = try key(request)
        let condition = try request.ifMatch()
        let retryKey = try request.idempotencyKey(path: path + key)
        return APICall(.write(.delete(key: key, condition: condition), key: retryKey), written)
    }

    static func deleteAll(_ request: APIRequest) throws(APIError) -> APICall {
        guard let prefix = request.parameters.first("prefix") else {
            throw .badRequest(
                "invalid_query", "give prefix=TEXT to select the keys to delete; an empty `prefix=` selects all")
        }
        guard prefix.count <= Key.maximumCount else {
            throw .badRequest("invalid_key", "the prefix has \(prefix.count) bytes, which is longer than any key")
        }
        let retryKey = try request.idempotencyKey(path: path + prefix)
        return APICall(.write(.deleteAll(prefix: prefix), key: retryKey)) { answer in
            guard case .outcome(.deletedAll(let revision, let count, let next)) = answer else { return answer.refusal }
            return .object { json in
                json.pair("revision", revision)
                json.pair("deleted", count)
                json.pair(nextKey: next)
            }
        }
    }

    static func list(_ request: APIRequest) throws(APIError) -> APICall {
        let (prefix, startAfter) = (request.parameters.first("prefix") ?? [], request.startAfterKey)
        let (limit, consistency) = (try request.limit(), try request.consistency())
        let delimiter = try delimiter(request)
        let prefixes = request.parameters.all("prefix")
        let isUnion = prefixes.contains { $0 != prefix }
        guard try request.flag("values") ?? (delimiter == nil) else {
            guard !isUnion else {
                throw .badRequest("invalid_query", "a list without values takes one prefix: send one request for each")
            }
            let query = Query.level(prefix: prefix, delimiter: delimiter, startAfter: startAfter, limit: limit)
            return APICall(.read(query, consistency), level)
        }
        guard delimiter == nil else {
            throw .badRequest("invalid_query", "delimiter lists keys without their values: omit values=true")
        }
        if isUnion, let call = try KeyUnion(prefixes, startAfter: startAfter, limit: limit, consistency).call {
            return call
        }
        let query = Query.list(prefix: prefix, startAfter: startAfter, limit: limit, maxBytes: PageLimit.maxBytes)
        return APICall(.read(query, consistency), page)
    }

    private static func delimiter(_ request: APIRequest) throws(APIError) -> UInt8? {
        guard let text = request.parameters.first("delimiter") else { return nil }
        guard text.count == 1, text[0] < 0x80 else {
            throw .badRequest("invalid_query", "delimiter must be one ASCII character, such as /")
        }
        return text[0]
    }

    /// The key: all that follows `/v1/kv/`, percent-decoded once.
    private static func key(_ request: APIRequest) throws(APIError) -> [UInt8] {
        guard let key = request.chosenPart.flatMap(RequestTarget.percentDecoded) else {
            throw .badRequest("invalid_key", "the key has invalid percent-encoding")
        }
        try APIError.unlessRead("invalid_key") { try Key.validate(key) }
        return key
    }

    // MARK: Responses

    private static let noSniffing = HTTPHeader("X-Content-Type-Options", "nosniff")

    private static func value(_ answer: Answer, of key: [UInt8]) -> HTTPResponse {
        guard case .value(let value) = answer else { return answer.refusal }
        guard let value else { return Absence(.key, key).response("the key does not exist") }
        return HTTPResponse(
            .ok, contentType: "application/octet-stream",
            headers: [.entityTag(value.revision), noSniffing], body: value.value)
    }

    @Sendable private static func written(_ answer: Answer) -> HTTPResponse {
        switch answer {
        case .outcome(.put(let revision, let created)):
            let body = [UInt8].object(reserving: 32) { $0.pair("revision", revision) }
            return .json(created ? .created : .ok, body, headers: [.entityTag(revision)])
        case .outcome(.delete(let revision, let deleted)): return .deleted(revision, deleted)
        default: return answer.refusal
        }
    }

    @Sendable private static func level(_ answer: Answer) -> HTTPResponse {
        guard case .level(let level) = answer else { return answer.refusal }
        let bytes = level.entries.reduce(128) { $0 + $1.key.count + 64 }
        return .object(reserving: bytes) { json in
            json.pair("revision", level.revision)
            json.list("entries", level.entries) { entry, json in
                json.pair(key: entry.key)
                json.pair("size", UInt64(entry.size))
                json.pair("revision", entry.revision)
            }
            json.list("prefixes", utf8: level.prefixes.filter(Key.isText))
            let binary = level.prefixes.filter { !Key.isText($0) }
            if !binary.isEmpty { json.list("prefixes_base64", binary.map(Base64.encode)) }
            json.pair(nextKey: level.next)
        }
    }

    @Sendable private static func page(_ answer: Answer) -> HTTPResponse {
        guard case .page(let page) = answer else { return answer.refusal }
        return Self.page(page.entries, next: page.next, revision: page.revision)
    }

    static func page(_ entries: [Page.Entry], next: [UInt8]?, revision: UInt64) -> HTTPResponse {
        let bytes = entries.reduce(128) { $0 + $1.key.count + $1.value.count + 64 }
        return .object(reserving: bytes) { json in
            json.pair("revision", revision)
            json.list("entries", entries) { entry, json in
                json.pair(key: entry.key)
                json.pair(value: entry.value)
                json.pair("revision", entry.revision)
            }
            json.pair(nextKey: next)
        }
    }
}

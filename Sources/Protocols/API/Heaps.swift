import Bytes
import HTTP
import ReplicaTypes
import StateMachine

/// `/v1/heaps`: the tags of heaps, and lists of them.
enum Heaps {
    /// The most tags that a query may name.
    static let maxQueryTags = 32

    // MARK: Reads

    static func tags(_ request: APIRequest) throws(APIError) -> APICall {
        APICall(reading: .heap(.tags(heap: try request.name())), try request.consistency()) { answer in
            guard case .heap(.tags(let tags)) = answer else { return answer.refusal }
            return .object { $0.pair("tags", tags) }
        }
    }

    /// Parses the parameters `tag=key=value`, one for each required tag; the first `=` ends the key.
    static func query(_ request: APIRequest) throws(APIError) -> APICall {
        var tags: [HeapTag] = []
        for text in request.parameters.all("tag") {
            guard let equals = text.firstIndex(of: UInt8(ascii: "=")) else {
                throw .badRequest("invalid_query", "a tag must be given as `tag=key=value`")
            }
            let tag = HeapTag(key: Array(text[..<equals]), value: Array(text[(equals + 1)...]))
            if let refusal = HeapTag.refusal(key: tag.key, value: tag.value) {
                throw .badRequest("invalid_query", refusal)
            }
            if !tags.contains(tag) { tags.append(tag) }
            guard tags.count <= maxQueryTags else {
                throw .badRequest("invalid_query", "a query may have at most \(maxQueryTags) tags")
            }
        }
        let list = try request.flag("contents") == true ? HeapQuery.withContents : HeapQuery.heaps
        let query = list(
            tags, request.parameters.first("prefix") ?? [], request.parameters.first("start_after"),
            try request.limit(), PageLimit.maxBytes)
        return APICall(reading: .heap(query), try request.consistency()) { answer in
            guard case .heap(.heaps(let heaps, let next)) = answer else { return answer.refusal }
            return .object(reserving: 64 + answer.byteCount) { json in
                json.list("results", heaps: heaps)
                json.pair("next", optional: next)
            }
        }
    }

    // MARK: Writes

    static func replaceTags(_ request: APIRequest) throws(APIError) -> APICall {
        try write(.replace(try request.readObject("invalid_tags", TagArguments.tags)), request)
    }

    static func mergeTags(_ request: APIRequest) throws(APIError) -> APICall {
        try write(.merge(try request.readObject("invalid_tags", TagArguments.changes)), request)
    }

    static func clearTags(_ request: APIRequest) throws(APIError) -> APICall { try write(.clear, request) }

    private static func write(_ action: HeapCommand.Action, _ request: APIRequest) throws(APIError) -> APICall {
        let heap = try request.name()
        let key = try request.idempotencyKey(
            path: Array("/v1/heaps/\(RequestTarget.percentEncoded(heap))/tags".utf8))
        return APICall(.write(.heap(HeapCommand(heap, action)), key: key)) { answer in
            switch answer {
            case .outcome(.heap(.tags(let tags, _))): .object { $0.pair("tags", tags) }
            case .outcome(.heap(.cleared(let revision, let deleted))): .deleted(revision, deleted)
            default: answer.refusal
            }
        }
    }
}

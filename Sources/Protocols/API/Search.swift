public import Bytes
import HTTP
import ReplicaTypes
public import StateMachine

/// `GET /v1/search`: the entries of conversations that contain a text.
public enum Search {
    static func page(_ request: APIRequest) throws(APIError) -> APICall {
        let text = try APIError.unlessRead("invalid_query") { try checked(request.parameters.first("text") ?? []) }
        let mode = try APIError.unlessRead("invalid_query") { try Self.mode(request.parameters.first("match")) }
        let start: [UInt8]? = request.parameters.first("start_after")
        let cursor: SessionSearch.Cursor? = start.flatMap(SessionSearch.Cursor.init)
        guard cursor != nil || start == nil else {
            throw .badRequest("invalid_query", "start_after must be `next` of the previous page")
        }
        let search = SessionSearch(
            for: text, mode: mode, prefix: request.parameters.first("prefix") ?? [], after: cursor,
            limit: try request.limit())
        return APICall(reading: .session(.matches(search)), try request.consistency()) { answer in
            switch answer {
            case .session(.matches(let matches, let next)):
                .object(reserving: 64 + answer.byteCount) { json in
                    json.list(matches: matches)
                    json.pair("next", optional: next?.text)
                }
            case .session(.tooMany(let count)): APIError.badRequest("too_many_sessions", tooMany(count)).response
            default: answer.refusal
            }
        }
    }

    public static func checked(_ text: [UInt8]) throws(ArgumentFailure) -> [UInt8] {
        guard SessionSearch.textBytes.contains(text.count), UTF8Text.isValid(text) else {
            throw ArgumentFailure("text", "must be 1 to \(SessionSearch.textBytes.upperBound) bytes of UTF-8")
        }
        return text
    }

    /// - Parameter text: the argument `match`; `nil` for the default.
    public static func mode(_ text: [UInt8]?) throws(ArgumentFailure) -> SearchMode {
        let name: String = text.map { String(decoding: $0, as: UTF8.self) } ?? "substring"
        if let mode = SearchMode(rawValue: name) { return mode }
        throw ArgumentFailure("match", "must be `substring` or `words`")
    }

    public static func tooMany(_ count: Int) -> String {
        "\(count) session logs have this prefix, and at most \(SessionQuery.maximumSorted) can be searched: use a longer prefix"
    }
}

extension JSONWriter {
    public mutating func list(matches: [SessionSearch.Match]) {
        list("matches", matches) { match, json in
            json.pair("session", utf8: match.session)
            json.pair("index", match.index)
            json.key("timestamp")
            json.value(unixMilliseconds: match.timestamp)
            json.pair("excerpt", utf8: match.excerpt)
        }
    }
}

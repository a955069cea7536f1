import Bytes
import HTTP
import ReplicaTypes
import StateMachine

/// The reads of `/v1/sessions`: the session logs of agents.
enum Sessions {
    static func list(_ request: APIRequest) throws(APIError) -> APICall {
        let withState: Bool = try request.flag("state") ?? false
        let withDetail: Bool = try request.flag("detail") ?? withState
        guard withDetail || !withState else { throw .badRequest("invalid_query", "state=true needs detail=true") }
        let query: SessionQuery = try listQuery(request, withDetail: withDetail, withState: withState)
        return APICall(reading: .session(query), try request.consistency()) { answer in
            switch answer {
            case .session(.names(let names, let next)): page(of: names, next: next)
            case .session(.summaries(let logs, let next)) where !withDetail: page(of: logs.map(\.name), next: next)
            case .session(.summaries(let logs, let next)):
                .object(reserving: 64 + answer.byteCount) { json in
                    json.list("sessions", logs) { log, json in
                        json.pair("name", utf8: log.name)
                        json.pairs(of: log.summary)
                    }
                    json.pair("next", optional: next)
                }
            case .session(.tooMany(let count)):
                APIError.badRequest("too_many_sessions", SessionListOrder.tooMany(count)).response
            default: answer.refusal
            }
        }
    }

    private static func listQuery(
        _ request: APIRequest, withDetail: Bool, withState: Bool
    ) throws(APIError) -> SessionQuery {
        let (prefix, startAfter) = (request.parameters.first("prefix") ?? [], request.parameters.first("start_after"))
        let (limit, maxBytes) = (try request.limit(), PageLimit.maxBytes)
        let order: SessionListOrder = try APIError.unlessRead("invalid_query") {
            try SessionListOrder(request.parameters.first("order"))
        }
        switch order {
        case .name where withDetail:
            return .summaries(
                prefix: prefix, startAfter: startAfter, limit: limit, maxBytes: maxBytes, withState: withState)
        case .name: return .names(prefix: prefix, startAfter: startAfter, limit: limit, maxBytes: maxBytes)
        case .changed:
            let cursor: SessionCursor? = startAfter.flatMap(SessionCursor.init)
            guard cursor != nil || startAfter == nil else {
                throw .badRequest(
                    "invalid_query", "with order=changed, start_after must be `next` of the previous page")
            }
            return .recent(prefix: prefix, startAfter: cursor, limit: limit, maxBytes: maxBytes, withState: withState)
        }
    }

    private static func page(of names: [[UInt8]], next: [UInt8]?) -> HTTPResponse {
        .object(reserving: names.reduce(64) { $0 + $1.count + 8 }) { json in
            json.list("sessions", utf8: names)
            json.pair("next", optional: next)
        }
    }

    static func entries(_ request: APIRequest) throws(APIError) -> APICall {
        let (session, start, limit) = (try request.name(), try request.number("start_after"), try request.limit())
        let (maxBytes, newestFirst) = (PageLimit.maxBytes, try newestFirst(request))
        let query: SessionQuery =
            if let text = request.parameters.first("contains") {
                .search(
                    session: session, text: text, startAfter: start, limit: limit, maxBytes: maxBytes,
                    newestFirst: newestFirst)
            } else {
                .entries(
                    session: session, startAfter: start, limit: limit, maxBytes: maxBytes, newestFirst: newestFirst)
            }
        let fields = try fields(request)
        let withState: Bool = try request.flag("state") ?? false
        let question: Query = .session(.summarized(query, session: session, withState: withState))
        return APICall(reading: question, try request.consistency()) { answer in
            guard case .session(.summarized(.entries(let entries, let next), let summary)) = answer else {
                return answer.refusal
            }
            var response: HTTPResponse = .object(reserving: 128 + answer.byteCount) { json in
                json.list("entries", entries: entries, showing: fields)
                // Text, since 0 is false in many languages, and whoever goes on while it is true would stop there.
                json.pair("next", optional: next.map(String.init))
                // Scripts of earlier releases compare such a page as text.
                if fields.isOfSteps, !withState { return }
                json.pairs(ofRevision: summary)
                json.pair("next_index", summary?.indexes.upperBound ?? 0)
                if withState { json.pair(state: summary?.state) }
            }
            // The store's revision follows.
            response.headers.reserveCapacity(2)
            response.headers.append(HTTPHeader("Raftd-First-Index", String(summary?.indexes.lowerBound ?? 0)))
            return response
        }
    }

    private static func newestFirst(_ request: APIRequest) throws(APIError) -> Bool {
        guard let order = request.parameters.first("order") else { return false }
        return try APIError.unlessRead("invalid_query") { try SessionOrder(order) } == .newestFirst
    }

    static func summary(_ request: APIRequest) throws(APIError) -> APICall {
        let name = try request.name()
        let question = Query.session(.summary(session: name))
        return APICall(reading: question, try request.consistency()) { answer in
            guard case .session(.summary(let summary)) = answer else { return answer.refusal }
            guard let summary else { return Absence(.session, name).response("there is no such session") }
            var response: HTTPResponse = .object(reserving: 320 + summary.byteCount) { $0.pairs(of: summary) }
            response.headers.append(.entityTag(summary.revision))
            return response
        }
    }

    static func latest(_ request: APIRequest) throws(APIError) -> APICall {
        let fields = try fields(request)
        let showsRevision: Bool = request.parameters.first("fields") == nil
        let name = try request.name()
        let question = Query.session(.summarized(.latest(session: name), session: name))
        return APICall(reading: question, try request.consistency()) { answer in
            guard case .session(.summarized(.latest(let entry), let summary)) = answer else { return answer.refusal }
            guard let entry else { return Absence(.session, name).response("the session has no entries") }
            return .object(reserving: entry.byteCount + 224) { json in
                fields.write(entry, to: &json)
                // With `fields`, released clients get exactly the members that they name.
                if showsRevision { json.pairs(ofRevision: summary) }
            }
        }
    }

    static func fields(_ request: APIRequest) throws(APIError) -> SessionFields {
        guard let text = request.parameters.first("fields") else { return .all }
        return try APIError.unlessRead("invalid_query") { try SessionFields(list: text) }
    }
}

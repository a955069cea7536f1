import Bytes
import HTTP
import ReplicaTypes
import StateMachine

/// `/v1/sessions`: the session logs of agents.
enum Sessions {
    // MARK: Reads

    static func list(_ request: APIRequest) throws(APIError) -> APICall {
        let (prefix, startAfter) = (request.parameters.first("prefix") ?? [], request.parameters.first("start_after"))
        let (limit, maxBytes) = (try request.limit(), PageLimit.maxBytes)
        let query: SessionQuery =
            try request.flag("detail") ?? false
            ? .summaries(prefix: prefix, startAfter: startAfter, limit: limit, maxBytes: maxBytes)
            : .names(prefix: prefix, startAfter: startAfter, limit: limit, maxBytes: maxBytes)
        return APICall(.read(.session(query), try request.consistency())) { answer in
            switch answer {
            case .session(.names(let names, let next)):
                .object(reserving: names.reduce(64) { $0 + $1.count + 8 }) { json in
                    json.list("sessions", utf8: names)
                    json.pair("next", optional: next)
                }
            case .session(.summaries(let logs, let next)):
                .object(reserving: 64 + answer.byteCount) { json in
                    json.list("sessions", logs) { log, json in
                        json.pair("name", utf8: log.name)
                        write(log.summary, to: &json)
                    }
                    json.pair("next", optional: next)
                }
            default: answer.refusal
            }
        }
    }

    private static func write(_ summary: SessionSummary, to json: inout JSONWriter) {
        json.pair("first_index", summary.indexes.lowerBound)
        json.pair("next_index", summary.indexes.upperBound)
        json.key("latest")
        if let latest = summary.latest {
            json.object { json in
                json.pair("output_heap", utf8: latest.outputHeap)
                json.pair("timestamp", UTCTime.text(milliseconds: latest.timestamp))
            }
        } else {
            json.null()
        }
        json.key("forked_from")
        guard let origin = summary.origin else { return json.null() }
        json.object { Watch.write(origin, to: &$0) }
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
        return APICall(.read(.session(query), try request.consistency())) { answer in
            guard case .session(.entries(let entries, let next)) = answer else { return answer.refusal }
            return .object(reserving: entries.reduce(64) { $0 + $1.entry.byteCount + 160 }) { json in
                json.list("entries", entries: entries, showing: fields)
                // Text, since 0 is false in many languages, and whoever goes on while it is true would stop there.
                json.pair("next", optional: next.map(String.init))
            }
        }
    }

    private static func newestFirst(_ request: APIRequest) throws(APIError) -> Bool {
        guard let order = request.parameters.first("order") else { return false }
        return try APIError.unlessRead("invalid_query") { try SessionOrder(order) } == .newestFirst
    }

    static func summary(_ request: APIRequest) throws(APIError) -> APICall {
        let name = try request.name()
        let question = Query.session(.summary(session: name))
        return APICall(.read(question, try request.consistency())) { answer in
            guard case .session(.summary(let summary)) = answer else { return answer.refusal }
            guard let summary else { return Absence(.session, name).response("there is no such session") }
            return .object { write(summary, to: &$0) }
        }
    }

    static func latest(_ request: APIRequest) throws(APIError) -> APICall {
        let fields = try fields(request)
        let name = try request.name()
        let question = Query.session(.latest(session: name))
        return APICall(.read(question, try request.consistency())) { answer in
            guard case .session(.latest(let entry)) = answer else { return answer.refusal }
            guard let entry else { return Absence(.session, name).response("the session has no entries") }
            return .object(reserving: entry.entry.byteCount + 160) { fields.write(entry, to: &$0) }
        }
    }

    private static func fields(_ request: APIRequest) throws(APIError) -> SessionFields {
        guard let text = request.parameters.first("fields") else { return .all }
        return try APIError.unlessRead("invalid_query") { try SessionFields(list: text) }
    }

    // MARK: Writes

    static func append(_ request: APIRequest) throws(APIError) -> APICall {
        let action = try request.readObject("invalid_body") { object in
            try SessionCommand.Action(appending: Arguments(object, allowed: SessionCommand.Action.appendMembers))
        }
        if case .append(let entry, _, _, _) = action { try request.checkSize(entry.byteCount, of: "the entry") }
        return try write(action, request, "/entries")
    }

    static func trim(_ request: APIRequest) throws(APIError) -> APICall {
        guard let index = try request.number("before") else {
            throw .badRequest(
                "invalid_query", "before=INDEX says which entries go; to delete the session, leave out /entries")
        }
        return try write(.trim(before: index), request, "/entries?before=\(index)")
    }

    static func fork(_ request: APIRequest) throws(APIError) -> APICall {
        let action = try request.readObject("invalid_body") { object in
            let arguments = try Arguments(object, allowed: ["to", "through"])
            return SessionCommand.Action.fork(
                to: try arguments.requiredName("to"), through: try arguments.index("through"))
        }
        return try write(action, request, "/fork")
    }

    static func delete(_ request: APIRequest) throws(APIError) -> APICall { try write(.delete, request, "") }

    /// - Parameter tail: the rest of the path, which belongs to the scope of an idempotency key.
    private static func write(
        _ action: SessionCommand.Action, _ request: APIRequest, _ tail: String
    ) throws(APIError) -> APICall {
        let name = try request.name()
        let key = try request.idempotencyKey(
            path: Array("/v1/sessions/\(RequestTarget.percentEncoded(name))\(tail)".utf8))
        return APICall(.write(.session(SessionCommand(name, action)), key: key), written)
    }

    @Sendable private static func written(_ answer: Answer) -> HTTPResponse {
        guard case .outcome(.session(let outcome)) = answer else { return answer.refusal }
        switch outcome {
        case .appended(let index, let revision):
            return .object(.created) { json in
                json.pair("index", index)
                json.pair("revision", revision)
            }
        case .headMismatch(let head):
            let known = head.map { "is `\(String(decoding: $0, as: UTF8.self))`" } ?? "does not exist: it is empty"
            let message = "the latest entry's output_heap \(known); read what it did, then go on from there"
            return .json(
                .preconditionFailed, .error(message, code: "head_mismatch") { $0.pair("head", optional: head) })
        case .indexMismatch(let next):
            let message = "the next entry has the index \(next); read what was added, then go on from there"
            return .json(
                .preconditionFailed, .error(message, code: "index_mismatch") { $0.pair("next_index", next) })
        case .forked, .targetExists, .sourceEmpty, .entryMissing:
            return .object { $0.pair("outcome", outcome.forkText ?? "") }
        case .trimmed(let revision, let removed):
            return .object { json in
                json.pair("revision", revision)
                json.pair("removed", removed)
            }
        case .deleted(let revision, let deleted): return .deleted(revision, deleted)
        }
    }
}

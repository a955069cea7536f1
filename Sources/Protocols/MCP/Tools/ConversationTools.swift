import API
import Bytes
import ReplicaTypes
import StateMachine

/// The tools for messages, state and TTL of session logs.
enum ConversationTools {
    static func get(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        let session: [UInt8] = try call.session()
        return call.read(.session(.summary(session: session))) { answer, result in
            guard case .session(.summary(let summary)) = answer else { return result.failure(answer) }
            guard let summary else {
                return result.failed(
                    "There is no session log `\(String(decoding: session, as: UTF8.self))`. write_session creates it.")
            }
            return result.done { $0.pairs(of: summary) }
        }
    }

    static func search(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        let start: [UInt8]? = try call.cursor()
        let cursor: SessionSearch.Cursor? = start.flatMap(SessionSearch.Cursor.init)
        guard cursor != nil || start == nil else { throw Cursor.invalid }
        let search = SessionSearch(
            for: try Search.checked(try call.arguments.requiredText("text")),
            mode: try Search.mode(try call.arguments.text("match")), prefix: try call.arguments.text("prefix") ?? [],
            after: cursor, limit: try call.limit())
        return call.read(.session(.matches(search))) { answer, result in
            switch answer {
            case .session(.matches(let matches, let next)):
                result.done { json in
                    json.list(matches: matches)
                    if let next { json.pair("next_cursor", Cursor.encode(next.text)) }
                }
            case .session(.tooMany(let count)): result.failed("\(Search.tooMany(count)).")
            default: result.failure(answer)
            }
        }
    }

    static func write(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        var write: SessionWrite = try SessionWrite(call.arguments)
        write.condition = try call.condition()
        // Some clients send null for every argument that they leave out, so here only 0 removes the TTL.
        switch call.arguments.value("ttl_seconds")?.double {
        case 0: write.ttl = 0
        default: write.ttl = try call.arguments.time("ttl_seconds", within: SessionWrite.ttlSeconds)
        }
        guard write.byteCount <= call.maxValueSize else {
            throw ArgumentFailure(
                "append", "and `set` have \(write.byteCount) bytes; --max-value-size allows \(call.maxValueSize)")
        }
        let session: [UInt8] = try call.session()
        return try call.write(.session(SessionCommand(session, .write(write))), on: session) { answer, result in
            guard case .outcome(.session(.written(let written))) = answer else { return result.failure(answer) }
            return result.done { $0.pairs(of: written) }
        }
    }

    static func delete(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        let operation: Operation
        let target: [UInt8]
        switch (try call.arguments.name("session"), try call.arguments.name("prefix"), try call.condition()) {
        case (let session?, nil, let condition):
            target = session
            let action: SessionCommand.Action = condition == .none ? .delete : .deleteIf(condition)
            operation = .session(SessionCommand(session, action, attached: AttachedLogs()))
        case (nil, let prefix?, .none): (target, operation) = (prefix, .deleteSessions(prefix: prefix))
        case (nil, _?, _): throw ArgumentFailure("expected_revision", "applies to `session`, not to `prefix`")
        default: throw ArgumentFailure("session", "or `prefix` must be given, but not both")
        }
        return try call.write(operation, on: target) { answer, result in
            let (count, hasMore): (UInt64, Bool)
            switch answer {
            case .outcome(.session(.deleted(_, let isDeleted))): (count, hasMore) = (isDeleted ? 1 : 0, false)
            case .outcome(.deletedAll(_, let deleted, let next)): (count, hasMore) = (deleted, next != nil)
            default: return result.failure(answer)
            }
            return result.done { json in
                json.pair("deleted", count)
                json.pair("more", hasMore)
            }
        }
    }
}

import Bytes
import API
import ReplicaTypes
import StateMachine

/// The tools for session logs.
enum SessionTools {
    static func list(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        let (prefix, start): ([UInt8], [UInt8]?) = (try call.arguments.text("prefix") ?? [], try call.cursor())
        let query: SessionQuery
        switch try SessionListOrder(try call.arguments.text("order")) {
        case .name:
            query = .names(prefix: prefix, startAfter: start, limit: try call.limit(), maxBytes: call.pageBytes())
        case .changed:
            let cursor: SessionCursor? = start.flatMap(SessionCursor.init)
            guard cursor != nil || start == nil else { throw Cursor.invalid }
            query = .recent(prefix: prefix, startAfter: cursor, limit: try call.limit(), maxBytes: call.pageBytes())
        }
        return call.read(.session(query)) { answer, result in
            let (names, next): ([[UInt8]], [UInt8]?)
            switch answer {
            case .session(.names(let found, let last)): (names, next) = (found, last)
            case .session(.summaries(let logs, let last)): (names, next) = (logs.map(\.name), last)
            case .session(.tooMany(let count)): return result.failed("\(SessionListOrder.tooMany(count)).")
            default: return result.failure(answer)
            }
            return result.done { json in
                json.list("sessions", utf8: names)
                if let next { json.pair("next_cursor", Cursor.encode(next)) }
            }
        }
    }

    static func entries(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        let fields = try call.fields()
        let order = try call.arguments.text("order").map { (text) throws(ArgumentFailure) in try SessionOrder(text) }
        let start = try call.arguments.text("cursor").map { (text) throws(ArgumentFailure) in
            guard let index = UInt64(String(decoding: text, as: UTF8.self)) else { throw Cursor.invalid }
            return index
        }
        let session = try call.session()
        // A client's own session may have no entry yet; a name that is given is expected to have some.
        let isNamed = session != call.context.sessionLog
        let query = SessionQuery.entries(
            session: session, startAfter: start, limit: try call.limit(),
            maxBytes: fields.showsLongTexts ? call.pageBytes() : call.context.pageBytes,
            newestFirst: order == .newestFirst)
        return call.read(.session(query)) { answer, result in
            guard case .session(.entries(let entries, let next)) = answer else { return result.failure(answer) }
            return result.done { json in
                json.list("entries", entries: entries, showing: fields)
                if entries.isEmpty, isNamed, start == nil { json.pair("hint", noEntries(session)) }
                if let next { json.pair("next_cursor", String(next)) }
            }
        }
    }

    static func latest(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        let (session, fields) = (try call.session(), try call.fields())
        return call.read(.session(.latest(session: session))) { answer, result in
            guard case .session(.latest(let entry)) = answer else { return result.failure(answer) }
            guard let entry else { return result.failed(noEntries(session)) }
            return result.done { fields.write(entry, to: &$0) }
        }
    }

    private static func noEntries(_ session: [UInt8]) -> String {
        """
        The session `\(String(decoding: session, as: UTF8.self))` has no entries. list_sessions shows the existing \
        sessions; append_session_entry creates a new one.
        """
    }

    static func append(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        let action = try SessionCommand.Action(appending: call.arguments)
        if case .append(let entry, _, _, _) = action, entry.byteCount > call.maxValueSize {
            throw ArgumentFailure(
                "code", "is too long: an entry may have \(call.maxValueSize) bytes (--max-value-size)")
        }
        let session = try call.session()
        return try call.write(.session(SessionCommand(session, action)), on: session) { answer, result in
            switch answer {
            case .outcome(.session(let outcome)) where outcome.appendedStep != nil:
                result.done { json in
                    json.pair("index", outcome.appendedStep?.index ?? 0)
                    json.pair("revision", outcome.appendedStep?.revision ?? 0)
                    if case .appended(index: 0, _) = outcome { json.pair("created", true) }
                }
            case .outcome(.session(.headMismatch(let head?))):
                result.failed(
                    """
                    Nothing was appended: the latest entry's output_heap is `\(String(decoding: head, as: UTF8.self))`. \
                    \(othersWentOn)
                    """)
            case .outcome(.session(.headMismatch(nil))), .outcome(.session(.indexMismatch(next: 0))):
                result.failed("Nothing was appended: the session is empty. \(noEntries(session))")
            case .outcome(.session(.indexMismatch(let next))):
                result.failed("Nothing was appended: the next entry has the index \(next). \(othersWentOn)")
            default: result.failure(answer)
            }
        }
    }

    private static let othersWentOn = """
        Another client appended first. Read its entries with list_session_snapshots, then continue from the latest \
        heap, or fork the session at the last step that you know.
        """

    static func fork(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        let (source, target) = (try call.arguments.requiredName("from"), try call.arguments.requiredName("to"))
        let command = SessionCommand(source, .fork(to: target, through: try call.arguments.index("through")))
        return try call.write(.session(command), on: source) { answer, result in
            guard case .outcome(.session(let outcome)) = answer, let text = outcome.forkText else {
                return result.failure(answer)
            }
            return result.done { $0.pair("outcome", text) }
        }
    }

    static func trim(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        let session = try call.arguments.requiredName("session")
        guard let index = try call.arguments.index("before") else { throw ArgumentFailure("before", "is missing") }
        return try call.write(.session(SessionCommand(session, .trim(before: index))), on: session) { answer, result in
            guard case .outcome(.session(.trimmed(_, let removed))) = answer else { return result.failure(answer) }
            return result.done { $0.pair("removed", removed) }
        }
    }
}

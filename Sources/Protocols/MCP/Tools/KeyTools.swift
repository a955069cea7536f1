import API
import ReplicaTypes
import StateMachine

/// The tools for keys and their values.
enum KeyTools {
    static func get(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        let key = try key(call)
        return call.read(.get(key: key)) { answer, result in
            guard case .value(let found) = answer else { return result.failure(answer) }
            guard let found else {
                return result.failed(
                    "There is no key `\(String(decoding: key, as: UTF8.self))`. list_keys shows the existing keys.")
            }
            return result.done { json in
                json.pair(value: found.value)
                json.pair("revision", found.revision)
            }
        }
    }

    static func list(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        let query = Query.list(
            prefix: try call.arguments.text("prefix") ?? [], startAfter: try call.cursor(), limit: try call.limit(),
            maxBytes: call.pageBytes())
        return call.read(query) { answer, result in
            guard case .page(let page) = answer else { return result.failure(answer) }
            return result.done { json in
                json.list("entries", page.entries.filter { Key.isText($0.key) }) { entry, json in
                    json.pair("key", utf8: entry.key)
                    json.pair(value: entry.value)
                    json.pair("revision", entry.revision)
                }
                if let next = page.next { json.pair("next_cursor", Cursor.encode(next)) }
            }
        }
    }

    static func put(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        let (key, value) = (try key(call), try call.arguments.requiredText("value"))
        guard value.count <= call.maxValueSize else {
            throw ArgumentFailure("value", "is too long: the limit is \(call.maxValueSize) bytes (--max-value-size)")
        }
        let operation = Operation.put(key: key, value: value, condition: try call.condition())
        return try call.write(operation, on: key) { answer, result in
            guard case .outcome(.put(let revision, let created)) = answer else { return failure(answer, result) }
            return result.done { json in
                json.pair("revision", revision)
                json.pair("created", created)
            }
        }
    }

    static func delete(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        let key = try key(call)
        return try call.write(.delete(key: key, condition: try call.condition()), on: key) { answer, result in
            guard case .outcome(.delete(_, let deleted)) = answer else { return failure(answer, result) }
            return result.done { $0.pair("deleted", deleted) }
        }
    }

    private static func failure(_ answer: Answer, _ result: ToolResult) -> Reply {
        guard case .outcome(.preconditionFailed(let current)) = answer else { return result.failure(answer) }
        let state = current.map { "the key is at revision \($0)" } ?? "there is no such key"
        return result.failed("Nothing was done: \(state). Read it again before you retry.")
    }

    private static func key(_ call: ToolCall) throws(ArgumentFailure) -> [UInt8] {
        let key = try call.arguments.requiredText("key")
        do {
            try Key.validate(key)
        } catch {
            throw ArgumentFailure("key", "\(error)")
        }
        return key
    }
}

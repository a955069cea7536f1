import API
import ReplicaTypes
import StateMachine

/// The tools for the tags of heap snapshots.
enum HeapTools {
    static func tags(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        call.read(.heap(.tags(heap: try call.arguments.requiredName("heap")))) { answer, result in
            guard case .heap(.tags(let tags)) = answer else { return result.failure(answer) }
            return result.done { $0.pair("tags", tags) }
        }
    }

    static func query(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        let query = HeapQuery.heaps(
            with: try TagArguments.tags(try call.object("tags")), startAfter: try call.cursor(),
            limit: try call.limit(), maxBytes: call.pageBytes())
        return call.read(.heap(query)) { answer, result in
            guard case .heap(.heaps(let heaps, let next)) = answer else { return result.failure(answer) }
            return result.done { json in
                json.list("results", heaps: heaps)
                if let next { json.pair("next_cursor", Cursor.encode(next)) }
            }
        }
    }

    static func replace(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        try write(.replace(try TagArguments.tags(try call.object("tags"))), call)
    }

    static func merge(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        try write(.merge(try TagArguments.changes(try call.object("tags"))), call, showsTags: true)
    }

    static func delete(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        guard let list = try call.arguments.text("keys") else { return try write(.clear, call) }
        try TagArguments.checkChangeCount(1 + list.count { $0 == UInt8(ascii: ",") }, of: "keys")
        var keys: Set<[UInt8]> = []
        for part in list.split(separator: UInt8(ascii: ",")) {
            let key = Array(part.drop { $0 == 0x20 }.reversed().drop { $0 == 0x20 }.reversed())
            if let refusal = HeapTag.refusal(key: key, value: nil) { throw ArgumentFailure("keys", refusal) }
            keys.insert(key)
        }
        guard !keys.isEmpty else { throw ArgumentFailure("keys", "has no keys; omit it to delete all tags") }
        let ascending = keys.sorted { $0.lexicographicallyPrecedes($1) }
        return try write(.merge(ascending.map { TagChange(key: $0, value: nil) }), call)
    }

    private static func write(
        _ action: HeapCommand.Action, _ call: ToolCall, showsTags: Bool = false
    ) throws(ArgumentFailure) -> Work {
        let heap = try call.arguments.requiredName("heap")
        return try call.write(.heap(HeapCommand(heap, action)), on: heap) { answer, result in
            switch answer {
            case .outcome(.heap(.tags(let tags, _))) where showsTags: result.done { $0.pair("tags", tags) }
            case .outcome(.heap(.tags)), .outcome(.heap(.cleared)): result.done { $0.pair("ok", true) }
            default: result.failure(answer)
            }
        }
    }
}

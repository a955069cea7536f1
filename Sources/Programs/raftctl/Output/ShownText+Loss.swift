import Bytes
import StateMachine

extension ShownText {
    /// Such as `the contents of 2 heaps (a, b)`.
    static func loss(_ loss: ContentsLoss) -> String {
        let heaps = "the contents of \(listed(loss.heaps, as: "heap"))"
        guard loss.packCount > 0 else { return heaps }
        let entries =
            loss.sessions.isEmpty
            ? "\(count(loss.packCount, "pack")) of archived entries (raftctl verify names their conversations)"
            : "archived entries of \(listed(loss.sessions, as: "conversation"))"
        return loss.heaps.isEmpty ? entries : "\(heaps) and \(entries)"
    }

    /// With at most ten names.
    private static func listed(_ all: [[UInt8]], as noun: String) -> String {
        let names = all.prefix(10).map { shown($0, limit: Name.maximumCount) }
        let rest = all.count > 10 ? ", …; --output json lists all" : ""
        return "\(count(all.count, noun)) (\(names.joined(separator: ", "))\(rest))"
    }
}

extension JSONObject {
    mutating func add(_ loss: ContentsLoss) {
        for (field, names) in [("incomplete_heap_names", loss.heaps), ("incomplete_conversation_names", loss.sessions)]
        {
            self[field] = .array(names.map { .string(String(decoding: $0, as: UTF8.self)) })
        }
        self["missing_packs"] = JSONValue(UInt64(loss.packCount))
    }
}

import Raft
import StateMachine
import Testing

@Suite("One level of the tree of keys")
struct KeyLevelTests {
    private static let keys = [
        "/", "/a", "a", "a/", "a//b", "a/b", "a/b/c", "a/b/d", "a0", "b/1", "b/2", "b/2/x", "c", "é/a", "é/b",
    ]

    private let state: StateMachine

    init() {
        var log = Applied()
        for key in Self.keys.shuffled() { log.apply(.put(key: Array(key.utf8), value: [1, 2, 3], condition: .none)) }
        state = log.machine
    }

    /// The level as a reader of all keys would make it.
    private func expected(_ prefix: String, _ delimiter: Character?) -> [String] {
        let below = Self.keys.filter { $0.utf8.starts(with: prefix.utf8) }.map { key in
            let rest = key.dropFirst(prefix.count)
            guard let delimiter, let end = rest.firstIndex(of: delimiter) else { return key }
            return prefix + rest[...end]
        }
        return Set(below).sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    }

    private func pages(_ prefix: String, _ delimiter: Character?, limit: Int) -> [String] {
        var found: [[UInt8]] = []
        var next: [UInt8]?
        repeat {
            let level = state.level(
                prefix: Array(prefix.utf8), delimiter: delimiter?.asciiValue, startAfter: next, limit: limit)
            let items = level.entries.map(\.key) + level.prefixes
            #expect(items.count <= limit && level.entries.allSatisfy { $0.size == 3 })
            found += items.sorted { $0.lexicographicallyPrecedes($1) }
            next = level.next
        } while next != nil && found.count <= Self.keys.count
        return found.map { String(decoding: $0, as: UTF8.self) }
    }

    @Test("the pages together are the level, for every prefix, delimiter and limit")
    func paging() {
        for prefix in ["", "/", "a", "a/", "a/b", "a/b/", "b/", "c", "c/", "é", "é/"] {
            for delimiter: Character? in ["/", "b", nil] {
                for limit in 1...(Self.keys.count + 1) {
                    #expect(
                        pages(prefix, delimiter, limit: limit) == expected(prefix, delimiter),
                        "prefix \(prefix) delimiter \(String(describing: delimiter)) limit \(limit)")
                }
            }
        }
    }
}

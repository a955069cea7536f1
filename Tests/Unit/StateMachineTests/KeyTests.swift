import Raft
import Testing

@testable import StateMachine

@Suite("Keys")
struct KeyTests {
    @Test("1 to 1024 bytes of UTF-8 without NUL are a key")
    func limits() throws {
        try Key.validate(Array("a".utf8))
        try Key.validate(Array("süß/🔑".utf8))
        try Key.validate([UInt8](repeating: 0x61, count: 1024))
        #expect(throws: Key.Failure.empty) { try Key.validate([]) }
        #expect(throws: Key.Failure.tooLong(count: 1025)) { try Key.validate([UInt8](repeating: 0x61, count: 1025)) }
        #expect(throws: Key.Failure.containsNUL) { try Key.validate([0x61, 0]) }
        for bytes: [UInt8] in [[0xFF], [0xC0, 0x80], [0xED, 0xA0, 0x80], [0xE2, 0x82]] {
            #expect(throws: Key.Failure.notUTF8) { try Key.validate(bytes) }
        }
    }

    @Test("the keys with a prefix go together, so many at once")
    func deleteAll() {
        var state = StateMachine()
        func apply(_ operation: Operation) -> Outcome? {
            state.applyNext(Command(operation), at: 1)
        }
        let count = KeyValueStore.maximumDeleted + 2
        for number in 0..<count {
            let key = Array("a/\(100_000 + number)".utf8)
            #expect(apply(.put(key: key, value: [], condition: .none)) != nil)
        }
        #expect(apply(.put(key: Array("b".utf8), value: [], condition: .none)) != nil)
        let last = Array("a/\(100_000 + count - 3)".utf8)
        let all = Operation.deleteAll(prefix: Array("a/".utf8))
        #expect(apply(all) == .deletedAll(revision: UInt64(count) + 2, count: UInt64(count) - 2, next: last))
        #expect(apply(all) == .deletedAll(revision: UInt64(count) + 3, count: 2, next: nil))
        #expect(state.count == 1)
    }
}

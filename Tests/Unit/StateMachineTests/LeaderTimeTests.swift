import Bytes
import Raft
import Testing

@testable import StateMachine

@Suite("The time of an entry")
struct LeaderTimeTests {
    private static let now: UInt64 = 1_700_000_000_000
    private static let year: UInt64 = 365 * 86_400_000
    private static let name = Array("s".utf8)

    /// The times of session entries whose leaders' clocks showed these.
    private func times(_ clocks: [UInt64], mayFall: (Int) -> Bool) throws -> [UInt64] {
        var log = Applied()
        let entry = SessionEntry(inputHeap: nil, outputHeap: [0x68], outputFS: nil, code: [])
        let append = Command(.session(SessionCommand(Self.name, .append(entry, expecting: .anything)))).encode()
        for (place, clock) in clocks.enumerated() {
            log.apply(.command, Command.payload(timestamp: clock, mayFall: mayFall(place), commandBytes: append))
        }
        let query = SessionQuery.entries(session: Self.name, startAfter: nil, limit: .max, maxBytes: .max)
        guard case .entries(let entries, nil) = log.machine.answer(query) else { return [] }
        return entries.map(\.timestamp)
    }

    @Test("a clock that was a year ahead shows in the entries of that time, and in none after it")
    func aYearAhead() throws {
        let clocks = [Self.now, Self.now + Self.year, Self.now + 1, Self.now + 2]
        #expect(try times(clocks) { _ in true } == clocks)
    }

    @Test("entries that an older version may read have times that never fall, until the first that none has to")
    func olderEntries() throws {
        let (now, ahead) = (Self.now, Self.now + Self.year)
        #expect(try times([ahead, now, now + 1, now + 2]) { $0 == 2 } == [ahead, ahead, now + 1, now + 2])
    }

    @Test("a mark stands between time and command, where no command begins so")
    func bytes() throws {
        let command = Command(.delete(key: [0x6B], condition: .absent))
        let payload = Command.payload(timestamp: 0x0A0B, mayFall: true, commandBytes: command.encode())
        #expect(payload == [0x0B, 0x0A, 0, 0, 0, 0, 0, 0, 3, 1, 0, 2, 3, 1, 0x6B])
        #expect(try Command.decode(payload: payload) == command)
        for count in 0..<payload.count {
            #expect(throws: ByteReader.Failure.self) { try Command.decode(payload: Array(payload[..<count])) }
        }
        #expect(throws: ByteReader.Failure.self) {
            try Command.decode(payload: Array(payload[..<9]) + payload[8...])
        }
    }

    @Test("a client's key is kept for ten minutes after its clock was a year ahead, and no longer")
    func keysGoOnToExpire() {
        var log = Applied()
        let key = IdempotencyKey(scope: [1], fingerprint: 1)
        let put = Operation.put(key: [1], value: [1], condition: .none)
        let other = Operation.delete(key: [2], condition: .none)
        let first = log.apply(put, key: key, at: Self.now + Self.year)
        log.apply(other, at: Self.now)
        for second in 1..<600 as Range<UInt64> { log.apply(other, at: Self.now + second * 1000) }
        #expect(log.apply(put, key: key, at: Self.now + 599_999) == first)
        #expect(log.apply(put, key: key, at: Self.now + 600_000) != first)
    }
}

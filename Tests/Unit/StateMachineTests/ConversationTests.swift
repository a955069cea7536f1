import Bytes
import Raft
import Testing
import Tiers

@testable import StateMachine

/// Messages, state and TTLs of session logs in the state, its snapshots and its hash.
@Suite struct ConversationTests {
    private var state = StateMachine()
    private var time: UInt64 = 1000

    @discardableResult
    private mutating func apply(_ operation: Operation, key: IdempotencyKey? = nil) -> Outcome? {
        state.applyNext(Command(operation, idempotencyKey: key), at: time)
    }

    private static func write(_ name: [UInt8] = [0x61], _ change: (inout SessionWrite) -> Void) -> Operation {
        var write = SessionWrite()
        change(&write)
        return .session(SessionCommand(name, .write(write)))
    }

    private static func step(expecting head: ExpectedHead = .anything) -> Operation {
        let entry = SessionEntry(inputHeap: nil, outputHeap: [0x68], outputFS: nil, code: [])
        return .session(SessionCommand([0x61], .append(entry, expecting: head)))
    }

    private var summary: SessionSummary? {
        if case .summary(let summary) = state.answer(.summary(session: [0x61])) { summary } else { nil }
    }

    /// Members of release 0.4 must reach the same hash.
    @Test mutating func revisionsBeginWithTheUpgradeEntry() throws {
        apply(Self.step())
        apply(.session(SessionCommand([0x61], .fork(to: [0x62]))))
        #expect(
            summary?.revision == 0 && [[0x61], [0x62]].allSatisfy { state.sessionLogs.get($0)?.header == .implied })
        apply(.upgrade(to: .v7))
        #expect(summary?.revision == 1 && summary?.changedAt == 1000)
        let stale = Self.write { $0.condition = .matchesAny(revisions: [0]) }
        #expect(apply(stale) == .session(.revisionMismatch(current: 1)))
        apply(Self.step())
        #expect(summary?.revision == 5 && summary?.epoch == 1)
    }

    /// Logs of an earlier release all have revision 1.
    @Test mutating func equalRevisionsAreListedByName() {
        let names = (0..<300).map { Array("p\(1000 + $0)".utf8) }
        for name in [[0x6F]] + names + [[0x71]] { state.sessionLogs.put(name, SessionLog()) }
        var (found, cursor): ([[UInt8]], SessionCursor?) = ([], nil)
        while found.count < 400,
            case .summaries(let logs, let next) = state.answer(
                .recent(prefix: [0x70], startAfter: cursor, limit: 7, maxBytes: .max))
        {
            found += logs.map(\.name)
            cursor = next.flatMap(SessionCursor.init)
            if cursor == nil { break }
            if found.count.isMultiple(of: 2) { apply(.deleteSessions(prefix: found[found.count - 1])) }
        }
        #expect(found == names)
    }

    @Test mutating func importedLogsAreListedByTheirOwnTime() {
        apply(.upgrade(to: .v8))
        for (name, time) in [(1, 20), (2, 30), (3, 10), (4, 20)] as [(UInt8, UInt64)] {
            let stage = StageReference(id: [0x73], count: 0)
            var write = SessionWrite()
            write.staged = stage
            write.changedAt = time
            apply(.session(SessionCommand([name], .stage(StageBatch(to: stage, firstIndex: 0, entries: [])))))
            apply(.session(SessionCommand([name], .write(write))))
        }
        func names(after cursor: [UInt8]?, pages: Int = 9) -> [UInt8] {
            let start = cursor.flatMap(SessionCursor.init)
            guard pages > 0,
                case .summaries(let logs, let next) = state.answer(
                    .recent(prefix: [], startAfter: start, limit: 1, maxBytes: .max))
            else { return [] }
            return logs.flatMap(\.name) + (next.map { names(after: $0, pages: pages - 1) } ?? [])
        }
        #expect(names(after: nil) == [2, 4, 1, 3])
    }

    @Test mutating func theLastWrittenLogIsListedFirstAfterTheClockStepsBack() throws {
        func names(in state: StateMachine, after start: SessionCursor? = nil) -> [UInt8] {
            let answer = state.answer(.recent(prefix: [], startAfter: start, limit: 1, maxBytes: .max))
            guard case .summaries(let logs, let next) = answer else { return [] }
            return logs.flatMap(\.name) + (next.map { names(in: state, after: SessionCursor(text: $0)) } ?? [])
        }
        func run(_ name: UInt8, _ action: SessionCommand.Action, at time: UInt64) {
            let command = Command(.session(SessionCommand([name], action))).encode()
            let payload = Command.payload(timestamp: time, mayFall: true, commandBytes: command)
            _ = state.apply(LogEntry(term: 1, index: state.lastApplied + 1, kind: .command, payload: payload))
        }
        var write = SessionWrite()
        write.messages = [SessionMessage(data: [0x31])]
        var imported = SessionWrite()
        let stage = StageReference(id: [0x73], count: 0)
        imported.staged = stage
        imported.changedAt = 5000
        apply(.upgrade(to: .v9))
        run(1, .write(write), at: 9000)
        run(2, .write(write), at: 9_000_000)
        state = try state.restored()
        run(0x61, .write(write), at: 8000)
        run(0x61, .fork(to: [4], through: nil), at: 7000)
        run(5, .stage(StageBatch(to: stage, firstIndex: 0, entries: [])), at: 7000)
        run(5, .write(imported), at: 7000)
        run(1, .trim(before: 1), at: 6000)
        #expect(summary?.changedAt == 8000)
        #expect(names(in: state) == [1, 4, 0x61, 2, 5])
        #expect(names(in: try state.restored()) == [1, 4, 0x61, 2, 5])
    }

    @Test mutating func aStateBeyondItsLimitRejectsTheWholeWrite() {
        let half = [UInt8](repeating: 0x31, count: SessionState.maximumBytes / 2)
        apply(Self.write { $0.stateChanges = [.init(name: [1], value: half)] })
        let before = state.sessionLogs.hash
        let outcome = apply(
            Self.write {
                $0.stateChanges = [.init(name: [2], value: half)]
                ($0.messages, $0.keys) = ([SessionMessage(data: [0x31])], [.put(key: [0x6B], value: [])])
            })
        #expect(outcome == .session(.stateTooLarge(byteCount: 1_048_586)))
        #expect(state.sessionLogs.hash == before && state.count == 0)
    }

    @Test mutating func outcomesAboutMessagesSurviveASnapshot() throws {
        apply(Self.write { $0.messages = Array(repeating: SessionMessage(data: [0x31]), count: 1000) })
        let key = IdempotencyKey(scope: [1], fingerprint: 1)
        #expect(apply(Self.step(expecting: .heap([0x68])), key: key) == .session(.headMismatch(head: [])))
        apply(Self.write { $0.truncation = 0 })
        #expect(
            apply(Self.step(), key: IdempotencyKey(scope: [2], fingerprint: 1))
                == .session(.appendedToEmpty(revision: 4)))
        #expect(try state.restored().hash == state.hash)
    }

    /// Size, hash and the order of expiry are updated step by step, and rebuilt from a snapshot.
    @Test(.slow, arguments: 1...4 as ClosedRange<UInt64>) mutating func aRestoredStateBehavesAlike(seed: UInt64) throws
    {
        var random = SeededRandom(seed: seed)
        func below(_ bound: UInt64) -> UInt64 { random.next() % bound }
        apply(.upgrade(to: .v7))
        for round in 0..<150 {
            let name = [UInt8(0x61 + below(3))]
            let next = state.sessionLogs.get(name)?.next ?? 0
            let operation: Operation =
                switch below(12) {
                case 0, 1: .session(SessionCommand(name, .fork(to: [UInt8(0x61 + below(3))], through: below(next + 1))))
                case 2: .session(SessionCommand(name, .trim(before: below(next + 1))))
                case 3: below(2) == 0 ? .deleteSessions(prefix: name) : .expireSessions
                default:
                    Self.write(name) { write in
                        let message = SessionMessage(id: name, data: Array(repeating: 0x31, count: Int(below(20_000))))
                        write.messages = Array(repeating: message, count: Int(below(5)))
                        write.truncation = below(4) == 0 ? below(next + 2) : nil
                        write.stateChanges = [.init(name: [UInt8(below(3))], value: below(3) == 0 ? nil : name)]
                        write.ttl = below(3) == 0 ? 1000 * below(10) : nil
                    }
                }
            time += below(1000)
            var twin = self
            if round.isMultiple(of: 5) { twin.state = try state.restored() }
            #expect(twin.apply(operation) == apply(operation), "seed \(seed)")
            #expect(twin.state.hash == state.hash && twin.state.contentBytes == state.contentBytes, "seed \(seed)")
            let earliest = [twin.state, state].map { state in
                var deadlines = state.sessionLogs.deadlines
                deadlines.reorder()
                return deadlines.first
            }
            #expect(earliest[0] == earliest[1], "seed \(seed)")
        }
        for name: UInt8 in 0x61...0x63 { apply(.deleteSessions(prefix: [name])) }
        #expect(state.sessionLogs.bytes == 0 && state.sessionLogs.hash == .zero && state.sessionExpiry == nil)
    }
}

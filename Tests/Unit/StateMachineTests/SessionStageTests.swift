import Bytes
import Raft
import Testing

@testable import StateMachine

/// Stages in the state, its size and its snapshots.
@Suite struct SessionStageTests {
    private var state = StateMachine()
    private var time: UInt64 = 1000

    init() { apply(.upgrade(to: .v8)) }

    @discardableResult
    private mutating func apply(_ operation: Operation) -> Outcome? {
        let key = IdempotencyKey(scope: Array("\(state.lastApplied)".utf8), fingerprint: 1)
        return state.applyNext(Command(operation, idempotencyKey: key), at: time)
    }

    private static func stage(
        _ messages: [SessionMessage] = [], of name: String = "a", id: UInt8 = 1, first: UInt64 = 0, offset: UInt64 = 0
    ) -> Operation {
        let batch = StageBatch(
            to: StageReference(id: [id], count: offset), firstIndex: first,
            entries: messages.map { .init(SessionEntry($0)) })
        return .session(SessionCommand(Array(name.utf8), .stage(batch)))
    }

    private static func write(_ change: (inout SessionWrite) -> Void) -> Operation {
        var write = SessionWrite()
        change(&write)
        return .session(SessionCommand([0x61], .write(write)))
    }

    @Test(arguments: [0, 1, 255, 256, 300] as [UInt64])
    mutating func aStagedWriteEqualsAPlainOne(from index: UInt64) throws {
        func messages(_ byte: UInt8) -> [SessionMessage] {
            (0..<300).map { SessionMessage(data: Array(repeating: byte, count: 1 + $0 * 5)) }
        }
        apply(Self.write { $0.messages = messages(0x31) })
        apply(.session(SessionCommand([0x61], .fork(to: [0x62]))))
        let size = state.contentBytes
        apply(Self.stage(messages(0x31), first: index))
        state = try state.restored()
        apply(Self.stage(messages(0x32), first: index, offset: 300))
        #expect(state.contentBytes > size + 400_000)
        var plain = self
        let staged = Self.write { ($0.truncation, $0.staged) = (index, StageReference(id: [1], count: 600)) }
        let direct = Self.write { ($0.truncation, $0.messages) = (index, messages(0x31) + messages(0x32)) }
        #expect(apply(staged) == plain.apply(direct))
        #expect(state.sessionLogs.hash == plain.state.sessionLogs.hash)
        #expect(state.contentBytes == plain.state.sessionLogs.bytes)
        #expect(try state.restored().contentBytes == state.contentBytes)
    }

    @Test mutating func theHighestFirstIndexSurvivesASnapshot() throws {
        apply(Self.stage([SessionMessage(data: [0x31])], first: StageBatch.maximumFirstIndex))
        apply(Self.write { $0.staged = StageReference(id: [1], count: 1) })
        #expect(try state.restored().sessionLogs.get([0x61])?.first == StageBatch.maximumFirstIndex)
    }

    @Test mutating func aStageExpiresWithItsLogOrWhenAbandoned() {
        apply(Self.write { $0.ttl = 1000 })
        apply(Self.stage())
        apply(Self.stage(of: "ab"))
        for minute in 1...15 {
            time += 60_000
            apply(minute == 5 ? Self.stage(of: "ab") : .expireSessions)
            #expect(state.sessionStages.logs.count == (minute < 15 ? 1 : 0))
            #expect((state.sessionExpiry != nil) == (minute < 15))
        }
        #expect(state.contentBytes == 0)
    }

    @Test mutating func oneStageTooManyEvictsTheLeastRecentlyWritten() {
        for id in Array(1...16) + [1, 17] as [UInt8] { apply(Self.stage(id: id)) }
        #expect((1...17).filter { state.sessionStages.get([$0], of: [0x61]) == nil } == [2])
    }

    @Test mutating func aDeleteByPrefixIsUnfinishedWhileStagesRemain() {
        for number in 0...1000 { apply(Self.stage(of: "a\(number)")) }
        #expect(apply(.deleteSessions(prefix: [0x61])) == .deletedAll(revision: 1003, count: 0, next: [0x61]))
        #expect(apply(.deleteSessions(prefix: [0x61])) == .deletedAll(revision: 1004, count: 0, next: nil))
        #expect(state.contentBytes == 0)
    }
}

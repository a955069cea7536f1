import Bytes
import Raft
import Testing
import Tiers

@testable import StateMachine

/// The sizes of session logs, and the work that their changes take.
struct SessionCostTests {
    private var state = StateMachine()

    private static func write(_ count: Int, of size: Int = 100, truncation: UInt64? = nil) -> SessionCommand.Action {
        var write = SessionWrite()
        write.truncation = truncation
        write.messages = Array(repeating: SessionMessage(data: Array(repeating: 0x31, count: size)), count: count)
        return .write(write)
    }

    @discardableResult
    private mutating func run(_ action: SessionCommand.Action, on name: UInt8 = 0x6D, limit: UInt64? = nil) -> Outcome?
    {
        state.run(.session(SessionCommand([name], action, sizeLimit: limit)))
    }

    @Test("Snapshots store forks once, but not before disk format 8")
    mutating func forks() throws {
        state.run(.upgrade(to: .v7))
        run(Self.write(512, of: 2500))
        for name: UInt8 in [0x61, 0x62, 0x79, 0x7A] { run(.fork(to: [name])) }
        run(.trim(before: 100), on: 0x61)
        run(Self.write(3, truncation: 400), on: 0x79)
        #expect(state.encodedSnapshot.count > 3 * state.contentBytes)
        state.run(.upgrade(to: .v8))
        let (snapshot, restored) = (state.encodedSnapshot, try state.restored())
        #expect(snapshot.count < state.approximateBytes && restored.contentBytes == state.contentBytes)
        #expect(restored.encodedSnapshot == snapshot)
    }

    @Test("Chunks with one hash but different entries are not shared")
    func collision() {
        var chunks = SessionChunks()
        for byte: UInt8 in [1, 2] {
            let chunk = SessionLog.Chunk(first: 255)
            chunk.append(count: 1) { $0.append(byte) }
            chunk.hash = .zero
            #expect(chunks.add(chunk) === chunk && !chunks.hasSeveralOwners(chunk))
        }
    }

    @Test("A snapshot keeps a log's writer and its closure")
    mutating func status() throws {
        state.run(.upgrade(to: .v8))
        state.run(.lease(.grant(name: [0x6C], owner: [0x6F], value: [], milliseconds: 1000)))
        let claim = LeaseClaim(name: [0x6C], token: state.lastApplied)
        var write = SessionWrite()
        write.binds = true
        for status in [SessionStatus.bound(claim), .closed(SessionClosure(reason: [0x72], isStopped: true))] {
            write.closure = status.closure
            state.run(.underLease(claim, .session(SessionCommand([0x6D], .write(write)))))
            #expect(try state.restored().sessionLogs.get([0x6D])?.status == status)
        }
    }

    @Test("Only changes of many chunks need a worker")
    mutating func longEntries() {
        for _ in 0..<3 { run(Self.write(1000)) }
        func isLong(_ action: SessionCommand.Action) -> Bool {
            state.isLong(
                .underLease(LeaseClaim(name: [], token: 1), .session(SessionCommand([0x6D], action))), limit: 8)
        }
        #expect(
            [.fork(to: [0x66]), .delete, .trim(before: .max), Self.write(0, truncation: 1)].map(isLong) == [
                true, true, true, true,
            ])
        #expect(
            [.trim(before: 5), Self.write(1, truncation: 2999), Self.write(1, truncation: .max)].map(isLong) == [
                false, false, false,
            ])
        #expect(state.isLong(.deleteSessions(prefix: [0x6D]), limit: 8))
    }

    @Test("The size limit is exact, and a log above it can shrink")
    mutating func sizeLimit() throws {
        run(Self.write(1))
        let one = UInt64(try #require(state.sessionLogs.get([0x6D])).size)
        let rejection = Outcome.session(.logTooLarge(name: [0x6D], limit: 600 * one))
        #expect(run(Self.write(600), limit: 600 * one) == rejection)
        #expect(run(Self.write(599), limit: 600 * one)?.isDone == true)
        #expect(run(Self.write(501, truncation: 100), limit: 600 * one) == rejection)
        #expect(run(Self.write(500, truncation: 100), limit: one)?.isDone == true)
        run(.trim(before: 300), limit: one)
        #expect(state.sessionLogs.get([0x6D])?.size == 300 * Int(one))
    }

    @Test("A state equals a dictionary, and its hash survives encoding", .slow, arguments: 1...3 as ClosedRange<UInt64>)
    func pagedState(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        func below(_ bound: UInt64) -> Int { Int(random.next() % bound) }
        var (state, model): (SessionState, [[UInt8]: [UInt8]]) = (SessionState(), [:])
        for round in 0..<120 {
            let names = Set((0...below(round % 10 == 0 ? 200 : 3)).map { _ in Array("\(below(300))".utf8) })
            let changes = names.sorted(by: KeyOrder.precedes).map { name in
                let value = [UInt8](repeating: 0x31, count: below(40) == 0 ? 6000 : 50 * below(3))
                return SessionState.Change(name: name, value: below(120) < round ? nil : value)
            }
            let before = (state, model)
            state = state.applying(changes, hashesPairs: round >= 20)
            for change in changes { model[change.name] = change.value }
            var found: [[UInt8]: [UInt8]] = [:]
            state.forEach { found[Array($0)] = Array($1) }
            var writer = ByteWriter()
            state.encode(into: &writer)
            var reader = ByteReader(writer.bytes)
            let decoded = try SessionState(reading: &reader, hashesPairs: state.hashesPairs)
            #expect(found == model && decoded == state && decoded.hash == state.hash, "seed \(seed)")
            #expect((state == before.0) == (model == before.1), "seed \(seed)")
        }
    }
}

import Bytes
import Raft
import Testing
import Tiers

@testable import StateMachine

@Suite("Snapshots")
struct SnapshotTests {
    private static func state(seed: UInt64, entries: Int, withRelease03: Bool = false) -> StateMachine {
        var load = RandomLoad(seed: seed, withRelease03: withRelease03)
        var state = StateMachine()
        for _ in 0..<entries { state.apply(load.entry(after: state.lastApplied)) }
        return state
    }

    /// Everything that can be asked of a state.
    private func expectSame(_ left: StateMachine, _ right: StateMachine, _ comment: Comment) {
        #expect(left.position == right.position && left.lastTimestamp == right.lastTimestamp, comment)
        #expect(left.configuration == right.configuration, comment)
        #expect(left.configurationIndex == right.configurationIndex, comment)
        #expect(left.memberAttributes == right.memberAttributes, comment)
        #expect(left.approximateBytes == right.approximateBytes, comment)
        #expect(left.clock == right.clock && left.retries == right.retries, comment)
        #expect(
            left.list(prefix: [], limit: .max, maxBytes: .max) == right.list(prefix: [], limit: .max, maxBytes: .max),
            comment)
        #expect(
            left.history.keys.floor == right.history.keys.floor && left.history.keys.count == right.history.keys.count,
            comment)
        let start = EventPosition(revision: left.history.keys.floor, number: 0)
        #expect(
            left.events(after: start, limit: .max, maxBytes: .max)
                == right.events(after: start, limit: .max, maxBytes: .max), comment)
        #expect(left.idempotencyTable.count == right.idempotencyTable.count, comment)
        #expect(left.sessionLogCount == right.sessionLogCount, comment)
        #expect(left.taggedHeapCount == right.taggedHeapCount, comment)
        #expect(left.tokens.all == right.tokens.all && left.tokens.revision == right.tokens.revision, comment)
        #expect(left.tokens.isClosed == right.tokens.isClosed, comment)
        #expect(left.tokens.owners.count == right.tokens.owners.count, comment)
        #expect(left.heapTags.index.count == right.heapTags.index.count, comment)
        for name in ["a", "a:b", "a\u{0}", "ä", "b/c"].map({ Array($0.utf8) }) {
            let entries = SessionQuery.entries(session: name, startAfter: nil, limit: .max, maxBytes: .max)
            #expect(left.answer(entries) == right.answer(entries), comment)
            #expect(left.answer(.tags(heap: name)) == right.answer(.tags(heap: name)), comment)
            let tagged = HeapQuery.heaps(
                with: [HeapTag(key: Array("tag".utf8), value: name)], startAfter: nil, limit: .max, maxBytes: .max)
            #expect(left.answer(tagged) == right.answer(tagged), comment)
        }
        let floor = EventPosition(revision: left.history.resources.floor, number: 0)
        #expect(
            left.resourceChanges(after: floor, limit: .max) == right.resourceChanges(after: floor, limit: .max), comment
        )
        #expect(left.snapshot == right.snapshot, comment)
    }

    @Test("a state comes back, its figures too", .slow, arguments: 1...12 as ClosedRange<UInt64>)
    func roundTrip(seed: UInt64) throws {
        let state = Self.state(seed: seed, entries: Int(seed * seed) * 10, withRelease03: true)
        expectSame(try state.restored(), state, "seed \(seed)")
    }

    @Test("the state before the first entry comes back")
    func empty() throws {
        expectSame(try StateMachine().restored(), StateMachine(), "empty")
    }

    @Test("who loads a snapshot midway goes on like who never did", .slow, arguments: 1...8 as ClosedRange<UInt64>)
    func goesOn(seed: UInt64) throws {
        var load = RandomLoad(seed: seed, withRelease03: true)
        let history = EventHistory.Limits(count: 60, bytes: 12_000)
        let keyed = IdempotencyTable.Limits(count: 25, bytes: 2000)
        let resources = EventHistory.Limits(count: 50, bytes: 12_000)
        var straight = StateMachine(history: history, idempotencyTable: keyed, resources: resources)
        var other = straight
        for step in 0..<2000 {
            if load.below(100) == 0 { other = try other.restored() }
            let entry = load.entry(after: straight.lastApplied)
            #expect(straight.apply(entry) == other.apply(entry), "seed \(seed) step \(step)")
            #expect(straight.history.keys.floor == other.history.keys.floor, "seed \(seed) step \(step)")
            #expect(straight.approximateBytes == other.approximateBytes, "seed \(seed) step \(step)")
        }
        #expect(straight.history.keys.floor > 1000, "the history was never full")
        #expect(straight.history.resources.floor > 1000, "the history of the resources was never full")
        expectSame(straight, other, "seed \(seed)")
    }

    @Test("a long state takes several frames; it may come in pieces of any size", .slow)
    func frames() throws {
        var load = RandomLoad(seed: 3, keyCount: 400, valueSize: 60_000)
        var state = StateMachine()
        for _ in 0..<600 { state.apply(load.entry(after: state.lastApplied)) }
        let frames = state.snapshotFrames
        #expect(frames.count > 6)
        #expect(frames.allSatisfy { $0.count < SnapshotFormat.frameSize + 70_000 })
        let bytes = state.snapshot
        for size in [1 << 20, 4096, 100_003] {
            var decoder = SnapshotDecoder()
            for start in stride(from: 0, to: bytes.count, by: size) {
                try decoder.add(bytes[start..<min(start + size, bytes.count)])
            }
            let (restored, count, checksum) = try decoder.finish()
            #expect(count == UInt64(bytes.count) && checksum == CRC32C.checksum(bytes))
            #expect(restored.snapshot == bytes, "pieces of \(size)")
        }
    }

    @Test("however much outstanding requests have found, a frame holds a MiB and one outcome at most", .slow)
    func largeOutcomes() throws {
        let size = 1 << 20
        var state = StateMachine()
        let key = Array("key".utf8)
        func apply(_ operation: Operation, _ sequence: UInt64) {
            let request = RequestID(instance: InstanceID(high: 1, low: sequence % 2), boot: 1, sequence: sequence)
            let bytes = Command(operation, requestID: request).encode()
            state.apply(
                LogEntry(
                    term: 1, index: state.lastApplied + 1, kind: .command,
                    payload: Command.payload(timestamp: 1000, commandBytes: bytes)))
        }
        apply(.put(key: key, value: [UInt8](repeating: 7, count: size), condition: .none), 0)
        for sequence in 1...64 as ClosedRange<UInt64> {
            apply(.transaction(Transaction(compare: [], then: [.get(key: key)], otherwise: [])), sequence)
        }
        let frames = state.snapshotFrames
        #expect(frames.count > 64 && frames.allSatisfy { $0.count < size + SnapshotFormat.frameSize })
        let restored = try state.restored()
        expectSame(restored, state, "64 outcomes")
        #expect(restored.hash == state.hash)
    }

    @Test("the encoder tells the size and the checksum of all its bytes")
    func figures() {
        let state = Self.state(seed: 5, entries: 300)
        var encoder = SnapshotEncoder(state)
        var bytes: [UInt8] = []
        while let frame = encoder.next() { bytes += frame }
        #expect(encoder.size == UInt64(bytes.count) && encoder.checksum == CRC32C.checksum(bytes))
    }

    @Test("what is applied meanwhile does not come into a snapshot")
    func unaffected() {
        var load = RandomLoad(seed: 8)
        var state = Self.state(seed: 7, entries: 500)
        let before = state.snapshot
        let view = state
        for _ in 0..<500 { state.apply(load.entry(after: state.lastApplied)) }
        #expect(view.snapshot == before)
    }

    /// The failure of a decoder that is given these bytes at once.
    private func failure(of bytes: [UInt8]) -> SnapshotFailure? {
        var decoder = SnapshotDecoder()
        do {
            try decoder.add(bytes[...])
            _ = try decoder.finish()
            return nil
        } catch {
            return error
        }
    }

    @Test("every part of a snapshot that is not the whole is refused, at its end", .slow)
    func truncated() {
        let bytes = Self.state(seed: 11, entries: 120, withRelease03: true).snapshot
        #expect(bytes.count > 2000 && failure(of: bytes) == nil)
        for count in 0..<bytes.count {
            #expect(failure(of: Array(bytes[..<count]))?.offset == UInt64(count))
        }
        #expect(failure(of: bytes + [0])?.offset == UInt64(bytes.count))
    }

    @Test("every snapshot in which a byte is another is refused, in its frame or where the length leads", .slow)
    func damaged() {
        let state = Self.state(seed: 12, entries: 60, withRelease03: true)
        let bytes = state.snapshot
        var starts = [0]
        for frame in state.snapshotFrames { starts.append(starts[starts.count - 1] + frame.count) }
        for index in bytes.indices {
            var damaged = bytes
            damaged[index] ^= UInt8(1 << (index % 8))
            guard let failure = failure(of: damaged) else {
                Issue.record("byte \(index) does not matter")
                continue
            }
            // Magic and version come before the first frame.
            var start = starts.last { $0 <= index } ?? 0
            if start == 0, index >= SnapshotFormat.prologueSize { start = SnapshotFormat.prologueSize }
            var known = [index < SnapshotFormat.magic.count || index >= SnapshotFormat.prologueSize ? start : 8]
            // A wrong length may lead behind the end.
            if (start..<start + 4).contains(index) { known.append(bytes.count) }
            #expect(known.contains(Int(failure.offset)), "byte \(index): \(failure), not at \(known)")
        }
    }

    @Test("frames that are each whole, and lack one or come in another order, are refused", .slow)
    func framesOutOfOrder() {
        var load = RandomLoad(seed: 3, keyCount: 400, valueSize: 60_000)
        var state = StateMachine()
        for _ in 0..<600 { state.apply(load.entry(after: state.lastApplied)) }
        let frames = state.snapshotFrames
        for index in 0..<frames.count {
            var missing = frames
            missing.remove(at: index)
            #expect(failure(of: missing.flatMap { $0 }) != nil, "without frame \(index)")
            guard index + 1 < frames.count else { continue }
            var swapped = frames
            swapped.swapAt(index, index + 1)
            #expect(failure(of: swapped.flatMap { $0 }) != nil, "frames \(index) and \(index + 1)")
        }
    }

    @Test("a session log with an index that no cluster comes to is refused", arguments: [11, .max] as [UInt64])
    func indexOfASessionLog(first: UInt64) throws {
        var state = StateMachine()
        state.position = LogPosition(index: 10, term: 1)
        state.sessionLogs.put([0x61], SessionLog(first: 10))
        #expect(throws: Never.self) { try state.restored() }
        state.sessionLogs.put([0x61], SessionLog(first: first))
        #expect(throws: SnapshotFailure.self) { try state.restored() }
    }

    @Test("something else, and other versions, are called by their name", arguments: [1, 2, 3, 5] as [UInt8])
    func strangers(version: UInt8) {
        #expect(failure(of: Array("{\"this\":\"is JSON\"}".utf8))?.reason == "this is not a raftd snapshot")
        var other = StateMachine().snapshot
        other[SnapshotFormat.magic.count] = version
        #expect(failure(of: other)?.reason.contains("version \(version)") == true)
    }

    /// Directories and members of every release have them. Only details of changes came with release 0.3.
    @Test("the bytes are those of version 4", .slow)
    func golden() {
        #expect(SnapshotFormat.version == 4)
        let states = [1, 2, 3].map { Self.state(seed: $0, entries: 2000) }
        #expect(
            states.map { CRC32C.checksum($0.withoutDetails.snapshot) } == [
                2_611_834_663, 3_610_635_945, 2_721_559_351,
            ])
        #expect(
            states.map { CRC32C.checksum($0.snapshot) } == [770_164_721, 2_821_162_101, 2_515_898_929])
    }
}

extension StateMachine {
    /// The state as releases before 0.3 have it.
    fileprivate var withoutDetails: StateMachine {
        var state = self
        let floors = (history.keys.floor, history.resources.floor)
        state.history.restart(keysFrom: floors.0, resourcesFrom: floors.1)
        state.history.keys = history.keys
        history.resources.forEach(from: 0) { event in
            let change = ResourceChange(event)
            state.history.append(
                ResourceChange(position: change.position, resource: change.resource, kind: change.kind))
            return true
        }
        return state
    }
}

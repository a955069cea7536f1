import Bytes
import DataFiles
import Raft
import Testing
import Tiers

@testable import StateMachine

/// A state whose packs are in a dictionary.
private struct ArchivedStore {
    static let voter = InstanceID(high: 1, low: 1)

    var state = StateMachine()
    var files: [Chunk.ID: [UInt8]] = [:]
    var limits = ArchiveLimits()

    init() {
        state.configuration = Configuration(
            clusterID: Self.voter, members: [Member(number: 1, nodeID: "n", address: "n:1", instance: Self.voter)])
        state.run(.upgrade(to: .v8))
        (limits.packBytes, limits.takesShortTails) = (2048, true)
    }

    static func digest(_ bytes: [UInt8]) -> ContentDigest {
        let hash = StateHash.sessionEntry(bytes[...], index: 0)
        var writer = ByteWriter()
        writer.append(hash.high, hash.low, 0, 0)
        guard let digest = ContentDigest(bytes: writer.bytes) else { preconditionFailure("four words are 32 bytes") }
        return digest
    }

    @discardableResult
    mutating func run(_ action: SessionCommand.Action, on name: UInt8 = 0x61, limit: UInt64? = nil) -> Outcome? {
        state.run(.session(SessionCommand([name], action, sizeLimit: limit)))
    }

    func archiving(_ names: UInt8..., reuses: Bool = true) -> ArchiveBatch {
        state.sessionArchive.batch(
            archiving: names.map { [$0] }[...], reusesBlocks: reuses, limits, digest: Self.digest)
    }

    func rewriting() -> ArchiveBatch {
        let archive = state.sessionArchive
        let packs = archive.sparsePacks(liveBelow: 100)
        return archive.batch(rewriting: packs, from: load(packs.flatMap(archive.blocks)), limits, digest: Self.digest)
    }

    func merging() -> ArchiveBatch {
        let archive = state.sessionArchive
        let runs = archive.runsToMerge(limits)
        return archive.batch(
            merging: runs, from: load(runs.flatMap(\.blocks).compactMap(archive.block)), limits, digest: Self.digest)
    }

    /// Of all logs and stages.
    func archivingAll() -> ArchiveBatch {
        let archive = state.sessionArchive
        let names = archive.oldestLogs(freeing: .max, orChangedBefore: 0, limits)
        return archive.batch(archiving: names[...], reusesBlocks: true, limits, digest: Self.digest)
    }

    @discardableResult
    mutating func commit(_ batch: ArchiveBatch, holders: [InstanceID] = [voter]) -> Outcome? {
        for (pack, bytes) in zip(batch.command.packs, batch.packs) { files[pack.id] = bytes }
        defer { files = files.filter { state.contents.hasPack($0.key) } }
        return state.run(.contents(.archive(batch.command, .init(holders: holders))))
    }

    func load(_ blocks: [ArchivedBlock]) -> LoadedBlocks {
        blocks.reduce(into: [:]) { loaded, block in
            loaded[block.id] = LoadedBlock(block) { extent in files[extent.pack].map { Array($0[extent.range]) } }
        }
    }

    func answer(_ query: SessionQuery) -> SessionAnswer {
        guard case .archived(let blocks) = state.answer(query) else { return state.answer(query) }
        return state.answer(query, loaded: load(blocks))
    }

    func contents(of name: UInt8 = 0x61) -> SessionAnswer {
        answer(.summarized(.tail(session: [name], limit: .max, maxBytes: .max), session: [name]))
    }

    var events: [FeedEvent] {
        var (events, position, loaded): ([FeedEvent], EventPosition, LoadedBlocks) = ([], .endOf(revision: 0), [:])
        let all = AccessRules.Scope(resource: .sessions, name: [], isPrefix: true)
        for _ in 0..<1000 where position < .endOf(revision: state.lastApplied) {
            switch state.feed(of: [all], after: position, limit: 64, maxBytes: .max, loaded: loaded) {
            case .page(let page, let next): (events, position) = (events + page, next)
            case .archived(let blocks): loaded = load(blocks)
            case .belowFloor: return []
            }
        }
        return events
    }

    func stores(_ text: String) -> Bool {
        (files.values + [state.encodedSnapshot]).contains { BytePattern(Array(text.utf8)).isIn($0[...]) }
    }
}

struct ArchiveTests {
    private var store = ArchivedStore()

    private static func write(_ texts: [String], truncation: UInt64? = nil) -> SessionCommand.Action {
        var write = SessionWrite()
        write.truncation = truncation
        write.messages = texts.map { SessionMessage(data: Array($0.utf8)) }
        return .write(write)
    }

    private static func step(_ heap: String, after head: ExpectedHead = .anything) -> SessionCommand.Action {
        .append(SessionEntry(inputHeap: nil, outputHeap: Array(heap.utf8), outputFS: nil, code: []), expecting: head)
    }

    @Test("No outcome, answer or event shows that entries are archived", .slow, arguments: 1...6 as ClosedRange<UInt64>)
    mutating func transparent(seed: UInt64) throws {
        if seed > 2 { store.state.run(.upgrade(to: .v9)) }
        var random = SeededRandom(seed: seed)
        func below(_ bound: UInt64) -> UInt64 { random.next() % bound }
        func name() -> UInt8 { 0x61 + UInt8(below(4)) }
        var (twin, pending): (ArchivedStore, ArchiveBatch?) = (store, nil)
        var archivedRounds = 0
        for round in 0..<300 {
            if store.state.archivedBytes > 0 { archivedRounds += 1 }
            let log = name()
            let indexes = store.state.sessionView([log])?.indexes ?? 0..<0
            let index = indexes.lowerBound + below(UInt64(indexes.count) + 2)
            let texts = (0..<below(6)).map {
                "\(round).\($0)" + String(repeating: "0", count: below(30) == 0 ? 9000 : 9)
            }
            let action: SessionCommand.Action =
                switch below(12) {
                case 0, 1: .fork(to: [name()], through: below(2) == 0 ? nil : index)
                case 2: .delete
                case 3: .trim(before: index)
                case 4: Self.write(below(2) == 0 ? [] : texts, truncation: index)
                case 5, 6: Self.step("\(below(2))", after: below(2) == 0 ? .anything : .heap([0x31]))
                default: Self.write(texts)
                }
            let limit = below(4) == 0 ? below(1000) : nil
            #expect(store.run(action, on: log, limit: limit) == twin.run(action, on: log, limit: limit), "seed \(seed)")
            if below(2) == 0, let batch = pending.take() {
                #expect(store.commit(batch) == .contents(.archived(rejectedBlocks: 0)), "seed \(seed)")
                twin.state.run(.expireSessions)
            } else if pending == nil {
                pending =
                    switch below(4) {
                    case 0: store.rewriting()
                    case 1: store.merging()
                    default: store.archiving(log, log + 1, reuses: below(4) > 0)
                    }
            }
            let (count, bytes, isReversed) = (1 + Int(below(9)), Int(below(300)), below(2) == 0)
            let queries: [SessionQuery] = [
                .entries(session: [log], startAfter: index, limit: count, maxBytes: bytes, newestFirst: isReversed),
                .search(
                    session: [log], text: [0x32], startAfter: index, limit: count, maxBytes: bytes,
                    newestFirst: isReversed),
                .latest(session: [log]),
            ]
            try #require(queries.map(store.answer) == queries.map(twin.answer), "seed \(seed), round \(round)")
            try #require((0x61...0x64).map(store.contents) == (0x61...0x64).map(twin.contents), "seed \(seed)")
            guard round % 50 == 49 else { continue }
            let restored = try store.state.restored()
            #expect(restored.contentBytes == store.state.contentBytes, "seed \(seed)")
            #expect(restored.archivedBytes == store.state.archivedBytes && store.events == twin.events, "seed \(seed)")
        }
        #expect(archivedRounds > 50 && twin.events.count > 100)
        for log: UInt8 in 0x61...0x64 { store.run(.delete, on: log) }
        store.commit(store.rewriting())
        #expect(store.files.isEmpty && store.state.contentBytes == 0 && store.state.archivedBytes == 0)
    }

    @Test("Small blocks are merged from disk format 9 on, unless the log has changed meanwhile")
    mutating func merges() throws {
        for visit in 0..<8 {
            store.run(Self.write(["\(visit)", "secret"]))
            store.commit(store.archiving(0x61))
        }
        #expect(store.merging().command.isEmpty)
        store.state.run(.upgrade(to: .v9))
        let outdated = store.merging()
        store.run(Self.write([], truncation: 15))
        let (expected, size) = (store.contents(), store.state.contentBytes)
        #expect(store.commit(outdated) == .contents(.archived(rejectedBlocks: 0)) && store.state.contentBytes == size)
        store.commit(store.merging())
        store.commit(store.rewriting())
        #expect(store.contents() == expected && store.state.contentBytes < size / 4 && store.files.count == 1)
        #expect(try store.state.restored().contentBytes == store.state.contentBytes)
    }

    @Test("An archived stage survives a snapshot and becomes part of its log", arguments: [0, 2] as [UInt64])
    mutating func stages(first: UInt64) throws {
        store.state.run(.upgrade(to: .v9))
        store.run(Self.write(["1", "2", "3"]))
        var twin = store
        for count: UInt64 in 0..<3 {
            let entry = StageBatch.Entry(SessionEntry(SessionMessage(data: Array("\(10 + count)".utf8))))
            let batch = StageBatch(to: StageReference(id: [0x31], count: count), firstIndex: first, entries: [entry])
            #expect(store.run(.stage(batch)) == twin.run(.stage(batch)))
            guard count < 2 else { break }
            store.commit(store.archivingAll())
            twin.state.run(.expireSessions)
            #expect(store.state.archivableBytes == 0)
            store.state = try store.state.restored()
        }
        var write = SessionWrite()
        (write.truncation, write.staged) = (first, StageReference(id: [0x31], count: 3))
        #expect(store.run(.write(write)) == twin.run(.write(write)) && store.contents() == twin.contents())
        #expect(try store.state.restored().hash == store.state.hash)
        store.run(.delete)
        store.commit(store.rewriting())
        #expect(store.files.isEmpty && store.state.contentBytes == 0)
    }

    @Test("Forks share their blocks, also if they are archived one by one")
    mutating func forks() {
        store.run(Self.write(Array(repeating: "1234567890", count: 600)))
        store.run(.fork(to: [0x62]))
        store.commit(store.archiving(0x61))
        let (size, expected) = (store.state.archivedBytes, store.contents(of: 0x62))
        #expect(store.archiving(0x62).packs.isEmpty)
        store.commit(store.archiving(0x62))
        #expect(store.state.sessionArchive.loss(of: Set(store.files.keys)).sessions == [[0x61], [0x62]])
        store.run(.delete)
        #expect(store.state.archivedBytes == size && store.state.archivableBytes == 0)
        #expect(store.contents(of: 0x62) == expected)
    }

    @Test("Rewriting erases the entries and heads that no log has, also in the middle of a block")
    mutating func erasure() {
        for action in [Self.write(["first", "secret"]), Self.step("secret"), Self.write(["last"])] { store.run(action) }
        store.commit(store.archiving(0x61))
        store.run(.fork(to: [0x62], through: 0))
        store.run(.trim(before: 3))
        let expected = [0x61, 0x62].map(store.contents)
        #expect(store.stores("secret"))
        store.commit(store.rewriting())
        #expect(!store.stores("secret") && [0x61, 0x62].map(store.contents) == expected)
        #expect(store.rewriting().command.isEmpty)
    }

    @Test("A batch with other entries, or without live ones, changes nothing")
    mutating func wrongBatches() {
        var other = store
        other.run(Self.write(["1", "3"]))
        store.run(Self.write(["1", "2"]))
        let expected = store.contents()
        #expect(store.commit(other.archiving(0x61)) == .contents(.archived(rejectedBlocks: 1)) && store.files.isEmpty)
        store.commit(store.archiving(0x61))
        other = store
        other.run(.trim(before: 1))
        #expect(store.commit(other.rewriting()) == .contents(.archived(rejectedBlocks: 1)))
        #expect(store.contents() == expected)
    }

    @Test("A batch needs a recent promise of a majority")
    mutating func promise() {
        store.run(Self.write(["1"]))
        #expect(store.commit(store.archiving(0x61), holders: []) == .contents(.notHeld(sweep: 0)))
        for sweep: UInt64 in 0...1 { store.state.run(.contents(.sweep(after: sweep))) }
        #expect(store.commit(store.archiving(0x61)) == .contents(.notHeld(sweep: 2)) && store.state.archivedBytes == 0)
    }

    @Test("A log that was rewritten meanwhile is skipped")
    mutating func changedMeanwhile() {
        store.run(Self.write(["1"]))
        let batch = store.archiving(0x61)
        store.run(Self.write(["2"], truncation: 0))
        #expect(store.commit(batch) == .contents(.archived(rejectedBlocks: 0)) && store.files.isEmpty)
    }

    @Test("Packs are in no listing of heaps")
    mutating func hidden() {
        store.run(Self.write(["1"]))
        store.commit(store.archiving(0x61))
        let all = HeapQuery.withContents(with: [], prefix: [], startAfter: nil, limit: 9, maxBytes: .max)
        #expect(store.state.contents.packCount == 1 && store.state.answer(all) == .heaps([], next: nil))
        #expect(store.state.usage(prefix: [], limit: 1).heaps.total.count == 0)
    }

    @Test("The least recently changed logs go first, and short ones stay")
    mutating func choice() {
        store.run(Self.write(["1"]), on: 0x64)
        for name: UInt8 in [0x63, 0x61, 0x62] { store.run(Self.write([String(repeating: "1", count: 1000)]), on: name) }
        let archive = store.state.sessionArchive
        #expect(archive.oldestLogs(freeing: 1500, orChangedBefore: 0, ArchiveLimits()) == [[0x61], [0x63]])
        #expect(archive.oldestLogs(freeing: 0, orChangedBefore: 1003, ArchiveLimits()) == [[0x63]])
    }
}

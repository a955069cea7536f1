import Bytes
import Etcd
import Raft
import Testing
import Tiers

@testable import EtcdAPI
@testable import StateMachine

/// The retention of etcd's history from disk format 7 on, and reads of it.
@Suite struct HistoryTests {
    private let store = Store()
    private static let instances = (1...2).map { InstanceID(high: 1, low: $0) }

    init() {
        store.configure(Self.instances)
        store.apply(.upgrade(to: .v7))
    }

    private func publish(_ limit: UInt64, by member: Int = 0) {
        store.apply(.publishSettings(MemberSettings(instance: Self.instances[member], maxHistorySize: limit)))
    }

    private func fill(_ count: Int, prefix: String = "k") {
        store.write(.together((0..<count).map { .set("\(prefix)\(100_000 + $0)") }))
    }

    private func request(_ random: inout SeededRandom) -> RangeRequest {
        let bounds = (0..<2).map { _ in bytes("k\(Int.random(in: 990..<1320, using: &random))") }
        var range = RangeRequest()
        range.keys = random.choose([KeyRange(bounds[0]), KeyRange(bounds[0], bounds[1]), KeyRange(bounds[0], [0])])
        range.limit = random.choose([0, 1, 7])
        range.sortOrder = random.choose([.none, .ascend, .descend])
        range.sortTarget = random.choose([.key, .key, .mod, .value])
        range.countOnly = random.choose([true, false, false, false])
        return range
    }

    @Test(.slow, arguments: 1...3 as ClosedRange<UInt64>) func thePastReadsAsItDidWhenItWasThePresent(seed: UInt64)
        throws
    {
        var random = SeededRandom(seed: seed)
        var earlier: [Keyspace] = []
        for step in 1...900 {
            let keys = Set((0..<25).map { _ in Int.random(in: 1000..<(step % 3 == 0 ? 1010 : 1300), using: &random) })
            store.write(.together(keys.sorted().map { .set("k\($0)", "\(random.next() % 50)") }))
            store.write(.remove("k\(Int.random(in: 101..<130, using: &random))"))
            if step % 20 == 0 { earlier.append(store.state.keyspace) }
            if step == 400 {
                earlier.removeFirst(10)
                store.compact(earlier[0].revision)
                _ = store.state.releaseHistory(before: earlier[0].revision)
            }
            if step == 600, seed == 2 { try store.reload() }
        }
        #expect(store.state.historyStatus.changeCount > 3 * ChangeLog.runLength)
        let present = store.state.keyspace
        for then in earlier {
            #expect(try present.hash(at: then.revision) == then.hash(at: 0), "seed \(seed)")
            for _ in 0..<20 {
                var range = request(&random)
                var expected = then.range(range)
                expected.header = .at(present.revision)
                range.revision = then.revision
                #expect(present.range(range) == expected, "seed \(seed): \(range)")
            }
        }
    }

    @Test(.slow) func costsAndHashesDoNotDependOnWhatANodeHasReleased() throws {
        for prefix in ["a", "b", "c", "d"] { fill(3000, prefix: prefix) }
        store.write(.remove("b"))
        store.compact(3)
        let read = RequestOp.range(.with { ($0.keys, $0.revision) = (KeyRange([0], [0]), 3) })
        let observe = { (store.state.hash, store.state.keyspace.cost(of: read, limit: .max)) }
        let before = observe()
        _ = store.state.releaseHistory(before: 3)
        #expect(observe() == before)
        try store.reload()
        #expect(observe() == before)
    }

    @Test(.slow) func theNumberOfChangesIsLimitedOnlyBeforeFormat7() {
        let old = Store()
        let write = RequestOp.together((0..<128).map { .set("k\($0)") })
        for _ in 0..<790 { for each in [old, store] { each.write(write) } }
        #expect(old.state.historyStatus.changeCount == 781 * 128 && old.state.historyStatus.floor == 11)
        #expect(store.state.historyStatus.changeCount == 790 * 128 && store.listing(at: 1) == "")
    }

    @Test func compactionEvictsAtOnceAndFreesLater() throws {
        for value in 1...4 { store.write(.set("a", "\(value)")) }
        store.compact(4)
        #expect(store.state.historyStatus.changeCount == 2 && store.state.historyStatus.evictedBytes == 2 * 257 + 1)
        #expect(store.state.keyspace.oldestStart == 4 && store.state.keyspace.eventFloor == 0)
        var evicted = try #require(store.state.history.revisions.log.oldEntry(at: 1)?.versioned.value)
        store.state.history.keys.evict(through: store.state.lastApplied)
        _ = store.state.releaseHistory(before: 4)
        #expect(store.state.keyspace.eventFloor == 4 && store.listing(at: 4) == "a=3@4")
        // A write would copy the value if the history still had it.
        let address = evicted.withUnsafeBytes { Int(bitPattern: $0.baseAddress) }
        let writtenAddress = evicted.withUnsafeMutableBytes { Int(bitPattern: $0.baseAddress) }
        #expect(address == writtenAddress)
    }

    @Test(arguments: [1, 1 << 16 - 1, 1 << 16, 1 << 47, .max] as [Int64], [0, 1, .min] as [Int64])
    func theHistoryKeepsNumbersOfAnySize(number: Int64, lease: Int64) {
        var entry = KeyEntry(Versioned(value: [], revision: .max), hash: .zero)
        entry.begin(.make(created: number - 1, modified: number, version: number, lease: lease))
        var block = ChangeBlock(firstRevision: 1)
        for _ in 0..<ChangeBlock.capacity {
            block.append(KeyChange(revision: number, key: [1], before: entry, after: entry), links: .init())
        }
        #expect(block.revision(at: 1) == number)
        for found in [block.oldEntry(at: 0), block.oldEntry(at: ChangeBlock.capacity - 1)] {
            #expect(found?.versioned == entry.versioned)
            #expect(
                [found?.created, found?.modified, found?.version, found?.lease] == [number - 1, number, number, lease])
        }
    }

    @Test(arguments: [1, 1 << 32 - 1, 1 << 32, .max] as [Int64], [1, 2, 1 << 32 - 1, 1 << 32] as [Int64])
    func aKeyKeepsRevisionsOfAnySizeAndDistance(modified: Int64, version: Int64) {
        for created in [0, 1, modified - 1 << 32, modified - 1, modified, .max] {
            let life = KeyLife.make(created: created, modified: modified, version: version, lease: 0)
            #expect([life.created, life.modified, life.version, life.lease] == [created, modified, version, 0])
        }
    }

    @Test func aFullHistoryLosesAQuarterAtOnceByTheSmallestLimit() throws {
        publish(1 << 20)
        publish(100 * 257, by: 1)
        var floors: Set<Int64> = []
        for _ in 0..<150 {
            store.write(.set("a"))
            floors.insert(store.state.historyStatus.floor)
        }
        #expect(floors == [0, 28, 54])
        try store.reload()
        #expect(store.state.historyLimit == 100 * 257)
        store.configure([Self.instances[0]])
        #expect(store.state.historyLimit == 1 << 20)
    }

    @Test func largerRequestsNeedFormat7() throws {
        let old = Store()
        let nested = (0..<17).map { outer in RequestOp.together((0..<64).map { .set("n\(outer)/\($0)") }) }
        let long = String(repeating: "x", count: 4096)
        for write in [.set(long), .together((0..<129).map { .set("k\($0)") }), RequestOp.together(nested)] {
            #expect(old.write(write).error != nil)
            #expect(store.write(write).error == nil)
        }
        #expect(store.write(.set(long + "x")).error == .requestTooLarge)
        try store.reload()
        #expect(store.state.get(bytes(long)) != nil)
    }

    @Test(.slow) func aLargeDeleteIsOneRevisionThatWatchesGetFromAWorker() throws {
        for prefix in ["ka", "kb"] { fill(13_000, prefix: prefix) }
        let scheduler = ManualScheduler()
        let hub = WatchHub(keyspace: { store.state.keyspace }, scheduler: scheduler)
        var sent: [WatchResponse] = []
        let streams = (0..<2).map { _ in
            WatchStream(fragmentBytes: 1 << 20, output: WatchListener(while: { true }) { sent.append($0) })
        }
        for stream in streams { hub.create(.with { $0.keys = KeyRange(prefix: bytes("k")) }, on: stream) }
        sent = []

        let delete = store.entry(.etcd(.operation(.together([.remove("k"), .set("z")]))))
        let hash = store.state.hash
        #expect(throws: LongEntry.self) { try store.state.apply(delete, changingAtMost: 25_999) }
        #expect(store.state.hash == hash)
        store.state.apply(delete)
        store.write(.set("k"))
        #expect(store.listing() == "k=@5 z=@4")
        hub.serve()
        for stream in streams { hub.requestProgress(on: stream) }
        scheduler.runAll()
        #expect(sent.map(\.events.count).sorted() == [0, 0, 1, 1, 26_000, 26_000] && scheduler.offloadCount >= 2)
        #expect(sent.filter(\.events.isEmpty).allSatisfy { $0.header?.revision == 5 })
    }
}

extension SeededRandom {
    mutating func choose<Element>(_ elements: [Element]) -> Element {
        elements[Int.random(in: elements.indices, using: &self)]
    }
}

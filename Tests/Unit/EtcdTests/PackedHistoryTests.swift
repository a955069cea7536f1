import Bytes
import Etcd
import Raft
import Testing
import Tiers

@testable import StateMachine

/// The history in memory: a change derives what it wrote and its totals, and old blocks copy their small values.
@Suite struct PackedHistoryTests {
    private let store = Store()
    private static let sizes = [0, 1, 40, 40, 40, ChangeBlock.packedValueSize, ChangeBlock.packedValueSize + 1]

    init() {
        store.configure([InstanceID(high: 1, low: 1)])
        store.apply(.upgrade(to: .v7))
        store.state.history.keys = EventHistory(limits: .init(count: 100, bytes: .max))
        store.grant(1)
    }

    private func events(from first: Int64) throws -> [WatchEvent] {
        let watch = WatchCreateRequest.with { ($0.key, $0.rangeEnd, $0.prevKV) = ([0], [0], true) }
        var (events, next) = ([WatchEvent](), first)
        while next <= store.state.etcdRevision {
            let page = try #require(store.state.keyspace.events(of: watch, from: next))
            (events, next) = (events + page.events, page.through + 1)
        }
        return events
    }

    /// Puts or deletes a key, and returns the event that the present keys imply.
    private func change(_ random: inout SeededRandom) -> WatchEvent? {
        let key = bytes("k\(random.next() % random.choose([3, 50, 900]))")
        var event = WatchEvent()
        event.prevKV = store.state.etcdKey(key)
        if random.next() % 8 == 0 {
            store.write(.deleteRange(.with { $0.keys = KeyRange(key) }))
            event.type = .delete
            event.kv = .with { ($0.key, $0.modRevision) = (key, store.state.etcdRevision) }
            return event.prevKV == nil ? nil : event
        }
        let size = random.next() % 100 == 0 ? 20_000 : random.choose(Self.sizes)
        let value = [UInt8](repeating: UInt8(truncatingIfNeeded: random.next()), count: size)
        let lease: Int64 = random.choose([0, 0, 1])
        store.write(.put(.with { ($0.key, $0.value, $0.lease) = (key, value, lease) }))
        event.kv = store.state.etcdKey(key)
        return event
    }

    @Test(.slow, arguments: 1...3 as ClosedRange<UInt64>) func eventsAndHashesAreThoseOfTheirTime(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        var past: [(event: WatchEvent, hash: UInt32, totals: ChangeTotals)] = []
        var first: Int64 = 2
        for _ in 0..<6 {
            // It delays the packing of blocks.
            let copy = random.choose([nil, nil, store.state.keyspace])
            for _ in 0..<Int.random(in: 1...2500, using: &random) {
                guard let event = change(&random) else { continue }
                past.append((event, try store.state.keyspace.hash(at: 0), store.state.history.revisions.log.totals))
            }
            withExtendedLifetime(copy) {}
            first = Int64.random(in: first...(first + store.state.etcdRevision) / 2, using: &random)
            store.compact(first)
            _ = store.state.releaseHistory(before: first)

            let kept = past.indices.dropFirst(Int(first) - 2)
            #expect(try events(from: first) == past[kept].map(\.event), "seed \(seed)")
            let (log, keyspace) = (store.state.history.revisions.log, store.state.keyspace)
            for place in kept where place % 13 == 0 {
                let totals = log.totals(before: place + 1, keys: store.state.keys.map)
                #expect(totals.hash == past[place].totals.hash, "seed \(seed)")
                #expect(totals.bytes == past[place].totals.bytes, "seed \(seed)")
                #expect(try keyspace.hash(at: Int64(place) + 2) == past[place].hash, "seed \(seed)")
            }
        }
        let (hash, before) = (store.state.hash, try events(from: first))
        try store.reload()
        #expect(try store.state.hash == hash && events(from: first) == before, "seed \(seed)")
    }

    @Test(arguments: [ChangeBlock.packedValueSize, ChangeBlock.packedValueSize + 1], [false, true])
    func anOldValueLosesItsAllocationIfItIsSmallOnceNoCopyHasIt(size: Int, isCopied: Bool) throws {
        func address(_ value: [UInt8]?) -> Int? { value?.withUnsafeBytes { Int(bitPattern: $0.baseAddress) } }
        store.write(.set("a", String(repeating: "v", count: size)))
        let value = try #require(store.state.etcdKey(bytes("a"))?.value)
        for _ in 0..<ChangeBlock.capacity { store.write(.set("a")) }
        withExtendedLifetime(isCopied ? store.state.keyspace : nil) {
            for _ in 0..<200 { store.write(.set("a")) }
        }
        let kept = store.state.history.revisions.log.oldEntry(at: 1)?.versioned.value
        #expect(kept == value)
        #expect((address(kept) == address(value)) == (isCopied || size > ChangeBlock.packedValueSize))

        for _ in 0..<200 { store.write(.set("a")) }
        let later = store.state.history.revisions.log.oldEntry(at: 1)?.versioned.value
        #expect(later == value)
        #expect((address(later) == address(value)) == (size > ChangeBlock.packedValueSize))
    }
}

import Bytes
import Etcd
import Testing
import Tiers

@testable import StateMachine

@Suite struct KeyspaceTests {
    private let store = Store()

    @Test func aRevisionIsOneEntryThatChangesKeys() {
        #expect(store.write(.set("a")).revision == 2)
        #expect(store.write(.remove("none")).revision == 2)
        store.write(.together([.set("b"), .set("c")]))
        store.apply(.put(key: bytes("d"), value: [], condition: .none))
        #expect(store.listing() == "a=@2 b=@3 c=@3 d=@4")
    }

    @Test func theCountGoesOnAboveTheKeysThatWereThere() {
        for _ in 0..<5 { store.apply(.put(key: bytes("a"), value: [], condition: .none)) }
        #expect(!store.state.countsEtcdRevisions)
        store.write(.set("b"))
        #expect(store.listing() == "a=@5 b=@6" && store.listing(at: 4) == EtcdError.compacted.message)
    }

    @Test(arguments: [false, true]) func thePastIsReadDownToTheCompaction(afterSnapshot: Bool) throws {
        for step in [RequestOp.set("a", "1"), .set("a", "2"), .remove("a"), .set("a", "3")] { store.write(step) }
        #expect(store.compact(3) == nil && store.compact(3) == .compacted && store.compact(6) == .futureRevision)
        if afterSnapshot { try store.reload() }
        #expect(
            (2...6).map(store.listing) == [
                EtcdError.compacted.message, "a=2@3", "", "a=3@5", EtcdError.futureRevision.message,
            ])
    }

    @Test(.slow) func pagesAndSingleKeysOfThePastAreWhatTheyWere() {
        let ranges = (0..<7).flatMap { [KeyRange(bytes("\($0)")), KeyRange(bytes("\($0)"), bytes("9"))] }
        var answers: [(RangeRequest, RangeResponse)] = []
        for step in 0..<60 {
            let key = "\((step * step + step / 3) % 10)"
            let revision = store.write(step % 4 == 3 ? .remove(key) : .set(key, "\(step)")).revision
            for range in ranges {
                for limit: Int64 in 0...3 {
                    let request = RangeRequest.with { ($0.keys, $0.limit, $0.revision) = (range, limit, revision) }
                    answers.append((request, store.state.keyspace.range(request)))
                }
            }
            let changed = answers.first { request, then in
                let now = store.state.keyspace.range(request)
                return (now.kvs, now.count, now.more) != (then.kvs, then.count, then.more)
            }
            #expect(changed?.0 == nil)
        }
    }

    @Test func thePastIsDroppedByWholeRevisions() {
        store.write(.together([.set("a"), .set("b")]))
        store.write(.set("c"))
        let (bytes, keys) = (store.state.history.revisions.bytes, store.state.keys.map)
        store.state.history.revisions.trim(toBytes: bytes - 1, keys: keys)
        #expect(store.state.history.revisions.count == 1 && store.state.keyspace.oldestStart == 3)
        #expect(store.listing(at: 2) == "a=@2 b=@2" && store.listing(at: 1) == EtcdError.compacted.message)
    }

    @Test func comparisonsSeeTheStateBeforeAndOperationsEachOther() {
        let isAbsent = Compare.with { $0.key = bytes("a") }
        let result = store.write(.together([.set("a"), .together([.set("b")], if: [isAbsent]), .all()]))
        #expect(result.response?.txn?.responses.last?.range?.kvs.map(\.text) == ["a=@2", "b=@2"])
    }

    @Test func aComparisonHoldsForAllOfItsRangeAndNoValueOfAnAbsentKey() {
        store.write(.together([.set("a1", "x"), .set("a2", "y"), .set("a3", "x")]))
        var compare = Compare.with { ($0.keys, $0.target, $0.value) = (KeyRange(prefix: [97]), .value, bytes("x")) }
        #expect(!store.state.keyspace.holds(compare))
        (compare.keys, compare.result) = (KeyRange([98]), .notEqual)
        #expect(!store.state.keyspace.holds(compare))
    }

    @Test func aTransactionThatWouldFailChangesNothing() {
        #expect(store.write(.together([.set("a"), .set("b", lease: 7)])).error == .leaseNotFound)
        #expect(store.write(.together([.set("a"), .all(at: 9)])).error == .futureRevision)
        #expect(store.write(.together([.set("a"), .together([.remove("a")])])).error == .duplicateKey)
        #expect(store.write(.together((0...128).map { .set("\($0)") })).error == .tooManyOperations)
        #expect(store.listing().isEmpty)
    }

    @Test func filtersAndSortingComeBeforeTheLimitAndTheCountBeforeAll() {
        for place in 0..<5 { store.write(.set("\(place)", "\(9 - place)")) }
        var request = RangeRequest.with { ($0.keys, $0.limit, $0.minModRevision) = (KeyRange([0], [0]), 1, 3) }
        let page = store.state.keyspace.range(request)
        #expect(page.kvs.map(\.text) == ["1=8@3"] && page.more && page.count == 5)
        request.sortTarget = .value
        #expect(store.state.keyspace.range(request).kvs.map(\.text) == ["4=5@6"])
    }

    @Test(arguments: [false, true]) func aLeaseTakesTheKeysThatWereLastPutUnderIt(afterSnapshot: Bool) throws {
        store.grant(7)
        store.write(.together(["a", "b", "c", "d"].map { .set($0, lease: 7) }))
        store.write(.set("a"))
        store.apply(.put(key: bytes("b"), value: [], condition: .none))
        if afterSnapshot { try store.reload() }
        #expect(store.command(.revoke(.with { $0.id = 7 })).revision == 5)
        #expect(store.listing() == "a=@3 b=@4")
    }

    @Test(arguments: 1...3 as ClosedRange<UInt64>) func aLimitReturnsTheFirstKeysOfTheSortedRange(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        func key() -> String { "k\(1000 + random.next() % 400)" }
        for _ in 0..<100 {
            let keys = Set((0...random.next() % 6).map { _ in key() })
            store.write(.together(keys.sorted().map { .set($0) }))
        }
        for _ in 0..<100 {
            var request = RangeRequest()
            request.keys = KeyRange(bytes(key()), random.choose([[0], [], bytes(key())]))
            request.sortTarget = random.choose([.create, .create, .mod, .version])
            request.sortOrder = random.choose([.ascend, .descend])
            request.maxCreateRevision = random.choose([0, 3, 50])
            request.minModRevision = random.choose([0, 0, 60])
            let all = store.state.keyspace.range(request)
            request.limit = random.choose([1, 2, 3])
            let page = store.state.keyspace.range(request)
            #expect(page.kvs == Array(all.kvs.prefix(Int(request.limit))), "\(request)")
            #expect(page.more == (all.kvs.count > request.limit) && page.count == all.count, "\(request)")
        }
    }

    @Test func withoutAnOrderOnlyTheFirstKeysAreSorted() {
        let store = Store()
        for key in ["c", "b", "a"] { store.write(.set(key)) }
        var oldest = RangeRequest.with { $0.keys = KeyRange([0], [0]) }
        oldest.sortTarget = .mod
        oldest.limit = 1
        #expect(store.state.keyspace.read(.range(oldest)).response?.range?.kvs.map(\.text) == ["b=@3"])
        oldest.sortOrder = .ascend
        #expect(store.state.keyspace.read(.range(oldest)).response?.range?.kvs.map(\.text) == ["c=@2"])
    }
}

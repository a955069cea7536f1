import Bytes
import Etcd
import Raft
import Testing
import Tiers

@testable import StateMachine

/// Reads and writes whose work is bounded, against models that are not.
@Suite struct CostTests {
    private let store = Store()

    private func fill(_ count: Int, value: String = "") {
        for start in stride(from: 0, to: count, by: 128) {
            store.write(.together((start..<min(count, start + 128)).map { .set("k\(100_000 + $0)", value) }))
        }
    }

    private func range(_ random: inout SeededRandom) -> RangeRequest {
        var range = RangeRequest()
        let bounds = (0..<2).map { _ in bytes("k\(Int.random(in: 99_990..<100_800, using: &random))") }
        range.keys =
            [KeyRange(bounds[0]), KeyRange(bounds[0], bounds[1]), KeyRange(bounds[0], [0])].randomElement(
                using: &random) ?? range.keys
        range.limit = [0, 1, 2, 7, 300, .max].randomElement(using: &random) ?? 0
        range.sortOrder = RangeRequest.SortOrder(rawValue: .random(in: 1...2, using: &random)) ?? .none
        range.sortTarget = RangeRequest.SortTarget(rawValue: .random(in: 0...4, using: &random)) ?? .key
        range.minModRevision = .random(using: &random) ? 0 : .random(in: 1...100, using: &random)
        range.revision = .random(using: &random) ? 0 : .random(in: 1...store.state.etcdRevision, using: &random)
        return range
    }

    @Test(.slow, arguments: 1...3 as ClosedRange<UInt64>) func aSelectionIsTheBeginningOfAFullSort(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        fill(700)
        for _ in 0..<200 {
            store.write(.set("k\(Int.random(in: 100_000..<100_700, using: &random))", "\(random.next() % 9)"))
        }
        for _ in 0..<200 {
            let request = range(&random)
            let all = store.state.keyspace.range(.with { ($0.keys, $0.revision) = (request.keys, request.revision) })
                .kvs
            let rank = { (found: KeyValue) -> [Int64] in
                [
                    found.key.map(Int64.init), [found.version], [found.createRevision], [found.modRevision],
                    found.value.map(Int64.init),
                ][request.sortTarget.rawValue]
            }
            let sorted = all.filter { $0.modRevision >= request.minModRevision }.map { (rank($0), $0) }.sorted {
                request.sortOrder == .descend
                    ? $1.0.lexicographicallyPrecedes($0.0) : $0.0.lexicographicallyPrecedes($1.0)
            }.map(\.1)
            let limit = request.limit == 0 ? Int.max : Int(request.limit)
            let response = store.state.keyspace.range(request)
            #expect(response.kvs == Array(sorted.prefix(limit)), "seed \(seed): \(request)")
            #expect(response.more == (sorted.count > limit) && response.count == all.count, "seed \(seed): \(request)")
            #expect(response.kvs.capacity <= 8 * response.kvs.count + 8, "seed \(seed): \(request)")
        }
    }

    @Test(.slow, arguments: 1...3 as ClosedRange<UInt64>) func aReadInSlicesEqualsOneInOnePiece(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        fill(700)
        func tree(depth: Int) -> RequestOp {
            guard depth > 0 else { return .range(range(&random)) }
            let compare = (0..<3).map { _ in
                Compare.with {
                    ($0.keys, $0.target, $0.result, $0.modRevision) = (
                        range(&random).keys, .mod, .less, .random(in: 5...20, using: &random)
                    )
                }
            }
            let branches = (0..<2).map { _ in (0..<3).map { _ in tree(depth: .random(in: 0..<depth, using: &random)) } }
            return .txn(TxnRequest(if: compare, then: branches[0], else: branches[1]))
        }
        let operation = RequestOp.together((0..<8).map { _ in tree(depth: 3) })
        let whole = store.state.keyspace.read(operation)
        for keptBytes in [Int.max, 0] {
            var read = KeyspaceRead(operation, in: store.state.keyspace, keptBytes: keptBytes)
            var progress = read.advance(budget: 0)
            var slices = 0
            while case .suspended(let cost) = progress, slices < 10_000 {
                progress = read.advance(budget: cost)
                slices += 1
            }
            #expect(slices > 8, "seed \(seed)")
            switch progress {
            case .finished(let result): #expect(keptBytes > 0 && result == whole, "seed \(seed)")
            case .measured(let byteCount):
                #expect(keptBytes == 0 && (1...whole.byteCount).contains(byteCount), "seed \(seed)")
            case .suspended: Issue.record("seed \(seed): the read does not end")
            }
        }
    }

    @Test func theCostLimitAppliesToEntriesOnlyFromFormat7On() {
        fill(2000)
        let sorted = RequestOp.range(
            .with { ($0.keys, $0.sortOrder, $0.sortTarget, $0.limit) = (KeyRange([0], [0]), .descend, .mod, 100) })
        let write = RequestOp.together([.set("a")] + Array(repeating: sorted, count: 20))
        #expect(store.write(write).error == nil)
        store.apply(.upgrade(to: .v7))
        let revision = store.state.etcdRevision
        #expect(store.write(write).error?.message.contains("cost limit of 250000") == true)
        #expect(store.state.etcdRevision == revision)
    }

    /// Members must agree on these figures: a change needs a new disk format.
    @Test func costsAreFixedByTheFormat() {
        fill(1024, value: String(repeating: "x", count: 1024))
        let all = RangeRequest.with { $0.keys = KeyRange([0], [0]) }
        let variant = { (change: (inout RangeRequest) -> Void) in
            var range = all
            change(&range)
            return RequestOp.range(range)
        }
        let compare = Compare.with {
            ($0.keys, $0.target, $0.value) = (all.keys, .value, [UInt8](repeating: 0, count: 1024))
        }
        let operations = [
            .set("a"), .remove("k"), .range(all), variant { $0.countOnly = true }, variant { $0.limit = 10 },
            variant { ($0.limit, $0.sortOrder, $0.sortTarget) = (4, .ascend, .value) },
            variant { ($0.limit, $0.revision) = (10, 8) },
            .together([.set("a"), variant { $0.limit = 10 }], if: [compare]),
        ]
        #expect(
            operations.map { store.state.keyspace.cost(of: $0, limit: .max) } == [
                8, 16, 5136, 16, 67, 9248, 303, 3159,
            ])
    }

    @Test(arguments: 1...3 as ClosedRange<UInt64>) func duplicateWritesAreFoundAsByComparingAllPairs(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var verdicts: Set<Bool> = []
        for _ in 0..<500 {
            let groups = (0..<3).map { _ in
                (0..<2).map { _ in
                    let key = "\(Int.random(in: 0..<120, using: &random))"
                    return Int.random(in: 0..<4, using: &random) == 0 ? RequestOp.remove(key) : .set(key)
                }
            }
            let conflicts = { (left: RequestOp, right: RequestOp) in
                left.put.map { $0.key == right.put?.key || right.deleteRange?.keys.contains($0.key) == true } ?? false
            }
            // The two writes of a group are in different branches.
            let isDuplicate = groups.indices.contains { first in
                groups.indices.contains { second in
                    first != second
                        && groups[first].contains { left in groups[second].contains { conflicts(left, $0) } }
                }
            }
            let operation = RequestOp.together(groups.map { .txn(TxnRequest(if: [], then: [$0[0]], else: [$0[1]])) })
            #expect(((try? operation.validate(RequestLimits())) == nil) == isDuplicate, "seed \(seed): \(groups)")
            verdicts.insert(isDuplicate)
        }
        #expect(verdicts.count == 2)
    }

    @Test(.slow, arguments: [Encoding.protobuf, .json]) func piecesMakeUpTheSameEncoding(encoding: Encoding) throws {
        fill(1024, value: String(repeating: "x", count: 700))
        let response = try #require(
            store.state.keyspace.read(.together([.together([.all(), .all()]), .all()])).response)
        let pieces = encoding.encodeInPieces(response)
        #expect(pieces.count > 8 && pieces.allSatisfy { $0.count <= [[UInt8]].pieceBytes })
        #expect(Array(pieces.joined()) == encoding.encode(response))
    }

    @Test(arguments: [Encoding.protobuf, .json]) func decodingARequestStopsAtItsLimits(encoding: Encoding) throws {
        let reads = RequestOp.together(Array(repeating: .range(.with { $0.key = [97] }), count: 42))
        let nested = try #require(
            RequestOp.together(Array(repeating: .together(Array(repeating: reads, count: 42)), count: 8)).txn)
        // The garbage at the end is never reached.
        let text = encoding.encode(nested)
        let failure = #expect(throws: MalformedMessage.self) {
            let _: TxnRequest = try encoding.decode((text + [0xFF])[...], limits: RequestLimits())
        }
        #expect(failure?.description.contains("limit of 32768") == true)
        #expect(try encoding.decode(text[...]) == nested, "entries of release 0.4 may be that large")
    }

    @Test func decodingStopsAtTheFirstListThatIsTooLong() {
        let text: [UInt8] = Array(repeatElement([0x12, 0], count: 129).joined()) + [0xFF]
        let failure = #expect(throws: MalformedMessage.self) {
            let _: TxnRequest = try Encoding.protobuf.decode(text[...], limits: RequestLimits())
        }
        #expect(failure?.limitError == .tooManyOperations)
    }
}

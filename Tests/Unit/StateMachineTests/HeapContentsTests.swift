import Bytes
import DataFiles
import Raft
import Testing

@testable import StateMachine

/// The entry of an upload is judged when it is applied.
@Suite struct HeapContentsTests {
    private static let instances = (1...5).map { InstanceID(high: 1, low: $0) }
    private var state = StateMachine()
    private let manifest: Manifest

    /// Three voters, a learner, and a stranger.
    init() throws {
        let digest = try #require(ContentDigest(bytes: Array(0..<32)))
        manifest = Manifest(
            chunks: [Chunk(id: digest, size: 10), Chunk(id: digest, size: 10)], digest: digest, type: [97])
        let members = (0..<4).map { (place: Int) in
            Member(
                number: UInt32(place + 1), nodeID: "n\(place)", address: "n:\(place)", instance: Self.instances[place],
                isLearner: place == 3)
        }
        let configuration = Configuration(clusterID: Self.instances[0], members: members)
        state.apply(
            LogEntry(term: 1, index: 1, kind: .configuration, payload: ConfigurationCodec.encode(configuration)))
    }

    @discardableResult
    private mutating func apply(_ command: ContentsCommand, key: IdempotencyKey? = nil) throws -> ContentsOutcome? {
        let outcome = state.applyNext(Command(.contents(command), idempotencyKey: key), at: 1)
        guard case .contents(let decoded) = try Outcome.decode(outcome?.encode() ?? []) else { return nil }
        return decoded
    }

    private func put(heldBy places: [Int] = [0, 1], sweep: UInt64 = 0, _ condition: Condition = .none)
        -> ContentsCommand
    {
        .put(heap: [97], manifest, condition, .init(holders: places.map { Self.instances[$0] }, sweep: sweep))
    }

    private func written(_ revision: UInt64) -> ContentsOutcome {
        .written(revision: revision, created: true, size: 20, digest: manifest.digest)
    }

    @Test(arguments: [[0], [0, 0], [0, 3], [0, 4]]) mutating func onlyTodaysVotersCountAsHolders(places: [Int]) throws {
        #expect(try apply(put(heldBy: places)) == .notHeld(sweep: 0))
        #expect(try apply(put(heldBy: places + [2])) == written(3))
    }

    @Test mutating func aPromiseOutlivesOneSweepAndARefusalIsNotKeptForItsKey() throws {
        let key = IdempotencyKey(scope: [1], fingerprint: 1)
        for last: UInt64 in [0, 0, 1] { try apply(.sweep(after: last)) }
        #expect(try apply(put(sweep: 0), key: key) == .notHeld(sweep: 2))
        #expect(try apply(put(sweep: 1), key: key) == written(6))
        #expect(try apply(put(sweep: 2), key: key) == written(6))
        #expect(try apply(put(sweep: 2, .absent)) == .conditionFailed(current: 6))
    }

    @Test mutating func composeCopiesAndJoinsWithinItsLimit() throws {
        try apply(put())
        #expect(try apply(.compose(heap: [98], parts: [[97]], .none, maxSize: 20)) == written(3))
        #expect(try apply(.compose(heap: [99], parts: [[97], [100]], .none, maxSize: 40)) == .partMissing(place: 1))
        #expect(
            try apply(.compose(heap: [99], parts: [[97], [98]], .none, maxSize: 39)) == .tooLarge(size: 40, chunks: 4))
        try apply(.compose(heap: [97], parts: [[97], [98]], .none, maxSize: 40))
        let joined = try #require(state.heap([97]).contents?.manifest)
        #expect(joined.digest == nil && joined.extents(of: 15..<99).map(\.range) == [5..<10, 0..<10, 0..<10])
    }

    @Test mutating func aSnapshotHasManifestsAndSweepsAndADeleteLeavesNothing() throws {
        try apply(put())
        try apply(.sweep(after: 0))
        var (encoder, decoder) = (SnapshotEncoder(state), SnapshotDecoder())
        while let frame = encoder.next() { try decoder.add(frame[...]) }
        state = try decoder.finish().0
        #expect(state.heap([97]).contents?.manifest == manifest && state.contents.sweep == 1 && state.contentBytes > 0)
        #expect(try apply(.delete(heap: [97], .exists)) == .deleted(revision: 4, existed: true))
        #expect(state.contentBytes == 0)
    }
}

import Backups
import Raft
import Replay
import Testing

@testable import StateMachine

@Suite struct ReplayTests {
    private let world = LogWorld()
    private let shipper: Shipper
    /// One put in each of the last three segments.
    private var writes: [RestorePoint] = []

    init() throws {
        shipper = try world.follow()
        for value in ["a", "b", "c"] {
            writes.append(RestorePoint(revision: world.put(value), time: world.source.time))
            try world.run(shipper)
        }
    }

    private var middle: String { "\(world.segments[world.segments.count - 2])" }

    @Test func aTimeIncludesTheWritesOfItsMillisecond() throws {
        #expect(try world.restore(.time(writes[1].time)).state.lastApplied == writes[1].revision)
        #expect(try world.restore(.time(writes[1].time - 1)).state.lastApplied == writes[1].revision - 1)
    }

    @Test func aGoalBeyondTheEndNamesTheLastMoment() throws {
        let unshipped = world.put("d")
        #expect(try world.restore(.time(writes[2].time)).state.lastApplied == writes[2].revision)
        for goal in [ReplayGoal.revision(unshipped), .time(world.source.time)] {
            #expect(world.failure(goal).hasSuffix("ends before it. The last restorable moment is \(writes[2])"))
            #expect(try world.restore(goal, isLive: true).state.lastApplied == unshipped)
        }
        #expect(throws: ReplayFailure.self) { try world.restore(.time(world.source.time + 1), isLive: true) }
    }

    @Test(arguments: [false, true]) func aDamagedSegmentFailsOnlyWhatNeedsIt(isLost: Bool) throws {
        let name = middle
        if isLost { world.bucket[.log][name] = nil } else { world.bucket[.log][name]?[60] ^= 1 }
        for goal in [ReplayGoal.latest, .revision(writes[2].revision), .time(writes[1].time)] {
            #expect(world.failure(goal).hasSuffix("The last restorable moment is \(writes[0])"))
        }
        #expect(try world.restore(.revision(writes[0].revision)).state.lastApplied == writes[0].revision)
        #expect(try world.repository.verify(BackupSelection()).backups[0].logFailure != nil)
        #expect(try world.restore(.latest, isLive: true).state.hash == world.source.state.hash)
    }

    @Test func aListingThatMissesASegmentIsRepeated() throws {
        let (name, bytes) = (middle, world.bucket[.log][middle])
        var listings = 0
        let store = MemoryStore(world.bucket) { [world] step in
            guard step == "list log" else { return }
            listings += 1
            world.bucket[.log][name] = listings == 1 ? nil : bytes
        }
        #expect(try world.restore(.latest, from: Repository(store)).state.lastApplied == writes[2].revision)
    }

    @Test func aTimeThatTheClockPassedTwiceIsRejected() throws {
        world.source.time = writes[0].time - 2000
        world.put("after the step")
        try world.run(shipper)
        #expect(world.failure(.time(writes[0].time)).contains("is ambiguous"))
    }

    @Test func aStateThatDiffersIsAnError() throws {
        // As in a backup that release 0.12 has served in the format before its own.
        var state = world.source.state(at: writes[0].revision)
        state.diskFormat = .v9
        var stripped = Replay(from: state, within: MemoryBudget(bytes: .max))
        let reader = LogReader(of: world.source.instance, after: stripped.verified, live: world)
        let failure = #expect(throws: ReplayFailure.self) { try reader.state(at: .latest, from: &stripped, now: 0) }
        #expect(
            failure?.description.contains("does not have the cluster's hash; the backup was saved in disk format 9")
                == true)
    }

    @Test func verifyRejectsAReplayThatWouldNotFit() {
        #expect(throws: ReplayFailure.self) {
            try world.repository.verify(BackupSelection(), within: MemoryBudget(bytes: 1 << 20))
        }
    }

    @Test func verifyFindsACorruptBundle() throws {
        world.putHeap(1)
        try world.run(shipper)
        for name in world.bucket[.bundles].keys { world.bucket[.bundles][name]?[0] ^= 1 }
        #expect(try world.repository.verify(BackupSelection()).backups[0].damagedBundles.map(\.reason) == [.corrupt])
    }

    @Test func everyTruncationAndFlippedBitOfAPageIsDetected() throws {
        let bytes = try #require(try world.page(from: writes[2].revision)).page.encoded
        for place in bytes.indices {
            var flipped = bytes
            flipped[place] ^= 1
            #expect(throws: BackupFailure.self) { try LogResponse(flipped) }
            #expect(throws: BackupFailure.self) { try LogResponse(Array(bytes[..<place])) }
        }
    }
}

import Backups
import Raft
import Replay
import StateMachine
import Testing

@Suite struct ShipperTests {
    private struct Killed: Error {}

    private let world = LogWorld()

    @Test(arguments: [2, Int.max]) func everyRevisionAfterTheFirstBackupIsRestorable(pageEntries: Int) throws {
        world.pageEntries = pageEntries
        world.putHeap(1)
        let shipper = try world.follow()
        let first = world.revision
        var last = first
        for round: UInt8 in 0..<6 {
            world.put("\(round)")
            last = world.putHeap(round % 3)
            if round == 3 { try world.backUp() }
            try world.run(shipper)
        }
        let shipping = try #require(world.shipping)
        #expect(shipping.restorableRevision >= last)
        #expect(world.unrestorable(first...shipping.restorableRevision) == [])
        for backup in try world.repository.verify(BackupSelection()).backups {
            #expect(backup.replayed != nil, "\(backup.id)")
            #expect(backup.logFailure == nil)
        }
    }

    @Test func nothingIsRestorableUntilTheChainHasABackup() throws {
        world.delaysBackups = true
        let shipper = try world.follow()
        world.put("a")
        try world.run(shipper, intervals: 4)
        #expect(world.shipping?.restorableRevision == 0 && !world.segments.isEmpty)
        try world.backUp()
        try world.run(shipper)
        #expect(world.shipping?.restorableRevision == world.revision - 1)
    }

    @Test func anIdleClusterIsShippedLessOftenButNeverLags() throws {
        let shipper = try world.follow()
        let before = world.segments.count
        try world.run(shipper, intervals: 30)
        #expect(world.segments.count - before == 10)
        #expect(world.shipping?.isLagging(at: world.source.time) == false)
        #expect(world.shipping?.isLagging(at: world.source.time + 24_000) == true)
    }

    @Test func aStandbyTakesOverOnlyAfterSixIntervals() throws {
        let (active, standby) = (try world.follow(), world.newShipper(on: "b"))
        world.put("a")
        try world.run(active)
        try world.run(standby, intervals: 5)
        #expect(standby.shippedThrough == nil)
        try world.run(standby)
        try world.run(active)
        #expect(standby.shippedThrough != nil && active.shippedThrough == nil && world.shipping?.latest.host == "b")
        #expect(Set(world.segments.map(\.chain)).count == 1)
    }

    @Test func aStandbyReportsARepositoryThatItCannotRead() throws {
        _ = try world.follow()
        let unreadable = Repository(MemoryStore(world.bucket) { _ in throw Killed() })
        #expect(throws: Killed.self) { try world.run(world.newShipper(on: "b"), to: unreadable) }
    }

    /// The other shipper takes over during the upload, and the nodes then release the chunk.
    @Test func anOvertakenShipperStandsByAndRecordsNoLoss() throws {
        let (slow, other) = (try world.follow(), world.newShipper(on: "b"))
        let last = world.putHeap(1)
        world.beforeDownload = { [world] in
            try world.run(other, intervals: 7)
            world.swept = [1]
        }
        try world.run(slow)
        #expect(slow.shippedThrough == nil && other.isRestorable && world.shipping?.latest.host == "b")
        #expect(world.segments.count { $0.indexes.contains(last) } == 1 && world.unrestorable(last...last) == [])
    }

    /// The store shows objects half-written.
    @Test func aShipperThatDiesAtAnyStepLeavesNoGap() throws {
        for lastStep in 0... {
            let world = LogWorld()
            let shipper = try world.follow()
            let first = world.revision
            world.putHeap(1)
            world.putHeap(2)
            var steps = 0
            let dying = MemoryStore(world.bucket) { _ in
                steps += 1
                if steps > lastStep { throw Killed() }
            }
            let hasSurvived = (try? world.run(shipper, to: Repository(dying))) != nil
            // A whole segment has all its bundles.
            #expect((try? world.restore(.latest))?.missing ?? [] == [], "step \(lastStep)")
            let last = world.put("later")
            try world.run(world.newShipper(on: "b"), intervals: 7)
            #expect(world.unrestorable(first...last) == [], "step \(lastStep)")
            if hasSurvived { return #expect(lastStep >= 4) }
        }
    }

    @Test(arguments: [false, true]) func aRollbackThatReusesIndexAndTermStartsANewChain(restarts: Bool) throws {
        var shipper = try world.follow()
        let image = world.revision
        for _ in 0..<3 { world.put("lost") }
        try world.run(shipper)
        world.source.rollBack(to: image)
        for _ in 0..<6 { world.put("kept") }
        if restarts { shipper = world.newShipper() }
        try world.run(shipper, intervals: 2)
        #expect(Set(world.segments.map(\.chain)).count == 2)
        #expect(try world.restore(.latest).state.get([0x6B])?.value == Array("kept".utf8))
        #expect(try world.repository.verify(BackupSelection()).backups.allSatisfy { $0.logFailure == nil })
    }

    @Test func compactionMakesAGapAndANewBackup() throws {
        let shipper = try world.follow()
        let shipped = try #require(world.shipping).latest.through
        let lost = world.put("lost")
        world.firstIndex = world.put("later")
        try world.run(shipper, intervals: 10)
        #expect(world.shipping?.latest.through == shipped, "another member may still have the entries")
        try world.run(shipper, intervals: 4)
        let last = world.put("last")
        try world.run(shipper)
        #expect(
            world.failure(.revision(lost)).contains("gap at revision \(shipped + 1). The last restorable moment is"))
        #expect(world.unrestorable(last...last) == [])
    }

    @Test func aPausedShipperContinuesAfterItsSuccessor() throws {
        let paused = try world.follow()
        world.put("a")
        try world.run(world.newShipper(on: "b"), intervals: 7)
        world.firstIndex = world.revision
        try world.run(paused, intervals: 14)
        #expect(world.shipping?.latest.host == "a" && Set(world.segments.map(\.chain)).count == 1)
    }

    @Test func aSweptChunkIsRecordedAsMissingAndStartsABackup() throws {
        let shipper = try world.follow()
        try world.run(shipper, intervals: 60)
        let before = try #require(world.shipping).latest.through
        let written = world.putHeap(1)
        let replaced = world.putHeap(2)
        world.swept = [1]
        try world.run(shipper)
        #expect(world.shipping?.restorableRevision == before)
        #expect(world.unrestorable(written - 1...replaced) == [written])
        let restored = try world.restore(.revision(written))
        #expect(restored.reader.lastMoment(without: restored.missing)?.revision == before)
        try world.run(shipper, intervals: 2)
        #expect(world.bucket[.backups].count == 2 && world.shipping?.latest.neededBackup == nil)
    }

    @Test func aSuccessorNoticesALostSegment() throws {
        let shipper = try world.follow()
        for value in ["a", "b"] {
            world.put(value)
            try world.run(shipper)
        }
        world.bucket[.log]["\(world.segments[world.segments.count - 2])"] = nil
        try world.run(world.newShipper(), intervals: 2)
        #expect(world.bucket[.backups].count == 2)
    }

    @Test(arguments: [Folder.backups, .log]) func aRunningShipperNoticesLostObjects(folder: Folder) throws {
        let shipper = try world.follow()
        try world.run(shipper, intervals: 4)
        world.bucket[folder] = [:]
        try world.run(shipper, intervals: 14)
        #expect(world.reports.contains { $0.hasPrefix("objects have disappeared") })
        let last = try #require(world.shipping).restorableRevision
        #expect(last >= world.revision - 1 && world.unrestorable(last...last) == [])
    }

    @Test func aPruneIsNoLoss() throws {
        let shipper = try world.follow()
        try world.run(shipper, intervals: 4)
        try world.backUp()
        try world.repository.prune(keeping: 1)
        try world.run(shipper, intervals: 30)
        #expect(world.bucket[.backups].count == 1)
    }

    @Test func anotherRepositoryGetsItsOwnChain() throws {
        let shipper = try world.follow()
        world.bucket.objects = [:]
        try world.run(world.newShipper(), intervals: 2)
        try world.run(shipper)
        #expect(world.unrestorable(world.revision - 1...world.revision - 1) == [])
    }
}

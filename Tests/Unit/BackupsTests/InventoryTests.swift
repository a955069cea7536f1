import Backups
import Raft
import Replay
import StateMachine
import Testing

@Suite struct InventoryTests {
    private struct ListedLog: Error {}

    private let world = LogWorld()

    init() { world.recordsBackups = true }

    private var conflict: String? { get throws { try world.repository.inventory(of: world.source.instance).conflict } }

    private func copy() -> LogWorld { LogWorld(Source(copying: world.source), world.bucket, shippers: 100) }

    private func ship(_ shipper: Shipper, writes: Int = 3) throws {
        for _ in 0..<writes {
            world.put("production")
            try world.run(shipper)
        }
    }

    private func backUpAndPrune(_ world: LogWorld) throws -> PruneResult {
        try world.repository.prune(
            Retention(count: 1, days: nil), of: BackupSelection(), sparing: world.backUp(), now: world.source.time)
    }

    @Test(arguments: [false, true], [1, 30]) func aCopyPrunesNothingBeforeItIsNoticed(ships: Bool, writes: Int) throws {
        let shipper = try world.follow()
        let staging = copy()
        try ship(shipper)
        let (backups, segments) = (try world.repository.finishedBackups(), world.segments)
        staging.source.time = world.source.time
        for _ in 0..<writes { staging.put("staging") }
        if ships { _ = try staging.follow() }
        let result = try backUpAndPrune(staging)
        #expect(Set(result.protected) == backups && Set(segments).isSubset(of: world.segments))

        try ship(shipper, writes: 14)
        #expect(world.shipping?.latest.host == "a" + BackupState.conflictNote)
        #expect(world.failure(.latest).contains("conflicting histories"))
        #expect(try world.restore(.latest, isLive: true).state.hash == world.source.state.hash)

        let history = try #require(result.kept.last.flatMap(result.inventories[0].history))
        _ = try world.repository.prune(nil, of: BackupSelection(), history: history, now: 0)
        try world.run(shipper, intervals: 13)
        #expect(world.shipping?.latest.host == "a")
        #expect(try world.restore(.latest).state.get([0x6B])?.value == Array("production".utf8))
        for number in [history, segments[0].chain] {
            #expect(throws: BackupFailure.self) {
                try world.repository.prune(nil, of: BackupSelection(), history: number, now: 0)
            }
        }
    }

    @Test func aCopyIsNoticedWithoutContinuousBackup() throws {
        try world.backUp()
        let staging = copy()
        for _ in 0..<5 { world.put("production") }
        try world.backUp()
        staging.source.time += 1000
        let copied = try staging.backUp()
        #expect(try conflict == nil, "so far, it may be a rollback")
        world.source.time += 2000
        #expect(try backUpAndPrune(world).protected == [copied])
        #expect(try conflict != nil)
    }

    @Test(arguments: [(0, 2), (7, 14)] as [(UInt64, UInt64)])
    func backupsWithoutAScheduleAreProtectedFromACopy(daysApart: UInt64, protectedDays: UInt64) throws {
        let day: UInt64 = 86_400_000
        let first = try world.backUp()
        let staging = copy()
        for _ in 0..<9 { world.put("production") }
        world.source.time += daysApart * day
        let last = try world.backUp()
        staging.source.time = last.time + protectedDays * day - 60_000
        #expect(try backUpAndPrune(staging).protected == [first, last])
        staging.source.time += day
        #expect(try backUpAndPrune(staging).kept.count == 1, "the disks were rolled back")
    }

    @Test func anAbandonedHistoryIsPrunedOnceItHasStayedIdle() throws {
        let shipper = try world.follow()
        let image = world.revision
        try ship(shipper)
        world.source.rollBack(to: image)
        try ship(shipper)
        #expect(try backUpAndPrune(world).kept.count == 2)
        world.source.time += 900_000
        #expect(try backUpAndPrune(world).kept.count == 1 && world.segments.isEmpty && world.bucket[.lists].count == 1)
        #expect(try world.restore(.latest).state.lastApplied == world.revision - 1)
    }

    @Test func aTakeoverAndARecentReplayDoNotListTheLog() throws {
        try ship(try world.follow())
        let repository = Repository(MemoryStore(world.bucket) { if $0 == "list log" { throw ListedLog() } })
        try world.run(world.newShipper(on: "b"), intervals: 20, to: repository)
        world.firstIndex = world.revision
        #expect(try world.restore(.latest, from: repository, isLive: true).state.hash == world.source.state.hash)
        #expect(world.shipping?.latest.host == "b" && world.bucket[.backups].count == 1)
    }

    @Test func aLogWithoutListsIsContinued() throws {
        try ship(try world.follow())
        world.bucket[.lists] = [:]
        try ship(world.newShipper())
        world.firstIndex = world.revision
        #expect(try world.restore(.latest, isLive: true).state.hash == world.source.state.hash)
        #expect(world.bucket[.backups].count == 1)
    }

    @Test func theLogMustLeadFromABackupOfTheSameChainWithoutAGap() throws {
        try ship(try world.follow())
        let lost = world.segments[world.segments.count - 2]
        world.bucket[.log]["\(lost)"] = nil
        let inventory = try world.repository.inventory(of: lost.cluster)
        #expect(inventory.lastRevision(of: lost.chain) == lost.indexes.lowerBound - 1)
        #expect(inventory.lastRevision(of: lost.chain + 1) == nil)
    }

    @Test func aStandbyForAnotherRepositoryTakesOverOnlyAfterARestart() throws {
        let (active, standby) = (try world.follow(), world.newShipper(on: "b", location: "other"))
        let other = Repository(MemoryStore(Bucket()))
        try world.run(standby, to: other)
        try ship(active)
        try world.run(standby, intervals: 30, to: other)
        #expect(world.shipping?.latest.location == "memory" && world.reports.last?.hasPrefix("not taking over") == true)
        try world.run(world.newShipper(on: "b", location: "other"), to: other)
        #expect(world.shipping?.latest.location == "other" && world.reports.contains { $0.hasPrefix("the log moves") })
    }

    @Test(arguments: ["purge", "gap", "rollback"]) func forceCoversNothingThatHappensDuringAnUndo(event: String) throws
    {
        world.put("lost")
        let revision = world.put("accident")
        let accident = Accident([revision...revision], ChangeFilter())
        var scan = try AccidentScan(accident, in: world)
        var replay = Replay(from: StateMachine(), within: MemoryBudget(bytes: .max))
        let reader = LogReader(of: world.source.instance, after: replay.verified, live: world)
        _ = try reader.run(accident, on: &replay)
        if event == "rollback" { world.source.rollBack(to: revision - 1) }
        for _ in 0..<3 { world.put("later") }
        if event == "gap" { world.firstIndex = world.revision }
        if event == "purge" { world.source.apply(.purge(.request)) }
        let obstacle: String?
        do {
            try scan.catchUp(with: reader)
            obstacle = scan.obstacle(isForced: true)
        } catch {
            obstacle = "\(error)"
        }
        #expect(obstacle?.hasPrefix("the cluster changed while undo ran") == true)
    }
}

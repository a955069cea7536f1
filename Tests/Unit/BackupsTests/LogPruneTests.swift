import Backups
import Bytes
import Raft
import Replay
import StateMachine
import Testing

@Suite struct LogPruneTests {
    private let world = LogWorld()
    private let shipper: Shipper

    init() throws { shipper = try world.follow() }

    private var hasSecret: Bool {
        let objects = Array(world.bucket[.log].values) + world.bucket[.bundles].values
        return objects.contains { BytePattern(Array("secret".utf8)).isIn($0[...]) || $0 == Source.bytes(7) }
    }

    private func writeAndReplaceSecret() {
        world.put("secret")
        world.putHeap(7)
        world.put("public")
        world.putHeap(1)
    }

    @Test func theLogOfTheOldestKeptBackupStays() throws {
        writeAndReplaceSecret()
        try world.run(shipper)
        world.putHeap(2)
        try world.backUp()
        let first = world.revision
        // The chunk returns after the backup, whose state lacks it.
        let last = world.putHeap(1)
        try world.run(shipper)
        try world.repository.prune(keeping: 2)
        #expect(hasSecret)
        try world.repository.prune(keeping: 1)
        #expect(!hasSecret && world.unrestorable(first...last) == [])
    }

    @Test func aStoreThatAcceptsNoWriteIsStillRidOfItsExpiredLog() throws {
        world.putHeap(7)
        try world.backUp()
        writeAndReplaceSecret()
        try world.run(shipper)
        try world.backUp()
        let full = MemoryStore(world.bucket) { step in
            if step.hasPrefix("write") { throw BackupFailure("full", isOutOfSpace: true) }
        }
        #expect(hasSecret)
        #expect(throws: BackupFailure.self) { try Repository(full).prune(keeping: 1) }
        #expect(!hasSecret)
        #expect(try world.repository.prune(keeping: 1).chunkCount == 1)
    }

    @Test func aNewChainSurvivesUntilItsBackupHasFinished() throws {
        // The old backup has a higher revision than the new chain.
        let image = world.revision
        for _ in 0..<20 { world.put("lost") }
        try world.backUp()
        try world.run(shipper)
        world.source.rollBack(to: image)
        world.delaysBackups = true
        try world.run(shipper)
        world.put("new")
        try world.run(shipper)
        let chain = try #require(world.shipping).latest.chain
        let segments = world.segments.filter { $0.chain == chain }
        try world.repository.prune(keeping: 1)
        #expect(!segments.isEmpty && Set(segments).isSubset(of: world.segments))
        try world.backUp()
        try world.repository.prune(keeping: 1)
        #expect(world.segments.allSatisfy { $0.chain == chain })
    }

    @Test func theUploadOfAPausedShipperIsRemovedByTheNextPrune() throws {
        writeAndReplaceSecret()
        var hasPaused = false
        let paused = MemoryStore(world.bucket) { [world] step in
            guard step.hasPrefix("write"), !hasPaused else { return }
            hasPaused = true
            try world.backUp()
            try world.repository.prune(keeping: 1)
        }
        try world.run(shipper, to: Repository(paused))
        #expect(hasSecret)
        try world.repository.prune(keeping: 1)
        #expect(!hasSecret)
    }

    @Test func theLogGoesAfterContinuousBackupWasStopped() throws {
        writeAndReplaceSecret()
        try world.run(shipper)
        world.source.apply(.backup(.unschedule))
        try world.backUp()
        try world.repository.prune(keeping: 1)
        #expect(world.bucket[.log].isEmpty && world.bucket[.bundles].isEmpty)
    }

    @Test func removingAClusterRemovesALogWithoutBackups() throws {
        world.bucket[.backups] = [:]
        world.bucket[.indexes] = [:]
        _ = try world.repository.prune(nil, of: BackupSelection(cluster: "1000"), now: 0)
        #expect(world.bucket[.log].isEmpty)
    }
}

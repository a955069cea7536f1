import Backups
import Bytes
import DataFiles
import Raft
import StateMachine
import Testing
import Tiers

/// Backups of a cluster, or in a store, that is already broken.
@Suite struct FailureTests {
    private struct Fault: Error {}

    private let bucket = Bucket()
    private let source = Source()
    private var repository: Repository { Repository(MemoryStore(bucket)) }
    private var newest: BackupID { get throws { try BackupSelection().newest(of: repository.catalog(), in: "").id } }

    @Test func aLostChunkMakesABackupPartialUnlessTheRepositoryHasIt() throws {
        let partial = try source.backUp([1, 2], to: repository, lost: [2]).manifest
        #expect(partial.missingChunks == [Source.chunk(2).id])
        let verified = try #require(try repository.verify(BackupSelection()).backups.first)
        #expect(verified.damage == [] && verified.loss.heaps == [Array("h1".utf8)])
        #expect(try source.backUp([1], to: repository, lost: [1]).manifest.missingChunks == [])
    }

    @Test(arguments: [1, 2]) func partialBackupsDoNotReplaceCompleteOnes(count: Int) throws {
        let complete = try (0..<3).map { _ in try source.backUp([1], to: repository).manifest.id }
        let partial = try (0..<3).map { _ in try source.backUp([2], to: repository, lost: [2]).manifest.id }
        #expect(try repository.prune(keeping: count).kept == complete.suffix(count) + partial.suffix(count))
        let repaired = try source.backUp([2], to: repository).manifest.id
        #expect(try repository.prune(keeping: 1).kept == [repaired])
    }

    @Test(arguments: [5, 2000] as [UInt64]) func afterARollbackTheLastBackupIsTheNewest(time: UInt64) throws {
        for _ in 0..<4 { try source.backUp([1], to: repository) }
        let rolledBack = Source()
        let first = try rolledBack.backUp([2], to: repository, time: time).manifest.id
        #expect(try newest == first)
        let second = try rolledBack.backUp([3], to: repository, time: time).manifest.id
        #expect(try repository.prune(keeping: 2).removed.isEmpty, "so far, it may be a copy")
        #expect(try repository.prune(keeping: 2, now: 3 * 86_400_000).kept == [first, second])
    }

    @Test func aCorruptSnapshotDoesNotReplaceTheLastIntactOne() throws {
        let ids = try (1...3).map { try source.backUp([$0], to: repository).manifest.id }
        bucket[.snapshots]["\(ids[2])"]?[50] ^= 1
        #expect(try repository.prune(keeping: 1).removed == [ids[0]])
    }

    @Test(arguments: 0..<10 as Range<UInt64>) func theAdviceOfVerifyRepairsOlderBackupsToo(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let all: [UInt8] = [1, 2, 3, 4]
        for _ in 0..<3 { try source.backUp(all.filter { _ in Bool.random(using: &random) }, to: repository) }
        for name in bucket[.chunks].keys.sorted() {
            switch Int.random(in: 0..<4, using: &random) {
            case 0: bucket[.chunks][name]?[0] ^= 1
            case 1: bucket[.chunks][name] = [0]
            case 2: bucket[.chunks][name] = nil
            default: break
            }
        }
        let findings: [String] = try repository.damage
        bucket[.chunks] = bucket[.chunks].filter { !findings.contains("chunks/\($0.key) is corrupt") }
        // The new copies belong to another cluster's backup, and outlive it.
        try Source(cluster: 2).backUp(all, to: repository)
        #expect(try repository.damage == [], "seed \(seed)")
        _ = try repository.prune(nil, of: BackupSelection(cluster: "2"), now: 0)
        #expect(try repository.damage == [], "seed \(seed)")
    }

    @Test func anEmptyListingOfExistingBackupsIsAnError() throws {
        try source.backUp([1], to: repository)
        let manifests = bucket[.backups]
        let store = MemoryStore(bucket) { bucket[.backups] = $0 == "list backups" ? [:] : manifests }
        #expect(throws: BackupFailure.self) { try Repository(store).catalog() }
    }

    @Test func aBackupNeedsNoDelete() throws {
        let store = MemoryStore(bucket) { if $0.hasPrefix("remove") { throw Fault() } }
        #expect(try source.backUp([1], to: Repository(store)).manifest.id == newest)
    }

    @Test func aRemovedClusterLeavesTheChunksOfOthers() throws {
        let kept = try source.backUp([1], to: repository).manifest.id
        try Source(cluster: 2).backUp([1, 2], to: repository)
        #expect(throws: BackupFailure.self) { try repository.prune(nil, of: BackupSelection(), now: 0) }
        #expect(try repository.prune(nil, of: BackupSelection(cluster: "2"), now: 0).kept == [kept])
        #expect(try bucket[.chunks].count == 1 && repository.damage == [])
    }

    @Test func temporaryFilesAreRemovedOnceTheirBackupHasExpired() throws {
        try source.backUp([1], to: repository)
        let running = try source.backUp([2], to: repository).manifest.id
        bucket[.backups]["\(running)"] = nil
        let files: [Folder: String] = [
            .backups: "\(running).partial", .snapshots: "\(running).1a2b3c4d.partial",
            .chunks: "\(Source.chunk(3).id)-\(running.short).1a2b3c4d.partial",
        ]
        for (folder, name) in files { bucket[folder][name] = [1] }
        try repository.prune(keeping: 1)
        #expect(files.allSatisfy { bucket[$0][$1] != nil })
        try source.backUp([1], to: repository)
        try repository.prune(keeping: 1)
        #expect(files.allSatisfy { bucket[$0][$1] == nil })
    }

    @Test(.slow, arguments: 0..<40 as Range<UInt64>) func aFaultyStoreNeverCostsTheNewestCompleteBackup(seed: UInt64)
        throws
    {
        var random = SeededRandom(seed: seed)
        func strikes(_ odds: Int) -> Bool { Int.random(in: 0..<odds, using: &random) == 0 }
        let store = MemoryStore(bucket) { _ in if strikes(80) { throw Fault() } }
        store.onWrite = { strikes(20) ? Array($0.prefix(Int.random(in: $0.indices, using: &random))) : $0 }
        store.onRead = { bytes in
            guard !bytes.isEmpty, strikes(20) else { return bytes }
            var damaged = bytes
            damaged[Int.random(in: bytes.indices, using: &random)] ^= 1
            return damaged
        }
        var cluster = source
        var acknowledged = try cluster.backUp([1], to: repository).manifest.id
        for time in 1001...1015 as ClosedRange<UInt64> {
            if strikes(8) { cluster = Source() }
            let numbers = (1...4 as ClosedRange<UInt8>).filter { _ in strikes(2) }
            if strikes(3) {
                _ = try? Repository(store).prune(keeping: 1)
            } else if let manifest = try? cluster.backUp(
                numbers, to: Repository(store), time: time, lost: strikes(3) ? numbers : []
            ).manifest {
                try #require(try newest == manifest.id, "seed \(seed)")
                if manifest.missingChunks.isEmpty { acknowledged = manifest.id }
            }
            let complete = try repository.catalog().all.filter { $0.status == .complete }.map(\.id)
            let damaged = try repository.verify(BackupSelection()).backups.filter { !$0.damage.isEmpty }.map(\.id)
            try #require(complete.last?.time ?? 0 >= acknowledged.time, "seed \(seed)")
            try #require(Set(damaged).isDisjoint(with: complete), "seed \(seed)")
        }
    }
}

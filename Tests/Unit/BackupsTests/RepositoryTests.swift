import Backups
import Raft
import Testing
import Tiers

@Suite struct RepositoryTests {
    private static let day: UInt64 = 86_400_000
    private let bucket = Bucket()
    private let source = Source()
    private var repository: Repository { Repository(MemoryStore(bucket)) }

    @Test func eachChunkIsStoredOnce() throws {
        #expect(try source.backUp([1, 2, 2], to: repository).uploadedBytes == 23)
        #expect(try source.backUp([2, 3], to: repository).uploadedBytes == 13)
        #expect(try Source(cluster: 2).backUp([1, 3], to: repository).uploadedBytes == 0)
        #expect(try bucket[.chunks].count == 3 && repository.damage == [])
    }

    @Test func retentionKeepsByCountOrAgeForEachCluster() throws {
        let ids = try (0..<5).map { try source.backUp([UInt8($0)], to: repository, time: $0 * Self.day).manifest.id }
        let other = try Source(cluster: 2).backUp([0], to: repository, time: 0).manifest.id
        #expect(try repository.prune(keeping: 1, days: 3, now: 4 * Self.day).removed == Array(ids[..<2]))
        #expect(try repository.prune(keeping: 2, days: 1, now: 4 * Self.day).removed == [ids[2]])
        #expect(try repository.prune(keeping: 0, days: 1, now: 99 * Self.day).kept == [ids[4], other])
        #expect(try bucket[.chunks].count == 2 && repository.damage == [])
    }

    @Test func aWrongClockDoesNotDecideWhichBackupIsNewest() throws {
        try source.backUp([1], to: repository, time: 99 * Self.day)
        let newest = try source.backUp([2], to: repository, time: 5).manifest.id
        #expect(try BackupSelection().newest(of: repository.catalog(), in: "").id == newest)
        #expect(try repository.prune(keeping: 1).kept == [newest])
    }

    @Test func aDamagedBackupDoesNotReplaceAnIntactOne() throws {
        try source.backUp([1], to: repository)
        try source.backUp([2], to: repository)
        bucket[.chunks] = bucket[.chunks].filter { $0.value != Source.bytes(2) }
        #expect(try repository.prune(keeping: 1).removed == [])
    }

    @Test func nothingIsPrunedWhileTheIndexOfAKeptBackupIsDamaged() throws {
        let ids = try (1...3).map { try source.backUp([$0], to: repository).manifest.id }
        bucket[.indexes]["\(ids[1])"]?[9] ^= 1
        let before = bucket.objects
        #expect(throws: BackupFailure.self) { try repository.prune(keeping: 2) }
        #expect(bucket.objects == before)
    }

    @Test(arguments: [("Z_", "+00_"), ("_", "-"), ("T", "t")])
    func anIndexWithAnUnknownNameStopsAPruneAndFailsVerify(old: String, new: String) throws {
        try source.backUp([1], to: repository)
        let name = try #require(bucket[.indexes].keys.first)
        let renamed = name.replacing(old, with: new)
        try source.backUp([2], to: repository)
        for folder in [Folder.backups, .snapshots, .indexes] {
            bucket[folder][renamed] = bucket[folder].removeValue(forKey: name)
        }
        let before = Folder.allCases.map { bucket[$0] }
        let failure = #expect(throws: BackupFailure.self) { try repository.prune(keeping: 100) }
        #expect(failure?.description.contains(renamed) == true && Folder.allCases.map { bucket[$0] } == before)
        #expect(try repository.verify(BackupSelection()).unknownIndex?.contains(renamed) == true)
    }

    @Test func foreignFilesAreLeftAlone() throws {
        try source.backUp([1], to: repository)
        for folder in Folder.allCases { bucket[folder]["notes.txt"] = [1] }
        try source.backUp([2], to: repository)
        #expect(try repository.prune(keeping: 1).chunkCount == 1)
        #expect(Folder.allCases.allSatisfy { bucket[$0]["notes.txt"] == [1] })
    }

    @Test(.slow, arguments: [Folder.backups, .snapshots, .indexes, .chunks]) func verifyNamesEveryDamage(folder: Folder)
        throws
    {
        try source.backUp([1], to: repository)
        let (name, bytes) = try #require(bucket[folder].first)
        for place in bytes.indices {
            bucket[folder][name] = bytes
            bucket[folder][name]?[place] ^= 1
            #expect(try repository.damage == ["\(folder)/\(name) is corrupt"], "byte \(place)")
        }
        bucket[folder][name] = nil
        if folder != .backups { #expect(try repository.damage == ["\(folder)/\(name) is missing"]) }
    }

    @Test func aSelectionNeverGuessesTheCluster() throws {
        let first = try source.backUp([1], to: repository, time: 10).manifest.id
        let second = try source.backUp([1], to: repository, time: 20).manifest.id
        try Source(cluster: 2).backUp([1], to: repository, time: 30)
        let all = try repository.catalog()
        #expect(throws: BackupFailure.self) { try BackupSelection(before: 25).newest(of: all, in: "") }
        #expect(try BackupSelection(cluster: "1").newest(of: all, in: "").id == second)
        #expect(try BackupSelection(cluster: "1", before: 20).newest(of: all, in: "").id == first)
        #expect(try BackupSelection(backup: first.short.uppercased()).newest(of: all, in: "").id == first)
        #expect(throws: BackupFailure.self) { try BackupSelection(cluster: "1", before: 10).newest(of: all, in: "") }
    }

    @Test(arguments: [
        ("backups/a:b", "backups/a:b"), ("s3:bucket/x", "s3:bucket/x"), ("crypt:", "crypt:"),
        (":s3,secret_access_key=hunter22,endpoint='http://h:1':b/x", ":s3:b/x"),
        (":s3,endpoint=http://h:1,secret_access_key=hunter22:b", ":s3:…"), (#"r,pass="hunter22:,":b"#, "r:b"),
    ])
    func aLocationShowsNoCredentials(text: String, shown: String) throws {
        let location = try RepositoryLocation(text)
        #expect(location.description == shown)
        #expect(!location.redacting("failed for \(text)/chunks").contains("hunter22"))
    }
}

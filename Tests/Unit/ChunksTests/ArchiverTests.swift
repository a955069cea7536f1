import Bytes
import DataFiles
import Diagnostics
import Raft
import ReplicaTypes
import Testing
import Tiers

@testable import Chunks
@testable import StateMachine

extension TestNode {
    fileprivate static func write(_ name: String, _ sizes: [Int], truncation: UInt64? = nil) -> Operation {
        var write = SessionWrite()
        write.truncation = truncation
        write.messages = sizes.map { SessionMessage(data: Array(name.utf8) + Array(repeating: 0x61, count: $0)) }
        return .session(SessionCommand(Array(name.utf8), .write(write)))
    }

    fileprivate func append(_ name: String, _ sizes: Int...) { apply(Self.write(name, sizes)) }
    fileprivate func delete(_ name: String) { apply(.session(SessionCommand(Array(name.utf8), .delete))) }

    /// Runs until all is archived, and expects that the archiver then stops writing.
    fileprivate func comeToRest(sourceLocation: SourceLocation = #_sourceLocation) throws {
        try run(until: { self.state.archivableBytes == 0 }, sourceLocation: sourceLocation)
        run(seconds: 20)
        let before = writtenBytes
        run(seconds: 40)
        #expect(writtenBytes == before && archiver.obstacle == nil, sourceLocation: sourceLocation)
    }

    fileprivate func rewriteForPurge() throws -> Archiver.PurgePass {
        var pass: Archiver.PurgePass?
        try run {
            pass = pass ?? self.archiver.rewritePacks(before: 1, in: self.state)
            return pass != nil
        }
        return try #require(pass)
    }

    /// Reads all archived blocks back.
    fileprivate func isReadable() throws -> Bool {
        let blocks = state.contents.packs().flatMap { state.sessionArchive.blocks(in: $0.id) }
        guard case .blocks(let loaded) = try call(.load(blocks)) else { return false }
        return !blocks.isEmpty && blocks.allSatisfy { loaded[$0.id] != nil }
    }
}

struct ArchiverTests {
    private func node(voters: Int = 1, format: DiskFormat = .newest, maxSize: UInt64 = .max) -> TestNode {
        TestNode(voters: voters, format: format) { contents, archive in
            contents.maxSize = maxSize
            archive.idleMilliseconds = 100
        }
    }

    @Test(
        "A leader change in any phase loses nothing and leaves no file behind", .slow,
        arguments: ["working", "uploading", "committing"])
    func leaderChange(phase: String) throws {
        let node = node(voters: 3)
        node.isLogPaused = true
        node.append("a", 2000)
        try node.run { "\(node.archiver.batch.phase)".hasPrefix(phase) }
        node.lead(term: 0)
        node.isLogPaused = false
        node.run(seconds: 2)
        #expect(node.state.archivedBytes == 0 && node.store.uploads.all.isEmpty)
        node.lead(term: 2)
        try node.comeToRest()
        node.run(seconds: 1300)
        #expect(try node.isReadable() && node.files.contents.count == 1)
    }

    @Test(
        "Sizes around those of blocks and packs are written a bounded number of times", .slow,
        arguments: 1...6 as ClosedRange<UInt64>)
    func amplification(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let node = node()
        let pack = node.store.settings.archive.limits.packBytes
        let sizes = [1000, pack / 16, pack / 2, pack, pack + pack / 32, 2 * pack].shuffled(using: &random).prefix(2)
        var appended = 0
        for _ in 0..<120 {
            let size = (sizes.randomElement(using: &random) ?? 0) + Int.random(in: -60...60, using: &random)
            node.append("log \(Int.random(in: 0..<(seed.isMultiple(of: 2) ? 3 : 100), using: &random))", size)
            appended += size
            node.run(milliseconds: [0, 300, 1500].randomElement(using: &random) ?? 0)
        }
        try node.comeToRest()
        #expect(node.writtenBytes <= Archiver.writeAmplification * appended, "seed \(seed)")
        #expect(try node.isReadable(), "seed \(seed)")
    }

    @Test func blocksThatSpanPacksAreWrittenOnce() throws {
        let node = node()
        for number in 0..<40 { node.append("\(number)", 66_000) }
        try node.comeToRest()
        #expect(node.writtenBytes < 41 * 66_100)
    }

    @Test("A log is archived although it changes during each batch", arguments: ["truncate", "append", "trim"])
    func busyLog(change: String) throws {
        let node = node()
        node.apply(TestNode.write("a", Array(repeating: 3000, count: 60)))
        node.concurrent =
            switch change {
            case "truncate": [TestNode.write("a", [10], truncation: 59)]
            case "append": [TestNode.write("a", [10])]
            default: [.session(SessionCommand([0x61], .trim(before: 1)))]
            }
        try node.run { node.writtenBytes > 0 && node.archiver.isIdle }
        #expect(node.state.archivedBytes > (change == "truncate" ? 60_000 : 175_000))
    }

    @Test func batchesThatAreVoidedBecomeRare() throws {
        let node = node(format: .v8)
        node.apply(TestNode.write("a", Array(repeating: 3000, count: 60)))
        node.concurrent = [TestNode.write("a", [10], truncation: 59)]
        node.run(seconds: 60)
        #expect(node.state.archivedBytes == 0 && node.writtenBytes < 8 * 180_000)
    }

    @Test(.slow) func theBlocksOfManyVisitsAreMerged() throws {
        let node = node()
        for _ in 0..<24 {
            node.append("a", 1100)
            try node.run { node.state.archivableBytes == 0 }
        }
        try node.comeToRest()
        #expect(try node.isReadable() && node.state.sessionLogs.get([0x61])?.spans.count ?? 99 <= 5)
    }

    @Test("Deleting a little frees space when there is none", .slow, arguments: [true, false])
    func full(isDisk: Bool) throws {
        let node = node(maxSize: isDisk ? .max : 512 << 10)
        for number in 0..<100 { node.append("\(100 + number)", 4000) }
        try node.comeToRest()
        if isDisk {
            node.isDiskFull = true
            node.store.freeDiskBytes = 0
        }
        for number in 0..<200 {
            let put = Operation.contents(.put(heap: Array("\(number)".utf8), Manifest(), .none))
            if case .failed = try node.call(.store(Array("\(number)".utf8), put, key: nil)) { break }
        }
        let before = node.store.status.size
        for number in stride(from: 0, to: 100, by: 16) { node.delete("\(100 + number)") }
        node.run(seconds: 60)
        #expect(try node.isReadable() && node.store.status.size <= before - 4 * 4096)
    }

    @Test("On a full disk, each round of rewrites follows the collection of the last", .slow, arguments: [true, false])
    func rounds(isPurging: Bool) throws {
        let node = try nodeAtItsReserve(margin: 400_000)
        let before = node.store.status.size
        if isPurging { #expect(try node.rewriteForPurge().failure == nil) } else { node.run(seconds: 50) }
        node.run(seconds: 15)
        #expect(try node.isReadable() && node.store.status.size <= before - 35 * 4096)
    }

    @Test func aPurgeReportsADiskWithoutSpaceForOnePack() throws {
        let node = try nodeAtItsReserve(margin: 0)
        #expect(try node.rewriteForPurge().failure?.contains("disk full") == true)
    }

    /// A tenth of its conversations is deleted.
    private func nodeAtItsReserve(margin: UInt64) throws -> TestNode {
        let node = node()
        for number in 0..<400 { node.append("\(100 + number)", 4000) }
        try node.comeToRest()
        node.isDiskFull = true
        node.store.freeDiskBytes = 0
        node.rewriteLimit = node.store.status.size + margin
        for number in stride(from: 0, to: 400, by: 10) { node.delete("\(100 + number)") }
        return node
    }
}

import Backups
import Bytes
import DataFiles
import Dispatch
import Foundation
import Raft
import Testing
import Tiers

private struct Killed: Error {}

/// A command on its own thread, which makes one access to the store each time it is stepped.
private final class Command: @unchecked Sendable {
    private(set) var isDone = false
    private(set) var failure: (any Error)?
    /// The access that it is about to make.
    private(set) var next = ""
    private var isKilled = false
    private let resumed = DispatchSemaphore(value: 0)
    private let paused = DispatchSemaphore(value: 0)
    private let bucket: Bucket
    private let body: (Repository) throws -> Void

    init(_ bucket: Bucket, _ body: @escaping (Repository) throws -> Void) {
        self.bucket = bucket
        self.body = body
        Thread { self.run() }.start()
        paused.wait()
    }

    func step() {
        guard !isDone else { return }
        resumed.signal()
        paused.wait()
    }

    func run(until access: String = "the end") {
        while !isDone, next != access { step() }
    }

    func kill() {
        isKilled = true
        step()
    }

    private func run() {
        let store = MemoryStore(bucket) { [self] access in
            if !isKilled {
                next = access
                paused.signal()
                resumed.wait()
            }
            if isKilled { throw Killed() }
        }
        do { try body(Repository(store)) } catch { failure = error }
        isDone = true
        paused.signal()
    }
}

/// Backups and prunes that run at once, pause for any time and die at any access.
@Suite struct InterleavingTests {
    private let bucket = Bucket()
    private let source = Source()
    private var repository: Repository { Repository(MemoryStore(bucket)) }

    /// Leaves chunk 1 as garbage once the first backup is pruned.
    private func prepare() throws {
        try source.backUp([1, 2], to: repository)
        try source.backUp([2], to: repository)
    }

    @Test func aPruneThatPausesAnywhereSparesWhatANewBackupUses() throws {
        for pause in 0... {
            let test = InterleavingTests()
            try test.prepare()
            let prune = Command(test.bucket) { try $0.prune(keeping: 1) }
            for _ in 0..<pause { prune.step() }
            let wasDone = prune.isDone
            let id = try test.source.backUp([1, 2, 3], to: test.repository).manifest.id
            prune.run()
            #expect(prune.failure == nil)
            #expect(
                try test.repository.finishedBackups().contains(id) && test.repository.damage == [], "after \(pause)")
            if wasDone { break }
        }
    }

    @Test func aBackupThatPausesAnywhereSurvivesAPrune() throws {
        for pause in 0... {
            let test = InterleavingTests()
            try test.prepare()
            let backup = Command(test.bucket) { try test.source.backUp([1, 2, 3], to: $0) }
            for _ in 0..<pause { backup.step() }
            let wasDone = backup.isDone
            try test.repository.prune(keeping: 1)
            backup.run()
            #expect(backup.failure == nil)
            #expect(try test.repository.damage == [], "after \(pause)")
            if wasDone { break }
        }
    }

    @Test func aSecondPruneDoesNotReviveWhatAPausedOneDeletes() throws {
        try prepare()
        // The backup plans to reuse chunk 1, which keeps the second prune from deleting it.
        let backup = Command(bucket) { try source.backUp([1], to: $0) }
        backup.run(until: "write indexes")
        let paused = Command(bucket) { try $0.prune(keeping: 1) }
        paused.run(until: "remove chunks")
        backup.run(until: "list deletions")
        try repository.prune(keeping: 1)
        backup.run()
        paused.run()
        #expect(backup.failure == nil && paused.failure == nil)
        #expect(try repository.damage == [])
    }

    @Test func aBackupThatWasPrunedWhileItRanFailsAndLeavesNoManifest() throws {
        for access in ["write chunks", "write snapshots", "write backups", "finish backups"] {
            let slow = Command(bucket) { try source.backUp([UInt8(access.count)], to: $0) }
            slow.run(until: access)
            let id = try source.backUp([2], to: repository).manifest.id
            try repository.prune(keeping: 1)
            slow.run()
            #expect(
                try slow.failure == nil ? repository.damage == [] : repository.finishedBackups() == [id], "\(access)")
        }
    }

    @Test(.slow, arguments: 0..<8) func randomSchedulesKeepTheNewestBackupsIntact(batch: UInt64) throws {
        for seed in batch * 60..<(batch + 1) * 60 { try InterleavingTests().run(seed: seed) }
    }

    private func run(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let keep = Int.random(in: 1...2, using: &random)
        try prepare()
        var everComplete = try repository.finishedBackups()
        var running: [Command] = []
        defer { for command in running { command.kill() } }
        var toStart = 8
        while toStart > 0 || !running.isEmpty {
            if toStart > 0, running.count < 4, running.isEmpty || Int.random(in: 0..<3, using: &random) == 0 {
                let numbers = (1...3 as ClosedRange<UInt8>).filter { _ in Bool.random(using: &random) }
                let isPrune = Bool.random(using: &random)
                running.append(
                    Command(bucket) {
                        if isPrune { try $0.prune(keeping: keep) } else { try source.backUp(numbers, to: $0) }
                    })
                toStart -= 1
            }
            let command = running[Int.random(in: running.indices, using: &random)]
            // Bursts, so that the others pause for long.
            for _ in 0..<[1, 2, 5, 12, 40][Int.random(in: 0..<5, using: &random)] where !command.isDone {
                let access = command.next
                if Int.random(in: 0..<80, using: &random) == 0 { command.kill() } else { command.step() }
                guard access.hasPrefix("remove") || access == "finish backups" else { continue }
                everComplete.formUnion(try repository.finishedBackups())
                for id in everComplete.sorted().suffix(keep) {
                    try #require(try isIntact(id), "seed \(seed): \(id) after \(access)")
                }
            }
            if let failure = command.failure, !(failure is Killed) {
                try #require("\(failure)".contains("was pruned"), "seed \(seed): \(failure)")
            }
            running.removeAll(where: \.isDone)
        }
        // One more backup and prune remove all that the others have left.
        try source.backUp([1, 4], to: repository)
        try repository.prune(keeping: 1)
        let counts = [Folder.backups, .snapshots, .indexes, .chunks].map { bucket[$0].count }
        try #require(try counts == [1, 1, 1, 2] && repository.damage == [], "seed \(seed): \(counts)")
    }

    private func isIntact(_ id: BackupID) throws -> Bool {
        guard [Folder.backups, .snapshots, .indexes].allSatisfy({ bucket[$0]["\(id)"] != nil }) else { return false }
        return try repository.index(of: id).allSatisfy { bucket[.chunks][$0.name]?.count == $0.chunk.size }
    }
}

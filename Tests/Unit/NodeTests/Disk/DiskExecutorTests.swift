import Bytes
import DataFiles
import Foundation
import Raft
import Testing

@testable import Fixtures
@testable import Storage

@Suite struct DiskExecutorTests {
    let folder: TemporaryFolder

    init() throws {
        folder = try TemporaryFolder()
    }

    @discardableResult
    private func perform(_ operations: [DiskOperation], keepsFilesOpen: Bool = false) throws -> DiskTimings {
        try DiskExecutor(directory: folder.path, keepsFilesOpen: keepsFilesOpen).perform(operations).get()
    }

    @Test func whatIsWrittenStandsInTheFile() throws {
        let timings = try perform([
            .create(path: "a"), .write(path: "a", offset: 2, bytes: [3, 4]),
            .write(path: "a", offset: 0, bytes: [1, 2]),
            .sync(path: "a"), .syncDirectory(path: ""),
        ])
        #expect(try folder.contents("a") == [1, 2, 3, 4])
        #expect(try folder.mode("a") == 0o600)
        #expect(timings.bytesWritten == 4)
        #expect(timings.syncNanoseconds.count == 1)
    }

    @Test(arguments: [0, 1]) func aGentleJobWritesTheSameBytes(beyondASlice: Int) throws {
        let bytes = (0..<2 * DiskJobExecution.gentleSliceSize + beyondASlice).map { UInt8($0 % 251) }
        try DiskExecutor(directory: folder.path, keepsFilesOpen: false)
            .perform([.create(path: "a"), .write(path: "a", offset: 1, bytes: bytes)], isGentle: true).get()
        #expect(try folder.contents("a") == [0] + bytes)
    }

    /// Appends of any size and alignment, to a file that grows or was filled with zeros, by executors that change.
    @Test(arguments: 1...8 as ClosedRange<UInt64>, ["raft_log/a", "a"]) func directWritesStoreTheSameBytes(
        seed: UInt64, path: String
    ) throws {
        var random = SeededRandom(seed: seed)
        try FileManager.default.createDirectory(atPath: folder.at("raft_log"), withIntermediateDirectories: true)
        let newExecutor = { try DiskExecutor(directory: folder.path, keepsFilesOpen: true, writesDirectly: true) }
        var (executor, end) = (try newExecutor(), 0)
        var expected = [UInt8](repeating: 0, count: [0, 20_001, 3 << 20][Int(seed % 3)])
        try executor.perform([.create(path: path), .writeZeros(path: path, offset: 0, count: UInt64(expected.count))])
            .get()
        // Only in a segment is nothing behind a write.
        if path == "a", !expected.isEmpty {
            expected[5000] = 255
            try executor.perform([.write(path: path, offset: 5000, bytes: [255])]).get()
        }
        executor = try newExecutor()
        let large = Int.random(in: 10..<40, using: &random)
        for step in 0..<40 {
            let gap = FileWriter.blockSize - end % FileWriter.blockSize
            let small = [0, 8, 300, 300, 5000, gap - 1, gap, gap + FileWriter.blockSize][Int(random.next() % 8)]
            let bytes = [UInt8](repeating: UInt8(step + 1), count: step == large ? BlockBuffer.capacity + small : small)
            if random.next() % 8 == 0 { executor = try newExecutor() }
            try executor.perform([.write(path: path, offset: UInt64(end), bytes: bytes)]).get()
            expected.replaceSubrange(end..<min(end + bytes.count, expected.count), with: bytes)
            end += bytes.count
            let stored = try Data(contentsOf: URL(fileURLWithPath: folder.at(path)))
            try #require(expected.withUnsafeBytes { Data($0) } == stored, "seed \(seed), step \(step)")
        }
    }

    /// The later of two writes to one place counts, and writes to two files do not mix.
    @Test func theOrderIsKept() throws {
        try perform([
            .create(path: "a"), .create(path: "b"), .write(path: "a", offset: 0, bytes: [1, 1]),
            .write(path: "b", offset: 2, bytes: [9]), .write(path: "a", offset: 1, bytes: [2, 2]),
            .truncate(path: "b", size: 1), .write(path: "a", offset: 0, bytes: [3]),
        ])
        #expect(try folder.contents("a") == [3, 2, 2])
        #expect(try folder.contents("b") == [0])
    }

    /// An fsync for each slice would delay those of the log.
    @Test func zerosAreWrittenInSlicesAndSyncedOnce() throws {
        let count = UInt64(DiskJobExecution.gentleSliceSize) * 2 + 5
        let timings = try perform([
            .create(path: "a"), .writeZeros(path: "a", offset: 1, count: count), .sync(path: "a"),
        ])
        #expect(try folder.contents("a") == [UInt8](repeating: 0, count: Int(count) + 1))
        #expect(timings.syncNanoseconds.count == 1)
        #expect(timings.bytesWritten == count)
    }

    /// A file that stays open is not written to under a name that now belongs to another.
    @Test func aRenamedFileIsOpenedAnew() throws {
        let executor = try DiskExecutor(directory: folder.path, keepsFilesOpen: true)
        let jobs: [[DiskOperation]] = [
            [.create(path: "old"), .create(path: "new"), .write(path: "old", offset: 0, bytes: [1])],
            [.write(path: "new", offset: 0, bytes: [2]), .rename(from: "new", to: "old")],
            [
                .write(path: "old", offset: 1, bytes: [3]), .create(path: "new"),
                .write(path: "new", offset: 0, bytes: [4]),
            ],
            [.remove(path: "new"), .create(path: "new"), .write(path: "new", offset: 0, bytes: [5])],
        ]
        for job in jobs { _ = try executor.perform(job).get() }
        #expect(try folder.contents("old") == [2, 3])
        #expect(try folder.contents("new") == [5])
    }

    /// The way of a segment: made by one class of jobs, named and filled by another.
    @Test func oneExecutorGoesOnWithWhatAnotherMade() throws {
        let preparation = try DiskExecutor(directory: folder.path, keepsFilesOpen: false)
        let log = try DiskExecutor(directory: folder.path, keepsFilesOpen: true)
        for round in UInt8(1)...6 {
            _ = try preparation.perform([.create(path: "p"), .writeZeros(path: "p", offset: 0, count: 4)]).get()
            _ = try log.perform([.write(path: "p", offset: 0, bytes: [round]), .rename(from: "p", to: "s\(round)")])
                .get()
            _ = try log.perform([.write(path: "s\(round)", offset: 1, bytes: [round]), .sync(path: "s\(round)")]).get()
        }
        for round in UInt8(1)...6 { #expect(try folder.contents("s\(round)") == [round, round, 0, 0]) }
    }

    @Test func noMoreThanAFewFilesStayOpen() throws {
        let executor = try DiskExecutor(directory: folder.path, keepsFilesOpen: true)
        for number in 0..<50 {
            _ = try executor.perform([.create(path: "\(number)"), .sync(path: "\(number)")]).get()
        }
        // One by one: a listing may pass some over while other tests open and close files.
        let open = (0..<10_000).filter { descriptor in
            let target = readLink("/proc/self/fd/\(descriptor)")
            return target?.hasPrefix("\(folder.path)/") ?? false
        }
        #expect(open.count == 4)
    }

    private func readLink(_ path: String) -> String? {
        // discarded: most numbers are no open descriptor
        try? FileManager.default.destinationOfSymbolicLink(atPath: path)
    }

    // MARK: - Failures

    private struct UnexpectedSuccess: Error {}

    private func failure(_ operations: [DiskOperation], in directory: String? = nil) throws -> DiskFailure {
        let executor = try DiskExecutor(directory: directory ?? folder.path, keepsFilesOpen: false)
        switch executor.perform(operations) {
        case .done: throw UnexpectedSuccess()
        case .stalled(let failure, _), .failed(let failure): return failure
        }
    }

    @Test func aFullDiskIsToldWithItsFile() throws {
        let failure = try failure([.write(path: "full", offset: 7, bytes: [1])], in: "/dev")
        #expect(failure == DiskFailure(operation: "write at offset 7 of", path: "/dev/full", code: ENOSPC))
        #expect(failure.isOutOfSpace)
        #expect(failure.description == "write at offset 7 of /dev/full: no space left on device (ENOSPC)")
    }

    /// What is done is not done again when the rest is tried a second time.
    @Test func aFullDiskStallsTheJobWhereItIs() throws {
        let executor = try DiskExecutor(directory: "/dev", keepsFilesOpen: false)
        let first = [
            DiskOperation.write(path: "null", offset: 0, bytes: [1]), .write(path: "null", offset: 9, bytes: [2]),
        ]
        let full = [
            DiskOperation.write(path: "full", offset: 0, bytes: [1]), .write(path: "full", offset: 1, bytes: [2]),
        ]
        let failure = DiskFailure(operation: "write at offset 0 of", path: "/dev/full", code: ENOSPC)
        #expect(executor.perform(first + full) == .stalled(failure, completed: 2))
        #expect(executor.perform(full) == .stalled(failure, completed: 0))
        #expect(try executor.perform(first).get().bytesWritten == 2)
    }

    /// Nothing is synced a second time: not this file, and no other.
    @Test func afterAFailedSyncNothingIsDone() throws {
        let executor = try DiskExecutor(directory: "/dev", keepsFilesOpen: true)
        let expected = DiskFailure(operation: "sync", path: "/dev/null", code: EINVAL)
        for operations in [[DiskOperation.sync(path: "null")], [.write(path: "null", offset: 0, bytes: [1])]] {
            #expect(executor.perform(operations) == .failed(expected))
        }
    }

    @Test(arguments: 0...2) func eachOfAdjacentSyncsReportsItsFailure(position: Int) throws {
        var syncs: [DiskOperation] = [.sync(path: "a"), .sync(path: "b")]
        #expect(try perform([.create(path: "a"), .create(path: "b")] + syncs).syncNanoseconds.count == 2)
        syncs.insert(.sync(path: "/dev/null"), at: position)
        let outcome = try DiskExecutor(directory: folder.path, keepsFilesOpen: false).perform(syncs)
        #expect(outcome == .failed(DiskFailure(operation: "sync", path: "\(folder.path)//dev/null", code: EINVAL)))
    }

    @Test func whatFailsEndsTheJobThere() throws {
        let failure = try failure([
            .create(path: "a"), .write(path: "missing", offset: 0, bytes: [1]), .create(path: "b"),
        ])
        #expect(failure == DiskFailure(operation: "open", path: folder.at("missing"), code: ENOENT))
        #expect(try folder.names() == ["a"])
    }

    @Test func afterAnotherFailureTheNextJobIsDone() throws {
        let executor = try DiskExecutor(directory: folder.path, keepsFilesOpen: true)
        #expect(throws: DiskFailure.self) { try executor.perform([.remove(path: "missing")]).get() }
        _ = try executor.perform([.create(path: "a")]).get()
        #expect(try folder.names() == ["a"])
    }

    @Test func whatExistsIsNotMadeAgain() throws {
        try folder.write("x", to: "a")
        let failure = try failure([.create(path: "a")])
        #expect(failure == DiskFailure(operation: "open", path: folder.at("a"), code: EEXIST))
        #expect(try folder.contents("a") == Array("x".utf8))
    }

    @Test func linksAreNotFollowed() throws {
        try folder.write("x", to: "target")
        try FileManager.default.createSymbolicLink(atPath: folder.at("link"), withDestinationPath: folder.at("target"))
        let failure = try failure([.write(path: "link", offset: 0, bytes: [1])])
        #expect(failure.code == ELOOP)
        #expect(try folder.contents("target") == Array("x".utf8))
    }
}

@Suite struct FileDirectoryImageTests {
    let folder: TemporaryFolder
    let image: FileDirectoryImage

    init() throws {
        folder = try TemporaryFolder()
        image = FileDirectoryImage(directory: folder.path)
        try FileManager.default.createDirectory(atPath: folder.at("logs"), withIntermediateDirectories: false)
        try folder.write("0123456789", to: "logs/b")
        try folder.write("", to: "logs/a")
    }

    @Test func namesAreSortedAndNoneWhereThereIsNothing() throws {
        #expect(try image.names(in: "logs") == ["a", "b"])
        #expect(try image.names(in: "") == ["logs"])
        #expect(try image.names(in: "missing") == [])
    }

    @Test func sizes() throws {
        #expect(try image.size(of: "logs/b") == 10)
        #expect(try image.size(of: "logs/a") == 0)
        #expect(try image.size(of: "logs/c") == nil)
        #expect(throws: DiskReadFailure.self) { try image.size(of: "logs") }
    }

    @Test(arguments: [(0, 10, "0123456789"), (3, 4, "3456"), (8, 5, "89"), (10, 1, ""), (50, 1, ""), (2, 0, "")])
    func readsEndWithTheFile(offset: UInt64, count: Int, text: String) throws {
        #expect(try image.read("logs/b", offset: offset, count: count) == Array(text.utf8))
    }

    @Test func whatCannotBeReadIsNamed() throws {
        do {
            _ = try image.read("logs", offset: 0, count: 1)
            Issue.record("a directory was read")
        } catch {
            #expect(error.description == "\(folder.at("logs")): read: is a directory (EISDIR)")
        }
    }

    /// What the executor writes, the image reads.
    @Test func readsBackWhatTheExecutorWrote() throws {
        let format = FormatFile(nodeID: "n1", instance: .random(), clusterID: .none)
        _ = try DiskExecutor(directory: folder.path, keepsFilesOpen: false).perform(format.operations()).get()
        let size = try #require(try image.size(of: FormatFile.path))
        #expect(try FormatFile.decode(try image.read(FormatFile.path, offset: 0, count: Int(size))) == format)
    }
}

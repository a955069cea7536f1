import Bytes
import Glibc
import Raft
import Reactor
import Startup
import Testing

@testable import Fixtures
@testable import Node

struct CompactionPaceTests {
    /// Members that begin a snapshot together, and write a MiB in 5 ms. `logRate` is in bytes a millisecond.
    private func run(members: Int, mebibytes: Int, logRate: Int) -> (milliseconds: Int, overlapping: Int) {
        var paces = Array(repeating: CompactionPace(logBytes: 0, now: 0), count: members)
        var left = Array(repeating: mebibytes, count: members)
        var (now, overlapping) = (0, 0)
        while left.contains(where: { $0 > 0 }), now < 1_000_000 {
            let turn = CompactionPace.turn(among: members, at: UInt64(now))
            let writers = paces.indices.filter {
                left[$0] > 0
                    && paces[$0].mayContinue(isOwnTurn: $0 == turn, logBytes: UInt64(now * logRate), now: UInt64(now))
            }
            for member in writers {
                paces[member].note(1 << 20)
                left[member] -= 1
            }
            // Before its first turn, a member has no lead.
            if writers.count > 1, now > 1_000 { overlapping += 1 }
            now += 5
        }
        return (now, overlapping)
    }

    @Test("At a moderate rate one member writes at a time", arguments: [3, 5])
    func turns(members: Int) {
        let (milliseconds, overlapping) = run(members: members, mebibytes: 200, logRate: 4_400)
        #expect(overlapping == 0 && milliseconds > 10_000)
    }

    @Test("A snapshot ends at the disk's speed, or before the log has grown by half of it", arguments: 1...20)
    func bound(seed: Int) {
        var random = SeededRandom(seed: UInt64(seed))
        let mebibytes = Int.random(in: 1...300, using: &random)
        let logRate = 1 << Int.random(in: 0...18, using: &random)
        let taken = run(members: .random(in: 1...7, using: &random), mebibytes: mebibytes, logRate: logRate)
            .milliseconds
        #expect(taken == 5 * mebibytes || taken * logRate <= (mebibytes << 20) / 2)
        #expect(taken <= (mebibytes << 20) / CompactionPace.minimumRate)
    }

    @Test func aSnapshotStopsGivingWayOnceTheLogOutrunsIt() {
        var pace = CompactionPace(logBytes: 100 << 20, now: 0)
        pace.note(10 << 20)
        #expect(!pace.isOutrun(logBytes: 110 << 20) && pace.isOutrun(logBytes: 113 << 20))
    }

    @Test func aSmallSnapshotNeverWaits() {
        #expect(run(members: 3, mebibytes: 2, logRate: 1).milliseconds == 10)
    }

    @Test("A removal pauses while the log is in use, and ignores the pace once it is urgent")
    func removal() throws {
        let folder = try TemporaryFolder()
        let directory = try DataDirectory(for: options("--http-port 7001 --session-db-path \(folder.path)"))
        let files = ["a", "b"].map { creat("\(directory.path)/\($0)", 0o600) }
        defer { withExtendedLifetime(folder) { for file in files { close(file) } } }
        for file in files { #expect(ftruncate(file, 256 << 20) == 0) }
        func size() -> Int { files.reduce(0) { $0 + lseek($1, 0, SEEK_END) } }

        let loop = try EventLoop()
        let disk = try DiskRunner(on: loop, directory: directory)
        func writeLog() { disk.contention.logJobEnds(began: 0, now: loop.nowNanoseconds) }
        for _ in 0..<2 { writeLog() }
        let writer = Timer(on: loop, writeLog)
        writer.start(afterMilliseconds: 1, repeatingMilliseconds: 1)
        var sizes: [Int] = []
        disk.isCompactionUrgent = { Set(sizes).count < sizes.count }
        disk.isCompactionTurn = {
            sizes.append(size())
            return false
        }
        var sizeAtEnd: Int?
        disk.performSideJob([.remove(path: "a"), .remove(path: "b")]) { _ in
            sizeAtEnd = size()
            writer.close()
        }
        loop.run()
        #expect(sizeAtEnd == 0 && sizes.count - Set(sizes).count == 1, "\(sizes)")
        try loop.close()
    }
}

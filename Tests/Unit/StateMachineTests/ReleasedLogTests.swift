import Bytes
import Foundation
import Raft
import StateMachine
import Testing
import Tiers

/// Replays the logs of Tests/System/released/directories. No cluster writes under their rules any more, so a change
/// to those rules shows nowhere else.
@Suite struct ReleasedLogTests {
    @Test(
        .slow,
        arguments: [
            "0.1-uneven", "0.3-uneven", "0.4-uneven", "0.5-uneven", "0.6-uneven", "0.11-uneven", "0.11-held-at-8",
            "0.11-keys-only", "0.1-full-table", "0.3-full-table", "0.4-etcd-limits",
        ])
    func everyEntryGivesTheRecordedState(name: String) throws {
        let lines = String(decoding: try file("hashes", of: name), as: UTF8.self).split(separator: "\n")
        let recorded = lines.map { $0.split(separator: " ").map(String.init) }
        var log = ByteReader(try file("entries", of: name))
        var state = StateMachine()
        // The reference left details out of snapshots beside the first release. The states at a limit are too large.
        let checksSnapshots = name.hasPrefix("0.11-") || name.hasSuffix("-uneven") && !name.hasPrefix("0.1-")
        for line in recorded {
            state.apply(try nextEntry(&log))
            try #require(state.hash.description == line[0], "after entry \(state.lastApplied)")
            guard checksSnapshots else { continue }
            let checksum = try snapshotChecksum(of: state)
            try #require(checksum == UInt32(line[1], radix: 16), "the snapshot of entry \(state.lastApplied)")
        }
        #expect(log.isAtEnd)
    }

    /// Only the hash follows it: see SnapshotFormat.swift.
    private func snapshotChecksum(of state: StateMachine) throws -> UInt32 {
        var encoder = SnapshotEncoder(state)
        var last: [UInt8] = []
        while let frame = encoder.next() { last = frame }
        var end = ByteReader(last.suffix(20))
        return try end.readUInt32()
    }

    /// Reads a record of a segment: see SegmentHeader.swift.
    private func nextEntry(_ log: inout ByteReader) throws -> LogEntry {
        try log.skip(4)
        let length = Int(try log.readUInt32())
        let term = try log.readUInt64()
        let index = try log.readUInt64()
        let number = UInt8(try log.readUInt64())
        let kind = try #require(LogEntry.Kind(rawValue: number))
        let payload = try log.readBytes(length)
        try log.skip(-length & 7)
        return LogEntry(term: term, index: index, kind: kind, payload: payload)
    }

    /// Python unpacks it, since the tests do not depend on xz.
    private func file(_ member: String, of name: String) throws -> [UInt8] {
        let archive = URL(filePath: #filePath + "/../../../System/released/directories/\(name).tar.xz").standardized
        let script =
            "import sys, tarfile; sys.stdout.buffer.write(tarfile.open(sys.argv[1]).extractfile(sys.argv[2]).read())"
        let python = Process()
        let output = Pipe()
        python.executableURL = URL(filePath: "/usr/bin/env")
        python.arguments = ["python3", "-c", script, archive.path, member]
        python.standardOutput = output
        try python.run()
        let bytes = Array(output.fileHandleForReading.readDataToEndOfFile())
        python.waitUntilExit()
        try #require(python.terminationStatus == 0, "cannot read \(member) in \(archive.path)")
        return bytes
    }
}

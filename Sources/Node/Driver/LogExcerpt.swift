import Chunks
import Raft
import Replica
import StateMachine
import Storage

/// The applied part of a node's log at one moment, from which a worker reads a page.
struct LogExcerpt: Sendable {
    let head: LogHead
    private let log: SegmentedLog
    /// The last entry that is both applied and on this disk.
    private let stored: LogIndex
    /// The applied entries after it: a majority may be faster than this disk.
    private let unstored: [LogEntry]
    private let ledger: ChunkLedger
    private let image: FileDirectoryImage

    init(of replica: Replica, in image: FileDirectoryImage) {
        head = LogHead(replica.stateMachine, firstIndex: replica.log.firstIndex)
        log = replica.log
        stored = min(replica.raft.persistedIndex, head.lastApplied)
        unstored = replica.raft.log.slice(from: stored + 1, through: head.lastApplied, maxBytes: .max) ?? []
        ledger = replica.chunks.ledger
        self.image = image
    }

    /// Blocks on the disk.
    /// - Throws: if a segment is corrupt, or was compacted meanwhile.
    func page(from first: LogIndex) throws -> LogPage {
        var next: LogIndex = max(first - 1, head.firstIndex)
        var previous: LogEntry?
        var entries: [LogEntry] = []
        var remaining: Int = LogPage.maximumEntryBytes
        while next <= head.lastApplied, remaining > 0 {
            for entry in try read(from: next) where remaining > 0 {
                next += 1
                if entry.index < first {
                    previous = entry
                } else {
                    entries.append(entry)
                    remaining -= entry.byteCount
                }
            }
        }
        return LogPage(head, first: first, previous: previous, entries: entries) { ledger.wasAdded($0, before: $1) }
    }

    /// At least one entry.
    private func read(from index: LogIndex) throws -> [LogEntry] {
        var entries: [LogEntry] = unstored.filter { $0.index >= index }
        if index <= stored, let plan = log.read(from: index, maxBytes: 1 << 20) {
            let bytes: [UInt8] = try image.read(plan.path, offset: plan.offset, count: plan.count)
            entries = try log.entries(of: plan, bytes: bytes).filter { $0.index <= stored }
        }
        guard entries.first?.index == index else {
            throw DiskReadFailure(
                path: SegmentedLog.directory, reason: "entry \(index) is being replaced by a snapshot")
        }
        return entries
    }
}

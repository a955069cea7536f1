public import Raft
public import StateMachine

/// The snapshots of this node: the newest on disk, and the one that is being made.
public struct Snapshots {
    /// A snapshot file that is whole and durable.
    public struct Stored: Equatable, Sendable {
        public let position: LogPosition
        /// Relative to the data directory.
        public let path: String
        public let size: UInt64
        /// Of all its bytes.
        public let checksum: UInt32

        public init(position: LogPosition, path: String, size: UInt64, checksum: UInt32) {
            self.position = position
            self.path = path
            self.size = size
            self.checksum = checksum
        }
    }

    /// The snapshot from which the next start begins; the log holds the entries after it.
    public private(set) var newest: Stored?
    /// True if the file of `newest` is unreadable or corrupt. A new snapshot must replace it, even at the same index.
    public private(set) var isDamaged = false
    /// Older ones that are still being sent.
    private var retired: [Stored] = []
    /// By path. Never iterated.
    private var checks: [String: SnapshotCheck] = [:]
    /// A copy of the state whose entries are not all durable here yet. At most one: an optional would be copied, at
    /// the size of a state, in every turn.
    private var waiting: [SnapshotWriter] = []
    /// The one that is being written.
    private var writing: (id: UInt64, index: LogIndex)?
    private var nextID: UInt64 = 1
    private var retryAt = Instant.zero
    /// The reason why the last one could not be made.
    public private(set) var trouble: String?
    /// The failures in a row that no pending removal of files explains.
    private var failures = 0
    /// The ``StateMachine/StateMachine/work`` that the last snapshot to be begun has made unnecessary to repeat.
    public private(set) var coveredWork: UInt64 = 0

    public init(_ newest: Stored?) { self.newest = newest }

    public var newestIndex: LogIndex { newest?.position.index ?? 0 }

    public var isWriting: Bool { writing != nil }
    /// True if snapshots keep failing although the node has freed all that it can.
    public var isFutile: Bool { failures >= 3 }
    /// True after a failure, while the next attempt may still succeed.
    public var isRetrying: Bool { trouble != nil && !isFutile }

    /// False if there is nothing to write and nothing to remove, as in most turns.
    @inline(__always)
    public var hasWork: Bool { !waiting.isEmpty || !retired.isEmpty }

    /// True if a snapshot of an earlier state is on disk, whole or in part.
    public func hasFile(before index: LogIndex) -> Bool {
        min(newestIndex, writing?.index ?? .max) < index || retired.contains { $0.position.index < index }
    }

    /// True if another may be begun.
    @inline(__always)
    public func isFree(now: Instant) -> Bool { waiting.isEmpty && writing == nil && now >= retryAt }

    /// The time at which a failed one is tried again.
    public func deadline(now: Instant) -> Instant { retryAt > now ? retryAt : .never }

    public mutating func begin(_ state: StateMachine) {
        waiting = [SnapshotWriter(id: nextID, state)]
        nextID += 1
        coveredWork = state.work
    }

    /// The writer that waits, once all entries of its state are durable here: a log that ends before a snapshot made from it counts as
    /// damaged.
    public mutating func takeWriter(durable index: LogIndex) -> SnapshotWriter? {
        guard let writer = waiting.first, writer.position.index <= index else { return nil }
        waiting = []
        writing = (writer.id, writer.position.index)
        return writer
    }

    /// Drops a snapshot that is not being written yet, since a received one replaces the state.
    public mutating func abandonWaiting() {
        waiting = []
        coveredWork = 0
    }

    /// Ends the writing of snapshot `id`.
    /// - Returns: false if it was not being written
    public mutating func finishWriting(_ id: UInt64) -> Bool {
        guard writing?.id == id else { return false }
        writing = nil
        return true
    }

    public mutating func failed(_ reason: String, retryAt: Instant, isRemovingFiles: Bool) {
        if !isRemovingFiles { failures += 1 }
        trouble = reason
        self.retryAt = retryAt
    }

    /// Takes a chunk that was read for a transfer.
    /// - Parameter bytes: `nil` if the read has failed.
    /// - Returns: false if the file is damaged.
    public mutating func verify(_ bytes: [UInt8]?, at offset: UInt64, of stored: Stored) -> Bool {
        if let bytes, checks[stored.path, default: SnapshotCheck()].add(bytes, at: offset, of: stored) { return true }
        if stored == newest { isDamaged = true }
        return false
    }

    /// Takes a snapshot that this node has written.
    /// - Returns: false if a snapshot from the leader has superseded it meanwhile.
    public mutating func add(written stored: Stored) -> Bool {
        let isNewest = stored.position.index > newestIndex || isDamaged && stored.position.index == newestIndex
        if isNewest {
            replaceNewest(by: stored)
        } else if !retired.contains(where: { $0.path == stored.path }) {
            retired.append(stored)
        }
        return isNewest
    }

    /// Makes `stored` the newest snapshot.
    public mutating func replaceNewest(by stored: Stored) {
        if let newest, newest.path != stored.path { retired.append(newest) }
        newest = stored
        isDamaged = false
        checks[stored.path] = nil
        trouble = nil
        failures = 0
    }

    /// Removes the old snapshots that neither a start nor a transfer needs, and whose file is not being replaced.
    /// - Parameter inUse: the snapshots that are being sent
    public mutating func takeUnneeded(inUse: [Stored]) -> [Stored] {
        guard !retired.isEmpty else { return [] }
        let unneeded = retired.filter { !inUse.contains($0) && $0.position.index != writing?.index }
        retired.removeAll(where: unneeded.contains)
        for stored in unneeded { checks[stored.path] = nil }
        return unneeded
    }
}

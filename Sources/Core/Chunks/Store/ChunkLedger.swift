import Bytes
public import DataFiles
public import Raft
public import StateMachine

/// The index of `contents/`: the chunks that the state refers to, and those that this disk has. A chunk that is only
/// among the former is *missing*, and one that is only among the latter is *garbage*.
public struct ChunkLedger: Sendable {
    struct Entry: Sendable {
        enum File: Sendable {
            case absent
            /// Complete, and fsynced with its directory.
            case durable
            /// There may be a file, but it is corrupt or not fsynced. It stays until it is replaced or collected.
            case unusable
        }

        var size: Int
        /// The number of times that heaps refer to it.
        var references: Int = 0
        var file: File = .absent
        /// True while it is queued for the disk, or being written.
        var isBeingWritten: Bool = false
        /// The last sweep under which it was written, held, pinned or last referred to.
        var mark: UInt64 = 0
        /// The time at which the file was last written or verified.
        var verifiedAt: Instant?
        /// No heap had it before the first of these revisions and, if it is garbage, none since the second.
        var referencedAt: UInt64 = .max
        var releasedAt: UInt64 = 0
        /// The revision at which `references` last rose from zero, or a later one.
        var addedAt: UInt64 = .max

        var isMissing: Bool { references > 0 && file != .durable }
        var isGarbage: Bool { references == 0 && file != .absent }
        var takesSpace: Bool { file != .absent || isBeingWritten }
    }

    /// The chunks of one bucket. Growing, copying or scanning a shard fits into a turn.
    private struct Shard: Sendable {
        /// Looked up; iterated only where the order does not show.
        var entries: [Chunk.ID: Entry] = [:]
        var garbage: Set<Chunk.ID> = []
        /// The part of it that a purge waits for.
        var toPurge: Set<Chunk.ID> = []
    }

    static let shardCount: Int = 256

    private var shards: [Shard] = Array(repeating: Shard(), count: ChunkLedger.shardCount)
    private(set) var count: Int = 0
    /// All chunks count as marked under this sweep.
    private var leastMark: UInt64 = 0
    /// The chunks that have changed since a copy was taken for ``rebased(on:)``; `nil` if there is none.
    private var changed: Set<Chunk.ID>?
    /// The queue for repair, oldest first. Its chunks may have arrived since.
    var wanted: Deque<Chunk.ID> = Deque()
    /// The space that all files take, and the part of it that is garbage, in bytes of whole blocks.
    private(set) var usedBytes: Int = 0
    private(set) var garbageBytes: Int = 0
    /// The size of the missing chunks.
    private(set) var missingBytes: Int = 0

    var liveBytes: Int { usedBytes - garbageBytes }

    /// File systems allocate blocks of 4 KiB.
    static func space(for size: Int) -> Int { max(1, (size + 4095) / 4096) * 4096 }

    subscript(id: Chunk.ID) -> Entry? { shards[Int(id.bucket)].entries[id] }

    func has(_ id: Chunk.ID) -> Bool { self[id]?.file == .durable }

    /// Changes an entry, and the sums with it.
    /// - Parameter size: of the chunk; without it only an entry that exists is changed.
    mutating func change(_ id: Chunk.ID, size: Int? = nil, _ body: (inout Entry) -> Void) {
        let known: Entry? = self[id]
        guard let old = known ?? size.map({ Entry(size: $0) }) else { return }
        var new = old
        new.size = size ?? old.size
        body(&new)
        add(old, times: -1)
        add(new, times: 1)
        if new.isMissing, !old.isMissing { wanted.append(id) }
        let shard: Int = Int(id.bucket)
        if new.isGarbage { shards[shard].garbage.insert(id) } else if old.isGarbage { shards[shard].garbage.remove(id) }
        if old.isGarbage, !new.isGarbage { shards[shard].toPurge.remove(id) }
        let isKept: Bool = new.references > 0 || new.takesSpace
        shards[shard].entries[id] = isKept ? new : nil
        count += (isKept ? 1 : 0) - (known == nil ? 0 : 1)
        changed?.insert(id)
    }

    private mutating func add(_ entry: Entry, times: Int) {
        if entry.takesSpace { usedBytes += times * ChunkLedger.space(for: entry.size) }
        if entry.isGarbage { garbageBytes += times * ChunkLedger.space(for: entry.size) }
        if entry.isMissing { missingBytes += times * entry.size }
    }

    /// - Complexity: O(chunks).
    var hasCorrectSums: Bool {
        var sums: ChunkLedger = ChunkLedger()
        for entry in shards.lazy.flatMap(\.entries.values) { sums.add(entry, times: 1) }
        return (sums.usedBytes, sums.garbageBytes, sums.missingBytes) == (usedBytes, garbageBytes, missingBytes)
    }

    // MARK: References

    mutating func addReferences(to chunks: [Chunk], at revision: UInt64) {
        for chunk in chunks {
            change(chunk.id, size: chunk.size) {
                if $0.references == 0 { $0.addedAt = revision }
                $0.references += 1
                $0.referencedAt = min($0.referencedAt, revision)
            }
        }
    }

    mutating func removeReferences(to chunks: [Chunk], at revision: UInt64, under sweep: UInt64) {
        for chunk in chunks {
            change(chunk.id) {
                $0.mark = max($0.mark, sweep)
                $0.references -= 1
                $0.releasedAt = max($0.releasedAt, revision)
            }
        }
    }

    /// Assumes that any chunk was in use until `revision`: for entries that this process has not applied itself.
    private mutating func assumeUse(until revision: UInt64) {
        for shard in shards.indices {
            for place in shards[shard].entries.values.indices {
                shards[shard].entries.values[place].referencedAt = 0
                shards[shard].entries.values[place].releasedAt = revision
                shards[shard].entries.values[place].addedAt = revision
            }
        }
    }

    // MARK: Installing a snapshot

    /// Starts or stops recording the changes that ``replace(by:rebasedOn:)`` carries over.
    mutating func trackChanges(_ isOn: Bool) { changed = isOn ? [] : nil }

    /// This ledger with the references of another state.
    /// - Complexity: O(chunks); too much for the event loop.
    public func rebased(on state: StateMachine) -> ChunkLedger {
        var ledger: ChunkLedger = self
        ledger.changed = nil
        for shard in shards {
            for (id, entry) in shard.entries where entry.references > 0 {
                ledger.change(id) {
                    $0.references = 0
                    $0.mark = max($0.mark, state.contents.sweep)
                }
            }
        }
        ledger.wanted = Deque()
        for (_, stored) in state.contents.all { ledger.addReferences(to: stored.manifest.chunks, at: 0) }
        ledger.assumeUse(until: state.lastApplied)
        return ledger
    }

    /// Switches to a rebased copy, and carries over what has happened to files since the copy was taken.
    mutating func replace(by rebased: ChunkLedger, rebasedOn state: StateMachine) {
        guard let changed else { invariantFailure("a rebased ledger without the changes since its copy") }
        var ledger: ChunkLedger = rebased
        for id in changed.sorted() {
            let current: Entry? = self[id]
            ledger.change(id, size: current?.size) {
                $0.file = current?.file ?? .absent
                $0.isBeingWritten = current?.isBeingWritten ?? false
                $0.verifiedAt = current?.verifiedAt
                $0.mark = max($0.mark, current?.mark ?? 0, state.contents.sweep)
                $0.referencedAt = 0
                $0.releasedAt = state.lastApplied
                $0.addedAt = state.lastApplied
            }
        }
        ledger.leastMark = leastMark
        if hasGarbageToPurge { ledger.noteGarbageToPurge() }
        self = ledger
    }

    // MARK: Garbage

    /// Keeps a chunk until sweep number `sweep + 2` at least.
    mutating func mark(_ id: Chunk.ID, _ sweep: UInt64) {
        if let mark = self[id]?.mark, mark < sweep { change(id) { $0.mark = sweep } }
    }

    mutating func markAll(_ sweep: UInt64) {
        leastMark = max(leastMark, sweep)
    }

    var hasGarbageToPurge: Bool { shards.contains { !$0.toPurge.isEmpty } }

    /// Makes a purge wait for all present garbage.
    mutating func noteGarbageToPurge() {
        for shard in shards.indices { shards[shard].toPurge = shards[shard].garbage }
    }

    /// Restores the entry of a chunk whose file could not be removed.
    mutating func noteFailedRemoval(of id: Chunk.ID) {
        change(id, size: self[id]?.size ?? 0) { $0.file = .unusable }
        if self[id]?.isGarbage == true { shards[Int(id.bucket)].toPurge.insert(id) }
    }

    /// The one rule for removal: no heap refers to the chunk, two sweeps have come since its mark, and no backup may need
    /// it.
    func isRemovable(_ id: Chunk.ID, at sweep: UInt64, pins: [BackupState.Hold]) -> Bool {
        guard let entry = self[id], entry.isGarbage, !entry.isBeingWritten, sweep >= max(entry.mark, leastMark) + 2
        else {
            return false
        }
        return !pins.contains {
            entry.referencedAt <= $0.revisions.upperBound && entry.releasedAt > $0.revisions.lowerBound
        }
    }

    func wasInUse(_ id: Chunk.ID, atAnyOf revisions: [UInt64]) -> Bool {
        revisions.contains { revision in
            self[id].map { $0.referencedAt <= revision && revision < $0.releasedAt } ?? false
        }
    }

    /// True if the entry at `index`, which names this chunk, did not add it to the state.
    public func wasAdded(_ id: Chunk.ID, before index: LogIndex) -> Bool { self[id]?.addedAt ?? .max < index }

    /// True if an entry after `index` may have added this chunk to the state.
    func wasAdded(_ id: Chunk.ID, after index: LogIndex) -> Bool {
        self[id].map { $0.addedAt > index && $0.addedAt != .max } ?? false
    }

    /// Ascending.
    func garbage(inShard shard: Int) -> [Chunk.ID] { shards[shard].garbage.sorted() }
}

extension ChunkLedger {
    /// Lists the directory at startup. Files with other names are left alone.
    /// - Returns: also the operations that remove unfinished files and make the names durable. The ledger is
    ///   valid once they are done.
    public static func recover(
        from image: some DirectoryImage, _ state: StateMachine
    ) throws(DiskReadFailure) -> (ChunkLedger, repairs: [DiskOperation]) {
        var ledger = ChunkLedger()
        for (_, stored) in state.contents.all { ledger.addReferences(to: stored.manifest.chunks, at: 0) }
        let names = try image.names(in: ChunkFile.directory)
        for id in names.compactMap(ChunkFile.parse) {
            let size =
                if let named = ledger[id] { named.size } else { Int(try image.size(of: ChunkFile.path(of: id)) ?? 0) }
            ledger.change(id, size: size) { $0.file = .durable }
        }
        ledger.assumeUse(until: state.lastApplied)
        for id in ledger.wanted.takeAll() where !ledger.has(id) { ledger.wanted.append(id) }
        var repairs = names.filter(ChunkFile.isUnfinished).map {
            DiskOperation.remove(path: "\(ChunkFile.directory)/\($0)")
        }
        if !names.isEmpty { repairs.append(.syncDirectory(path: ChunkFile.directory)) }
        return (ledger, repairs)
    }
}

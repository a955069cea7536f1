import Bytes
import Raft
import StateMachine

/// The books of `contents/`: which chunks the state names, and which this disk has. What is missing and what is garbage follows.
struct ChunkLedger: Sendable {
    struct Entry: Sendable {
        enum File: Sendable {
            case absent
            /// Whole, and its name is synced.
            case durable
            /// There may be a file, which is of no use. It stays until a good one replaces it, or it is garbage.
            case doubtful
        }

        var size: Int
        /// The places in heaps at which it stands.
        var references = 0
        var file = File.absent
        /// True from the moment its bytes wait for the disk until that has them.
        var isBeingWritten = false
        /// The last sweep under which it was written, promised, in use, or let go.
        var mark: UInt64 = 0
        /// The time at which the file was last written, or found good.
        var checkedAt: Instant?
        /// No heap had it before the first of these revisions and, if it is garbage, none since the second.
        var namedAt: UInt64 = .max
        var releasedAt: UInt64 = 0

        var isMissing: Bool { references > 0 && file != .durable }
        var isGarbage: Bool { references == 0 && file != .absent }
        var takesRoom: Bool { file != .absent || isBeingWritten }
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
    /// Chunks that were missing when they were put here, the oldest first.
    var wanted = FIFO<Chunk.ID>()
    /// The room that all files take, and that of garbage, in bytes of whole blocks.
    private(set) var usedBytes = 0
    private(set) var garbageBytes = 0
    /// The sum of the sizes of what is missing.
    private(set) var missingBytes = 0

    /// The room of a file: file systems give it in blocks of 4 KiB.
    static func room(for size: Int) -> Int { max(1, (size + 4095) / 4096) * 4096 }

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
        let isKept: Bool = new.references > 0 || new.takesRoom
        shards[shard].entries[id] = isKept ? new : nil
        count += (isKept ? 1 : 0) - (known == nil ? 0 : 1)
        changed?.insert(id)
    }

    private mutating func add(_ entry: Entry, times: Int) {
        if entry.takesRoom { usedBytes += times * ChunkLedger.room(for: entry.size) }
        if entry.isGarbage { garbageBytes += times * ChunkLedger.room(for: entry.size) }
        if entry.isMissing { missingBytes += times * entry.size }
    }

    // MARK: What the state names

    mutating func name(_ chunks: [Chunk], at revision: UInt64) {
        for chunk in chunks {
            change(chunk.id, size: chunk.size) {
                $0.references += 1
                $0.namedAt = min($0.namedAt, revision)
            }
        }
    }

    mutating func release(_ chunks: [Chunk], at revision: UInt64, under sweep: UInt64) {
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
                shards[shard].entries.values[place].namedAt = 0
                shards[shard].entries.values[place].releasedAt = revision
            }
        }
    }

    // MARK: Installing a snapshot

    /// Starts or stops recording the changes that ``replace(by:rebasedOn:)`` carries over.
    mutating func trackChanges(_ isOn: Bool) { changed = isOn ? [] : nil }

    /// This ledger with the references of another state.
    /// - Complexity: O(chunks); too much for the event loop.
    func rebased(on state: StateMachine) -> ChunkLedger {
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
        ledger.wanted = FIFO()
        for (_, stored) in state.contents.all { ledger.name(stored.manifest.chunks, at: 0) }
        ledger.assumeUse(until: state.lastApplied)
        return ledger
    }

    /// Switches to a rebased copy, and carries over what has happened to files since the copy was taken.
    mutating func replace(by rebased: ChunkLedger, rebasedOn state: StateMachine) {
        guard let changed else { preconditionFailure("a rebased ledger without the changes since its copy") }
        var ledger: ChunkLedger = rebased
        for id in changed.sorted() {
            let current: Entry? = self[id]
            ledger.change(id, size: current?.size) {
                $0.file = current?.file ?? .absent
                $0.isBeingWritten = current?.isBeingWritten ?? false
                $0.checkedAt = current?.checkedAt
                $0.mark = max($0.mark, current?.mark ?? 0, state.contents.sweep)
                $0.namedAt = 0
                $0.releasedAt = state.lastApplied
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

    mutating func markGarbage(_ sweep: UInt64) {
        leastMark = max(leastMark, sweep)
    }

    var hasGarbageToPurge: Bool { shards.contains { !$0.toPurge.isEmpty } }

    /// Makes a purge wait for all present garbage.
    mutating func noteGarbageToPurge() {
        for shard in shards.indices { shards[shard].toPurge = shards[shard].garbage }
    }

    /// Takes back a chunk whose file could not be removed.
    mutating func noteFailedRemoval(of id: Chunk.ID) {
        change(id, size: self[id]?.size ?? 0) { $0.file = .doubtful }
        if self[id]?.isGarbage == true { shards[Int(id.bucket)].toPurge.insert(id) }
    }

    /// The one rule for removal: no heap names the chunk, two sweeps have come since its mark, and no backup may need
    /// it.
    func isRemovable(_ id: Chunk.ID, at sweep: UInt64, holds: [BackupState.Hold]) -> Bool {
        guard let entry = self[id], entry.isGarbage, !entry.isBeingWritten, sweep >= max(entry.mark, leastMark) + 2
        else {
            return false
        }
        return !holds.contains {
            entry.namedAt <= $0.revisions.upperBound && entry.releasedAt > $0.revisions.lowerBound
        }
    }

    func wasInUse(_ id: Chunk.ID, atAnyOf revisions: [UInt64]) -> Bool {
        revisions.contains { revision in self[id].map { $0.namedAt <= revision && revision < $0.releasedAt } ?? false }
    }

    /// Ascending.
    func garbage(inShard shard: Int) -> [Chunk.ID] { shards[shard].garbage.sorted() }
}

extension ChunkLedger {
    /// Lists the folder at a start. Files of other names are left alone.
    /// - Returns: also the operations that remove unfinished files and make the names durable. The books count once these are done.
    static func recover(
        from image: some DirectoryImage, _ state: StateMachine
    ) throws(DiskReadFailure) -> (ChunkLedger, repairs: [DiskOperation]) {
        var ledger = ChunkLedger()
        for (_, stored) in state.contents.all { ledger.name(stored.manifest.chunks, at: 0) }
        let names = try image.names(in: ChunkFile.directory)
        for id in names.compactMap(ChunkFile.parse) {
            let size =
                if let named = ledger[id] { named.size } else { Int(try image.size(of: ChunkFile.path(of: id)) ?? 0) }
            ledger.change(id, size: size) { $0.file = .durable }
        }
        ledger.assumeUse(until: state.lastApplied)
        for id in ledger.wanted.removeAll() where !ledger.has(id) { ledger.wanted.append(id) }
        var repairs = names.filter(ChunkFile.isUnfinished).map {
            DiskOperation.remove(path: "\(ChunkFile.directory)/\($0)")
        }
        if !names.isEmpty { repairs.append(.syncDirectory(path: ChunkFile.directory)) }
        return (ledger, repairs)
    }
}

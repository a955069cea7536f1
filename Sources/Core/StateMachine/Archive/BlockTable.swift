import Bytes
import DataFiles
import Raft

/// The archived blocks of all session logs. References and the use of packs are derived, and rebuilt from a snapshot.
struct BlockTable: Sendable {
    /// The use of a pack that has blocks.
    struct Pack: Sendable {
        /// The blocks that were ever in it.
        fileprivate var ids: [ArchivedBlock.ID] = []
        fileprivate var extentCount: Int = 0
        /// The whole payload exactly if the pack has no deleted entry.
        fileprivate(set) var liveBytes: Int = 0
    }

    private struct Row: Sendable {
        /// Encoded, which takes half the memory.
        var descriptor: [UInt8]
        let entryCount: Int32
        /// The references to all its entries, and to other ranges. Iterated only where the order does not show.
        var whole: Int32 = 0
        var partial: [Range<UInt64>: Int] = [:]

        var block: ArchivedBlock {
            var reader = ByteReader(descriptor)
            do { return try ArchivedBlock(reading: &reader, validates: false) } catch {
                invariantFailure("the descriptor of a block is corrupt: \(error)")
            }
        }

        func isLive(_ index: UInt64) -> Bool { whole > 0 || partial.keys.contains { $0.contains(index) } }
    }

    /// The memory of a block beside its descriptor, in bytes.
    private static let overhead: Int = 176

    private var rows: OrderedMap<Row> = OrderedMap()
    /// By digest.
    private(set) var packs: OrderedMap<Pack> = OrderedMap()
    /// The approximate size in memory.
    private(set) var bytes: Int = 0
    /// The sum of ``Pack/liveBytes``.
    private(set) var liveBytes: Int = 0
    private(set) var hash: StateHash = .zero

    func get(_ id: ArchivedBlock.ID) -> ArchivedBlock? { rows.get(id.key)?.block }

    /// - Precondition: a log refers to the block.
    subscript(id: ArchivedBlock.ID) -> ArchivedBlock {
        guard let block = get(id) else { invariantFailure("a session log refers to the unknown block \(id)") }
        return block
    }

    func isShared(_ id: ArchivedBlock.ID) -> Bool {
        rows.get(id.key).map { $0.partial.values.reduce(Int($0.whole), +) > 1 } ?? false
    }

    /// For each entry of a block, whether a log has it; `nil` if the block is gone.
    func liveness(of block: ArchivedBlock) -> [Bool]? { rows.get(block.id.key).map { block.indexes.map($0.isLive) } }

    func blocks(in pack: Chunk.ID) -> [ArchivedBlock] {
        (packs.get(pack.bytes)?.ids ?? []).compactMap(get).filter { $0.extents.contains { $0.pack == pack } }
    }

    /// Adds a block, or replaces its descriptor. The caller must refer to a new one.
    mutating func put(_ block: ArchivedBlock) {
        var writer = ByteWriter(reserving: 112 + block.outline.count)
        block.encode(into: &writer)
        var row = rows.get(block.id.key) ?? Row(descriptor: [], entryCount: Int32(block.indexes.count))
        row.descriptor = writer.bytes
        count(row, times: 1)
        if let previous = rows.put(block.id.key, row) { count(previous, times: -1) }
        for extent in block.extents { packs.update(extent.pack.bytes) { $0.ids.append(block.id) } }
    }

    /// Moves a block to a new pack, which may omit entries that no log has.
    /// - Returns: false, with nothing changed, if the copy differs otherwise.
    mutating func relocate(_ block: ArchivedBlock) -> Bool {
        guard let row = rows.get(block.id.key) else { return true }
        let old = row.block
        guard old.indexes == block.indexes, old.outline != block.outline || old.hash == block.hash else { return false }
        for (index, (entry, copy)) in zip(block.indexes, zip(old.entries, block.entries)) where copy != entry {
            // A full copy for a fork that has changed meanwhile.
            if entry == .erased { return true }
            guard copy == .erased, !row.isLive(index) else { return false }
        }
        put(block)
        return true
    }

    /// Adds or removes a reference. A block is removed with its last one.
    mutating func refer(to id: ArchivedBlock.ID, _ indexes: Range<UInt64>, times: Int) {
        let key = id.key
        guard let old = rows.get(key) else { invariantFailure("a session log refers to the unknown block \(id)") }
        var row = old
        if indexes.count == row.entryCount {
            row.whole += Int32(times)
        } else {
            let count = row.partial[indexes, default: 0] + times
            row.partial[indexes] = count == 0 ? nil : count
        }
        guard row.whole > 0 || !row.partial.isEmpty else {
            rows.remove(key)
            return count(old, times: -1)
        }
        rows.put(key, row)
        guard old.whole == 0 || row.whole == 0 else { return }
        count(row, times: 1)
        count(old, times: -1)
    }

    private mutating func count(_ row: Row, times: Int) {
        var hasher = ElementHasher(.archivedBlock)
        hasher.add(row.descriptor)
        if times > 0 { hash += hasher.finish() } else { hash -= hasher.finish() }
        bytes += times * (Self.overhead + row.descriptor.count)
        let block = row.block
        var (live, total) = (row.whole > 0 ? 1 : 0, 1)
        if row.whole == 0, !row.partial.isEmpty {
            let sizes = block.entries.map(\.byteCount)
            total = sizes.reduce(0, +)
            live = zip(block.indexes, sizes).reduce(0) { $0 + (row.isLive($1.0) ? $1.1 : 0) }
        }
        for extent in block.extents {
            let (key, share) = (extent.pack.bytes, times * (extent.range.count * live / total))
            var pack = packs.get(key) ?? Pack()
            pack.extentCount += times
            pack.liveBytes += share
            liveBytes += share
            if pack.extentCount > 0 { packs.put(key, pack) } else { packs.remove(key) }
        }
    }
}

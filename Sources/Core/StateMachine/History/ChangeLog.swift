import Bytes

/// The changes of keys that are in this node's memory, in the order of their revisions.
///
/// A change keeps its place until it is dropped. Places differ between nodes, so no result of a command may depend on
/// them. A copy takes O(1).
///
/// The functions that take `keys` need the present ones, which have the entry that each key's last change wrote.
struct ChangeLog: Sendable {
    typealias Keys = OrderedMap<KeyEntry>
    private typealias Links = ChangeBlock.Links

    /// Consecutive changes. Only the last run grows.
    private struct Run: Sendable {
        var blocks: [ChangeBlock] = []
        /// The totals before some of its changes, ascending, and always before its first one.
        var checkpoints: [(place: Int, totals: ChangeTotals)] = []
        var creations: KeyedOffsets = KeyedOffsets()
        var deletions: KeyedOffsets = KeyedOffsets()
        /// The lowest create revision of a deleted key.
        var oldestDeleted: Int64 = .max
    }

    static let runLength: Int = 4096
    /// Totals between checkpoints are computed again, which hashes less than this many bytes.
    private static let checkpointBytes: Int = 16 << 10
    /// In changes. The blocks that a snapshot has delayed are packed at four times the usual rate.
    private static let packInterval: Int = ChangeBlock.capacity / 4
    /// The bits of a place that ``KeyLife`` keeps. So many changes would take 200 GB even without values.
    private static let placeMask = Int(Int32.max)

    /// All changes from this revision on are here.
    private(set) var floor: Int64
    private(set) var startIndex: Int = 0
    private(set) var endIndex: Int = 0
    /// The totals before `startIndex` and before `endIndex`.
    private(set) var dropped: ChangeTotals = ChangeTotals()
    private(set) var totals: ChangeTotals = ChangeTotals()
    /// The bytes of the changes since the last checkpoint, with the values that they wrote.
    private var bytesSinceCheckpoint: Int = 0
    /// The first place of the next block to pack.
    private var packedEnd: Int = 0
    /// The first one has `startIndex`.
    private var runs: [Run] = []

    init(floor: Int64 = 0) { self.floor = floor }

    var count: Int { endIndex - startIndex }

    func key(at place: Int) -> [UInt8] { read(place) { $0.keys[$1] } }

    func revision(at place: Int) -> Int64 { read(place) { $0.revision(at: $1) } }

    func isDelete(at place: Int) -> Bool { read(place) { $0.isDelete(at: $1) } }

    /// The entry that a change replaced; `nil` for a creation.
    func oldEntry(at place: Int) -> KeyEntry? { read(place) { $0.oldEntry(at: $1) } }

    /// The same without a copy.
    func replaced(at place: Int) -> ChangeBlock.Replaced? { read(place) { $0.replaced(at: $1) } }

    /// The entry that a change wrote; `nil` for a delete.
    func newEntry(at place: Int, keys: borrowing Keys) -> KeyEntry? {
        guard !isDelete(at: place) else { return nil }
        let next: Int = Int(links(at: place).next)
        return next == 0 ? keys.get(key(at: place)) : oldEntry(at: place + next)
    }

    func totals(before place: Int, keys: borrowing Keys) -> ChangeTotals {
        guard place < endIndex else { return totals }
        let checkpoints: [(place: Int, totals: ChangeTotals)] = runs[run(of: place)].checkpoints
        var (first, sum): (Int, ChangeTotals) = checkpoints[checkpoints.partitionPoint { $0.place > place } - 1]
        if first < startIndex { (first, sum) = (startIndex, dropped) }
        for place in first..<place {
            let key: [UInt8] = key(at: place)
            sum.add(
                KeyChange(
                    revision: revision(at: place), key: key, before: oldEntry(at: place)?.hashed(with: key),
                    after: newEntry(at: place, keys: keys)?.hashed(with: key)))
        }
        return sum
    }

    /// The places of the changes from a revision on.
    /// - Complexity: O(log n).
    func places(from first: Int64) -> Range<Int> {
        (startIndex..<endIndex).partitionPoint { revision(at: $0) >= first }..<endIndex
    }

    private func run(of place: Int) -> Int { place / Self.runLength - startIndex / Self.runLength }

    /// Calls `body` with the block of a place, and its offset there.
    @inline(__always)
    private func read<Part>(_ place: Int, _ body: (borrowing ChangeBlock, Int) -> Part) -> Part {
        invariant(place >= startIndex, "change \(place) was dropped")
        let blocks: [ChangeBlock] = runs[run(of: place)].blocks
        return body(blocks[place % Self.runLength / ChangeBlock.capacity], place % ChangeBlock.capacity)
    }

    @inline(__always)
    private mutating func update<Result>(_ place: Int, _ body: (inout ChangeBlock, Int) -> Result) -> Result {
        let run: Int = run(of: place)
        return body(&runs[run].blocks[place % Self.runLength / ChangeBlock.capacity], place % ChangeBlock.capacity)
    }

    // MARK: Changing

    mutating func append(_ change: borrowing KeyChange) {
        let offset: Int = endIndex % Self.runLength
        let links: Links = links(for: change)
        if offset == 0 { runs.append(Run()) }
        let last: Int = runs.count - 1
        if offset % ChangeBlock.capacity == 0 { runs[last].blocks.append(ChangeBlock(firstRevision: change.revision)) }
        runs[last].blocks[offset / ChangeBlock.capacity].append(change, links: links)
        if links.previous != 0 { update(endIndex - Int(links.previous)) { $0.links[$1].next = links.previous } }
        if offset == 0 || bytesSinceCheckpoint >= Self.checkpointBytes {
            runs[last].checkpoints.append((endIndex, totals))
            bytesSinceCheckpoint = 0
        }
        if change.before == nil { runs[last].creations.append(change.key, at: offset) }
        if change.after == nil {
            runs[last].deletions.append(change.key, at: offset)
            runs[last].oldestDeleted = min(runs[last].oldestDeleted, change.before?.created ?? .max)
        }
        if offset == Self.runLength - 1 {
            runs[last].creations.sort()
            runs[last].deletions.sort()
        }
        change.after?.life?.place = Int32(endIndex & Self.placeMask)
        let counted: Int = totals.bytes
        totals.add(change)
        bytesSinceCheckpoint += totals.bytes - counted + (change.after?.versioned.value.count ?? 0)
        endIndex += 1
    }

    /// Packs the next block, unless it has one of the `recent` newest changes. Their replaced values may still be
    /// in the ``EventHistory``, so a copy would save nothing.
    mutating func pack(sparing recent: Int) {
        guard endIndex % Self.packInterval == 0, packedEnd + ChangeBlock.capacity <= endIndex - recent else { return }
        if update(packedEnd, { block, _ in block.pack() }) { packedEnd += ChangeBlock.capacity }
    }

    /// Drops the changes before a revision.
    /// - Complexity: O(runs) while a copy retains them, else O(dropped changes).
    mutating func drop(before revision: Int64, keys: borrowing Keys) {
        let start: Int = places(from: revision).lowerBound
        dropped = totals(before: start, keys: keys)
        runs.removeFirst(run(of: start))
        startIndex = start
        for first in stride(from: start - start % Self.runLength, to: start, by: ChangeBlock.capacity) {
            update(first) { block, _ in block.clear(before: min(start - first, ChangeBlock.capacity)) }
        }
        packedEnd = max(packedEnd, start - start % ChangeBlock.capacity)
        floor = max(floor, revision)
    }

    // MARK: Versions of a key

    /// The place of the change that wrote an entry; `nil` if it is not here.
    func place(of entry: KeyEntry) -> Int? {
        guard let life = entry.life, life.modified >= floor, life.place >= 0 else { return nil }
        let place = startIndex + ((Int(life.place) - startIndex) & Self.placeMask)
        return place < endIndex ? place : nil
    }

    /// The entry that the key of the change at `place` had before all changes from `first` on; `nil` if it was created
    /// since.
    func entry(before first: Int, leadingTo place: Int) -> KeyEntry? {
        var place: Int = place
        while true {
            let links: Links = links(at: place)
            let distance: UInt32 = links.skip != 0 && place - Int(links.skip) >= first ? links.skip : links.previous
            guard distance != 0, place - Int(distance) >= first else { return oldEntry(at: place) }
            place -= Int(distance)
        }
    }

    private func links(at place: Int) -> Links { read(place) { $0.links[$1] } }

    private func links(for change: borrowing KeyChange) -> Links {
        guard var target = change.before.flatMap(place) else { return Links() }
        var result: Links = Links(previous: UInt32(endIndex - target))
        guard let version = change.after?.version else { return result }
        for _ in 0..<version.trailingZeroBitCount {
            let skip: Int = Int(links(at: target).skip)
            guard skip != 0, target - skip >= startIndex else { return result }
            target -= skip
        }
        result.skip = UInt32(endIndex - target)
        return result
    }

    // MARK: Creations and deletions

    /// The numbers of creations and of deletions in a range, from the place `first` on.
    /// - Complexity: O(log n) for each run, and a scan of at most two runs.
    func turnover(in bounds: KeyBounds, from first: Int) -> (created: Int, deleted: Int) {
        var sum: (created: Int, deleted: Int) = (0, 0)
        for index in run(of: first)..<runs.count {
            let skipped: Int = first - start(ofRun: index)
            sum.created += runs[index].creations.count(in: bounds, from: skipped)
            sum.deleted += runs[index].deletions.count(in: bounds, from: skipped)
        }
        return sum
    }

    /// The deletions in a range from the place `first` on, by run and sorted by key. Leaves out the runs that deleted
    /// no key that had been created by `revision`.
    func deletions(in bounds: KeyBounds, from first: Int, createdBy revision: Int64) -> [KeyedOffsets.Selection] {
        (run(of: first)..<runs.count).compactMap { index in
            guard runs[index].oldestDeleted <= revision else { return nil }
            return runs[index].deletions.select(bounds, base: start(ofRun: index))
        }
    }

    private func start(ofRun index: Int) -> Int { (startIndex / Self.runLength + index) * Self.runLength }
}

import Bytes

/// The changes of keys that are in this node's memory, in the order of their revisions.
///
/// A change keeps its place until it is dropped. Places differ between nodes, so no result of a command may depend on
/// them. A copy takes O(1).
struct ChangeLog: Sendable, RandomAccessCollection {
    /// Sums over all changes before a place. The difference of two is the sum over a span.
    struct Totals: Sendable {
        /// The memory that only the changes retain: a written value belongs to the next change, or to the store.
        var bytes: Int = 0
        var hash: StateHash = .zero
        /// The effect on the low 32 bits of the hash of all keys.
        var keysHash: UInt32 = 0

        fileprivate mutating func add(_ change: KeyChange) {
            let replaced: UInt64 = change.before?.hash.low ?? 0
            let written: UInt64 = change.after?.hash.low ?? 0
            var hasher: ElementHasher = ElementHasher(.keyChange)
            hasher.add(UInt64(change.revision))
            hasher.add(replaced, written)
            hash += hasher.finish()
            bytes += Self.cost(keyCount: change.key.count, replacedCount: change.before?.versioned.value.count ?? 0)
            keysHash &+= UInt32(truncatingIfNeeded: written &- replaced)
        }

        /// The bytes that one change counts for, by the sizes of its key and of the value that it replaces.
        /// It is an upper bound for what is allocated. All releases must agree on it, since it decides what is evicted.
        static func cost(keyCount: Int, replacedCount: Int) -> Int { 256 + keyCount + replacedCount }
    }

    private typealias Links = ChangeBlock.Links

    /// Consecutive changes. Only the last run grows.
    private struct Run: Sendable {
        var blocks: [ChangeBlock] = []
        var creations: KeyedOffsets = KeyedOffsets()
        var deletions: KeyedOffsets = KeyedOffsets()
        /// The lowest create revision of a deleted key.
        var oldestDeleted: Int64 = .max
    }

    static let runLength: Int = 4096
    /// The bits of a place that ``KeyLife`` keeps. So many changes would take 200 GB even without values.
    private static let placeMask = Int(Int32.max)

    /// All changes from this revision on are here.
    private(set) var floor: Int64
    private(set) var startIndex: Int = 0
    private(set) var endIndex: Int = 0
    private(set) var totals: Totals = Totals()
    /// The first one has `startIndex`.
    private var runs: [Run] = []

    init(floor: Int64 = 0) { self.floor = floor }

    subscript(place: Int) -> ChangeBlock.Record { block(of: place).records[place % ChangeBlock.capacity] }

    /// The entry that a change replaced; `nil` for a creation.
    func oldEntry(at place: Int) -> KeyEntry? { block(of: place).oldEntry(at: place % ChangeBlock.capacity) }

    /// The entry that a change wrote; `nil` for a delete.
    func newEntry(at place: Int) -> KeyEntry? { block(of: place).newEntry(at: place % ChangeBlock.capacity) }

    func totals(before place: Int) -> Totals { place == endIndex ? totals : self[place].totals }

    /// The places of the changes from a revision on.
    /// - Complexity: O(log n).
    func places(from revision: Int64) -> Range<Int> {
        indices.partitionPoint { self[$0].revision >= revision }..<endIndex
    }

    private func run(of place: Int) -> Int { place / Self.runLength - startIndex / Self.runLength }

    @inline(__always)
    private func block(of place: Int) -> ChangeBlock {
        invariant(place >= startIndex, "change \(place) was dropped")
        return runs[run(of: place)].blocks[place % Self.runLength / ChangeBlock.capacity]
    }

    // MARK: Changing

    mutating func append(_ change: KeyChange) {
        let offset: Int = endIndex % Self.runLength
        let links: Links = links(for: change)
        if offset == 0 { runs.append(Run()) }
        let last: Int = runs.count - 1
        if offset % ChangeBlock.capacity == 0 { runs[last].blocks.append(ChangeBlock()) }
        runs[last].blocks[offset / ChangeBlock.capacity].append(change, links: links, totals: totals)
        if change.before == nil { runs[last].creations.append(change.key, at: offset) }
        if change.after == nil {
            runs[last].deletions.append(change.key, at: offset)
            runs[last].oldestDeleted = Swift.min(runs[last].oldestDeleted, change.before?.created ?? .max)
        }
        if offset == Self.runLength - 1 {
            runs[last].creations.sort()
            runs[last].deletions.sort()
        }
        change.after?.life?.place = Int32(endIndex & Self.placeMask)
        totals.add(change)
        endIndex += 1
    }

    /// Drops the changes before a revision.
    /// - Complexity: O(runs) while a copy retains them, else O(dropped changes).
    mutating func drop(before revision: Int64) {
        let start: Int = places(from: revision).lowerBound
        runs.removeFirst(run(of: start))
        for offset in 0..<start % Self.runLength {
            runs[0].blocks[offset / ChangeBlock.capacity].clear(at: offset % ChangeBlock.capacity)
        }
        startIndex = start
        floor = Swift.max(floor, revision)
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

    private func links(at place: Int) -> Links { self[place].links }

    private func links(for change: KeyChange) -> Links {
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

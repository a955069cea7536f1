import Bytes

/// A change of a key, with what it has replaced.
final class KeyChange: Sendable {
    let revision: Int64
    let key: [UInt8]
    /// `nil` for a creation, and for a delete.
    let before, after: KeyEntry?

    /// The memory that it alone keeps: what it wrote is the next change's, or the store's.
    fileprivate let byteCount: Int
    /// Kept, like `byteCount`, so that eviction reads neither key nor value.
    fileprivate let hash: StateHash

    init(revision: Int64, key: [UInt8], before: KeyEntry?, after: KeyEntry?) {
        self.revision = revision
        self.key = key
        self.before = before
        self.after = after
        byteCount = 256 + key.count + (before?.versioned.value.count ?? 0)
        var hasher = ElementHasher(.keyChange)
        hasher.add(UInt64(revision))
        hasher.add(before?.hash.low ?? 0, after?.hash.low ?? 0)
        hash = hasher.finish()
    }
}

/// etcd's revisions, which rise by one with each entry that changes keys, and the last changes by them. The past is the present with later
/// changes undone.
///
/// Empty, and no part of hash or snapshot, until the first command of etcd's API. A copy takes O(1).
struct KeyRevisions: Sendable, RandomAccessCollection {
    static let maximumCount = 100_000
    static let maximumBytes = 256 << 20
    private static let runLength = 256
    /// The most runs that one entry frees: more than it can add.
    private static let freedRuns: Int = 8

    /// 0 while nothing is counted.
    private(set) var present: Int64 = 0
    /// All changes from this revision on are kept.
    private(set) var floor: Int64 = 0
    /// Clients have given up the revisions before this one.
    var compacted: Int64 = 0
    private(set) var bytes = 0
    private var changesHash = StateHash.zero
    /// Those before `startIndex` are evicted.
    private var runs: [[KeyChange?]] = []
    /// Runs that a large eviction has dropped. Later entries free them.
    private var retired: [[KeyChange?]] = []
    private(set) var startIndex = 0
    private(set) var endIndex = 0
    /// The index of the entry whose changes belong to `present`.
    private var openIndex: UInt64?

    init() {}

    /// Begins the count. Nothing before `revision` can be read, unless that is the first of all.
    init(at revision: Int64) { (present, floor) = (revision, revision == 1 ? 0 : revision + 1) }

    var isCounting: Bool { present > 0 }

    subscript(place: Int) -> KeyChange {
        guard let change = runs[place / Self.runLength][place % Self.runLength] else {
            preconditionFailure("change \(place) is evicted")
        }
        return change
    }

    /// The places of the changes from a revision on.
    /// - Complexity: O(log n).
    func places(from revision: Int64) -> Range<Int> {
        var (low, high) = (startIndex, endIndex)
        while low < high {
            let middle = (low + high) / 2
            if self[middle].revision < revision { low = middle + 1 } else { high = middle }
        }
        return low..<endIndex
    }

    /// The revision of a change that the entry at `index` makes.
    mutating func revision(forEntryAt index: UInt64) -> Int64 {
        if openIndex != index { (present, openIndex) = (present + 1, index) }
        return present
    }

    /// Gives the next change a revision of its own, though the same entry makes it.
    mutating func closeRevision() { openIndex = nil }

    mutating func append(_ change: KeyChange) {
        if endIndex.isMultiple(of: Self.runLength) { runs.append([]) }
        runs[runs.count - 1].append(change)
        endIndex += 1
        bytes += change.byteCount
        changesHash += change.hash
    }

    /// Drops what is too much, a whole revision at a time; never the present one.
    mutating func trim(toBytes limit: Int) {
        if !retired.isEmpty { retired.removeLast(Swift.min(retired.count, Self.freedRuns)) }
        var evicted: Int = 0
        while let oldest = first, oldest.revision < present,
            oldest.revision < floor || count > Self.maximumCount || bytes > limit
        {
            floor = oldest.revision + 1
            bytes -= oldest.byteCount
            changesHash -= oldest.hash
            evicted += 1
            if evicted <= Self.runLength { runs[0][startIndex] = nil }
            startIndex += 1
            guard startIndex == Self.runLength else { continue }
            let run: [KeyChange?] = runs.removeFirst()
            if evicted > Self.runLength { retired.append(run) }
            (startIndex, endIndex) = (0, endIndex - Self.runLength)
        }
        if evicted > Self.runLength { for place in 0..<startIndex { runs[0][place] = nil } }
    }

    var hash: StateHash {
        guard isCounting else { return .zero }
        var hasher = ElementHasher(.keyRevisions)
        hasher.add(UInt64(present), UInt64(floor))
        hasher.add(UInt64(compacted))
        return changesHash + hasher.finish()
    }
}

// MARK: In a snapshot

// The first item: present, floor, compacted. Then the changes, in order: revision, key (length, bytes), u8 (0: there was no such key), and if
// it is 1 what the key had: index u64, value (length, bytes), u8 (0: no life), life. What a change wrote follows from the next one, or the keys.
extension KeyRevisions: SnapshotItems {
    func forEach(from place: Int, _ body: (KeyChange) -> Bool) {
        for change in dropFirst(place) where !body(change) { return }
    }

    func encode(from cursor: inout SnapshotCursor, into writer: inout ByteWriter) -> Bool {
        guard isCounting else { return true }
        if cursor.place == 0 { for number in [present, floor, compacted] { writer.appendVarint(UInt64(number)) } }
        return cursor.write(self, to: &writer) { change, writer in
            writer.appendVarint(UInt64(change.revision))
            writer.appendLengthPrefixed(change.key)
            guard let before = change.before else { return writer.append(kind: 0) }
            writer.append(kind: 1, before.versioned.revision, before.versioned.value, before.life)
        }
    }

    struct Loader: Sendable {
        private var revisions = KeyRevisions()
        private var changes: [KeyChange] = []

        mutating func restore(from reader: inout ByteReader) throws(ByteReader.Failure) {
            let revision = try reader.readRevision()
            guard revisions.isCounting else {
                (revisions.present, revisions.floor, revisions.compacted) = (
                    revision, try reader.readRevision(), try reader.readRevision()
                )
                guard revision > 0 else { throw .malformed("revisions are counted from 1") }
                return
            }
            guard revision >= changes.last?.revision ?? revisions.floor, revision <= revisions.present else {
                throw .malformed("a change of revision \(revision) is out of order")
            }
            let key = try reader.readKey()
            var before: KeyEntry?
            if try reader.readFlag() {
                let (index, value) = (
                    try reader.readUInt64(), try reader.readLengthPrefixedBytes(maxCount: reader.remaining)
                )
                before = KeyEntry(Versioned(value: value, revision: index), hash: .entry(key, value, revision: index))
                if try reader.readFlag() { before?.begin(try KeyLife(reading: &reader)) }
            }
            changes.append(KeyChange(revision: revision, key: key, before: before, after: nil))
        }

        /// - Parameter keys: the present ones.
        func finish(_ keys: OrderedMap<KeyEntry>) -> KeyRevisions {
            var next: [[UInt8]: KeyChange] = [:]
            let newestFirst = changes.reversed().map { change in
                let after = next.updateValue(change, forKey: change.key).map(\.before) ?? keys.get(change.key)
                return KeyChange(revision: change.revision, key: change.key, before: change.before, after: after)
            }
            return newestFirst.reversed().reduce(into: revisions) { $0.append($1) }
        }
    }
}

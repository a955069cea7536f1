import Bytes

/// etcd's revisions, which rise by one with each entry that changes keys, and the history of changes by them.
///
/// Empty, and no part of hash or snapshot, until the first command of etcd's API. A copy takes O(1).
struct KeyRevisions: Sendable {
    /// 0 while nothing is counted.
    private(set) var present: Int64 = 0
    /// All changes from this revision on are part of the state.
    private(set) var floor: Int64 = 0
    /// Clients have given up the revisions before this one.
    var compacted: Int64 = 0
    /// Those changes, behind evicted ones that this node has not released yet.
    private(set) var log: ChangeLog = ChangeLog()
    /// The place of the first change that is not evicted, and the totals before it.
    private var start: Int = 0
    private var evicted: ChangeTotals = ChangeTotals()
    /// The index of the entry whose changes belong to `present`.
    private var openIndex: UInt64?

    init() {}

    /// Begins the count. Nothing before `revision` can be read, unless that is the first of all.
    init(at revision: Int64) {
        present = revision
        floor = revision == 1 ? 0 : revision + 1
        log = ChangeLog(floor: floor)
    }

    var isCounting: Bool { present > 0 }
    var count: Int { log.endIndex - start }
    var bytes: Int { log.totals.bytes - evicted.bytes }
    var evictedBytes: Int { evicted.bytes - log.dropped.bytes }

    /// The revision of a change that the entry at `index` makes.
    mutating func revision(forEntryAt index: UInt64) -> Int64 {
        if openIndex != index { (present, openIndex) = (present + 1, index) }
        return present
    }

    /// Gives the next change a revision of its own, though the same entry makes it.
    mutating func closeRevision() { openIndex = nil }

    /// - Parameter recent: see ``ChangeLog/pack(sparing:)``.
    mutating func append(_ change: borrowing KeyChange, sparing recent: Int) {
        log.append(change)
        log.pack(sparing: recent)
    }

    /// Evicts whole revisions until the rest is within these limits; never the present one.
    /// - Complexity: O(log n).
    mutating func trim(toBytes limit: Int, count maximum: Int = .max, keys: borrowing ChangeLog.Keys) {
        guard bytes > limit || count > maximum else { return }
        let fitting: Int = (start..<log.endIndex).partitionPoint {
            log.endIndex - $0 <= maximum
                && (bytes <= limit || log.totals.bytes - log.totals(before: $0, keys: keys).bytes <= limit)
        }
        let kept: Int64 = min(log.revision(at: fitting - 1) + 1, present)
        if log.revision(at: start) < kept { evict(before: kept, keys: keys) }
    }

    /// Evicts the changes up to a revision, which may be the present one.
    mutating func evict(through revision: Int64, keys: borrowing ChangeLog.Keys) {
        if count > 0, log.revision(at: start) <= revision { evict(before: min(revision, present) + 1, keys: keys) }
    }

    /// Keeps the changes of the compacted revision itself, since a watch may start there.
    @inline(__always)
    mutating func evictCompacted(keys: borrowing ChangeLog.Keys) {
        if compacted > floor { evict(before: compacted, keys: keys) }
    }

    private mutating func evict(before revision: Int64, keys: borrowing ChangeLog.Keys) {
        floor = revision
        start = log.places(from: revision).lowerBound
        evicted = log.totals(before: start, keys: keys)
    }

    /// Drops the evicted changes before a revision.
    mutating func release(before revision: Int64, keys: borrowing ChangeLog.Keys) {
        log.drop(before: min(revision, floor), keys: keys)
    }

    var hash: StateHash {
        guard isCounting else { return .zero }
        var hasher = ElementHasher(.keyRevisions)
        hasher.add(UInt64(present), UInt64(floor))
        hasher.add(UInt64(compacted))
        var sum: StateHash = log.totals.hash + hasher.finish()
        sum -= evicted.hash
        return sum
    }
}

// MARK: In a snapshot

// The first item: present, floor, compacted. Then the changes, in order: revision, key (length, bytes), u8 (0: there was no such key), and if
// it is 1 what the key had: index u64, value (length, bytes), u8 (0: no life), life. What a change wrote follows from the next one, or the keys.
extension KeyRevisions: SnapshotItems {
    func forEach(from place: Int, _ body: (Int) -> Bool) {
        for place in start + place..<log.endIndex where !body(place) { return }
    }

    func encode(from cursor: inout SnapshotCursor, into writer: inout ByteWriter) -> Bool {
        guard isCounting else { return true }
        if cursor.place == 0 { for number in [present, floor, compacted] { writer.appendVarint(UInt64(number)) } }
        return cursor.write(self, to: &writer) { place, writer in
            writer.appendVarint(UInt64(log.revision(at: place)))
            writer.appendLengthPrefixed(log.key(at: place))
            guard let before = log.replaced(at: place) else { return writer.append(kind: 0) }
            writer.append(kind: 1, before.index, before.value, !before.life.isEmpty)
            writer.append(bytes: before.life)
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
                revisions.log = ChangeLog(floor: revisions.floor)
                return
            }
            guard revision >= changes.last?.revision ?? revisions.floor, revision <= revisions.present else {
                throw .malformed("a change of revision \(revision) is out of order")
            }
            let key = try reader.readStoredKey()
            var before: KeyEntry?
            if try reader.readFlag() {
                let (index, value) = (
                    try reader.readUInt64(), try reader.readLengthPrefixedBytes(maxCount: reader.remaining)
                )
                let life: KeyLife? = try reader.readFlag() ? KeyLife.read(from: &reader) : nil
                before = KeyEntry(past: Versioned(value: value, revision: index), life: life).hashed(with: key)
            }
            changes.append(KeyChange(revision: revision, key: key, before: before, after: nil))
        }

        /// - Parameter keys: the present ones.
        mutating func finish(_ keys: OrderedMap<KeyEntry>) -> KeyRevisions {
            defer { self = Loader() }
            var nextPlaces: [[UInt8]: Int] = [:]
            for place in changes.indices.reversed() {
                if let next = nextPlaces.updateValue(place, forKey: changes[place].key) {
                    changes[place].key = changes[next].key
                    changes[place].after = changes[next].before
                } else {
                    changes[place].after = keys.get(changes[place].key)
                }
            }
            // Frees each value when it is packed.
            changes.reverse()
            while let change = changes.popLast() { revisions.append(change, sparing: 0) }
            return revisions
        }
    }
}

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
    private var evicted: ChangeLog.Totals = ChangeLog.Totals()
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
    var evictedBytes: Int { start == log.startIndex ? 0 : evicted.bytes - log.totals(before: log.startIndex).bytes }

    /// The revision of a change that the entry at `index` makes.
    mutating func revision(forEntryAt index: UInt64) -> Int64 {
        if openIndex != index { (present, openIndex) = (present + 1, index) }
        return present
    }

    /// Gives the next change a revision of its own, though the same entry makes it.
    mutating func closeRevision() { openIndex = nil }

    mutating func append(_ change: KeyChange) { log.append(change) }

    /// Evicts whole revisions until the rest is within these limits; never the present one.
    /// - Complexity: O(log n).
    mutating func trim(toBytes limit: Int, count maximum: Int = .max) {
        guard bytes > limit || count > maximum else { return }
        let fitting: Int = (start..<log.endIndex).partitionPoint {
            log.totals.bytes - log.totals(before: $0).bytes <= limit && log.endIndex - $0 <= maximum
        }
        let kept: Int64 = Swift.min(log[fitting - 1].revision + 1, present)
        if log[start].revision < kept { evict(before: kept) }
    }

    /// Keeps the changes of the compacted revision itself, since a watch may start there.
    mutating func evictCompacted() {
        if compacted > floor { evict(before: compacted) }
    }

    /// Evicts the changes up to a revision, which may be the present one.
    mutating func evict(through revision: Int64) {
        if count > 0, log[start].revision <= revision { evict(before: Swift.min(revision, present) + 1) }
    }

    private mutating func evict(before revision: Int64) {
        floor = revision
        start = log.places(from: revision).lowerBound
        evicted = log.totals(before: start)
    }

    /// Drops the evicted changes before a revision.
    mutating func release(before revision: Int64) { log.drop(before: Swift.min(revision, floor)) }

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
            let change = log[place]
            writer.appendVarint(UInt64(change.revision))
            writer.appendLengthPrefixed(change.key)
            guard let before = log.oldEntry(at: place) else { return writer.append(kind: 0) }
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
                before = KeyEntry(Versioned(value: value, revision: index), hash: .entry(key, value, revision: index))
                if try reader.readFlag() { before?.begin(try KeyLife.read(from: &reader)) }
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
            return changes.reduce(into: revisions) { $0.append($1) }
        }
    }
}

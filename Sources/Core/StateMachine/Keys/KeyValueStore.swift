import Bytes

/// A page of keys with their values.
public struct Page: Sendable, Equatable {
    public struct Entry: Sendable, Equatable {
        public let key: [UInt8]
        public let value: [UInt8]
        public let revision: UInt64
    }

    /// Ascending by key.
    public let entries: [Entry]
    /// The last key here if more remain: the next page starts after it. `nil` at the end.
    public let next: [UInt8]?
    /// The index of the last entry applied when the page was read.
    public let revision: UInt64
}

/// The keys and their values. Every change is told to the history.
struct KeyValueStore: Sendable {
    /// The bytes that an entry takes beside its key and value: two array headers and its place in a leaf.
    private static let entryOverhead = 112

    private(set) var map = OrderedMap<KeyEntry>()
    /// About how many bytes the entries take.
    private(set) var bytes = 0
    /// The sum over the entries.
    private(set) var hash = StateHash.zero

    /// The keys that end with leases of etcd, each behind the name of its lease. Follows from `map`.
    private var leased = OrderedMap<Bool>()
    private(set) var waitingJobs = WaitingJobIndex()
    /// The puts and deletes since the store was created or loaded. Nodes may differ in this.
    private(set) var changeCount: UInt64 = 0

    /// The number of keys.
    var count: Int { map.count }

    /// The value of `key`, `nil` when it is absent.
    @inline(__always)
    func get(_ key: [UInt8]) -> Versioned? { map.get(key)?.versioned }

    /// Sets the value of `key` and returns the one it had.
    /// - Parameter lease: of etcd, with which it ends from now on.
    mutating func put(
        _ key: [UInt8], _ value: [UInt8], lease: Int64 = 0, at position: EventPosition, history: inout ChangeHistory
    ) -> Versioned? {
        let versioned = Versioned(value: value, revision: position.revision)
        let hash = StateHash.entry(key, value, revision: position.revision)
        var entry = KeyEntry(versioned, hash: hash)
        let revision: Int64? =
            history.revisions.isCounting ? history.revisions.revision(forEntryAt: position.revision) : nil
        var storedKey = key
        let previous: KeyEntry? = map.put(key) { stored, previous in
            storedKey = stored
            if let revision { entry.begin(KeyLife.make(after: previous, at: revision, lease: lease)) }
            return entry
        }
        if let revision {
            history.append(KeyChange(revision: revision, key: storedKey, before: previous, after: entry))
            replace(previous?.life, by: entry.life, of: key)
        }
        self.hash += entry.hash
        changeCount &+= 1
        if let previous {
            self.hash -= previous.hash
            bytes += value.count - previous.versioned.value.count
        } else {
            bytes += KeyValueStore.byteCount(key, value)
            if WaitingJobIndex.mayIndex(key) { waitingJobs.insert(key, revision: position.revision) }
        }
        history.keys.append(position, key: key, value: value, hash: .put(hash, number: position.number))
        return previous?.versioned
    }

    /// Removes `key` and returns the value that it had. An absent key changes nothing.
    mutating func remove(
        _ key: [UInt8], at position: EventPosition, history: inout ChangeHistory, isExpiry: Bool = false
    ) -> Versioned? {
        guard let previous = map.remove(key) else { return nil }
        bytes -= KeyValueStore.byteCount(key, previous.versioned.value)
        hash -= previous.hash
        changeCount &+= 1
        if WaitingJobIndex.mayIndex(key) { waitingJobs.remove(key) }
        if history.revisions.isCounting {
            let revision = history.revisions.revision(forEntryAt: position.revision)
            history.append(KeyChange(revision: revision, key: key, before: previous, after: nil))
            replace(previous.life, by: nil, of: key)
        }
        history.keys.append(position, key: key, value: nil, hash: .delete(key, at: position), isExpiry: isExpiry)
        return previous.versioned
    }

    /// The most keys that one command deletes: it holds up all others.
    static let maximumDeleted = 10_000

    /// Removes the keys that begin with `prefix`, up to ``maximumDeleted``.
    /// - Returns: how many, and the last one if more remain.
    /// - Complexity: O(log n) a key.
    mutating func remove(
        prefix: [UInt8], revision: UInt64, history: inout ChangeHistory
    ) -> (count: UInt64, next: [UInt8]?) {
        var found: [[UInt8]] = []
        var isCut = false
        map.forEach(from: prefix) { key, _ in
            guard key.starts(with: prefix) else { return false }
            isCut = found.count == KeyValueStore.maximumDeleted
            if !isCut { found.append(key) }
            return !isCut
        }
        var position = EventPosition(revision: revision, number: 0)
        for key in found where remove(key, at: position, history: &history) != nil { position = position.next }
        return (UInt64(found.count), isCut ? found.last : nil)
    }

    private static func byteCount(_ key: [UInt8], _ value: [UInt8]) -> Int { key.count + value.count + entryOverhead }

    /// The entries whose keys begin with `prefix`, in order, a page at a time.
    /// - Parameter revision: of the page.
    /// - Complexity: O(log n) and O(1) an entry of the page.
    func list(prefix: [UInt8], startAfter: [UInt8]?, limit: Int, maxBytes: Int, revision: UInt64) -> Page {
        var page = PageFill(limit: limit, maxBytes: maxBytes)
        var entries: [Page.Entry] = []
        map.forEach(from: KeyOrder.first(prefix: prefix, after: startAfter)) { key, entry in
            let versioned = entry.versioned
            guard key.starts(with: prefix), page.admits(key.count + versioned.value.count) else { return false }
            entries.append(Page.Entry(key: key, value: versioned.value, revision: versioned.revision))
            return true
        }
        return Page(entries: entries, next: page.isCut ? entries.last?.key : nil, revision: revision)
    }
}

// MARK: For etcd's clients

extension KeyValueStore {
    private mutating func replace(_ old: KeyLife?, by new: KeyLife?, of key: [UInt8]) {
        if let old, old.lease != 0 { leased.remove(EtcdLease.name(old.lease) + key) }
        if let new, new.lease != 0 { leased.put(EtcdLease.name(new.lease) + key, true) }
        let size = { (life: KeyLife) in KeyLife.overhead + (life.lease == 0 ? 0 : KeyLife.overhead + key.count) }
        bytes += (new.map(size) ?? 0) - (old.map(size) ?? 0)
    }

    func keys(ofLease id: Int64) -> [[UInt8]] {
        let name = EtcdLease.name(id)
        var keys: [[UInt8]] = []
        leased.forEach(from: name) { key, _ in
            guard key.starts(with: name) else { return false }
            keys.append(Array(key[name.count...]))
            return true
        }
        return keys
    }

    func count(ofLease id: Int64) -> Int {
        leased.count(from: EtcdLease.name(id), to: KeyOrder.end(of: EtcdLease.name(id)))
    }

    /// Lives are a part of their own in a snapshot. An item: key (length, bytes), life. They ascend by key.
    func encodeLives(from cursor: inout SnapshotCursor, into writer: inout ByteWriter) -> Bool {
        cursor.write(map, to: &writer, size: { 4 * UInt64(bitPattern: $0.modified).varintByteCount }) {
            key, entry, writer in
            guard let life = entry.life else { return }
            writer.appendLengthPrefixed(key)
            life.encode(into: &writer)
        }
    }

    mutating func restoreLife(from reader: inout ByteReader) throws(ByteReader.Failure) {
        let (key, life) = (try reader.readStoredKey(), try KeyLife.read(from: &reader))
        guard var entry = map.get(key), entry.life == nil else {
            throw .malformed("a life is of no key, or stands twice")
        }
        hash -= entry.hash
        entry.begin(life)
        hash += entry.hash
        map.put(key, entry)
        replace(nil, by: life, of: key)
    }
}

// MARK: In a snapshot

// An item: key (length, bytes), revision, value (length, bytes). They ascend by key.
extension KeyValueStore {
    func encode(from cursor: inout SnapshotCursor, into writer: inout ByteWriter) -> Bool {
        writer.bytes.reserveCapacity(min(bytes, SnapshotFormat.frameSize + SnapshotFormat.frameSize / 8))
        return cursor.write(map, to: &writer, size: { $0.versioned.value.count }) { key, entry, writer in
            writer.appendLengthPrefixed(key)
            writer.appendVarint(entry.versioned.revision)
            writer.appendLengthPrefixed(entry.versioned.value)
        }
    }

    /// Keys and values as they come from a snapshot: in order, which makes a better map in less time.
    struct Loader: Sendable {
        private var map = OrderedMap<KeyEntry>.Loader()
        private var store = KeyValueStore()

        /// - Parameter end: the last index applied.
        mutating func restore(from reader: inout ByteReader, end: UInt64) throws(ByteReader.Failure) {
            let key = try reader.readStoredKey()
            let revision = try reader.readVarint()
            guard revision >= 1, revision <= end else {
                throw .malformed("an entry of revision \(revision) in a state at \(end)")
            }
            let value = try reader.readLengthPrefixedBytes(maxCount: reader.remaining)
            let hash = StateHash.entry(key, value, revision: revision)
            guard map.append(key, KeyEntry(Versioned(value: value, revision: revision), hash: hash)) else {
                throw .malformed("the keys do not ascend")
            }
            if WaitingJobIndex.mayIndex(key) { store.waitingJobs.insert(key, revision: nil) }
            store.hash += hash
            store.bytes += KeyValueStore.byteCount(key, value)
        }

        /// All that was read; the loader is empty then.
        mutating func finish() -> KeyValueStore {
            defer { self = Loader() }
            store.map = map.finish()
            return store
        }
    }
}

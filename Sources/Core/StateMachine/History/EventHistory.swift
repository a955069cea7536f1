import Bytes

/// The last changes of one kind, in order.
///
/// Bounded in number and in bytes; what is oldest goes first, a revision at a time, when an entry is applied. The newest revision
/// stays, however large. Values are shared with the map, not copied. A copy of the history takes O(1): it shares all chunks, of which
/// only the last is ever written, and copied before if it is shared.
struct EventHistory: Sendable, SnapshotItems {
    /// The most that is kept.
    struct Limits: Sendable, Equatable {
        let count: Int
        let bytes: Int

        static let keys = Limits(count: 100_000, bytes: 64 << 20)
        static let resources = Limits(count: 100_000, bytes: 16 << 20)
    }

    /// The bytes that an event takes beside its key and its value.
    private static let overhead = 80

    let limits: Limits

    /// It is complete from this revision on.
    private(set) var floor: UInt64

    /// The number of events.
    private(set) var count = 0

    /// About how many bytes it takes.
    private(set) var bytes = 0

    /// The sum over the events.
    private(set) var hash = StateHash.zero

    /// - Invariant: none is empty, and all but the first hold only events that were not evicted.
    private(set) var chunks: [Chunk] = []

    /// The number of events of the first chunk that were evicted.
    private(set) var evicted = 0

    /// The position of the newest event.
    var last: EventPosition? { chunks.last?.records.last?.position }

    init(floor: UInt64 = 1, limits: Limits = .keys) {
        self.floor = floor
        self.limits = limits
    }

    /// Adds a change; `value` is `nil` for a delete.
    /// - Parameters:
    ///   - hash: ``StateHash/put(_:number:)`` or ``StateHash/delete(_:at:)``.
    ///   - isExpiry: the key was deleted since it has expired.
    ///   - byteCount: what counts for the limits beside the key; the size of the value by default.
    /// - Precondition: it comes after all that are here.
    mutating func append(
        _ position: EventPosition, key: [UInt8], value: [UInt8]?, hash: StateHash, isExpiry: Bool = false,
        byteCount: Int? = nil
    ) {
        let byteCount = EventHistory.overhead + key.count + (byteCount ?? value?.count ?? 0)
        count += 1
        bytes += byteCount
        self.hash += hash
        if chunks.last?.isFull ?? true {
            chunks.append(Chunk())
        } else if !isKnownUniquelyReferenced(&chunks[chunks.count - 1]) {
            chunks[chunks.count - 1] = Chunk(copying: chunks[chunks.count - 1])
        }
        chunks[chunks.count - 1].append(
            position, key: key, value: value, isExpiry: isExpiry, byteCount: byteCount, hash: hash)
    }

    /// Drops what is too much, up to and including whole revisions; never `newest`.
    mutating func trim(keeping newest: UInt64) {
        while count > limits.count || bytes > limits.bytes {
            let oldest = chunks[0].records[evicted].revision
            guard oldest != newest else { return }
            while count > 0, chunks[0].records[evicted].revision == oldest { evictFirst() }
            floor = oldest + 1
        }
    }

    /// Drops the events up to a revision. The floor follows the last one, since etcd's first revision derives from it.
    mutating func evict(through revision: UInt64) {
        while count > 0, chunks[0].records[evicted].revision <= revision {
            floor = chunks[0].records[evicted].revision + 1
            evictFirst()
        }
    }

    private mutating func evictFirst() {
        bytes -= Int(chunks[0].records[evicted].byteCount)
        hash -= chunks[0].records[evicted].hash
        count -= 1
        evicted += 1
        if evicted == chunks[0].records.count {
            chunks.removeFirst()
            evicted = 0
        }
    }

    /// Calls `body` with the events from `place` on, in order, until it returns `false`.
    /// - Complexity: O(chunks before it) and O(1) an event.
    func forEach(from place: Int, _ body: (Event) -> Bool) {
        var index = place + evicted
        for chunk in chunks {
            while index < chunk.records.count {
                guard body(chunk.event(at: index)) else { return }
                index += 1
            }
            index -= chunk.records.count
        }
    }
}

extension EventHistory {
    /// The most events that one page looks at, whether they match or not.
    private static var maximumScan: Int { 4096 }

    /// The changes after `position` to keys that begin with `prefix`, a page at a time.
    /// - Parameters:
    ///   - end: the last revision applied.
    ///   - limit: the most events, at least 1.
    ///   - maxBytes: the most bytes of keys and values together; exceeded only by a page of one event.
    /// - Complexity: O(log n), and a bounded number of events.
    func page(
        after position: EventPosition, prefix: [UInt8], limit: Int, maxBytes: Int, end: UInt64
    ) -> EventPage {
        invariant(limit >= 1, "a page of \(limit) events")
        guard position.isComplete(from: floor) else {
            return .belowFloor(floor: floor)
        }
        var found: [Event] = []
        var bytes = 0
        var scanned = 0
        var last = position
        var (chunkIndex, index) = place(after: position)
        while chunkIndex < chunks.count {
            let chunk = chunks[chunkIndex]
            while index < chunk.records.count {
                guard scanned < EventHistory.maximumScan else { return .page(events: found, next: last) }
                let key = chunk.key(at: index)
                if key.starts(with: prefix) {
                    bytes += key.count + (chunk.records[index].value?.count ?? 0)
                    guard found.isEmpty || (found.count < limit && bytes <= maxBytes) else {
                        return .page(events: found, next: last)
                    }
                    found.append(chunk.event(at: index))
                }
                last = chunk.records[index].position
                scanned += 1
                index += 1
            }
            index = 0
            chunkIndex += 1
        }
        return .page(events: found, next: max(position, EventPosition(revision: end, number: .max)))
    }

    /// The place of the first event after `position`.
    private func place(after position: EventPosition) -> (chunk: Int, index: Int) {
        let low = chunks.partitionPoint { $0.records[$0.records.count - 1].position > position }
        guard low < chunks.count else { return (low, 0) }
        return (low, chunks[low].count(notAfter: position, from: low == 0 ? evicted : 0))
    }
}

extension EventHistory {
    /// A run of events, laid out so that adding one, and looking for what is too old, touches no other memory: the bytes of all keys
    /// lie in one array. Only values are objects of their own, shared with the map.
    ///
    /// Unchecked: a chunk is written only by the history that alone refers to it, and only read once it is shared.
    final class Chunk: @unchecked Sendable {
        struct Record {
            let revision: UInt64
            /// `nil` for a delete.
            let value: [UInt8]?
            let number: UInt32
            /// The end of its key among the keys; it begins at the end of the one before.
            let keyEnd: UInt32
            /// About how many bytes the event takes.
            let byteCount: UInt32
            /// Tells a key that has expired from one that was deleted.
            let isExpiry: Bool
            /// Its part of the hash of the history.
            let hash: StateHash

            var position: EventPosition { EventPosition(revision: revision, number: number) }
        }

        private static let maximumCount = 512
        /// Evicted events become free with their chunk: one of heavy events ends early.
        private static let maximumBytes = 256 << 10

        private(set) var records: [Record] = []
        private var keys: [UInt8] = []
        private var bytes = 0

        init() { records.reserveCapacity(Chunk.maximumCount) }

        /// A chunk of its own with the same events.
        init(copying other: Chunk) {
            records.reserveCapacity(Chunk.maximumCount)
            records += other.records
            keys = other.keys
            bytes = other.bytes
        }

        var isFull: Bool { records.count >= Chunk.maximumCount || bytes >= Chunk.maximumBytes }

        func append(
            _ position: EventPosition, key: [UInt8], value: [UInt8]?, isExpiry: Bool, byteCount: Int, hash: StateHash
        ) {
            keys += key
            bytes += byteCount
            records.append(
                Record(
                    revision: position.revision, value: value, number: position.number, keyEnd: UInt32(keys.count),
                    byteCount: UInt32(byteCount), isExpiry: isExpiry, hash: hash))
            // Frees the unused capacity.
            if isFull { keys = [] + keys }
        }

        /// The key of the event at `index`.
        func key(at index: Int) -> ArraySlice<UInt8> {
            keys[(index == 0 ? 0 : Int(records[index - 1].keyEnd))..<Int(records[index].keyEnd)]
        }

        /// The event at `index`.
        func event(at index: Int) -> Event {
            let record = records[index]
            return Event(
                position: record.position, key: Array(key(at: index)),
                kind: record.value.map { .put(value: $0) } ?? (record.isExpiry ? .expire : .delete))
        }

        /// The number of events up to `position`.
        /// - Parameter start: all events before it are known to be among them.
        func count(notAfter position: EventPosition, from start: Int) -> Int {
            (start..<records.count).partitionPoint { records[$0].position > position }
        }
    }
}

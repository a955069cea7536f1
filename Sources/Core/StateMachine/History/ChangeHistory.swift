import Bytes

/// The last changes of everything that clients write, in one order: watches and notifications are fed with them.
///
/// A change has its place among those of all kinds (``EventPosition``), the same on every node: any node can go on for any other, and pages of
/// several kinds are merged by it. A reader takes the kinds that it wants. Each kind has its own limits and floor, so busy session logs do not
/// make the changes of keys go early.
struct ChangeHistory: Sendable {
    /// The changes of keys.
    var keys: EventHistory
    /// The same by etcd's revisions, with what they replaced.
    var revisions = KeyRevisions()
    /// The changes of session logs and heaps. An event's key is the kind of the resource and its name, its value the kind of the change and
    /// its detail.
    private(set) var resources: EventHistory

    init(keys: EventHistory.Limits = .keys, resources: EventHistory.Limits = .resources) {
        self.keys = EventHistory(limits: keys)
        self.resources = EventHistory(limits: resources)
    }

    /// The position of the next change that the entry of this revision makes.
    func position(at revision: UInt64) -> EventPosition {
        let last = max(keys.last ?? .endOf(revision: 0), resources.last ?? .endOf(revision: 0))
        if last.revision == revision { return last.next }
        return EventPosition(revision: revision, number: 0)
    }

    mutating func append(_ change: borrowing KeyChange) { revisions.append(change, sparing: keys.count) }

    /// Adds the next change of a session log or a heap that the entry of this revision makes.
    mutating func append(
        _ resource: Resource, _ kind: ResourceChange.Kind, _ detail: ChangeDetail? = nil, revision: UInt64
    ) {
        append(ResourceChange(position: position(at: revision), resource: resource, kind: kind, detail: detail))
    }

    /// Adds a change of a session log or a heap.
    /// - Precondition: it comes after all that are here.
    mutating func append(_ change: ResourceChange) {
        var key: [UInt8] = []
        key.append(atMost: 1 + change.resource.name.count) { output in
            output.append(change.resource.kind.rawValue)
            output.append(change.resource.name.span)
        }
        var value = ByteWriter(reserving: 16)
        value.append(change.kind.rawValue)
        // Older releases keep no details: they neither count for the hash nor for the limits.
        let hash = StateHash.entry(key, value.bytes, revision: change.position.revision)
        change.detail?.encode(into: &value)
        resources.append(
            change.position, key: key, value: value.bytes, hash: .put(hash, number: change.position.number),
            byteCount: 1)
    }

    /// Drops what is too much, as ``EventHistory/trim(keeping:)``.
    mutating func trim(keeping newest: UInt64) {
        keys.trim(keeping: newest)
        resources.trim(keeping: newest)
    }

    /// Drops the changes up to an entry, at which etcd's API was at `etcdRevision`.
    mutating func evict(through index: UInt64, etcdRevision: Int64, store: borrowing KeyValueStore) {
        keys.evict(through: index)
        resources.evict(through: index)
        revisions.evict(through: etcdRevision, keys: store.map)
    }

    /// Forgets all changes: the history is complete from these revisions on.
    mutating func restart(keysFrom keyFloor: UInt64, resourcesFrom resourceFloor: UInt64) {
        keys = EventHistory(floor: keyFloor, limits: keys.limits)
        resources = EventHistory(floor: resourceFloor, limits: resources.limits)
    }

    /// The changes of session logs and heaps after `position`, a page at a time.
    /// See ``EventHistory/page(after:prefix:limit:maxBytes:end:)``.
    func resourceChanges(after position: EventPosition, limit: Int, end: UInt64) -> ResourceChangePage {
        switch resources.page(after: position, prefix: [], limit: limit, maxBytes: .max, end: end) {
        case .belowFloor(let floor): .belowFloor(floor: floor)
        case .page(let events, let next): .page(changes: events.map(ResourceChange.init), next: next)
        }
    }
}

extension ResourceChange {
    /// - Precondition: the event is of a resource.
    init(_ event: Event) {
        guard let resource = event.key.first.flatMap(Resource.Kind.init), let value = event.value,
            let change = value.first.flatMap(Kind.init)
        else { invariantFailure("change \(event.position) is of no resource") }
        var reader = ByteReader(value.dropFirst())
        // discarded: without a detail there is none to read
        let detail = try? ChangeDetail(reading: &reader)
        self.init(
            position: event.position, resource: Resource(resource, Array(event.key.dropFirst())), kind: change,
            detail: detail)
    }
}

// MARK: In a snapshot

// An item, ascending by position: revision, number, kind 1 (1: created, 2: updated, 3: removed; 128 more with a detail), kind of the resource 1
// (1: session, 2: heap), name (length, bytes), detail as in ResourceChange.swift. The items of keys stand in KeyEvents.swift.
extension ChangeHistory {
    private static let detailFlag: UInt8 = 128

    func encodeResourceChanges(from cursor: inout SnapshotCursor, into writer: inout ByteWriter) -> Bool {
        cursor.write(resources, to: &writer) { event, writer in
            let change = ResourceChange(event)
            writer.append(change.position)
            let detail = change.detail
            writer.append(change.kind.rawValue | (detail == nil ? 0 : ChangeHistory.detailFlag))
            writer.append(change.resource.kind.rawValue)
            writer.appendLengthPrefixed(change.resource.name)
            detail?.encode(into: &writer)
        }
    }

    /// - Parameter end: the last index applied.
    mutating func restoreResourceChange(from reader: inout ByteReader, end: UInt64) throws(ByteReader.Failure) {
        let position = try reader.readPosition(following: resources, end: end)
        let flagged = try reader.readUInt8()
        guard let kind = ResourceChange.Kind(rawValue: flagged & ~ChangeHistory.detailFlag),
            let resource = Resource.Kind(rawValue: try reader.readUInt8())
        else { throw .malformed("change \(position) is of an unknown kind") }
        let name = try reader.readName()
        let detail = flagged & ChangeHistory.detailFlag == 0 ? nil : try ChangeDetail(reading: &reader)
        append(ResourceChange(position: position, resource: Resource(resource, name), kind: kind, detail: detail))
    }
}

extension ByteWriter {
    mutating func append(_ position: EventPosition) {
        appendVarint(position.revision)
        appendVarint(UInt64(position.number))
    }
}

extension ByteReader {
    /// Reads the position of the next event of a history.
    /// - Parameter end: the last index applied.
    mutating func readPosition(following history: EventHistory, end: UInt64) throws(Failure) -> EventPosition {
        let revision = try readVarint()
        guard let number = UInt32(exactly: try readVarint()) else {
            throw .malformed("the number of a change of revision \(revision) is too high")
        }
        let position = EventPosition(revision: revision, number: number)
        guard history.last.map({ $0 < position }) ?? true, revision >= history.floor, revision <= end else {
            throw .malformed("change \(position) is out of order")
        }
        return position
    }
}

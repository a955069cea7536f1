import Bytes

/// The running backups, the schedule, the last complete backup and continuous backup. Times are Unix milliseconds from
/// the leader's clock.
public struct BackupState: Sendable, Equatable {
    public static let maximumHolds: Int = 64
    public static let maximumLocationBytes: Int = 1024
    /// Ends a shipper's host, or a backup's location, while the repository has conflicting histories. Unlike a new
    /// field, it is stored and shown by members of release 0.7.
    public static let conflictNote: String = " (conflicting histories)"

    /// Protects the chunks that a running backup needs from garbage collection.
    public struct Hold: Sendable, Equatable {
        public let id: UInt64
        /// The revisions that its snapshot may have.
        public fileprivate(set) var revisions: ClosedRange<UInt64>
        /// The index of the entry that took or last renewed it.
        public fileprivate(set) var renewedAt: UInt64
        let startedAt: UInt64
        let isScheduled: Bool
    }

    public struct Record: Sendable, Equatable {
        public let startedAt: UInt64
        public let revision: UInt64
        /// Of the snapshot and the contents, in bytes.
        public let size: UInt64
        public let location: String
    }

    public struct Schedule: Sendable, Equatable {
        /// In milliseconds.
        public fileprivate(set) var interval: UInt64
        /// The start of the last successful scheduled backup; before there is one, the creation of the schedule.
        public fileprivate(set) var since: UInt64
        public fileprivate(set) var hasSucceeded: Bool

        /// A twentieth early, so that a timer with the same period does not skip every other run.
        fileprivate func isDue(at now: UInt64) -> Bool {
            !hasSucceeded || now < since || now - since >= interval - interval / 20
        }

        /// True after two intervals without a scheduled backup.
        public func isOverdue(at now: UInt64) -> Bool { now > since && (now - since) / 2 >= interval }
    }

    /// Oldest first.
    public private(set) var holds: [Hold] = []
    public private(set) var last: Record?
    public private(set) var schedule: Schedule?
    public internal(set) var shipping: Shipping?

    public init() {}

    mutating func perform(_ command: BackupCommand, index: UInt64, now: UInt64) -> BackupOutcome {
        switch command {
        case .begin(let id, let interval): return begin(id, interval: interval, index: index, now: now)
        case .renew(let id, let revision):
            let narrowed: ClosedRange<UInt64>? = revision.map { $0...$0 }
            guard let place = holds.firstIndex(where: { $0.id == id }) else {
                let revisions: ClosedRange<UInt64> = narrowed ?? index...UInt64.max
                return add(Hold(id: id, revisions: revisions, renewedAt: index, startedAt: now, isScheduled: false))
            }
            holds[place].renewedAt = index
            if let narrowed { holds[place].revisions = narrowed }
        case .complete(let id, let revision, let size, let location, let isScheduled):
            let startedAt: UInt64 = holds.first { $0.id == id }?.startedAt ?? now
            holds.removeAll { $0.id == id }
            if isScheduled {
                schedule?.since = startedAt
                schedule?.hasSucceeded = true
            }
            // A retry, or a slower backup of an older snapshot, does not replace the record.
            guard revision > last?.revision ?? 0, revision < index else { break }
            last = Record(startedAt: startedAt, revision: revision, size: size, location: location)
        case .cancel(let id): holds.removeAll { $0.id == id }
        case .expire(let id, let renewedAt): holds.removeAll { $0.id == id && $0.renewedAt == renewedAt }
        case .unschedule:
            schedule = nil
            shipping = nil
        case .ship(let shipment):
            // A later position is from a history that was rolled back.
            guard shipment.through < index else { break }
            if shipping == nil { shipping = Shipping(shipment, now: now) } else { shipping?.record(shipment, now: now) }
        }
        return .done
    }

    private mutating func begin(_ id: UInt64, interval: UInt64?, index: UInt64, now: UInt64) -> BackupOutcome {
        guard !holds.contains(where: { $0.id == id }) else { return .done }
        if let interval {
            var current: Schedule = schedule ?? Schedule(interval: interval, since: now, hasSucceeded: false)
            current.interval = interval
            schedule = current
            if holds.contains(where: \.isScheduled) { return .alreadyRunning }
            guard current.isDue(at: now) else { return .notDue }
        }
        return add(
            Hold(id: id, revisions: index...UInt64.max, renewedAt: index, startedAt: now, isScheduled: interval != nil))
    }

    private mutating func add(_ hold: Hold) -> BackupOutcome {
        guard holds.count < BackupState.maximumHolds else { return .tooMany }
        holds.append(hold)
        return .done
    }
}

// MARK: In a snapshot

// Items, each with its number and then its fields in order: 1 a hold, 2 the record, 3 the schedule, 4 continuous backup.
extension BackupState {
    /// Zero while the state is empty, as in releases without it.
    var hash: StateHash {
        var writer = ByteWriter()
        encode(into: &writer)
        guard writer.count > 0 else { return .zero }
        var hasher = ElementHasher(.backups)
        hasher.add(writer.bytes)
        return hasher.finish()
    }

    func encode(into writer: inout ByteWriter) {
        for hold in holds {
            writer.append(
                kind: 1, hold.id, hold.revisions.lowerBound, hold.revisions.upperBound, hold.renewedAt, hold.startedAt,
                hold.isScheduled)
        }
        if let last { writer.append(kind: 2, last.startedAt, last.revision, last.size, Array(last.location.utf8)) }
        if let schedule { writer.append(kind: 3, schedule.interval, schedule.since, schedule.hasSucceeded) }
        if let shipping { writer.append(kind: 4, shipping) }
    }

    mutating func restore(from reader: inout ByteReader) throws(ByteReader.Failure) {
        let kind = try reader.readUInt8()
        switch kind {
        case _ where shipping != nil: throw .malformed("a backup item of kind \(kind) follows continuous backup")
        case 1 where holds.count < BackupState.maximumHolds && last == nil && schedule == nil:
            let (id, first, last) = (try reader.readUInt64(), try reader.readUInt64(), try reader.readUInt64())
            guard first <= last else { throw .malformed("a backup holds the revisions \(first) to \(last)") }
            holds.append(
                Hold(
                    id: id, revisions: first...last, renewedAt: try reader.readUInt64(),
                    startedAt: try reader.readUInt64(), isScheduled: try reader.readFlag()))
        case 2 where last == nil && schedule == nil:
            last = Record(
                startedAt: try reader.readUInt64(), revision: try reader.readUInt64(), size: try reader.readUInt64(),
                location: try reader.readLengthPrefixedString(maxCount: BackupState.maximumLocationBytes))
        case 3 where schedule == nil:
            schedule = Schedule(
                interval: try reader.readUInt64(), since: try reader.readUInt64(), hasSucceeded: try reader.readFlag())
        case 4: shipping = try Shipping(reading: &reader)
        default: throw .malformed("a backup item of kind \(kind) is out of place")
        }
    }
}

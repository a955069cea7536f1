import Bytes
public import Raft

/// The position up to which the next purge erases, and each member's progress. Empty before disk format 8.
public struct PurgeState: Sendable {
    /// One entry, on each scale by which the state retains data.
    public struct Mark: Sendable {
        public var index: LogIndex = 0
        public var etcdRevision: Int64 = 0
        /// ``LogClock/now``.
        var clock: UInt64 = 0
        /// Unix time in milliseconds.
        public var timestamp: UInt64 = 0
    }

    public private(set) var mark: Mark = Mark()
    /// The index of the last request.
    public private(set) var requested: LogIndex = 0
    /// The last purge that has run.
    public private(set) var latest: PurgeProgress = PurgeProgress()
    /// The mark of the last purge that shortened the histories, even a partial one.
    public private(set) var evictedThrough: LogIndex = 0
    /// Ascending by instance.
    private var reports: [(instance: InstanceID, progress: PurgeProgress)] = []

    public init() {}

    init(at mark: Mark) { self.mark = mark }

    /// True if a requested purge has yet to run.
    public var isRequested: Bool { requested > latest.erasedThrough }

    /// The last purge that a member has completed.
    public subscript(instance: InstanceID?) -> PurgeProgress {
        reports.first { $0.instance == instance }?.progress ?? PurgeProgress()
    }

    /// The members, learners included, that may still have data that was deleted before `index`.
    public func pendingMembers(of configuration: Configuration, through index: LogIndex) -> [Member] {
        configuration.members.filter { self[$0.instance].erasedThrough < index }
    }

    /// A pending request keeps its mark, so that frequent requests cannot postpone it.
    mutating func request(at now: Mark) {
        if requested <= evictedThrough { mark = now }
        requested = now.index
    }

    mutating func noteRun(at now: Mark, includesHistory: Bool, isPartial: Bool) {
        latest.entry = now.index
        if includesHistory { evictedThrough = mark.index }
        if includesHistory, !isPartial { latest.erasedThrough = mark.index }
        mark = now
    }

    mutating func report(_ progress: PurgeProgress, of instance: InstanceID, in configuration: Configuration) {
        guard configuration.isMember(instance), progress.entry > self[instance].entry else { return }
        reports.removeAll { $0.instance == instance }
        reports.insert((instance, progress), at: reports.firstIndex { $0.instance > instance } ?? reports.count)
    }

    mutating func keepMembers(of configuration: Configuration) {
        reports.removeAll { configuration.member(of: $0.instance) == nil }
    }

    var hash: StateHash {
        guard mark.index > 0 else { return .zero }
        var writer = ByteWriter()
        encode(into: &writer)
        var hasher = ElementHasher(.purges)
        hasher.add(writer.bytes)
        return hasher.finish()
    }
}

// One item of a snapshot: the mark's index, etcd revision, clock and time, the last request and eviction, as varints; the last
// purge as in PurgeCommand.swift; count, and for each report the instance 16 and its purge.
extension PurgeState {
    func encode(into writer: inout ByteWriter) {
        guard mark.index > 0 else { return }
        for number in [mark.index, UInt64(mark.etcdRevision), mark.clock, mark.timestamp, requested, evictedThrough] {
            writer.appendVarint(number)
        }
        latest.encode(into: &writer)
        writer.appendVarint(UInt64(reports.count))
        for (instance, progress) in reports {
            writer.append(instance)
            progress.encode(into: &writer)
        }
    }

    /// - Parameter end: the last index applied.
    init(reading reader: inout ByteReader, end: LogIndex) throws(ByteReader.Failure) {
        mark = Mark(
            index: try reader.readVarint(), etcdRevision: try reader.readRevision(), clock: try reader.readVarint(),
            timestamp: try reader.readVarint())
        requested = try reader.readVarint()
        evictedThrough = try reader.readVarint()
        latest = try PurgeProgress(reading: &reader)
        for _ in 0..<(try reader.readCount(minimumSize: 32)) {
            reports.append((try reader.readRandomID(), try PurgeProgress(reading: &reader)))
        }
        guard mark.index > 0, max(mark.index, requested, latest.entry, latest.erasedThrough) <= end else {
            throw .malformed("a purge has an index outside the state at \(end)")
        }
    }
}

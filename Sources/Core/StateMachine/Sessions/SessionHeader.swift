import Bytes

/// The Raft entry that changes a session log.
struct SessionMoment {
    let revision: UInt64
    /// Unix time in milliseconds.
    let timestamp: UInt64
    /// ``LogClock/now``.
    let clock: UInt64
    /// False before the upgrade entry for disk format 7: older releases keep no headers, and would hash differently.
    let keepsHeaders: Bool
    /// The milliseconds by which the latest change is ahead of this entry's timestamp, after a clock went back.
    let lead: UInt64
}

/// The revision, state and TTL of a session log.
struct SessionHeader: Sendable, Equatable {
    /// Stands for the header of a log that has not changed since the upgrade to disk format 7.
    static let implied: SessionHeader = SessionHeader(revision: 1, epoch: 1, changedAt: 0, isImplied: true)

    /// The revision of the last change.
    var revision: UInt64
    /// The revision at which the log was created or last truncated. Within an epoch an index has one content.
    var epoch: UInt64
    /// Unix time of the last change, in milliseconds.
    var changedAt: UInt64
    /// The milliseconds that a list by last change adds to `changedAt`. It is not hashed, so that a backup for an older
    /// release can omit it.
    var lead: UInt64 = 0
    /// True if the log was ever truncated, so that an index may have been used twice.
    var isTruncated: Bool = false
    /// True for ``implied``, which is neither stored nor hashed.
    var isImplied: Bool = false
    /// In milliseconds; 0 for none.
    var ttl: UInt64 = 0
    /// The ``LogClock`` time at which the log expires; 0 without a TTL.
    private(set) var deadline: UInt64 = 0
    var state: SessionState = SessionState()
    var status: SessionStatus = .open

    private init(revision: UInt64, epoch: UInt64, changedAt: UInt64, isImplied: Bool = false) {
        self.isImplied = isImplied
        self.revision = revision
        self.epoch = epoch
        self.changedAt = changedAt
    }

    /// The header of a new log.
    /// - Parameter source: that of the log which it is forked from.
    init(at moment: SessionMoment, forkOf source: SessionHeader? = nil) {
        self.init(revision: moment.revision, epoch: moment.revision, changedAt: moment.timestamp)
        lead = moment.lead
        if let source { (ttl, state) = (source.ttl, source.state) }
        renew(at: moment)
    }

    /// The time by which lists order the log.
    var listedAt: UInt64 { changedAt &+ lead }

    mutating func noteChange(at moment: SessionMoment) {
        (revision, changedAt) = (moment.revision, moment.timestamp)
        lead = moment.lead
        renew(at: moment)
    }

    /// Restarts the TTL.
    mutating func renew(at moment: SessionMoment) { deadline = ttl == 0 ? 0 : moment.clock + ttl }

    func add(to hasher: inout ElementHasher) {
        hasher.add(revision, epoch)
        hasher.add(changedAt, UInt64(flags))
        hasher.add(ttl, deadline)
        hasher.add(state.hash.high, state.hash.low)
        if let writer = status.writer {
            hasher.add(writer.name)
            hasher.add(writer.token)
        } else if let closure = status.closure {
            hasher.add(closure.reason ?? [])
            hasher.add(closure.isStopped ? 1 : 0)
        }
    }

    private var flags: UInt8 {
        let statusFlag: UInt8 = status.writer != nil ? 2 : status.closure != nil ? 4 : 0
        return (isTruncated ? 1 : 0) | statusFlag | (state.hashesPairs ? 8 : 0)
    }
}

// The bytes of a header: revision, epoch, time of change, TTL and deadline as varints; flags u8 (1: truncated,
// 2: bound, 4: closed, 8: the state is hashed by pairs, 16: a lead follows as a varint); state (length, bytes);
// then the writer's lease or the closure, if there is one.
extension SessionHeader {
    func encode(into writer: inout ByteWriter, withLead: Bool) {
        for number in [revision, epoch, changedAt, ttl, deadline] { writer.appendVarint(number) }
        let hasLead: Bool = withLead && lead > 0
        writer.append(flags | (hasLead ? 16 : 0))
        if hasLead { writer.appendVarint(lead) }
        state.encode(into: &writer)
        status.writer?.encode(into: &writer)
        status.closure?.encode(into: &writer)
    }

    /// - Parameter end: the last index applied.
    init(reading reader: inout ByteReader, end: UInt64) throws(ByteReader.Failure) {
        self.init(revision: try reader.readVarint(), epoch: try reader.readVarint(), changedAt: try reader.readVarint())
        (ttl, deadline) = (try reader.readVarint(), try reader.readVarint())
        let flags = try reader.readUInt8()
        isTruncated = flags & 1 != 0
        if flags & 16 != 0 { lead = try reader.readVarint() }
        state = try SessionState(reading: &reader, hashesPairs: flags & 8 != 0)
        switch flags & ~25 {
        case 0: break
        case 2: status = .bound(try LeaseClaim(reading: &reader))
        case 4: status = .closed(try SessionClosure(reading: &reader))
        default: throw .malformed("a session log has the invalid flags \(flags)")
        }
        guard epoch <= revision, revision <= end, ttl <= SessionWrite.maximumTTL, (ttl == 0) == (deadline == 0) else {
            throw .malformed("a session log has an invalid revision or TTL")
        }
    }
}

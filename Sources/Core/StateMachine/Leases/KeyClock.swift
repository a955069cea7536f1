import Bytes
public import Raft

/// A change of the ``KeyClock``.
public enum KeyClockCommand: Sendable, Equatable {
    /// Time that the leader of `term` has measured on its monotonic clock, since its last tick or its election. In an
    /// entry of another term it counts for nothing.
    case tick(milliseconds: UInt64, term: Term)
    /// Restarts the TTLs of the keys whose leases are among these, and from disk format 11 on of all with their tokens.
    case renew([LeaseClaim])
}

/// The time that has certainly passed for keys with a TTL, so that a new leader continues their countdowns.
///
/// It counts only what leaders have measured and logged, and a TTL counts from the first tick after its write or last
/// renewal. So it runs slower than real time, and no key expires early.
struct KeyClock: Sendable {
    /// The clock's reading in milliseconds after the entry of a tick.
    private struct Tick {
        let index: LogIndex
        let reading: UInt64

        var hash: StateHash {
            var hasher = ElementHasher(.keyTick)
            hasher.add(index, reading)
            return hasher.finish()
        }
    }

    /// Ascending. Of those that are older than the longest TTL, only one is kept.
    private var ticks: [Tick] = []
    /// The index of the last renewal, by the ``name(ofToken:)`` that the keys of one entry share. Before disk format 11,
    /// by the name of the renewed lease.
    private var renewals = OrderedMap<LogIndex>()
    private(set) var hash = StateHash.zero

    var bytes: Int { 16 * ticks.count + 96 * renewals.count }

    var renewalCount: Int { renewals.count }

    /// A token in decimal, which is not the name of any key's lease.
    static func name(ofToken token: UInt64) -> [UInt8] { Array(String(token).utf8) }

    private var now: UInt64 { ticks.last?.reading ?? 0 }

    /// The milliseconds that have certainly passed since a key's lease was granted or renewed.
    func elapsed(of claim: LeaseClaim) -> UInt64 {
        let renewal = renewals.get(Self.name(ofToken: claim.token)) ?? renewals.get(claim.name)
        let start = max(claim.token, renewal ?? 0)
        let place = ticks.partitionPoint { $0.index > start }
        return place < ticks.count ? now - ticks[place].reading : 0
    }

    mutating func advance(by milliseconds: UInt64, at index: LogIndex) {
        let longest = 2 * Lease.times.upperBound
        append(Tick(index: index, reading: now + min(milliseconds, longest)))
        let old = ticks.dropFirst().prefix { now - $0.reading > longest / 2 + longest / 256 }.count
        for tick in ticks.prefix(old) { hash -= tick.hash }
        ticks.removeFirst(old)
    }

    mutating func noteRenewal(of name: [UInt8], at index: LogIndex) {
        if let previous = renewals.put(name, index) { hash -= Self.hash(ofRenewal: name, at: previous) }
        hash += Self.hash(ofRenewal: name, at: index)
    }

    mutating func forget(_ name: [UInt8]) {
        guard renewals.count > 0, let previous = renewals.remove(name) else { return }
        hash -= Self.hash(ofRenewal: name, at: previous)
    }

    /// Converts the renewals for disk format 11.
    /// - Complexity: O(renewals).
    mutating func groupRenewals(byTokensOf leases: OrderedMap<Lease>) {
        let byName = renewals
        byName.forEach { name, index in
            forget(name)
            // An earlier renewal was of a lease that has been replaced.
            guard let token = leases.get(name)?.token, token < index else { return true }
            let shared = Self.name(ofToken: token)
            noteRenewal(of: shared, at: max(index, renewals.get(shared) ?? 0))
            return true
        }
    }

    private mutating func append(_ tick: Tick) {
        ticks.append(tick)
        hash += tick.hash
    }

    private static func hash(ofRenewal name: [UInt8], at index: LogIndex) -> StateHash {
        var hasher = ElementHasher(.keyRenewal)
        hasher.add(name)
        hasher.add(index)
        return hasher.finish()
    }

    // MARK: In a snapshot

    /// An item: index and reading, as varints. They ascend.
    func encodeTicks(from cursor: inout SnapshotCursor, into writer: inout ByteWriter) -> Bool {
        for tick in ticks[cursor.place...] {
            guard writer.count < SnapshotFormat.frameSize else { return false }
            writer.appendVarint(tick.index)
            writer.appendVarint(tick.reading)
            cursor.place += 1
        }
        return true
    }

    /// An item: the token's or the lease's name (length, bytes), and the index as a varint. They ascend.
    func encodeRenewals(from cursor: inout SnapshotCursor, into writer: inout ByteWriter) -> Bool {
        cursor.write(renewals, to: &writer) { name, index, writer in
            writer.appendLengthPrefixed(name)
            writer.appendVarint(index)
        }
    }

    mutating func restoreTick(from reader: inout ByteReader, end: LogIndex) throws(ByteReader.Failure) {
        let tick = Tick(index: try reader.readVarint(), reading: try reader.readVarint())
        guard tick.index > ticks.last?.index ?? 0, tick.index <= end, tick.reading >= now, tick.reading < 1 << 62 else {
            throw .malformed("the ticks of the keys' clock do not ascend, or one is after \(end)")
        }
        append(tick)
    }

    mutating func restoreRenewal(from reader: inout ByteReader, end: LogIndex) throws(ByteReader.Failure) {
        let (name, index) = (try reader.readName(), try reader.readVarint())
        guard !renewals.hasEntry(from: name), index <= end else {
            throw .malformed("the renewals of keys do not ascend, or one is after \(end)")
        }
        noteRenewal(of: name, at: index)
    }
}

extension StateMachine {
    mutating func perform(_ command: KeyClockCommand) {
        switch command {
        case .tick(let milliseconds, let term):
            if term == position.term { leases.keyClock.advance(by: milliseconds, at: lastApplied) }
        case .renew(let claims):
            for claim in claims where isKeyLease(claim) {
                let name = diskFormat >= .v11 ? KeyClock.name(ofToken: claim.token) : claim.name
                leases.keyClock.noteRenewal(of: name, at: lastApplied)
            }
        }
    }

    /// True if the claimed lease is held, and is the TTL of a key.
    public func isKeyLease(_ claim: LeaseClaim) -> Bool {
        claim.name.starts(with: Lease.keyPrefix)
            && leases.leases.read(claim.name) { $0.token == claim.token && $0.owner == claim.name } == true
    }

    /// The further leases that the entry of a renewal must name. Disk format 10 stores a renewal only under the names in
    /// its entry, and forgets it with those leases, but it counts for all keys with the same token.
    /// - Parameter limit: the most that are returned.
    public func companions(ofRenewed claims: [LeaseClaim], limit: Int) -> [LeaseClaim] {
        guard diskFormat < .v11 else { return [] }
        var named = Set(claims.map(\.name))
        var tokens: Set<UInt64> = []
        var found: [LeaseClaim] = []
        for claim in claims where found.count < limit && isKeyLease(claim) && tokens.insert(claim.token).inserted {
            let others = leases.sharedTokens.names(of: claim.token).map { LeaseClaim(name: $0, token: claim.token) }
            found += others.filter { isKeyLease($0) && named.insert($0.name).inserted }
        }
        return Array(found.prefix(limit))
    }

    /// True while a key has a TTL.
    public var hasKeyLeases: Bool { leases.leases.first(prefix: Lease.keyPrefix) != nil }

    /// The milliseconds of a lease's time that earlier leaders have counted. Only the TTL of a key has any.
    public func elapsed(of claim: LeaseClaim) -> UInt64 { isKeyLease(claim) ? leases.keyClock.elapsed(of: claim) : 0 }
}

// The bytes: u8 (1: tick, 2: renew), then milliseconds u64 and term u64, or n and n claims as in Lease.swift.
extension KeyClockCommand: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .tick(let milliseconds, let term): writer.append(kind: 1, milliseconds, term)
        case .renew(let claims): writer.append(kind: 2, Counted(claims))
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        switch try reader.readUInt8() {
        case 1: self = .tick(milliseconds: try reader.readUInt64(), term: try reader.readUInt64())
        case 2: self = .renew(try reader.readList(minimumSize: 10, LeaseClaim.init(reading:)))
        case let kind: throw .unknown("the change \(kind) of the keys' clock is unknown")
        }
    }
}

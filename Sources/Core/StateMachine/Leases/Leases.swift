import Bytes
import Raft

/// The leases that are held, by name. A copy takes O(1).
///
/// Time does not count here, apart from the ``KeyClock``: the leader measures it, and ends leases by ``LeaseCommand/expire(_:term:)``.
struct Leases: Sendable {
    /// The bytes that a lease takes beside its texts.
    static let overhead = 192

    private(set) var leases = OrderedMap<Lease>()
    /// About how many bytes they take: a sum over what is there.
    private(set) var bytes = 0
    /// The sum over the leases.
    private(set) var hash = StateHash.zero
    /// Those that were granted last: so the leader need not look for the ones whose time begins. No part of the state.
    private(set) var latest = LeaseGrants(token: 0, milliseconds: 0)

    var keyClock = KeyClock()
    private(set) var sharedTokens = SharedTokens()

    var count: Int { leases.count }

    func get(_ name: [UInt8]) -> Lease? { leases.get(name) }

    func isHeld(_ claim: LeaseClaim) -> Bool { leases.read(claim.name) { $0.token } == claim.token }

    /// Carries out a change.
    /// - Parameters:
    ///   - position: of the entry being applied.
    ///   - ended: gets the keys that end with it.
    /// - Complexity: O(log n) a lease.
    mutating func perform(
        _ command: LeaseCommand, at position: LogPosition, ended: inout [LeasedKey]
    ) -> LeaseOutcome {
        let index = position.index
        switch command {
        case .grant(let name, let owner, let value, let milliseconds):
            if let lease = get(name) { return .held(lease.withoutKeys) }
            put(name, Lease(owner: owner, value: value, milliseconds: milliseconds, token: index))
            noteGrant(of: name, token: index, milliseconds)
            return .granted(token: index, milliseconds: milliseconds)
        case .release(let claim): return .released(revision: index, existed: end(claim, &ended))
        case .expire(let claims, let measured):
            guard measured == position.term else { return .expired(count: 0) }
            return .expired(count: claims.reduce(0) { $0 + (end($1, &ended) ? 1 : 0) })
        }
    }

    /// - Returns: `false` if the claimed lease had ended before.
    private mutating func end(_ claim: LeaseClaim, _ ended: inout [LeasedKey]) -> Bool {
        guard isHeld(claim), let lease = leases.remove(claim.name) else { return false }
        noteEnd(of: claim.name, lease)
        ended += lease.keys
        return true
    }

    /// Lets a key that was just written end.
    /// - Precondition: that lease is held, and has room.
    /// - Complexity: O(log n), and O(keys of the lease).
    mutating func add(_ key: LeasedKey, _ expiry: KeyExpiry) {
        switch expiry {
        case .after(let milliseconds):
            let name = Lease.name(ofKey: key.key)
            // The one of an earlier value has nothing to end any more.
            var lease = Lease(owner: name, value: [], milliseconds: milliseconds, token: key.revision)
            lease.add(key)
            if let replaced = put(name, lease) { releaseKeyToken(replaced.token) }
            noteGrant(of: name, token: key.revision, milliseconds)
        case .with(let claim):
            guard var lease = get(claim.name) else { invariantFailure("a key ends with a lease that has ended") }
            lease.add(key)
            put(claim.name, lease)
        }
    }

    /// Must be called once an entry has added all its keys, each of them once.
    mutating func finishAdding(at index: LogIndex) {
        if latest.token == index { sharedTokens.add(latest.names, token: index) }
    }

    /// Forgets the keys of a lease that would not end with it any more: those that were deleted, or written again.
    /// - Returns: the others.
    /// - Precondition: it is held.
    /// - Complexity: O(keys of the lease).
    mutating func keepKeys(of name: [UInt8], where isThere: (LeasedKey) -> Bool) -> [LeasedKey] {
        guard var lease = get(name) else { invariantFailure("the keys of a lease that has ended") }
        lease.keepKeys(where: isThere)
        put(name, lease)
        return lease.keys
    }

    /// Removes keys from all leases, and the leases that existed only for such a key.
    /// - Complexity: O(leases and their keys).
    mutating func dropKeys(where isStale: (LeasedKey) -> Bool) {
        let all = leases
        all.forEach { name, lease in
            guard lease.keys.contains(where: isStale) else { return true }
            let isEmpty = keepKeys(of: name) { !isStale($0) }.isEmpty
            if isEmpty, name.starts(with: Lease.keyPrefix), lease.owner == name, let removed = leases.remove(name) {
                noteEnd(of: name, removed)
            }
            return true
        }
    }

    private mutating func noteGrant(of name: [UInt8], token: UInt64, _ milliseconds: UInt64) {
        if latest.token != token { latest = LeaseGrants(token: token, milliseconds: milliseconds) }
        latest.names.append(name)
    }

    private mutating func noteEnd(of name: [UInt8], _ lease: Lease) {
        forget(name, lease)
        guard name.starts(with: Lease.keyPrefix) else { return }
        keyClock.forget(name)
        releaseKeyToken(lease.token)
    }

    /// A renewal counts until the last key with its token is gone.
    private mutating func releaseKeyToken(_ token: UInt64) {
        guard !sharedTokens.release(token), keyClock.renewalCount > 0 else { return }
        keyClock.forget(KeyClock.name(ofToken: token))
    }

    private mutating func forget(_ name: [UInt8], _ lease: Lease) {
        bytes -= Leases.byteCount(name, lease)
        hash -= .lease(name, lease)
    }

    /// - Returns: the lease that had the name.
    @discardableResult
    private mutating func put(_ name: [UInt8], _ lease: Lease) -> Lease? {
        let previous = leases.put(name, lease)
        if let previous { forget(name, previous) }
        bytes += Leases.byteCount(name, lease)
        hash += .lease(name, lease)
        return previous
    }

    private static func byteCount(_ name: [UInt8], _ lease: Lease) -> Int { overhead + name.count + lease.byteCount }
}

/// The leases that one entry has granted: several if it is a transaction whose keys end.
public struct LeaseGrants: Sendable, Equatable {
    /// The index of the entry.
    public let token: UInt64
    public let milliseconds: UInt64
    public internal(set) var names: [[UInt8]] = []
}

/// A question about leases.
public enum LeaseQuery: Sendable, Equatable {
    /// The lease of this name.
    case get(name: [UInt8])
    /// The leases whose names begin with `prefix`, in the order of these, a page at a time. Those of keys stand only in a list of their own,
    /// whose prefix begins with ``Lease/keyPrefix``.
    case list(prefix: [UInt8], startAfter: [UInt8]?, limit: Int, maxBytes: Int)
}

/// The answer to a ``LeaseQuery``.
public enum LeaseAnswer: Sendable, Equatable {
    public struct Named: Sendable, Equatable {
        public let name: [UInt8]
        public let lease: Lease
    }

    /// `nil` when nobody holds it.
    case lease(Lease?)
    /// Go on after `next`, which is `nil` at the end.
    case page([Named], next: [UInt8]?)
}

extension Leases {
    /// - Complexity: O(log n), and O(1) a lease of the page.
    func answer(_ query: LeaseQuery) -> LeaseAnswer {
        switch query {
        case .get(let name): return .lease(get(name))
        case .list(let prefix, let startAfter, let limit, let maxBytes):
            var page = PageFill(limit: limit, maxBytes: maxBytes)
            var found: [LeaseAnswer.Named] = []
            let showsKeys = prefix.starts(with: Lease.keyPrefix)
            var start: [UInt8]? = KeyOrder.first(prefix: prefix, after: startAfter)
            while let from = start {
                start = nil
                leases.forEach(from: from) { name, lease in
                    if !showsKeys, name.starts(with: Lease.keyPrefix) {
                        start = KeyOrder.end(of: Lease.keyPrefix)
                        return false
                    }
                    guard name.starts(with: prefix), EtcdLease.id(name) == nil,
                        page.admits(name.count + lease.byteCount)
                    else { return false }
                    found.append(LeaseAnswer.Named(name: name, lease: lease))
                    return true
                }
            }
            return .page(found, next: page.isCut ? found.last?.name : nil)
        }
    }
}

// MARK: In a snapshot

// An item: name (length, bytes), lease as in Lease.swift, n, n × (key (length, bytes), revision): the keys that end with it. They ascend.
extension Leases {
    func encode(from cursor: inout SnapshotCursor, into writer: inout ByteWriter) -> Bool {
        cursor.write(leases, to: &writer) { name, lease, writer in
            writer.appendLengthPrefixed(name)
            lease.encode(into: &writer)
            writer.appendVarint(UInt64(lease.keys.count))
            for key in lease.keys {
                writer.appendLengthPrefixed(key.key)
                writer.appendVarint(key.revision)
            }
        }
    }

    static func readItem(from reader: inout ByteReader) throws(ByteReader.Failure) -> (name: [UInt8], Lease) {
        let name = try reader.readLeaseName()
        var lease = try Lease(reading: &reader, isOfEtcd: EtcdLease.id(name) != nil)
        for _ in 0..<(try reader.readCount(minimumSize: 3)) {
            let key = LeasedKey(key: try reader.readKey(), revision: try reader.readVarint())
            guard lease.keys.last.map({ KeyOrder.precedes($0.key, key.key) }) ?? true,
                lease.keys.count < Lease.maximumKeys
            else { throw .malformed("the keys of a lease do not ascend, or are too many") }
            lease.add(key)
        }
        return (name, lease)
    }

    /// - Parameter end: the index of the last entry applied.
    mutating func restore(from reader: inout ByteReader, end: LogIndex) throws(ByteReader.Failure) {
        let (name, lease) = try Leases.readItem(from: &reader)
        guard !leases.hasEntry(from: name), (1...max(end, 1)).contains(lease.token) else {
            throw .malformed("the leases do not ascend, or one was granted after \(end)")
        }
        put(name, lease)
    }

    /// Must be called after the last item.
    mutating func finishRestoring() {
        var claims: [LeaseClaim] = []
        leases.forEach(from: Lease.keyPrefix) { name, lease in
            guard name.starts(with: Lease.keyPrefix) else { return false }
            claims.append(LeaseClaim(name: name, token: lease.token))
            return true
        }
        var rest = claims.sorted { $0.token < $1.token }[...]
        while let token = rest.first?.token {
            let group = rest.prefix { $0.token == token }
            sharedTokens.add(group.map(\.name), token: token)
            rest = rest[group.endIndex...]
        }
    }
}

extension StateHash {
    static func lease(_ name: [UInt8], _ lease: Lease) -> StateHash {
        var hasher = ElementHasher(.lease)
        hasher.add(name)
        hasher.add(lease.owner)
        hasher.add(lease.value)
        hasher.add(lease.milliseconds, lease.token)
        for key in lease.keys {
            hasher.add(key.key)
            hasher.add(key.revision)
        }
        return hasher.finish()
    }
}

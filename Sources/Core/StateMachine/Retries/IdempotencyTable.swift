import Bytes

/// The outcomes of the requests that clients gave a key, refusals included: a retry gets the first answer, usually for ten minutes.
///
/// Time is that of the entries (``LogClock``), so every node forgets at the same entry. A full table forgets what is older than a minute, for
/// which no client waits any more, and may exceed its limits for younger keys:
/// docs/internals/replication.md#retried-writes. A copy takes O(1).
struct IdempotencyTable: Sendable {
    /// Beyond these, only the last minute is kept.
    struct Limits: Sendable, Equatable {
        let count: Int
        /// Of scopes and outcomes.
        let bytes: Int

        static let standard = Limits(count: 500_000, bytes: 64 << 20)
    }

    /// The verdict on a key.
    enum Verdict: Equatable {
        /// Not seen in ten minutes.
        case new
        /// Seen, with this outcome.
        case repeated(Outcome)
        /// Seen with another request.
        case reused
    }

    struct Kept: Sendable, Equatable {
        let fingerprint: UInt64
        /// The time when it was applied (``LogClock``).
        let time: UInt64
        let outcome: Outcome
    }

    struct Expiry: Sendable {
        let time: UInt64
        let scope: [UInt8]
    }

    /// The time for which an outcome is kept.
    static let lifetimeMilliseconds: UInt64 = 600_000
    /// The time for which it is kept however many there are.
    static let guaranteedMilliseconds: UInt64 = 60_000

    /// The most keys that one command makes the table forget: so none has to wait for thousands.
    private static let maximumForgotten = 64

    /// The bytes of a plain outcome.
    private static let plainOutcome = 16
    /// The bytes that an entry takes beside: array headers, its places in map and queue.
    private static let overhead = 192

    let limits: Limits

    private(set) var kept = OrderedMap<Kept>()

    /// The keys of `kept`, ascending by time.
    /// - Invariant: as many as `kept`.
    private(set) var expiries = ChunkedQueue<Expiry>()

    /// Of scopes and outcomes.
    private var contentBytes = 0

    /// The sum over all that is kept.
    private(set) var hash = StateHash.zero

    init(limits: Limits = .standard) { self.limits = limits }

    var count: Int { kept.count }

    /// About how many bytes it takes.
    var bytes: Int { contentBytes + count * IdempotencyTable.overhead }

    /// Removes some entries that are ten minutes old, or one minute if the table exceeds its limits.
    /// - Parameter now: the time of the entry being applied, in milliseconds; never falls.
    mutating func expire(at now: UInt64, mayExceedLimits: Bool) {
        for _ in 0..<IdempotencyTable.maximumForgotten {
            let isOversized = mayExceedLimits && (count > limits.count || contentBytes > limits.bytes)
            let retention = isOversized ? Self.guaranteedMilliseconds : Self.lifetimeMilliseconds
            guard let oldest = expiries.first, now - oldest.time >= retention else { return }
            forgetOldest()
        }
    }

    /// The fingerprint of the request that had this key; `nil` if there was none.
    func fingerprint(of scope: [UInt8]) -> UInt64? { find(scope)?.kept.fingerprint }

    /// The outcome of the same request, if it is so recent that no table has forgotten it by this time.
    func recentOutcome(of key: IdempotencyKey, at now: UInt64) -> Outcome? {
        guard let (_, known) = find(key.scope), known.fingerprint == key.fingerprint else { return nil }
        return now - known.time < Self.guaranteedMilliseconds ? known.outcome : nil
    }

    /// Tells whether a key is new.
    mutating func verdict(on key: IdempotencyKey, at now: UInt64) -> Verdict {
        guard let (scope, known) = find(key.scope) else { return .new }
        if isOver(known.time, at: now) {
            // All that is older has to go first, so that the queue keeps its order.
            while kept.get(scope) != nil { forgetOldest() }
            return .new
        }
        return known.fingerprint == key.fingerprint ? .repeated(known.outcome) : .reused
    }

    /// Tells whether the outcome of a new key can be kept.
    /// - Parameter extraBytes: the bytes that the outcome takes beside a plain one.
    func hasRoom(for key: IdempotencyKey, extraBytes: Int) -> Bool {
        count < limits.count && contentBytes + content(key.scope, extraBytes) <= limits.bytes
    }

    /// Forgets what is older than a minute until there is room, as far as one command should.
    /// - Returns: false if there is still none.
    mutating func makeRoom(for key: IdempotencyKey, extraBytes: Int, at now: UInt64) -> Bool {
        for _ in 0..<IdempotencyTable.maximumForgotten {
            guard let oldest = expiries.first, now - oldest.time >= IdempotencyTable.guaranteedMilliseconds else {
                break
            }
            forgetOldest()
            if hasRoom(for: key, extraBytes: extraBytes) { return true }
        }
        return false
    }

    /// Keeps the outcome of a key that ``verdict(on:at:)`` has just called new.
    mutating func record(_ outcome: Outcome, for key: IdempotencyKey, at now: UInt64) {
        let new = Kept(fingerprint: key.fingerprint, time: now, outcome: outcome)
        let previous = kept.put(key.scope, new)
        invariant(previous == nil, "a key was recorded twice")
        hash += IdempotencyTable.hash(key.scope, new)
        let content = content(key.scope, outcome.extraByteCount)
        contentBytes += content
        expiries.append(Expiry(time: now, scope: key.scope), byteCount: key.scope.count + IdempotencyTable.overhead)
    }

    private func isOver(_ time: UInt64, at now: UInt64) -> Bool { now - time >= IdempotencyTable.lifetimeMilliseconds }

    private mutating func forgetOldest() {
        let scope = expiries.removeFirst().scope
        guard let known = kept.remove(scope) else { invariantFailure("a key that is due is not kept") }
        contentBytes -= content(scope, known.outcome.extraByteCount)
        hash -= IdempotencyTable.hash(scope, known)
    }

    private func content(_ scope: [UInt8], _ extraBytes: Int) -> Int {
        scope.count + IdempotencyTable.plainOutcome + extraBytes
    }
}

extension IdempotencyTable {
    private static func hash(_ scope: [UInt8], _ kept: Kept) -> StateHash {
        var hasher = ElementHasher(.keyed)
        hasher.add(kept.time, kept.fingerprint)
        hasher.add(scope)
        kept.outcome.add(to: &hasher)
        return hasher.finish()
    }
}

// MARK: Purges

extension IdempotencyTable {
    /// Begins the hash that replaces a scope. No client's scope does, since it is not UTF-8.
    private static let redactionMark: UInt8 = 0xFF

    /// Removes names and values from the entries up to a time. They stay, or a retry would be executed again.
    /// - Complexity: O(n log n).
    mutating func redact(through time: UInt64) {
        var table = IdempotencyTable(limits: limits)
        expiries.forEach(from: 0) { expiry in
            guard let known = kept.get(expiry.scope) else { invariantFailure("a key that is to expire is not kept") }
            let redacts = known.time <= time && expiry.scope.first != Self.redactionMark
            let key = IdempotencyKey(
                scope: redacts ? Self.redacted(expiry.scope) : expiry.scope, fingerprint: known.fingerprint)
            // If hashes collide, the first entry answers the retries of both.
            guard table.kept.get(key.scope) == nil else { return true }
            table.record(redacts && known.outcome.carriesData ? .erased : known.outcome, for: key, at: known.time)
            return true
        }
        self = table
    }

    private func find(_ scope: [UInt8]) -> (scope: [UInt8], kept: Kept)? {
        if let known = kept.get(scope) { return (scope, known) }
        // Redacted entries are the oldest.
        guard expiries.first?.scope.first == Self.redactionMark else { return nil }
        let redacted = Self.redacted(scope)
        return kept.get(redacted).map { (redacted, $0) }
    }

    private static func redacted(_ scope: [UInt8]) -> [UInt8] {
        var hasher = ElementHasher(.redactedScope)
        hasher.add(scope)
        let hash = hasher.finish()
        var writer = ByteWriter(reserving: 17)
        writer.append(kind: redactionMark, hash.high, hash.low)
        return writer.bytes
    }
}

// MARK: In a snapshot

// An item: time 8, fingerprint 8, scope (length, bytes), outcome. They ascend by time.
extension IdempotencyTable {
    func encode(from cursor: inout SnapshotCursor, into writer: inout ByteWriter) -> Bool {
        cursor.write(expiries, to: &writer) { expiry, writer in
            guard let known = kept.get(expiry.scope) else { invariantFailure("a key that is to expire is not kept") }
            writer.append(known.time)
            writer.append(known.fingerprint)
            writer.appendLengthPrefixed(expiry.scope)
            known.outcome.encode(into: &writer)
        }
    }

    /// - Parameter now: the time of the last entry applied.
    mutating func restore(from reader: inout ByteReader, now: UInt64) throws(ByteReader.Failure) {
        let time = try reader.readUInt64()
        let fingerprint = try reader.readUInt64()
        let scope = try reader.readLengthPrefixedBytes(maxCount: IdempotencyKey.maximumScopeCount)
        guard !scope.isEmpty, kept.get(scope) == nil else {
            throw .malformed("a client's key is empty, or stands twice")
        }
        guard time <= now, time >= expiries.last?.time ?? 0 else {
            throw .malformed("a client's key of \(time) ms is out of order")
        }
        record(try Outcome(reading: &reader), for: IdempotencyKey(scope: scope, fingerprint: fingerprint), at: time)
    }
}

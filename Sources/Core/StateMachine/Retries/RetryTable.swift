import Bytes

/// The outcomes of forwarded commands, kept so that a command which reaches the log twice takes effect once (thesis 6.3).
///
/// A session is one run of one forwarding node; it comes into being with its first command. It keeps the outcomes that
/// its forwarder may still ask for, and is forgotten ten minutes after it was last used. Time is that of the entries
/// (``LogClock``), so that every node forgets at the same entry. A forwarder therefore never retries for as long as that.
public struct RetryTable: Sendable, Equatable {
    /// The verdict on a command that is about to be applied.
    public enum Verdict: Sendable, Equatable {
        /// Not seen before: apply it, then ``RetryTable/record(_:for:)`` its outcome.
        case new
        /// Applied before, with this outcome.
        case duplicate(Outcome)
        /// Its forwarder has had the answer: nobody waits for this copy.
        case superseded
    }

    /// The time after its last use when a session is forgotten.
    public static let lifetimeMilliseconds: UInt64 = 600_000

    /// Sorted by instance and boot: few, at most one for each start of a node in ten minutes.
    private(set) var sessions: [RetrySession] = []

    /// No session was last used before this; it may lag behind.
    private var usedSince: UInt64 = 0

    /// About how many bytes it takes.
    private(set) var bytes = 0

    public init() {}

    /// - Precondition: sorted by instance and boot.
    private init(restoring sessions: [RetrySession]) {
        self.sessions = sessions
        bytes = sessions.reduce(0) { $0 + $1.bytes }
        usedSince = sessions.map(\.lastUsed).min() ?? 0
    }

    /// The number of sessions.
    public var sessionCount: Int { sessions.count }

    /// The number of outcomes.
    public var outcomeCount: Int { sessions.reduce(0) { $0 + $1.count } }

    /// The sum over all sessions, with their outcomes.
    var hash: StateHash { sessions.reduce(.zero) { $0 + $1.hash } }

    /// Forgets the sessions that were last used ten minutes before `now` or earlier.
    /// - Parameter now: the time of the entry being applied, in milliseconds; never falls.
    /// - Complexity: O(1), and O(sessions) at most when the longest unused one may be due.
    public mutating func expire(at now: UInt64) {
        guard !sessions.isEmpty, now - usedSince >= RetryTable.lifetimeMilliseconds else { return }
        sessions.removeAll { now - $0.lastUsed >= RetryTable.lifetimeMilliseconds }
        bytes = sessions.reduce(0) { $0 + $1.bytes }
        usedSince = sessions.reduce(now) { min($0, $1.lastUsed) }
    }

    /// Tells whether a command is new, and drops the outcomes that its forwarder no longer needs.
    /// - Parameters:
    ///   - request: the command's name.
    ///   - completedBelow: the forwarder has its answers for all sequences below; at most the request's own.
    ///   - now: the time of the entry being applied, in milliseconds; never falls.
    /// - Complexity: O(log n) in sessions and in outcomes kept; O(sessions) for the first command of a session.
    public mutating func admit(_ request: RequestID, completedBelow: UInt64, at now: UInt64) -> Verdict {
        let place = lowerBound(of: request)
        if !isSession(of: request, at: place) {
            if sessions.isEmpty { usedSince = now }
            sessions.insert(
                RetrySession(instance: request.instance, boot: request.boot, lastUsed: now), at: place
            )
            bytes += RetrySession.overhead
        }
        sessions[place].lastUsed = now
        let bytesBefore = sessions[place].bytes
        sessions[place].complete(below: completedBelow)
        bytes += sessions[place].bytes - bytesBefore
        if request.sequence < sessions[place].completedBelow { return .superseded }
        return sessions[place].outcome(of: request.sequence).map { .duplicate($0) } ?? .new
    }

    /// The outcome of a command that was applied, while it is kept.
    func outcome(of request: RequestID) -> Outcome? {
        let place: Int = lowerBound(of: request)
        return isSession(of: request, at: place) ? sessions[place].outcome(of: request.sequence) : nil
    }

    /// Keeps the outcome of a command that ``admit(_:completedBelow:at:)`` has just called new.
    public mutating func record(_ outcome: Outcome, for request: RequestID) {
        let place = lowerBound(of: request)
        invariant(isSession(of: request, at: place), "request \(request.sequence) was not admitted")
        let bytesBefore = sessions[place].bytes
        sessions[place].record(outcome, of: request.sequence)
        bytes += sessions[place].bytes - bytesBefore
    }

    /// Replaces the outcomes that carry data. A late copy of such a command is reported as of unknown outcome.
    mutating func redact() {
        self = RetryTable(
            restoring: sessions.map { session in
                var redacted = RetrySession(instance: session.instance, boot: session.boot, lastUsed: session.lastUsed)
                redacted.complete(below: session.completedBelow)
                for answer in session.kept {
                    redacted.record(answer.outcome.carriesData ? .superseded : answer.outcome, of: answer.sequence)
                }
                return redacted
            })
    }

    private func isSession(of request: RequestID, at place: Int) -> Bool {
        place < sessions.count && sessions[place].instance == request.instance && sessions[place].boot == request.boot
    }

    /// The place of the least session that does not sort before that of `request`.
    private func lowerBound(of request: RequestID) -> Int {
        sessions.partitionPoint { ($0.instance, $0.boot) >= (request.instance, request.boot) }
    }

    /// Equal in what is remembered; when it was last looked through is of no account.
    public static func == (left: RetryTable, right: RetryTable) -> Bool { left.sessions == right.sessions }
}

// MARK: In a snapshot

// The sessions come first, by instance and boot: instance 16, boot 8, last used 8, completed below 8. Then all their outcomes, by session and
// sequence: the place of the session, from 0 on; sequence 8, outcome.
extension RetryTable {
    func encodeSessions(from cursor: inout SnapshotCursor, into writer: inout ByteWriter) -> Bool {
        for session in sessions[cursor.place...] {
            guard writer.count < SnapshotFormat.frameSize else { return false }
            writer.append(session.instance)
            writer.append(session.boot)
            writer.append(session.lastUsed)
            writer.append(session.completedBelow)
            cursor.place += 1
        }
        return true
    }

    func encodeOutcomes(from cursor: inout SnapshotCursor, into writer: inout ByteWriter) -> Bool {
        for session in sessions[cursor.place...] {
            for answer in session.kept.dropFirst(Int(cursor.innerPlace ?? 0)) {
                guard writer.count < SnapshotFormat.frameSize else { return false }
                writer.appendVarint(UInt64(cursor.place))
                writer.append(answer.sequence)
                answer.outcome.encode(into: &writer)
                cursor.innerPlace = (cursor.innerPlace ?? 0) + 1
            }
            cursor.place += 1
            cursor.innerPlace = nil
        }
        return true
    }

    /// Sessions as they come from a snapshot, and then their outcomes.
    struct Loader: Sendable {
        private var sessions: [RetrySession] = []
        /// The place of the session that the last outcome belongs to.
        private var place = 0

        /// - Parameter now: the time of the last entry applied.
        mutating func restoreSession(from reader: inout ByteReader, now: UInt64) throws(ByteReader.Failure) {
            var session = RetrySession(
                instance: try reader.readRandomID(), boot: try reader.readUInt64(), lastUsed: try reader.readUInt64())
            session.complete(below: try reader.readUInt64())
            let isInOrder = sessions.last.map { ($0.instance, $0.boot) < (session.instance, session.boot) } ?? true
            guard isInOrder, session.lastUsed <= now else {
                throw .malformed("the session of \(session.instance) is out of order, or of the future")
            }
            sessions.append(session)
        }

        mutating func restoreOutcome(from reader: inout ByteReader) throws(ByteReader.Failure) {
            let number = try reader.readVarint()
            guard let place = Int(exactly: number), place >= self.place, place < sessions.count else {
                throw .malformed("an answer of session \(number) is out of order, or there is no such session")
            }
            self.place = place
            let sequence = try reader.readUInt64()
            guard sequence >= sessions[place].completedBelow,
                sessions[place].kept.last.map({ $0.sequence < sequence }) ?? true
            else { throw .malformed("the outcome of request \(sequence) is out of order") }
            sessions[place].record(try Outcome(reading: &reader), of: sequence)
        }

        /// All that was read; the loader is empty then.
        mutating func finish() -> RetryTable {
            defer { self = Loader() }
            return RetryTable(restoring: sessions)
        }
    }
}

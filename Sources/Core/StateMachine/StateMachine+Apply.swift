import Bytes
public import Raft

// The way of a committed entry: it is decoded, recognised if it is a retry, and else performed.

extension StateMachine {
    /// Applies a committed entry.
    /// - Returns: the outcome of the command; `nil` for an entry that carries none.
    /// - Precondition: `entry.index == lastApplied + 1`
    @discardableResult
    public mutating func apply(_ entry: LogEntry) -> Outcome? {
        // discarded: no entry exceeds this limit
        (try? apply(entry, changingAtMost: .max)) ?? nil
    }

    /// The same, unless the entry may change more than `limit` keys or chunks.
    /// - Parameter decoded: the command in the entry, if the caller has it.
    /// - Throws: with the state unchanged.
    public mutating func apply(_ entry: LogEntry, decoded: Command? = nil, changingAtMost limit: Int) throws(LongEntry)
        -> Outcome?
    {
        invariant(
            entry.index == lastApplied + 1, "entry \(entry.position) applied after \(lastApplied): entries come densely"
        )
        guard entry.kind == .command else {
            position = entry.position
            if entry.kind == .configuration { configure(entry) }
            return nil
        }
        guard let outcome = applyCommand(entry, decoded: decoded, limit: limit) else { throw LongEntry() }
        history.trim(keeping: entry.index)
        if history.revisions.isCounting { trimRevisions() }
        return outcome
    }

    /// Takes the members that a configuration entry tells. One that does not decode changes nothing, on every node alike.
    private mutating func configure(_ entry: LogEntry) {
        guard let configuration = try? ConfigurationCodec.decode(entry.payload) else { return }  // discarded: see above
        self.configuration = configuration
        configurationIndex = entry.index
        members.keepMembers(of: configuration)
        settings.keepMembers(of: configuration)
        purges.keepMembers(of: configuration)
        comparison.keepMembers(of: configuration)
    }

    /// Carries out a command. One that does not decode is invalid on every node alike: it was committed, so none may stop at it. But one of a kind
    /// that is unknown here was carried out by others.
    /// - Returns: `nil`, with the state unchanged, if it may change more than `limit` keys.
    private mutating func applyCommand(_ entry: LogEntry, decoded: Command?, limit: Int) -> Outcome? {
        var time: LeaderTime?
        do {
            var reader = ByteReader(entry.payload)
            time = try LeaderTime(reading: &reader)
            assert(
                // discarded: a command that cannot be decoded differs too
                decoded == nil || decoded == (try? Command.decode(payload: entry.payload)),
                "\(entry.position) has another command")
            let command: Command = if let decoded { decoded } else { try Command(readingToEndOf: &reader) }
            if limit < .max, !command.operation.isPut, isLong(command.operation, limit: limit) { return nil }
            advance(to: entry.position, at: time)
            return once(command, index: entry.index)
        } catch {
            advance(to: entry.position, at: time)
            if case .unknown(let reason) = error, unknownEntry == nil {
                unknownEntry = UnknownEntry(position: position, reason: reason)
            }
            return .invalid(reason: error.description)
        }
    }

    /// - Parameter time: `nil` if the entry has none that can be read.
    @inline(__always)
    private mutating func advance(to next: LogPosition, at time: LeaderTime?) {
        position = next
        guard let time else { return }
        lastTimestamp = time.following(lastTimestamp)
        if diskFormat >= .v9 { changeOrder.advance(to: lastTimestamp) }
        clock.advance(to: time.milliseconds)
        retries.expire(at: clock.now)
        idempotencyTable.expire(at: clock.now, mayExceedLimits: diskFormat >= .v8)
    }

    /// Carries a command out unless it is a copy of one that was (thesis 6.3).
    private mutating func once(_ command: Command, index: LogIndex) -> Outcome {
        guard let request = command.requestID else { return onceForItsKey(command, index: index) }
        switch retries.admit(request, completedBelow: command.completedBelow, at: clock.now) {
        case .superseded: return .superseded
        case .duplicate(let outcome): return outcome
        case .new:
            let outcome = onceForItsKey(command, index: index)
            retries.record(outcome, for: request)
            return outcome
        }
    }

    /// Carries a command out unless the client has had it carried out before, under the same key.
    private mutating func onceForItsKey(_ command: Command, index: LogIndex) -> Outcome {
        guard let key = command.idempotencyKey else { return perform(command.operation, index: index) }
        let now = clock.now
        switch idempotencyTable.verdict(on: key, at: now) {
        case .repeated(.lease(.granted(let token, _))): return .lease(.grantedBefore(token: token))
        case .repeated(let outcome):
            if outcome.isDone, diskFormat >= .v6 { endLease(of: command.operation) }
            return outcome
        case .reused: return .keyReused
        case .new:
            guard hasRoom(for: key, of: command.operation, at: now) else { return .retryTableFull }
            let outcome = perform(command.operation, index: index)
            // Who asks again for a lease that another held may get it by then.
            if case .lease(.held) = outcome { return outcome }
            // The node repeats the entry, with a better promise.
            if case .contents(.notHeld) = outcome { return outcome }
            // The next holder's request counts.
            if case .leaseLost = outcome, diskFormat >= .v6 { return outcome }
            idempotencyTable.record(outcome, for: key, at: now)
            return outcome
        }
    }

    /// Tells whether the outcome can be kept. Members of earlier releases forget none to make room.
    private mutating func hasRoom(for key: IdempotencyKey, of operation: Operation, at now: UInt64) -> Bool {
        let extraBytes = extraOutcomeBytes(of: operation)
        if idempotencyTable.hasRoom(for: key, extraBytes: extraBytes) { return true }
        if diskFormat >= .v8, idempotencyTable.bytes + extraBytes < members.smallestStateLimit / 2 { return true }
        // A rule of apply in every format, so it must not change.
        guard !configuration.members.contains(where: { members.mayRun($0, before: Release(0, 3)) }) else {
            return false
        }
        return idempotencyTable.makeRoom(for: key, extraBytes: extraBytes, at: now)
    }
}

/// An entry that was not applied, since it would take long.
public struct LongEntry: Error {}

/// A committed entry of a kind that this release does not know.
public struct UnknownEntry: Error, Sendable, Equatable, CustomStringConvertible {
    let position: LogPosition
    let reason: String

    public var description: String {
        "the entry \(position) was written by a later release than \(Version.current) (\(reason)): run that release or a later one"
    }
}

import Compaction
import Links
import Raft
import ReplicaTypes
import StateMachine

// A majority confirms entries whatever the slowest member does. Under large writes that one would fall behind the entries in memory, then behind the log, and
// be sent one snapshot after the other. So large writes wait a moment while a member that confirms entries lags. One that confirms none holds nobody up.
// They also wait while much is uncommitted: the log is one queue, and every small write would stand behind them there.
// On congested links a write that has waited too long is rejected, since appending it would only lengthen that queue.

/// The bytes of large writes that this leader may append.
struct FlowControl {
    enum Verdict {
        case append, wait, reject
    }

    /// The time after which a member that has confirmed nothing holds nobody up, in milliseconds.
    static let patienceMilliseconds: UInt64 = 1_000

    var window: WriteWindow
    /// The start of the oldest large write of this node that waits for the window. Later forwarded ones wait behind it.
    var oldestWaiting: Instant = .never
    /// The bytes until a member lags too much, and until too much is uncommitted; nil until they are asked for in this turn.
    var room: (lag: Int, backlog: Int)?
    /// The time at which the first write that waits need not wait any longer.
    var deadline = Instant.never
    /// The time of the next look at who lags.
    var nextLook = Instant.zero

    /// - Parameter term: the term in which this node leads; 0 if it does not.
    mutating func beginTurn(leading term: Term) {
        (room, deadline) = (nil, .never)
        window.follow(term: term)
    }
}

extension Replica {
    /// Tells whether a write may be appended now.
    /// - Parameter since: the time at which it began to wait.
    func flow(_ byteCount: Int, since: Instant, isForwarded: Bool, now: Instant) -> FlowControl.Verdict {
        let isLarge: Bool = byteCount > settings.smallWriteBytes
        guard isLarge || links.isCongested else { return .append }
        let hasRoom: Bool = flowControl.window.hasRoom(isLarge: isLarge)
        let isBehind: Bool = isLarge && isForwarded && writes.hasQueued && since > flowControl.oldestWaiting
        if links.isCongested, !hasRoom || isBehind {
            let verdict = hold(until: since.advanced(byMilliseconds: WriteWindow.waitMilliseconds), now: now) ?? .reject
            if isLarge, !isForwarded, verdict == .wait {
                flowControl.oldestWaiting = min(flowControl.oldestWaiting, since)
            }
            return verdict
        }
        guard isLarge else { return .append }
        let room = flowControl.room ?? (lag: appendRoom(now: now), backlog: settings.maxBacklogBytes - backlog)
        flowControl.room = room
        // Half of a write's time is left for its commitment.
        let wait = max(
            room.lag > 0 ? 0 : settings.maxHoldMilliseconds,
            room.backlog > 0 && hasRoom ? 0 : settings.requestTimeoutMilliseconds / 2)
        if let verdict = hold(until: since.advanced(byMilliseconds: wait), now: now) { return verdict }
        flowControl.room = (room.lag - byteCount, room.backlog - byteCount)
        return .append
    }

    /// - Returns: `nil` once the time is up.
    func hold(until end: Instant, now: Instant) -> FlowControl.Verdict? {
        guard now < end else { return nil }
        flowControl.deadline = min(flowControl.deadline, end)
        return .wait
    }

    /// True if a large retry should wait for the outcome of an attempt that is still being replicated.
    func awaitsFirstAttempt(_ name: CommandName, since: Instant, now: Instant) -> Bool {
        now.milliseconds(since: since) < LinkMonitor.maximumWaitMilliseconds && flowControl.window.hasAttempt(of: name)
    }

    /// Counts a write that is about to be appended behind `offset` others.
    @inline(__always)
    func noteAppended(_ byteCount: Int, after offset: Int, _ name: @autoclosure () -> CommandName) {
        let isLarge: Bool = byteCount > settings.smallWriteBytes
        guard isLarge || links.isCongested else { return }
        flowControl.window.add(byteCount, name: isLarge ? name() : nil, at: raft.log.lastIndex + LogIndex(offset + 1))
    }

    func rejectForCongestion(_ number: PendingWrites.Number) {
        statistics.rejectedWrites += 1
        let reason: String = "writes arrive faster than the links between the members carry them; retry later"
        finishWrite(number, .failed(.overloaded(reason: reason)))
    }

    private func appendRoom(now: Instant) -> Int {
        let members = raft.progress.lazy.filter { [self] in
            $0.instance != nil && $0.hasSpace
                && (isMoving($0.lastAdvance, now: now) || $0.matchIndex >= raft.commitIndex)
        }.map { [self] in Int(settings.maxLagBytes) - disk.byteCount - Int(log.bytes(after: $0.matchIndex)) }
        // What follows a snapshot must still be there when the snapshot has arrived.
        let transfers = sender.transfers.lazy.filter { [self] in
            $0.lastAdvance.map { isMoving($0, now: now) } ?? false
        }.map { [self] in
            Int(retainedBytes(of: $0) / 2) - Int(log.bytes(after: $0.snapshot.position.index))
        }
        return min(members.min() ?? .max, transfers.min() ?? .max)
    }

    private func isMoving(_ lastStep: Instant, now: Instant) -> Bool {
        now.milliseconds(since: lastStep) < FlowControl.patienceMilliseconds
    }

    // MARK: Members that lag

    /// Tells the engine who lags. A leader does so between two heartbeats.
    func noteLaggingMembers(now: Instant) {
        guard raft.isLeader, now >= flowControl.nextLook else { return }
        flowControl.nextLook = now.advanced(byMilliseconds: settings.raft.heartbeatIntervalMilliseconds / 2)
        let lagging = raft.progress.filter { lagBytes($0).map { $0 > 2 * settings.maxLagBytes } ?? false }.map(\.number)
        if lagging != raft.lagging { raft.step(.lagging(lagging), now: now) }
    }

    /// ``lagBytes(_:)``, but exact for a short lag, which the log's index rounds up.
    func backlogBytes(_ progress: Progress) -> UInt64? {
        guard raft.log.lastIndex - progress.matchIndex <= 1_000,
            let entries = raft.log.slice(from: progress.matchIndex + 1, through: raft.log.lastIndex, maxBytes: .max)
        else { return lagBytes(progress) }
        return entries.reduce(0) { $0 + UInt64($1.byteCount) }
    }

    /// About the bytes of the log that the member has not confirmed; `nil` while that is not known.
    func lagBytes(_ progress: Progress) -> UInt64? {
        guard progress.matchIndex > 0 || progress.state == .snapshot else { return nil }
        return log.bytes(after: progress.matchIndex)
    }
}

import Raft

// A majority confirms entries whatever the slowest member does. Under large writes that one would fall behind the entries in memory, then behind the log, and
// be sent one snapshot after the other. So large writes wait a moment while a member that confirms entries lags. One that confirms none holds nobody up.
// They also wait while much is uncommitted: the log is one queue, and every small write would stand behind them there.

/// The bytes of large writes that this leader may append.
struct FlowControl {
    /// The time after which a member that has confirmed nothing holds nobody up, in milliseconds.
    static let patienceMilliseconds: UInt64 = 1_000

    /// The bytes until a member lags too much, and until too much is uncommitted; nil until they are asked for in this turn.
    var room: (lag: Int, backlog: Int)?
    /// The time at which the first write that waits need not wait any longer.
    var deadline = Instant.never
    /// The time of the next look at who lags.
    var nextLook = Instant.zero
}

extension Replica {
    /// Begins a turn.
    func resetFlowControl() { (flowControl.room, flowControl.deadline) = (nil, .never) }

    /// Tells whether a write may be appended now.
    /// - Parameter since: the time at which it began to wait.
    func mayAppend(_ byteCount: Int, waitingSince since: Instant, now: Instant) -> Bool {
        guard byteCount > settings.smallWriteBytes else { return true }
        let room = flowControl.room ?? (lag: appendRoom(now: now), backlog: settings.maxBacklogBytes - backlog)
        // Half of a write's time is left for its commitment.
        let hold = max(
            room.lag > 0 ? 0 : settings.maxHoldMilliseconds,
            room.backlog > 0 ? 0 : settings.requestTimeoutMilliseconds / 2)
        let end = since.advanced(byMilliseconds: hold)
        guard now >= end else {
            flowControl.room = room
            flowControl.deadline = min(flowControl.deadline, end)
            return false
        }
        flowControl.room = (room.lag - byteCount, room.backlog - byteCount)
        return true
    }

    private func appendRoom(now: Instant) -> Int {
        let members = raft.progress.lazy.filter { [self] in
            $0.instance != nil && $0.hasSpace
                && (isMoving($0.lastAdvance, now: now) || $0.matchIndex >= raft.commitIndex)
        }.map { [self] in Int(settings.maxLagBytes) - disk.byteCount - Int(log.bytes(after: $0.matchIndex)) }
        // What follows a snapshot must still be there when the snapshot has arrived.
        let transfers = snapshotTransfers.all.lazy.filter { [self] in isMoving($0.lastProgress, now: now) }.map {
            [self] in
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

    /// About the bytes of the log that the member has not confirmed; `nil` while that is not known.
    func lagBytes(_ progress: Progress) -> UInt64? {
        guard progress.matchIndex > 0 || progress.state == .snapshot else { return nil }
        return log.bytes(after: progress.matchIndex)
    }
}

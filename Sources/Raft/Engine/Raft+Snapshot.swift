import Bytes

// A log that begins after a snapshot: thesis 5.1 and 5.2. Snapshots are made, sent and loaded outside the engine.

extension Raft {
    /// True if this node needs a leader's snapshot at `position`. If its log holds that position, entries behind it may have been
    /// acknowledged, and must stay.
    public func needsSnapshot(at position: LogPosition) -> Bool {
        !isLeader && position.index > commitIndex && position.term <= currentTerm && !log.matches(position)
    }

    mutating func installSnapshot(
        _ position: LogPosition, configuration: Configuration, configurationIndex: LogIndex
    ) {
        invariant(needsSnapshot(at: position), "a snapshot at \(position) would replace a log that holds it")
        invariant(
            configurationIndex <= position.index, "a configuration at \(configurationIndex) beyond \(position)")
        wasMember = wasMemberForSure
        log.reset(to: position)
        ready.entries = []
        ready.truncateAfter = nil
        commitIndex = position.index
        handedOutIndex = position.index
        persistedIndex = position.index
        configurations = [(configurationIndex, configuration)]
    }

    /// Forgets the entries that a durable snapshot covers, and the configurations before the one in force at its end.
    mutating func compact(through position: LogPosition) {
        guard position.index > log.base.index else { return }
        invariant(position.index <= handedOutIndex, "\(position) is compacted, and not applied (\(handedOutIndex))")
        log.compact(through: position)
        wasMember = wasMemberForSure
        let last = configurations.lastIndex { $0.index <= position.index } ?? 0
        configurations.removeFirst(last)
    }

    // MARK: Leader

    mutating func askForSnapshot(at slot: Int) {
        progress[slot].awaitSnapshot()
        ready.snapshotsNeeded.append(progress[slot].number)
    }

    /// Resumes replication if the follower has reached the log without the snapshot.
    mutating func leaveSnapshotState(at slot: Int) {
        guard progress[slot].state == .snapshot, progress[slot].matchIndex >= log.base.index else { return }
        progress[slot].probe(from: progress[slot].matchIndex + 1)
    }

    mutating func snapshotSent(to member: Member.Number, _ position: LogPosition, now: Instant) {
        guard isLeader, let slot = progress.firstIndex(where: { $0.number == member }) else { return }
        invariant(position.index <= commitIndex, "a snapshot at \(position) of what is not committed was sent")
        progress[slot].installed(position.index, now: now)
    }

    mutating func snapshotFailed(to member: Member.Number) {
        guard isLeader, let slot = progress.firstIndex(where: { $0.number == member }),
            progress[slot].state == .snapshot
        else { return }
        progress[slot].probe(from: progress[slot].nextIndex)
        progress[slot].pause()
    }
}

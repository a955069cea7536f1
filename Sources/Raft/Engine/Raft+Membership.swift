// Members that come and go: learners are promoted once they have caught up (thesis 4.2.1), and removed members are told of their removal
// (thesis 4.2.2).

/// The rounds in which a learner catches up (thesis 4.2.1): each brings it the entries that the leader held when the round began. A
/// learner that needs less than an election timeout for one is close enough to become a voter without delaying commitment.
struct CatchUp: Sendable, Equatable {
    /// The entry that the leader's log ended with when the round began; the round is over when the learner holds it.
    private var target: LogIndex
    private var since: Instant
    /// True if the last complete round was short enough.
    private var wasQuick = false

    init(target: LogIndex, since: Instant) {
        self.target = target
        self.since = since
    }

    /// The learner holds everything up to `matchIndex`, of a log that ends at `lastIndex`.
    mutating func advance(matchIndex: LogIndex, lastIndex: LogIndex, limitMilliseconds: UInt64, now: Instant) {
        guard matchIndex >= target else { return }
        wasQuick = now.milliseconds(since: since) < limitMilliseconds
        target = lastIndex
        since = now
    }

    /// True if the last complete round was short enough, and the present one has not taken too long yet.
    func isDone(limitMilliseconds: UInt64, now: Instant) -> Bool {
        wasQuick && now.milliseconds(since: since) < limitMilliseconds
    }
}

// MARK: Promotion

// The log says which learners are to be promoted, so any leader does it.
extension Raft {
    /// Notes how far a learner has caught up.
    mutating func advanceCatchUp(at slot: Int, now: Instant) {
        progress[slot].catchUp.advance(
            matchIndex: progress[slot].matchIndex, lastIndex: log.lastIndex,
            limitMilliseconds: contactMilliseconds, now: now)
    }

    /// Promotes one learner that has caught up, if there is one and a change is possible.
    mutating func promoteIfCaughtUp(now: Instant) {
        guard canReconfigure, storage == .healthy else { return }
        let limit = contactMilliseconds
        let ready = progress.first { progress in
            configuration[progress.number]?.isToBePromoted == true && progress.instance != nil && progress.hasSpace
                && !unpromotable.contains(progress.number)
                && now.milliseconds(since: progress.lastContact) < limit
                && progress.catchUp.isDone(limitMilliseconds: limit, now: now)
        }
        guard let ready, let next = configuration.promoting(ready.number) else { return }
        reconfigure(next, now: now)
    }
}

/// A removed member that is still sent entries, until it has learnt that its removal is committed. Otherwise it would go on asking for
/// votes.
struct RemovalNotice: Sendable, Equatable {
    /// The member as the last configuration with it has it.
    let member: Member
    /// The index of the entry that removed it.
    let removalIndex: LogIndex
    /// The time at which a member that does not answer is given up.
    let until: Instant
    /// The heartbeat round that told the member of the commitment; its answer ends the notice.
    var round: UInt64?

    /// The limit for a member that does not answer.
    static let milliseconds: UInt64 = 60_000
}

// MARK: Removal

extension Raft {
    /// The progress of removed members that may not know it yet: those that had a notice already, and those that the last change removed.
    func progressOfRemoved(_ known: [Progress], nextIndex: LogIndex, now: Instant) -> [Progress] {
        let staying = configuration.members.compactMap(\.instance) + [identity.instance]
        let notified = known.filter { progress in
            progress.removalNotice != nil && !staying.contains { $0 == progress.instance }
        }
        let before = configurations.dropLast().last.flatMap { $0.index > 0 ? $0.configuration.members : nil } ?? []
        let removed = before.filter { member in
            guard let instance = member.instance, configuration[member.number] == nil else { return false }
            return !staying.contains(instance) && !notified.contains { $0.number == member.number }
        }
        return notified
            + removed.map { member in
                var progress =
                    known.first { $0.number == member.number }
                    ?? Progress(
                        number: member.number, instance: member.instance, isLearner: true, nextIndex: nextIndex,
                        now: now)
                progress.isLearner = true
                progress.removalNotice = RemovalNotice(
                    member: member, removalIndex: configurationIndex,
                    until: now.advanced(byMilliseconds: RemovalNotice.milliseconds))
                return progress
            }
    }

    /// Notes for which removed members this heartbeat round brings the news that their removal is committed.
    mutating func noteRemovalNotices(round: UInt64) {
        for slot in progress.indices {
            guard let removalNotice = progress[slot].removalNotice, removalNotice.round == nil,
                min(commitIndex, progress[slot].matchIndex) >= removalNotice.removalIndex
            else { continue }
            progress[slot].removalNotice?.round = round
        }
    }

    /// Forgets removed members that know of it, that did not answer in time, or that would need a snapshot.
    mutating func endRemovalNotices(now: Instant) {
        progress.removeAll { progress in
            guard let removalNotice = progress.removalNotice else { return false }
            return progress.ackedRound >= removalNotice.round ?? .max || now >= removalNotice.until
                || progress.state == .snapshot
        }
    }

    /// A leader that removed itself goes on without counting itself until that is committed. Then it steps down, and the best voter
    /// starts an election at once.
    mutating func stepDownIfRemoved(now: Instant) {
        guard isLeader, !isVoter, hasCommittedInTerm, configurationIndex <= commitIndex else { return }
        stepDown(for: bestTransferee(now: now), now: now)
    }

    /// Steps down, and asks this voter to start an election at once.
    mutating func stepDown(for transferee: Member.Number?, now: Instant) {
        if let transferee, let member = configuration[transferee] {
            send(.timeoutNow, to: member)
        }
        becomeFollower(term: currentTerm, leader: nil, now: now)
    }
}

import Raft

extension Replica {
    /// Watches whether this leader's entries are confirmed, and lets another node lead if they are not. Once a turn.
    func driveConfirmation(now: Instant) {
        if confirmation.moved(to: raft.commitIndex) { report(.info, "entries are being acknowledged again") }
        guard raft.isLeader else {
            if confirmation.standstill != nil { (confirmation.standstill, confirmation.logFailures) = (nil, [:]) }
            return
        }
        confirmation.requested(failure: nil, now: now)
        guard raft.commitIndex < raft.log.lastIndex, !links.isDelayed else { return confirmation.standstill = nil }
        guard let (index, since) = confirmation.standstill, index == raft.commitIndex else {
            return confirmation.standstill = (raft.commitIndex, now)
        }
        guard now.milliseconds(since: since) >= Confirmation.patienceMilliseconds else { return }
        let isNews = confirmation.obstacle == nil
        confirmation.obstruct(at: index, unconfirmedReason)
        if isNews, let trouble = confirmationTrouble { report(.error, "\(trouble)") }
        let hasTold =
            now.milliseconds(since: since) >= Confirmation.patienceMilliseconds + Confirmation.noticeMilliseconds
        if hasTold { resign(now: now) }
    }

    /// Has another node lead, if one can: it may reach those that this one does not. Slow disks would be as slow for it.
    private func resign(now: Instant) {
        let pause = Confirmation.resignationMilliseconds
        guard !isStopping, !confirmation.logFailures.isEmpty, raft.canResign(now: now),
            confirmation.lastResignation.map({ now.milliseconds(since: $0) >= pause }) ?? true
        else { return }
        confirmation.lastResignation = now
        report(.warning, "stepping down as leader: no member acknowledges its entries")
        raft.step(.resign, now: now)
    }

    /// The voters that lack the next entry, this one included, each with its reason. Never empty.
    private var unconfirmedReason: String {
        let missing = raft.progress.filter { !$0.isLearner && $0.matchIndex <= raft.commitIndex }
        var reasons = missing.map { progress in
            let name = member(progress.number)?.name ?? "a member"
            if !progress.hasSpace { return "the disk of \(name) is full" }
            if let failure = confirmation.logFailures[progress.number] {
                return "\(name) receives no entries: \(failure)"
            }
            return "\(name) does not acknowledge entries"
        }
        if raft.persistedIndex <= raft.commitIndex {
            let state = isDiskFull ? "is full" : "has not finished writing them"
            reasons.insert("the disk of \(identity.nodeID) \(state)", at: 0)
        }
        return reasons.isEmpty ? "no majority has acknowledged them yet" : reasons.joined(separator: "; ")
    }

    /// Takes the obstacle that the leader tells with a heartbeat.
    func noteObstacle(in heartbeat: Heartbeat, from sender: InstanceID) {
        guard let view = heartbeat.view, let reason = view.obstacle, raft.leader?.instance == sender else { return }
        confirmation.obstruct(at: view.committed.index, reason)
    }

    // MARK: For people

    var confirmationTrouble: Trouble? {
        guard raft.isLeader, let obstacle = confirmation.obstacle else { return nil }
        return .unconfirmed(identity.nodeID, reason: obstacle)
    }

    /// The reason why this node cannot have anything confirmed although it knows a leader; `nil` if it can.
    func obstruction(now: Instant) -> String? {
        if let obstacle = confirmation.obstacle { return "the leader's entries are not acknowledged: \(obstacle)" }
        return confirmation.unreachedLeader(now: now).map { reason in
            "its requests do not reach the leader \(raft.leader?.nodeID ?? ""): \(reason)"
        }
    }
}

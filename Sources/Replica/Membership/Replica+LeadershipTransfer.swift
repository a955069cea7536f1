import Raft

/// The attempts of a leader to have another voter lead in its place (thesis 3.10).
struct LeadershipTransfer {
    /// The reason why another voter should lead, the most urgent first.
    enum Reason {
        /// This node is about to end.
        case stopping
        case diskFull
        case corruptState
    }

    /// The time that a node which is about to end has for the transfer, in milliseconds.
    static let stopMilliseconds: UInt64 = 1000

    /// The end of that time; `nil` when nothing is left to transfer.
    var stopDeadline: Instant?
    /// The time of the last attempt for another reason: such attempts are a pause apart.
    var lastAttempt: Instant?
}

extension Replica {
    /// The reason why another voter should lead instead of this node; `nil` if there is none.
    private var transferReason: LeadershipTransfer.Reason? {
        if leadershipTransfer.stopDeadline != nil { return .stopping }
        // Without a majority that has space another leader could not write either.
        if isDiskFull, votersWithoutSpace.count <= voterSurplus { return .diskFull }
        return isCorrupt ? .corruptState : nil
    }

    /// Gives this node, which is about to end, some time to have another voter lead, if one answers.
    func prepareTransfer(now: Instant) {
        guard raft.isLeader, raft.bestTransferee(now: now) != nil else { return }
        leadershipTransfer.stopDeadline = now.advanced(byMilliseconds: LeadershipTransfer.stopMilliseconds)
    }

    /// Transfers leadership if there is a reason to. Once a turn, before the engine's.
    func driveLeadershipTransfer(now: Instant) {
        settleStop(now: now)
        guard raft.isLeader, raft.transferTarget == nil, let reason = transferReason else { return }
        if reason != .stopping {
            let pause = settings.stallRetryMilliseconds
            guard leadershipTransfer.lastAttempt.map({ now.milliseconds(since: $0) >= pause }) ?? true else { return }
            leadershipTransfer.lastAttempt = now
        }
        guard let transferee = raft.bestTransferee(now: now) else {
            leadershipTransfer.stopDeadline = nil
            return
        }
        let name = raft.configuration[transferee]?.name ?? "another"
        switch reason {
        case .stopping: report(.info, "shutting down: transferring leadership to \(name)")
        case .diskFull: report(.info, "transferring leadership to \(name), which has disk space")
        case .corruptState: report(.info, "transferring leadership to \(name), whose state matches the majority's")
        }
        raft.step(.transfer(to: transferee), now: now)
    }

    /// Ends the wait of a node that is about to end: another leads, which may have needed this node's vote, or the time is up.
    private func settleStop(now: Instant) {
        guard let deadline = leadershipTransfer.stopDeadline else { return }
        if now >= deadline {
            report(.warning, "no member took over leadership; the others will elect a leader after this node stops")
            leadershipTransfer.stopDeadline = nil
        } else if !raft.isLeader, raft.leader != nil {
            leadershipTransfer.stopDeadline = nil
        }
    }

    /// The time at which `driveLeadershipTransfer` is due without another input.
    var transferAttemptDeadline: Instant {
        if let deadline = leadershipTransfer.stopDeadline { return deadline }
        guard raft.isLeader, raft.transferTarget == nil, let last = leadershipTransfer.lastAttempt,
            transferReason != nil
        else { return .never }
        return last.advanced(byMilliseconds: settings.stallRetryMilliseconds)
    }
}

// MARK: For an operator

extension Replica {
    func transfer(to name: String, now: Instant) {
        guard let member = raft.configuration.member(calledBy: name) else {
            let voters = raft.configuration.voters.map(\.name).joined(separator: ", ")
            return refuseChange(.conflict, "there is no member \(name); the voters are \(voters)", now: now)
        }
        if member.instance == identity.instance { return endChange(.done, now: now) }
        guard !member.isLearner else {
            return refuseChange(
                .conflict, "\(name) is a learner, and only a voter can lead. Join it as a voter first", now: now)
        }
        if let instance = member.instance, raft.corrupt.contains(instance) {
            return refuseChange(
                .conflict, "the state of \(name) differs from the majority's: it cannot lead", now: now)
        }
        raft.step(.transfer(to: member.number), now: now)
        guard raft.transferTarget == member.number else {
            let state = reachability.describe(address(of: member), now: now, settings: settings.raft)
            let isReachable = reachability.isReachable(address(of: member), now: now, settings: settings.raft)
            let reason = isReachable ? "it does not acknowledge heartbeats" : "it is \(state)"
            return refuseChange(.unavailable, "\(name) cannot lead now: \(reason), or its disk is full", now: now)
        }
        report(.info, "transferring leadership to \(name)")
        membership.current?.step = .transferring(member, raft.currentTerm)
    }

    func settleTransfer(to target: Member, in term: Term, now: Instant) {
        guard let leader = raft.leader else { return }
        if leader.instance == target.instance { return endChange(.done, now: now) }
        guard raft.currentTerm == term, raft.isLeader, raft.transferTarget == target.number else {
            return refuseChange(
                .unavailable, "\(target.name) did not take over: \(leader) is the leader. Try again", now: now)
        }
    }
}

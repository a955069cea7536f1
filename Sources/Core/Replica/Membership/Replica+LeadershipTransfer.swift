import Bytes
import Chunks
import Diagnostics
import Links
import Members
import PeerProtocol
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

    var placement: Placement
    var succession: Succession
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
        leadershipTransfer.stopDeadline = now.advanced(
            byMilliseconds: LeadershipTransfer.stopMilliseconds + 4 * links.roundTrips.longest)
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
        let placed: Member.Number? = Placement.best(of: placementVoters(now: now).filter(\.isReady))?.number
        guard let transferee = placed ?? raft.bestTransferee(now: now) else {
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

    /// The voters that have responded to a ping lately, those with the most entries first.
    private func placementVoters(now: Instant) -> [Placement.Voter] {
        let able: [Member.Number] = raft.transferees(now: now).map(\.number)
        return raft.progress.filter { !$0.isLearner }.sorted { $0.matchIndex > $1.matchIndex }.compactMap { progress in
            guard let condition = links[progress.instance]?.condition(now: now) else { return nil }
            let isLevel: Bool = progress.state == .replicate && lagBytes(progress) ?? .max <= flowControl.window.size
            let isReady: Bool = able.contains(progress.number) && (isLevel || progress.matchIndex >= raft.commitIndex)
            return Placement.Voter(number: progress.number, condition: condition, isReady: isReady)
        }
    }

    /// Hands over to a voter that is better placed. With every round of pings.
    func drivePlacement(now: Instant) {
        guard raft.canReconfigure, !membership.isChanging,
            let (number, reason) = leadershipTransfer.placement.takeMove(
                of: condition(now: now), needsSpace: archiver.obstacle != nil && !archiver.hasSpace,
                in: raft.currentTerm,
                to: placementVoters(now: now), quorum: raft.configuration.quorum, now: now),
            let member = raft.configuration[number]
        else { return }
        report(.info, "transferring leadership to \(member.name), which \(reason.phrase)")
        for voter in raft.configuration.voters { ping(voter, announcing: .forPlacement, now: now) }
        raft.step(.transfer(to: number), now: now)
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
    /// Begins a transfer to a voter, or keeps leadership here if the voter is this node.
    /// - Returns: the reason why the voter cannot lead now; `nil` on success.
    func transferLeadership(to member: Member, now: Instant) -> String? {
        if member.instance == identity.instance {
            leadershipTransfer.placement.pin(in: raft.currentTerm, now: now)
            return nil
        }
        // An attempt would stop writes until it has failed.
        if links[member.instance]?.isDelayed(now: now) == true,
            let progress = raft.progress.first(where: { $0.number == member.number }),
            progress.matchIndex < raft.commitIndex, let bytes = backlogBytes(progress),
            bytes > raft.uncommittedBytes + settings.raft.maxBytesPerAppend
        {
            return "it lacks \(Printable.size(bytes)) of the log, on a slow link. Wait until it has caught up"
        }
        raft.step(.transfer(to: member.number), now: now)
        guard raft.transferTarget == member.number else {
            let state = reachability.describe(address(of: member), now: now, settings: settings.raft)
            let isReachable = reachability.isReachable(address(of: member), now: now, settings: settings.raft)
            return "\(isReachable ? "it does not acknowledge heartbeats" : "it is \(state)"), or its disk is full"
        }
        // It precedes the heartbeat of this transfer on the same connection.
        ping(member, announcing: .byOperator, now: now)
        return nil
    }
}

// Leadership transfer: thesis 3.10.

/// A transfer of leadership under way.
struct Transfer: Sendable, Equatable {
    let target: Member.Number
    /// The heartbeat round that the target must answer first, so that a dead target holds up nobody.
    let round: UInt64
    /// The time at which the transfer has failed.
    let deadline: Instant
    /// True once the target was sent TimeoutNow.
    var isTold = false
}

extension Raft {
    /// The next leader, while a transfer runs.
    public var transferTarget: Member.Number? { transfer?.target }

    /// True while a transfer runs whose target has answered: nothing may be proposed until it leads or the transfer has failed.
    public var isHandingOver: Bool {
        guard let transfer else { return false }
        return progress.first { $0.number == transfer.target }.map { $0.ackedRound >= transfer.round } ?? false
    }

    /// True while a leader should append nothing, so that its successor has its whole log: during a handover, and from
    /// the entry that removes it on. A successor that lacks a later entry could lose the election.
    public var defersProposals: Bool { isHandingOver || isLeader && !isVoter }

    /// The best target for a transfer: of the members that may lead, the one with the most entries; `nil` if there is none.
    public func bestTransferee(now: Instant) -> Member.Number? {
        transferees(now: now).max { $0.matchIndex < $1.matchIndex }?.number
    }

    /// The members that may lead.
    public func transferees(now: Instant) -> [Progress] { progress.filter { canTransfer(to: $0, now: now) } }

    /// True if leadership may go to this member: a voter that was heard within the election timeout, has space, and whose state is not
    /// corrupt.
    private func canTransfer(to progress: Progress, now: Instant) -> Bool {
        guard let instance = progress.instance, !corrupt.contains(instance) else { return false }
        return !progress.isLearner && progress.hasSpace
            && progress.isHeard(withinMilliseconds: contactMilliseconds, now: now)
    }

    mutating func transfer(to target: Member.Number, now: Instant) {
        guard isLeader, transfer == nil, let progress = progress.first(where: { $0.number == target }),
            canTransfer(to: progress, now: now)
        else { return }
        quorumProof = nil
        transfer = Transfer(
            target: target, round: readRounds.current + 1,
            deadline: now.advanced(byMilliseconds: silenceMilliseconds))
        broadcastHeartbeat(now: now)
    }

    /// The voters that can be elected although this leader replicates nothing more, those with the most entries first.
    /// One that lacks entries needs a majority without this node, whose log is longer.
    public func successors(now: Instant) -> [Progress] {
        guard transfer == nil else { return [] }
        let others = progress.count { !$0.isLearner && $0.isHeard(withinMilliseconds: contactMilliseconds, now: now) }
        return transferees(now: now).filter { others >= configuration.quorum || $0.matchIndex == log.lastIndex }
            .sorted { $0.matchIndex > $1.matchIndex }
    }

    mutating func resign(to target: Member.Number, now: Instant) {
        guard successors(now: now).contains(where: { $0.number == target }) else { return }
        // Limited, since this node may turn out to be the only one that can win.
        abstentionEnd = now.advanced(byMilliseconds: 6 * silenceMilliseconds)
        stepDown(for: target, now: now)
    }

    /// True if this leader's disk hangs while the followers have been committing without it for an election timeout.
    mutating func isOwnDiskStalled(now: Instant) -> Bool {
        let isCommitting = commitIndex == log.lastIndex || now.milliseconds(since: lastCommit) < silenceMilliseconds
        diskLaggingSince = isCommitting && commitIndex > persistedIndex ? diskLaggingSince ?? now : nil
        return storage == .hung && now.milliseconds(since: diskLaggingSince ?? now) >= silenceMilliseconds
    }

    /// Sends TimeoutNow once the target's log is this leader's.
    mutating func continueTransfer(now: Instant) {
        guard let running = transfer, !running.isTold,
            let progress = progress.first(where: { $0.number == running.target }),
            let member = configuration[running.target]
        else { return }
        guard canTransfer(to: progress, now: now) else { return giveUpTransfer() }
        guard isHandingOver, progress.matchIndex == log.lastIndex else { return }
        transfer?.isTold = true
        handoverTerm = currentTerm
        send(.timeoutNow, to: member)
    }

    /// Ends a transfer whose target did not take over. Heartbeat rounds that were answered meanwhile confirm reads again.
    mutating func giveUpTransfer() {
        transfer = nil
        confirmReads()
    }

    /// Starts an election at once, without a pre-vote (thesis 3.10). Only the leader that this node follows can ask for it.
    mutating func handleTimeoutNow(header: PeerHeader, token: UInt64, now: Instant) {
        if let refusal = refusal(of: header) { return reply(.refused(refusal), to: header, token: token) }
        let isLeaders =
            header.term == currentTerm && leader?.instance == header.sender.instance && follow(header, now: now)
        reply(.timeoutNow, to: header, token: token)
        guard isLeaders, isVoter, storage == .healthy, !isCorrupt else { return }
        startElection(isTransfer: true, now: now)
    }
}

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

    /// The successor of a leader that cannot replicate its entries, and whether it holds all of them. One that does not can only be elected by a majority
    /// without this node, whose log is longer.
    private func successor(now: Instant) -> (number: Member.Number, holdsLog: Bool)? {
        guard isLeader, transfer == nil, let best = bestTransferee(now: now) else { return nil }
        if progress.contains(where: { $0.number == best && $0.matchIndex == log.lastIndex }) { return (best, true) }
        let others = progress.count {
            !$0.isLearner && $0.isHeard(withinMilliseconds: contactMilliseconds, now: now)
        }
        return others >= configuration.quorum ? (best, false) : nil
    }

    /// True if another node may lead although this one does not get its entries confirmed.
    public func canResign(now: Instant) -> Bool { successor(now: now) != nil }

    mutating func resign(now: Instant) {
        guard let (number, holdsLog) = successor(now: now) else { return }
        if holdsLog { transfer(to: number, now: now) } else { stepDown(now: now) }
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

import Bytes
import Diagnostics
import Members
import PeerProtocol
import Raft

/// An operator's request that this node carries out as leader, or that waits for its turn.
struct MembershipChange {
    enum Source {
        /// A request that came to this node.
        case own(id: UInt64)
        /// A request that came to another node, which has passed it on.
        case peer(header: PeerHeader, token: UInt64)
        case healer
    }

    enum Step: Equatable {
        /// Not begun.
        case waiting
        /// The node at the address was asked for its identity.
        case dialling(UInt64)
        /// It is retried at this time.
        case pausing(until: Instant)
        /// It has answered; `nil`: it did not.
        case dialled(Identity?)
        /// It was asked for its release.
        case checking(Identity)
        /// A majority of the next voters is to show that it is alive.
        case proving
        /// The entry at this position is to be committed.
        case committing(LogPosition)
        /// The member is to lead after this term.
        case transferring(Member, Term)
    }

    let source: Source
    let request: AdminRequest
    let deadline: Instant
    var step = Step.waiting
    /// While the voters that stay are asked for their contents.
    var copyCheck: CopyCheck?
    var enrollment: Enrollment?

    /// True if an operator has asked for it, and it has reached neither the log nor the engine's transfer.
    var isRevocable: Bool {
        switch (source, step) {
        case (.healer, _), (_, .committing), (_, .transferring): false
        default: true
        }
    }

    /// True if the change can go on now: the engine has become free since the last attempt.
    func isReadyToAdvance(in raft: borrowing Raft) -> Bool {
        switch step {
        case .waiting: if case .transfer = request { raft.transferTarget == nil } else { raft.canReconfigure }
        case .dialled: raft.canReconfigure
        case .dialling, .pausing, .checking, .proving, .committing, .transferring: false
        }
    }

    /// The sender may not know the number that this leader has given to a leave.
    func isForwarded(_ forwarded: AdminRequest, by sender: Identity) -> Bool {
        guard case .peer(let header, _) = source else { return false }
        return header.sender == sender && request.unnumbered == forwarded.unnumbered
    }
}

/// The changes that a leader was asked for. They are carried out one at a time, in the order of their arrival.
struct Membership {
    /// The time since which this leader has had a learner to promote.
    var promotionCheckStart: Instant?
    static let maximumQueue = 64

    var queue = Deque<MembershipChange>()
    var current: MembershipChange?
    var healer: Healer = Healer()
    var reminders = Reminders()
    private var lastDial: UInt64 = 0

    /// Makes the current change wait for a response, and returns the number of that request.
    mutating func beginDial() -> UInt64 {
        lastDial += 1
        current?.step = .dialling(lastDial)
        return lastDial
    }
}

extension Replica {
    /// Goes on with changes of membership. Once a turn, before the engine's.
    func driveMembership(now: Instant) {
        guard membership.current != nil || !membership.queue.isEmpty || !administration.requests.isEmpty else { return }
        settleChange(now: now)
        driveAdministration(now: now)
        guard raft.isLeader else { return returnChanges(now: now) }
        while membership.current == nil, !membership.queue.isEmpty {
            membership.current = membership.queue.removeFirst()
            // Its time may be up already.
            settleChange(now: now)
            advanceChange(now: now)
        }
        advanceChange(now: now)
    }

    /// The time at which `driveMembership` is due without another input; in the past if it is due already.
    var membershipDeadline: Instant {
        var due = administrationDeadline
        if let change = membership.current {
            due = min(
                due, change.isReadyToAdvance(in: raft) ? change.copyCheck?.nextQuestion ?? .zero : change.deadline)
            if case .pausing(let until) = change.step { due = min(due, until) }
        } else if !membership.queue.isEmpty {
            due = .zero
        }
        return due
    }

    // MARK: The queue

    func handleAdminRequest(_ request: AdminRequest, header: PeerHeader, token: UInt64, now: Instant) {
        let source = MembershipChange.Source.peer(header: header, token: token)
        // The sender of a request from an earlier term may have got another leader's answer since.
        guard raft.isLeader, header.term == raft.currentTerm else {
            return refuse(source, .notLeader, "\(identity.nodeID) is not the leader", now: now)
        }
        if administration.pauses.covers(now) { return answer(source, .refused(.stalled(identity.nodeID)), now: now) }
        guard membership.queue.count < Membership.maximumQueue else {
            return refuse(
                source, .unavailable, "\(membership.queue.count) membership changes are already pending; retry later",
                now: now)
        }
        membership.queue.append(
            MembershipChange(
                source: source, request: request.numbered(in: raft.configuration),
                deadline: now.advanced(
                    byMilliseconds: PendingAdminRequests.timeoutMilliseconds
                        - PendingAdminRequests.answerMarginMilliseconds)))
    }

    /// A node that no longer leads gives its changes back: the next leader is asked, and finds out which are done.
    private func returnChanges(now: Instant) {
        guard membership.current != nil || !membership.queue.isEmpty else { return }
        var changes = membership.queue.takeAll()
        if let current = membership.current {
            // For a transfer the loss of leadership may be its success.
            if case .transferring = current.step {
            } else {
                membership.current = nil
                changes.insert(current, at: 0)
            }
        }
        for change in changes {
            refuse(change.source, .notLeader, "\(identity.nodeID) is no longer the leader", now: now)
        }
    }

    /// Drops changes. After the default response, a sender that still waits for an equal one sends that again.
    func cancelChanges(
        with refusal: AdminRefusal = AdminRefusal(code: .notLeader, message: "the request was withdrawn"),
        now: Instant, where isWithdrawn: (MembershipChange) -> Bool
    ) {
        for change in membership.queue.takeAll() {
            if isWithdrawn(change) {
                answer(change.source, .refused(refusal), now: now)
            } else {
                membership.queue.append(change)
            }
        }
        guard let change = membership.current, isWithdrawn(change) else { return }
        if case .transferring = change.step { raft.step(.cancelChange, now: now) }
        endChange(.refused(refusal), now: now)
    }

    private func answer(_ source: MembershipChange.Source, _ answer: AdminResponse, now: Instant) {
        switch source {
        case .own(let id):
            if let place = administration.place(ofID: id) { settleAdminRequest(at: place, answer, retryAt: now) }
        case .peer(let header, let token): reply(.administer(answer), to: header, token: token)
        case .healer: if let report = membership.healer.finish(answer, now: now) { effects.append(.report(report)) }
        }
    }

    private func refuse(
        _ source: MembershipChange.Source, _ code: AdminRefusal.Code, _ message: String, now: Instant
    ) {
        answer(source, .refused(AdminRefusal(code: code, message: message)), now: now)
    }

    /// Ends the change under way.
    func endChange(_ response: AdminResponse, now: Instant) {
        guard let change = membership.current else { return }
        membership.current = nil
        // The engine would go on, and change the voters after the answer.
        if change.step == .proving { raft.step(.cancelChange, now: now) }
        answer(change.source, response, now: now)
    }

    func refuseChange(_ code: AdminRefusal.Code, _ message: String, now: Instant) {
        endChange(.refused(AdminRefusal(code: code, message: message)), now: now)
    }

    // MARK: One change

    private func advanceChange(now: Instant) {
        guard let change = membership.current else { return }
        switch (change.step, change.request) {
        // Without a cluster ID in the question, a node with a cluster of its own would pass for an empty one.
        case (.waiting, .join(let nodeID, let address, let asLearner)):
            if raft.isFormed { dial(nodeID, at: address, asLearner: asLearner) }
        case (.pausing(let until), .join(_, let address, _)): if now >= until { dial(address) }
        case (.pausing(let until), .leave): if now >= until { membership.current?.step = .waiting }
        case (.waiting, .leave(let name, _, _)): if raft.canReconfigure { remove(name, now: now) }
        case (.waiting, .replace(let name, let instance, _)):
            if raft.canReconfigure { beginReplacement(of: name, instance, now: now) }
        case (.dialled(let responder), .replace(let name, _, _)):
            if case .healer = change.source, !confirmsEmptyDisk(responder, of: name, now: now) {
                return refuseChange(.unavailable, "the empty disk has stopped responding", now: now)
            }
            if raft.canReconfigure { remove(name, keepsPlace: true, now: now) }
        case (.waiting, .transfer(let name)): if raft.transferTarget == nil { transfer(to: name, now: now) }
        case (.dialled(let identity?), .join(_, let address, let asLearner)):
            switch admissibility(of: identity, at: address, now: now) {
            case .admitted:
                if raft.canReconfigure { add(identity, at: address, asLearner: asLearner, now: now) }
            case .refused(let trouble): refuseChange(.conflict, "\(trouble)", now: now)
            case .pending: membership.current?.step = .checking(identity)
            }
        default: break
        }
    }

    /// Answers for the change under way if its outcome is known, or its time is up. Also after the engine's turn, since a leader that has
    /// removed itself does not lead afterwards.
    func settleChange(now: Instant) {
        guard let change = membership.current else { return }
        switch change.step {
        case .committing(let position):
            if raft.commitIndex >= position.index, raft.log.term(at: position.index) == position.term {
                return endChange(.done, now: now)
            }
        case .transferring(let target, let term):
            settleTransfer(to: target, in: term, now: now)
        case .waiting, .dialling, .pausing, .dialled, .checking, .proving: break
        }
        if membership.current != nil, now >= change.deadline { expireChange(change, now: now) }
    }

    private func expireChange(_ change: MembershipChange, now: Instant) {
        switch change.step {
        case .committing, .transferring:
            refuseChange(
                .timeout, "the outcome is unknown: \(unavailability(now: now)). Retry later",
                now: now)
        case .waiting where raft.canReconfigure && change.copyCheck == nil:
            refuseChange(.unavailable, "the request has timed out in the leader's queue; retry", now: now)
        case .dialling, .pausing:
            guard let delay = change.enrollment?.delay else { fallthrough }
            refuseChange(.unavailable, delay, now: now)
        case .waiting, .dialled, .checking, .proving:
            refuseChange(.unavailable, "the members cannot be changed now: \(unavailability(now: now))", now: now)
        }
    }

    /// Hands the next configuration to the engine, which may demand a proof first.
    func reconfigure(to next: Configuration, now: Instant) {
        if next.members.count > 1 { discovery.noteData() }
        raft.step(.reconfigure(next), now: now)
        membership.current?.step = raft.isProvingQuorum ? .proving : .committing(raft.log.lastPosition)
    }

    /// Takes the engine's result for a change of the voters, which may be one that the engine has begun itself.
    func settleReconfiguration(_ result: Reconfiguration?, now: Instant) {
        if case .unproven(let silent) = result, membership.current?.step != .proving {
            report(
                .warning, "postponing promotion: \(silent.map(\.name).joined(separator: ", ")) did not respond in time")
        }
        guard let change = membership.current, change.step == .proving else { return }
        switch result {
        case .appended(let position): membership.current?.step = .committing(position)
        case .unproven(let silent): refuseChange(.conflict, change.request.lackOfMajority(silent: silent), now: now)
        // A transfer has cancelled it: it is tried again when the engine is free.
        case nil: if !raft.isProvingQuorum { membership.current?.step = .waiting }
        }
    }
}

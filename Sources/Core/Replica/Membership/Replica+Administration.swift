import Bytes
import Members
import PeerProtocol
import Raft
import StateMachine

// The requests of operators at the node that has received them (docs/internals/membership.md#administrative-requests).
extension Replica {
    func administer(_ request: AdminRequest, id: UInt64, arrival: Instant, now: Instant) {
        if discovery.standing == .checking, !isStopping {
            return heldRequests.append(.administer(request, id: id, arrival: arrival))
        }
        if administration.pauses.covers(arrival) {
            return effects.append(.administered(.refused(.stalled(identity.nodeID)), to: id))
        }
        // This turn may have brought the news of a later member with the same name.
        let known = recordedConfiguration
        let members = request.leaver.flatMap(known.member(calledBy:)) == nil ? raft.configuration : known
        let request = request.resolved(in: members)
        if let refusal = refusal(of: request) {
            return effects.append(.administered(.refused(refusal), to: id))
        }
        administration.requests.append(
            PendingAdminRequest(
                id: id, request, begin: now.advanced(byMilliseconds: settings.requestTimeoutMilliseconds),
                end: now.advanced(byMilliseconds: PendingAdminRequests.timeoutMilliseconds),
                removesMember: request.takesOut(of: members)))
    }

    func abandonAdminRequest(_ id: UInt64, now: Instant) {
        if discovery.standing == .checking, !isStopping { return heldRequests.append(.adminDisconnected(id: id)) }
        if let place = administration.place(ofID: id) { fail(administration.requests[place], .disconnected, now: now) }
    }

    /// Ends the operators' requests that have waited through a stall. One that a leader has begun keeps its outcome.
    func resumeAdministration(now: Instant) {
        administration.noteResumption(now: now)
        for request in administration.requests where request.state != .queued { withdraw(request, now: now) }
        if case .transferring? = membership.current?.step { raft.step(.cancelChange, now: now) }
        cancelChanges(with: .stalled(identity.nodeID), now: now, where: \.isRevocable)
    }

    /// The reason why this node does not pass a request on; `nil` if it does.
    private func refusal(of request: AdminRequest) -> AdminRefusal? {
        if isStopping {
            return AdminRefusal(
                code: .unavailable, message: "node \(identity.nodeID) is shutting down; use another node")
        }
        if !discovery.acceptsAdministration, let reason = discovery.advice(discoveryView) {
            return AdminRefusal(code: .unavailable, message: reason)
        }
        if let flaw = request.flaw { return AdminRefusal(code: .invalid, message: flaw) }
        guard administration.requests.count < PendingAdminRequests.maximumRequests else {
            return AdminRefusal(
                code: .unavailable,
                message:
                    "\(administration.requests.count) membership changes are already pending on this node; retry later")
        }
        return nil
    }

    /// Passes requests on, also after a failure, and ends those whose time is up.
    func driveAdministration(now: Instant) {
        for request in administration.requests where now >= request.deadline { expire(request, now: now) }
        for request in administration.requests where isKnownToBeDone(request) { finishAdminRequest(request.id, .done) }
        for request in administration.requests {
            switch request.state {
            case .queued: break
            case .asked(_, let asked):
                // There is another leader now: it is asked, whatever came of the first question.
                if let leader = raft.leader?.instance, leader != asked { route(request, now: now) }
            case .waiting(let until): if until <= now { route(request, now: now) }
            }
        }
    }

    private func route(_ previous: PendingAdminRequest, now: Instant) {
        guard !previous.hasStalled else { return fail(previous, .stalled(identity.nodeID), now: now) }
        var pending = previous
        pending.request = pending.request.numbered(in: raft.configuration)
        if let mismatch = pending.request.mismatch(in: raft.configuration, isCurrent: false) {
            return fail(previous, mismatch, now: now)
        }
        withdraw(previous, now: now)
        if raft.isLeader {
            pending.beginAttempt(.queued)
            membership.queue.append(
                MembershipChange(source: .own(id: pending.id), request: pending.request, deadline: pending.end))
        } else if let leader = raft.leader?.instance, let address = address(of: leader) {
            let number = administration.takeNumber()
            pending.beginAttempt(.asked(number: number, leader: leader))
            send(.administer(pending.request), to: leader, at: address, .administer(number))
        } else {
            pending.wait(until: now)
        }
        if let place = administration.place(ofID: pending.id) { administration.requests[place] = pending }
    }

    /// Tells the leader that has the request not to begin it. A leader that hangs reads both in one turn.
    private func withdraw(_ pending: PendingAdminRequest, now: Instant) {
        switch pending.state {
        case .waiting: break
        case .queued: cancelChanges(now: now) { if case .own(pending.id) = $0.source { true } else { false } }
        case .asked(_, let leader):
            guard let address = address(of: leader) else { return }
            send(.withdraw(pending.request), to: leader, at: address, .reminder)
        }
    }

    /// True if this node's own log shows that a request is done, whichever leader has done it: the disk is gone, or this node itself. It may be
    /// behind, and not know yet that another member was let in again since.
    private func isKnownToBeDone(_ request: PendingAdminRequest) -> Bool {
        guard request.removesMember, request.state != .queued else { return false }
        return switch request.request {
        case .leave(let name, _, _): name == identity.nodeID && admission.isRemoved
        // It may have meant a disk that was replaced long ago: only a repeated request is done by that.
        case .replace: request.tries > 1 && !request.request.takesOut(of: raft.committedConfiguration.configuration)
        case .join, .transfer: false
        }
    }

    // MARK: Answers

    func receiveAdminAnswer(_ answer: AdminResponse, id number: UInt64, now: Instant) {
        guard let place = administration.place(of: number) else { return }
        settleAdminRequest(at: place, answer, retryAt: now.advanced(byMilliseconds: settings.retryDelayMilliseconds))
    }

    func adminSendFailed(_ number: UInt64, _ failure: SendFailure, now: Instant) {
        guard let place = administration.place(of: number) else { return }
        let wasUnsent = if case .lost = failure { false } else { true }
        administration.requests[place].wait(
            until: now.advanced(byMilliseconds: settings.retryDelayMilliseconds), wasUnsent: wasUnsent)
    }

    /// Takes a leader's answer, which may be this node's own.
    func settleAdminRequest(at place: Int, _ answer: AdminResponse, retryAt time: Instant) {
        guard let result = administration.requests[place].result(after: answer) else {
            return administration.requests[place].wait(until: time)
        }
        finishAdminRequest(administration.requests[place].id, result)
    }

    private func finishAdminRequest(_ id: UInt64, _ answer: AdminResponse) {
        guard let place = administration.place(ofID: id) else { return }
        administration.requests.remove(at: place)
        effects.append(.administered(answer, to: id))
    }

    /// Ends a request that no leader has answered.
    private func fail(_ request: PendingAdminRequest, _ refusal: AdminRefusal, now: Instant) {
        finishAdminRequest(request.id, request.failure(refusal))
        withdraw(request, now: now)
    }

    // MARK: Time

    private func expire(_ request: PendingAdminRequest, now: Instant) {
        // The leader's queue has the same deadline, and knows the reason better.
        guard request.state != .queued else { return }
        var reason = unavailability(now: now)
        if case .asked(_, let asked) = request.state, let leader = raft.leader, leader.instance == asked {
            reason = "the leader \(leader) has not responded to the request"
        }
        fail(request, AdminRefusal(code: .unavailable, message: reason), now: now)
    }

    /// Ends all requests, since this node is about to end.
    func endAdministration(now: Instant) {
        let message = "node \(identity.nodeID) is shutting down; use another node"
        for request in administration.requests {
            fail(request, AdminRefusal(code: .unavailable, message: message), now: now)
        }
    }

    var administrationDeadline: Instant {
        guard !administration.requests.isEmpty else { return .never }
        let canRoute = raft.isLeader || raft.leader.map { raft.configuration.member(of: $0.instance) != nil } ?? false
        return administration.requests.reduce(.never) { earliest, request in
            guard request.state != .queued else { return earliest }
            var due = request.deadline
            if canRoute, case .waiting(let until) = request.state { due = min(due, until) }
            return min(earliest, due)
        }
    }
}

import Links
public import PeerProtocol
public import Raft

// The requests of operators at the node that has received them, which need not be the leader.
extension MembershipCoordinator {
    /// - Parameters:
    ///   - arrival: the time at which the request reached this machine.
    ///   - known: the members before this turn, which may have brought a later member with the same name.
    public func accept(_ request: AdminRequest, id: UInt64, arrival: Instant, known: Configuration, _ view: View) {
        if pauses.covers(arrival) { return outputs.append(.respond(.refused(.stalled(view.identity.nodeID)), to: id)) }
        let members = request.leaver.flatMap(known.member(calledBy:)) == nil ? view.members : known
        let request = request.resolved(in: members)
        if let refusal = refusal(of: request, view) { return outputs.append(.respond(.refused(refusal), to: id)) }
        requests.append(
            PendingAdminRequest(
                id: id, request, begin: view.now.advanced(byMilliseconds: settings.requestTimeoutMilliseconds),
                end: view.now.advanced(byMilliseconds: Self.timeoutMilliseconds),
                removesMember: request.takesOut(of: members)))
    }

    /// Ends a request whose operator has disconnected.
    public func abandonRequest(_ id: UInt64, _ view: View) {
        if let index = index(ofRequest: id) { fail(requests[index], .disconnected, view) }
    }

    /// Ends the requests that have waited through a stall of this process. One that a leader has begun keeps its outcome.
    public func resume(_ view: View) {
        pauses.noteResumption(now: view.now)
        for index in requests.indices { requests[index].hasStalled = true }
        for request in requests where request.state != .queued { withdraw(request, view) }
        if current?.isTransferring == true { outputs.append(.cancelChange) }
        cancelChanges(with: .stalled(view.identity.nodeID), view, where: \.isRevocable)
    }

    /// Ends all requests, because this node is shutting down.
    public func endRequests(_ view: View) {
        for request in requests { fail(request, .shuttingDown(view.identity.nodeID), view) }
    }

    /// The reason why this node does not accept a request; `nil` if it does.
    private func refusal(of request: AdminRequest, _ view: View) -> AdminRefusal? {
        if view.node.isStopping { return .shuttingDown(view.identity.nodeID) }
        if !discovery.acceptsAdministration, let reason = discovery.advice(view.node) {
            return AdminRefusal(code: .unavailable, message: reason)
        }
        if let flaw = request.flaw { return AdminRefusal(code: .invalid, message: flaw) }
        guard requests.count >= Self.maximumPending else { return nil }
        return AdminRefusal(
            code: .unavailable,
            message: "\(requests.count) membership changes are already pending on this node; retry later")
    }

    // MARK: Routing

    /// Passes requests to the leader, also after a failure, and ends those that have timed out.
    public func routeRequests(_ view: View) {
        for request in requests where view.now >= request.deadline { expire(request, view) }
        for request in requests where isKnownToBeDone(request, view) { finishRequest(request.id, .done) }
        for request in requests {
            switch request.state {
            case .queued: break
            case .asked(_, let asked):
                // A new leader is asked regardless of the result of the earlier attempt.
                if let leader = view.raft.leader?.instance, leader != asked { route(request, view) }
            case .waiting(let until): if until <= view.now { route(request, view) }
            }
        }
    }

    private func route(_ previous: PendingAdminRequest, _ view: View) {
        guard !previous.hasStalled else { return fail(previous, .stalled(view.identity.nodeID), view) }
        var pending = previous
        pending.request = pending.request.numbered(in: view.members)
        if let mismatch = pending.request.mismatch(in: view.members, isCurrent: false) {
            return fail(previous, mismatch, view)
        }
        withdraw(previous, view)
        if view.raft.isLeader {
            pending.beginAttempt(.queued)
            queue.append(
                MembershipChange(source: .own(id: pending.id), request: pending.request, deadline: pending.end))
        } else if let leader = view.raft.leader?.instance, let address = view.address(of: leader) {
            lastForward += 1
            pending.beginAttempt(.asked(number: lastForward, leader: leader))
            outputs.append(.send(.administer(pending.request), to: leader, at: address, .forward(lastForward)))
        } else {
            pending.wait(until: view.now)
        }
        if let index = index(ofRequest: pending.id) { requests[index] = pending }
    }

    /// Tells the leader that has the request not to begin it. A leader that has stalled reads both in one turn.
    private func withdraw(_ pending: PendingAdminRequest, _ view: View) {
        switch pending.state {
        case .waiting: break
        case .queued: cancelChanges(view) { if case .own(pending.id) = $0.source { true } else { false } }
        case .asked(_, let leader):
            guard let address = view.address(of: leader) else { return }
            outputs.append(.send(.withdraw(pending.request), to: leader, at: address, nil))
        }
    }

    /// True if this node's own log shows that the disk, or this node itself, was removed. The log proves nothing about
    /// the leave of another member: it may be behind, and the member may have joined again.
    private func isKnownToBeDone(_ request: PendingAdminRequest, _ view: View) -> Bool {
        guard request.removesMember, request.state != .queued else { return false }
        return switch request.request {
        case .leave(let name, _, _): name == view.identity.nodeID && view.isRemoved
        // A first attempt may mean a disk that was replaced long ago, which the leader rejects.
        case .replace:
            request.tries > 1 && !request.request.takesOut(of: view.raft.committedConfiguration.configuration)
        case .join, .transfer: false
        }
    }

    func requestDeadline(_ raft: borrowing Raft) -> Instant {
        let leader = raft.leader?.instance
        let canRoute = raft.isLeader || leader.map(raft.configuration.isMember) ?? false
        return requests.reduce(.never) { earliest, request in
            guard request.state != .queued else { return earliest }
            if canRoute, case .waiting(let until) = request.state { return min(earliest, request.deadline, until) }
            return min(earliest, request.deadline)
        }
    }

    // MARK: Results

    func forwardAnswered(_ number: UInt64, _ response: AdminResponse, _ view: View) {
        guard let index = index(ofForward: number) else { return }
        settleRequest(at: index, response, retryAt: view.now.advanced(byMilliseconds: settings.retryDelayMilliseconds))
    }

    func forwardFailed(_ number: UInt64, _ failure: SendFailure, _ view: View) {
        guard let index = index(ofForward: number) else { return }
        let wasUnsent = if case .lost = failure { false } else { true }
        requests[index].wait(
            until: view.now.advanced(byMilliseconds: settings.retryDelayMilliseconds), wasUnsent: wasUnsent)
    }

    /// Takes a leader's response, which may be this node's own.
    func settleRequest(at index: Int, _ response: AdminResponse, retryAt time: Instant) {
        guard let result = requests[index].result(after: response) else { return requests[index].wait(until: time) }
        finishRequest(requests[index].id, result)
    }

    private func finishRequest(_ id: UInt64, _ response: AdminResponse) {
        guard let index = index(ofRequest: id) else { return }
        requests.remove(at: index)
        outputs.append(.respond(response, to: id))
    }

    /// Ends a request to which no leader has responded.
    private func fail(_ request: PendingAdminRequest, _ refusal: AdminRefusal, _ view: View) {
        finishRequest(request.id, request.failure(refusal))
        withdraw(request, view)
    }

    private func expire(_ request: PendingAdminRequest, _ view: View) {
        // The leader's queue has the same deadline, and gives a more precise reason.
        guard request.state != .queued else { return }
        var reason = view.unavailability()
        if case .asked(_, let asked) = request.state, let leader = view.raft.leader, leader.instance == asked {
            reason = "the leader \(leader) has not responded to the request"
        }
        fail(request, AdminRefusal(code: .unavailable, message: reason), view)
    }

    func index(ofRequest id: UInt64) -> Int? { requests.firstIndex { $0.id == id } }

    private func index(ofForward number: UInt64) -> Int? {
        requests.firstIndex { if case .asked(number, _) = $0.state { true } else { false } }
    }
}

extension AdminRefusal {
    /// The rejection of a request that may have waited through a stall of this node.
    public static func stalled(_ nodeID: String) -> AdminRefusal {
        AdminRefusal(
            code: .unavailable,
            message: "node \(nodeID) has just resumed from a stall, so the request may be outdated; send it again")
    }

    /// The rejection of a request whose client has closed at least its sending side.
    public static var disconnected: AdminRefusal {
        AdminRefusal(
            code: .unavailable,
            message: "the client has closed its side of the connection; keep it open until the response arrives")
    }

    fileprivate static func shuttingDown(_ nodeID: String) -> AdminRefusal {
        AdminRefusal(code: .unavailable, message: "node \(nodeID) is shutting down; use another node")
    }
}

import Diagnostics
public import PeerProtocol
public import Raft

// The leader's queue of changes, and the steps that all kinds of change share.
extension MembershipCoordinator {
    /// Queues a request that another node has forwarded.
    public func enqueue(_ request: AdminRequest, from header: PeerHeader, token: UInt64, _ view: View) {
        let source = MembershipChange.Source.peer(header: header, token: token)
        // The sender of a request from an earlier term may have got another leader's response since.
        guard view.raft.isLeader, header.term == view.raft.currentTerm else {
            return refuse(source, .notLeader, "\(view.identity.nodeID) is not the leader", view)
        }
        if pauses.covers(view.now) { return respond(to: source, .refused(.stalled(view.identity.nodeID)), view) }
        guard queue.count < Self.maximumPending else {
            return refuse(
                source, .unavailable, "\(queue.count) membership changes are already pending; retry later", view)
        }
        let deadline = view.now.advanced(byMilliseconds: Self.timeoutMilliseconds - Self.responseMarginMilliseconds)
        queue.append(MembershipChange(source: source, request: request.numbered(in: view.members), deadline: deadline))
    }

    /// Drops the changes for a request that the node which forwarded it no longer waits for.
    public func withdraw(_ request: AdminRequest, forwardedBy sender: Identity, _ view: View) {
        cancelChanges(view) { $0.isForwarded(request, by: sender) }
    }

    /// Makes the first queued change the current one.
    /// - Returns: false if a change is running, or the queue is empty.
    public func beginNextChange() -> Bool {
        guard current == nil, !queue.isEmpty else { return false }
        current = queue.removeFirst()
        return true
    }

    /// Rejects the changes of a node that no longer leads. Their senders ask the next leader, which finds out which
    /// are done. A transfer continues, since the loss of leadership may be its success.
    public func returnChanges(_ view: View) {
        var changes = exchange(&queue, with: [])
        if let change = current, !change.isTransferring {
            current = nil
            changes.insert(change, at: 0)
        }
        for change in changes {
            refuse(change.source, .notLeader, "\(view.identity.nodeID) is no longer the leader", view)
        }
    }

    /// Drops changes. After the default response, a sender that still waits for an equal one sends that again.
    func cancelChanges(
        with refusal: AdminRefusal = AdminRefusal(code: .notLeader, message: "the request was withdrawn"),
        _ view: View, where isWithdrawn: (MembershipChange) -> Bool
    ) {
        for change in queue where isWithdrawn(change) { respond(to: change.source, .refused(refusal), view) }
        queue.removeAll(where: isWithdrawn)
        guard let change = current, isWithdrawn(change) else { return }
        if change.isTransferring { outputs.append(.cancelChange) }
        endChange(.refused(refusal), view)
    }

    private func respond(to source: MembershipChange.Source, _ response: AdminResponse, _ view: View) {
        switch source {
        case .own(let id): if let index = index(ofRequest: id) { settleRequest(at: index, response, retryAt: view.now) }
        case .peer(let header, let token): outputs.append(.reply(response, to: header, token: token))
        case .healer: if let report = healer.finish(response, now: view.now) { outputs.append(.report(report)) }
        }
    }

    private func refuse(_ source: MembershipChange.Source, _ code: AdminRefusal.Code, _ message: String, _ view: View) {
        respond(to: source, .refused(AdminRefusal(code: code, message: message)), view)
    }

    // MARK: The current change

    /// Takes the next step of the current change, if it can be taken now.
    public func advanceChange(_ view: View) {
        guard let change = current else { return }
        let isFree = view.raft.canReconfigure
        switch (change.step, change.request) {
        // Without a cluster ID in the hello, a node with a cluster of its own would pass for an empty one.
        case (.waiting, .join(let nodeID, let address, let asLearner)):
            if view.raft.isFormed { beginJoin(of: nodeID, at: address, asLearner: asLearner, view) }
        case (.pausing(let until), .join(_, let address, _)): if view.now >= until { dial(address) }
        case (.dialled(let identity?), .join(_, let address, let asLearner)):
            switch releaseVerdict(on: identity, at: address, view) {
            case .admitted: if isFree { add(identity, at: address, asLearner: asLearner, view) }
            case .refused(let trouble): refuseChange(.conflict, "\(trouble)", view)
            case .pending: current?.step = .checking(identity)
            }
        case (.waiting, .leave(let name, _, _)): if isFree { remove(name, view) }
        case (.pausing(let until), .leave): if view.now >= until { current?.step = .waiting }
        case (.waiting, .replace(let name, let instance, _)): if isFree { beginReplacement(of: name, instance, view) }
        case (.dialled(let responder), .replace(let name, _, _)):
            if case .healer = change.source, !confirmsEmptyDisk(responder, of: name, view) {
                return refuseChange(.unavailable, "the empty disk has stopped responding", view)
            }
            if isFree { remove(name, keepsSlot: true, view) }
        case (.waiting, .transfer(let name)): if view.raft.transferTarget == nil { beginTransfer(to: name, view) }
        default: break
        }
    }

    /// Ends the current change if its outcome is known, or if it has timed out.
    public func settleChange(_ view: View) {
        guard let change = current else { return }
        switch change.step {
        case .committing(let position):
            if view.raft.commitIndex >= position.index, view.raft.log.term(at: position.index) == position.term {
                return endChange(.done, view)
            }
        case .transferring(let target, let term): settleTransfer(to: target, in: term, view)
        case .waiting, .dialling, .pausing, .dialled, .checking, .proving: break
        }
        if current != nil, view.now >= change.deadline { expire(change, view) }
    }

    private func expire(_ change: MembershipChange, _ view: View) {
        switch change.step {
        case .committing, .transferring:
            refuseChange(.timeout, "the outcome is unknown: \(view.unavailability()). Retry later", view)
        case .waiting where view.raft.canReconfigure && change.copyCheck == nil:
            refuseChange(.unavailable, "the request has timed out in the leader's queue; retry", view)
        case .dialling, .pausing:
            guard let delay = change.enrollment?.delay else { fallthrough }
            refuseChange(.unavailable, delay, view)
        case .waiting, .dialled, .checking, .proving:
            refuseChange(.unavailable, "the members cannot be changed now: \(view.unavailability())", view)
        }
    }

    func endChange(_ response: AdminResponse, _ view: View) {
        guard let change = current.take() else { return }
        // Otherwise the engine would change the voters after the response.
        if change.step == .proving { outputs.append(.cancelChange) }
        respond(to: change.source, response, view)
    }

    func refuseChange(_ code: AdminRefusal.Code, _ message: String, _ view: View) {
        endChange(.refused(AdminRefusal(code: code, message: message)), view)
    }

    /// Ends the current change, because one of its outputs could not be executed.
    public func abortChange(reason: String, _ view: View) { refuseChange(.unavailable, reason, view) }

    // MARK: Reconfiguration

    func reconfigure(to next: Configuration) {
        if next.members.count > 1 { discovery.noteData() }
        outputs.append(.reconfigure(next))
    }

    /// The engine has either appended the new configuration, or begun to check that its voters are alive.
    public func reconfigurationBegan(_ view: View) {
        current?.step = view.raft.isProvingQuorum ? .proving : .committing(view.raft.log.lastPosition)
    }

    /// Takes the engine's result for a change of the voters, which may be a promotion that the engine began itself.
    public func settleReconfiguration(_ result: Reconfiguration?, _ view: View) {
        if case .unproven(let silent) = result, current?.step != .proving {
            report(
                .warning, "postponing promotion: \(silent.map(\.name).joined(separator: ", ")) did not respond in time")
        }
        guard let change = current, change.step == .proving else { return }
        switch result {
        case .appended(let position): current?.step = .committing(position)
        case .unproven(let silent): refuseChange(.conflict, change.request.lackOfMajority(silent: silent), view)
        // A transfer has cancelled the check. It is repeated when the engine is free.
        case nil: if !view.raft.isProvingQuorum { current?.step = .waiting }
        }
    }
}

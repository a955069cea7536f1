import Raft
import StateMachine

// The changes of membership that a leader carries out for operators, each by one entry of the log.

extension Replica {
    // MARK: Join

    /// Asks the node at the address for its identity: a new member must be reached there, and be the one that was meant.
    func dial(_ nodeID: String, at address: String) {
        if nodeID == identity.nodeID, raft.configuration.member(of: identity.instance)?.address == address {
            membership.current?.step = .dialled(identity)
            return
        }
        dial(address)
    }

    func dial(_ address: String) {
        let number = membership.takeDial()
        membership.current?.step = .dialling(number)
        send(discovery.hello(to: address), .dial(number))
    }

    func dialAnswered(_ number: UInt64, _ response: PeerResponse, now: Instant) {
        guard let change = membership.current, change.step == .dialling(number) else { return }
        if case .join(let nodeID, let address, let asLearner) = change.request,
            needsInvitation(response, nodeID: nodeID)
        {
            return invite(response.header, at: address, asLearner: asLearner, now: now)
        }
        let flaw: String? =
            switch change.request {
            case .join(let nodeID, let address, _): flaw(of: response, at: address, expecting: nodeID)
            case .replace(let name, let instance, _): objection(toReplacing: name, instance, as: response)
            case .leave, .transfer: nil
            }
        if let flaw { return refuseChange(.conflict, flaw, now: now) }
        releaseChecks.forget(response.header.sender.instance)
        membership.current?.step = .dialled(response.header.sender)
    }

    /// The reason why the node that answered cannot become the member `nodeID`; `nil` if it can.
    private func flaw(of response: PeerResponse, at address: String, expecting nodeID: String) -> String? {
        let sender = response.header.sender
        let cluster = response.header.clusterID
        guard sender.nodeID == nodeID else {
            return """
                the node at \(address) has the ID \(sender), not \(nodeID). Join it under its own ID, or give the \
                address of \(nodeID)
                """
        }
        let isVacant = raft.configuration.member(named: nodeID).map { raft.configuration.isVacant($0.number) } ?? false
        guard cluster == .none || cluster == raft.clusterID && !isVacant else {
            return """
                \(nodeID) at \(address) \
                \(isVacant ? "has the disk that was replaced" : "belongs to another cluster, \(cluster)"). Only an \
                empty node can join: stop it, move its data directory away, and start it with --join
                """
        }
        guard case .hello = response.body else {
            return "\(nodeID) at \(address) did not identify itself. Check that it runs this version"
        }
        return nil
    }

    func dialFailed(_ number: UInt64, _ failure: SendFailure, now: Instant) {
        guard let change = membership.current, change.step == .dialling(number) else { return }
        guard case .join(let nodeID, let address, _) = change.request else {
            membership.current?.step = .dialled(nil)
            return
        }
        guard change.invitation == nil else { return dialLater(now: now) }
        // For a node that is a member at that address already there is nothing to change.
        if let member = raft.configuration.member(named: nodeID), member.address == address,
            let instance = member.instance
        {
            membership.current?.step = .dialled(Identity(nodeID: nodeID, instance: instance))
            return
        }
        refuseChange(
            .unavailable,
            """
            \(nodeID) does not respond at \(address): \(failure.reason). Start it, or fix the address: it \
            needs the node's --cluster-port
            """, now: now)
    }

    func add(_ identity: Identity, at address: String, asLearner: Bool, now: Instant) {
        do throws(MembershipError) {
            let next = try raft.configuration.adding(
                nodeID: identity.nodeID, address: address, instance: identity.instance, asLearner: asLearner)
            guard let next else { return endChange(.done, now: now) }
            report(.info, "adding \(identity) at \(address) as a member, at index \(raft.log.lastIndex + 1)")
            reconfigure(to: next, now: now)
        } catch {
            refuseChange(.conflict, error.description, now: now)
        }
    }

    // MARK: Leave

    /// - Parameter keepsPlace: true if an empty node of the same id is to take the place
    func remove(_ name: String, keepsPlace: Bool = false, now: Instant) {
        do throws(MembershipError) {
            let old = raft.configuration
            let next = try keepsPlace ? old.vacating(nodeID: name) : old.removing(nodeID: name)
            guard areCopiesSafe(without: name, in: next, now: now) else { return }
            report(
                .info,
                """
                removing \(keepsPlace ? "the lost disk of " : "")\(name) once the remaining members confirm that they \
                are a majority
                """)
            reconfigure(to: next, now: now)
        } catch .notFound {
            refuseUnknown(name, now: now)
        } catch {
            refuseChange(.conflict, error.description, now: now)
        }
    }

    func refuseUnknown(_ name: String, now: Instant) {
        let names = raft.configuration.members.map(\.name).joined(separator: ", ")
        refuseChange(.notFound, "there is no member \(name); the members are \(names)", now: now)
    }

    /// The message for a change that would leave no majority.
    func lackOfMajority(without request: AdminRequest, _ silent: [Member]) -> String {
        """
        without \(request.leaver ?? "it") no majority would be left: \(silent.map(\.name).joined(separator: ", ")) \
        did not respond in time. Restart or remove them first
        """
    }

    // MARK: Replace

    // A member whose disk is lost: one entry removes the disk and keeps the place for an empty node of the same id. That node starts with the
    // command it always had, and is bound at first contact. The promises of the lost disk count no more, so it must not answer any more.

    /// Asks at the member's address whether the disk is lost: it is if nobody answers, or another instance does.
    /// - Parameter instance: the disk that the operator meant; `.none` for a place that was empty already
    func beginReplacement(of name: String, _ instance: InstanceID, now: Instant) {
        guard let member = raft.configuration.member(calledBy: name) else { return refuseUnknown(name, now: now) }
        guard let disk = member.instance else { return endChange(.done, now: now) }
        guard disk == instance else {
            return refuseChange(
                .unavailable,
                "the disk of \(name) has already been replaced: if the new one is lost too, retry",
                now: now)
        }
        guard disk != identity.instance else { return refuseChange(.conflict, Replica.isAlive(name), now: now) }
        if let refusal = upgradeRefusal(of: .replace(nodeID: name, instance: instance)) {
            return endChange(.refused(refusal), now: now)
        }
        dial(address(of: member))
    }

    /// The refusal of a request that a member's release does not know; `nil` if all do. The member with the lost disk does not count.
    func upgradeRefusal(of request: AdminRequest) -> AdminRefusal? {
        guard case .replace(_, let lost, _) = request else { return nil }
        let others = raft.configuration.members.compactMap(\.instance).filter { $0 != lost }
        guard let old = others.first(where: { !runs(.withPositions, $0) }) else { return nil }
        let name = raft.configuration.member(of: old)?.name ?? ""
        return AdminRefusal(
            code: .conflict, message: "\(name) runs a release that cannot replace disks: finish the upgrade first")
    }

    /// The reason why the disk is not replaced, if it has answered itself.
    func objection(toReplacing name: String, _ instance: InstanceID, as response: PeerResponse) -> String? {
        response.header.sender.instance == instance ? Replica.isAlive(name) : nil
    }

    private static func isAlive(_ name: String) -> String {
        """
        \(name) is responding, so its disk is not lost. If another node with that name is waiting, give it a unique \
        --node-id. To replace \(name), stop it first; to remove it, run raftctl leave \(name)
        """
    }
}

extension AdminRequest {
    /// The request with the disk that the operator means now: the member may have another when the request is carried out.
    func resolved(in configuration: Configuration) -> AdminRequest {
        guard case .replace(let name, _, _) = self else { return self }
        return .replace(
            nodeID: name, instance: configuration.member(calledBy: name)?.instance ?? .none, losesCopies: losesCopies)
    }

    /// The member that it removes, or whose disk it removes.
    var leaver: String? {
        switch self {
        case .leave(let name, _), .replace(let name, _, _): name
        case .join, .transfer: nil
        }
    }

    /// True if it removes a member, or a disk, of this configuration.
    func takesOut(of configuration: Configuration) -> Bool {
        switch self {
        case .leave(let name, _): configuration.member(calledBy: name) != nil
        case .replace(_, let instance, _): configuration.isMember(instance)
        case .join, .transfer: false
        }
    }
}

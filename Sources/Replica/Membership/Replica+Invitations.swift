import Raft

// The sender's side of an invitation (decision 0040).

/// The progress of a join whose node has to be invited first.
struct InvitationProgress {
    /// The pause before the invited node is dialled again, in milliseconds.
    static let pauseMilliseconds: UInt64 = 50
    /// A restart may lose one response. Releases before 0.6 fail every invitation.
    static let maximumFailures: Int = 4
    /// The least time between two invitations to the node at a member's address, in milliseconds.
    static let reminderMilliseconds: UInt64 = 1_000
    /// The time in which a node that was cut off learns of its removal, in milliseconds: a few rounds of pings.
    static let doubtMilliseconds: UInt64 = 5_000

    var failures: Int = 0
}

extension Replica {
    // MARK: New members

    /// True if the node that has responded to a dial is in a cluster of its own, or may still form one.
    func needsInvitation(_ response: PeerResponse, nodeID: String) -> Bool {
        guard response.header.sender.nodeID == nodeID else { return false }
        if response.body == .refused(.otherCluster) { return true }
        guard case .hello(let hello) = response.body, case .empty = hello.standing else { return false }
        return !hello.peers.isEmpty && raft.configuration.member(named: nodeID) == nil
    }

    /// Invites the node, unless it could not be added afterwards.
    func invite(_ node: PeerHeader, at address: String, asLearner: Bool, now: Instant) {
        do throws(MembershipError) {
            _ = try raft.configuration.adding(
                nodeID: node.sender.nodeID, address: address, instance: node.sender.instance, asLearner: asLearner)
        } catch {
            return refuseChange(.conflict, error.description, now: now)
        }
        let number = membership.takeDial()
        membership.current?.step = .dialling(number)
        if membership.current?.invitation == nil { membership.current?.invitation = InvitationProgress() }
        discovery.noteInvitationSent()
        sendInvitation(to: node, at: address, isMember: false, .invite(number))
    }

    func invitationAnswered(_ number: UInt64, _ response: PeerResponse, now: Instant) {
        if response.body != .invite(.accepted) { discovery.noteInvitationDeclined() }
        guard let change = membership.current, change.step == .dialling(number),
            case .join(let nodeID, let address, _) = change.request
        else { return }
        guard case .invite(.rejected(let reason)) = response.body else { return dialLater(now: now) }
        refuseChange(.conflict, "\(nodeID) at \(address) \(reason)", now: now)
    }

    func invitationFailed(_ number: UInt64, _ failure: SendFailure, now: Instant) {
        if case .notSent = failure { discovery.noteInvitationDeclined() }
        guard let change = membership.current, change.step == .dialling(number),
            case .join(let nodeID, let address, _) = change.request
        else { return }
        membership.current?.invitation?.failures += 1
        guard membership.current?.invitation?.failures == InvitationProgress.maximumFailures else {
            return dialLater(now: now)
        }
        refuseChange(
            .conflict,
            """
            \(nodeID) at \(address) belongs to another cluster or is forming one, and does not respond to an \
            invitation: \(failure.reason). If it runs a release before 0.6, start it empty and with --join
            """, now: now)
    }

    /// Waits for the invited node to restart.
    func dialLater(now: Instant) {
        membership.current?.step = .pausing(until: now.advanced(byMilliseconds: InvitationProgress.pauseMilliseconds))
    }

    // MARK: Members that have lost their disk

    /// Notifies a node that has a member's ID and address, but a cluster of its own.
    func remindIfMember(_ member: Member, _ node: PeerHeader, now: Instant) {
        guard raft.isFormed, !admission.isRemoved, discovery.suspension == nil, node.clusterID != raft.clusterID,
            member.nodeID == node.sender.nodeID
        else { return }
        let number: Member.Number = member.number
        if let last = membership.reminders[number], last.instance == node.sender.instance, now < last.next { return }
        membership.reminders[number] = (
            node.sender.instance, now.advanced(byMilliseconds: InvitationProgress.reminderMilliseconds)
        )
        // A founder that the cluster has never heard from has lost no disk.
        let isMember = member.instance != nil || raft.configuration.isVacant(number)
        let isCertain: Bool = isCertain(of: member, now: now)
        if isCertain { sendInvitation(to: node, at: address(of: member), isMember: isMember, .reminder) }
        guard isMember else { return }
        let claim: SuspensionRequest = .claim(members: raft.configuration.claimedMembers, isCertain: isCertain)
        send(claim, to: node.sender.instance, at: address(of: member))
    }

    /// False if the others may have removed this node without its knowledge, and then that member too.
    private func isCertain(of member: Member, now: Instant) -> Bool {
        let unconfirmed: [Member] = raft.configuration.voters.filter {
            $0.instance != identity.instance && links[$0.instance]?.condition(now: now) == nil
        }
        if raft.isLeader || unconfirmed.count < raft.configuration.quorum { return true }
        // A majority of the disks is lost, and nobody is left who could know better.
        if membership.healer.sightings.areInOneCluster(unconfirmed, otherThan: raft.clusterID, now: now) { return true }
        guard discovery.hasHadLeader, let since = membership.healer.sightings[member.number, now: now]?.since else {
            return false
        }
        return now.milliseconds(since: since) >= InvitationProgress.doubtMilliseconds
    }

    private func sendInvitation(to node: PeerHeader, at address: String, isMember: Bool, _ context: SendContext) {
        let own = raft.configuration.member(of: identity.instance)?.address ?? self.address
        let invitation = Invitation(address: own, recipientTerm: node.term, isMember: isMember)
        let request = PeerRequest(header: raft.header(for: node.sender.instance), body: .invite(invitation))
        // Not on the control channel: an older release closes the connection.
        effects.append(.send(request, to: address, .administration, context))
    }
}

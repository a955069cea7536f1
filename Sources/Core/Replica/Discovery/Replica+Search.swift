import Diagnostics
import Links
import Members
import PeerProtocol
public import Raft

// Members that have moved: this node searches for them, reaches them at their new addresses, and as leader writes these into the
// configuration.

extension Replica {
    /// The address at which the member is reached.
    func address(of member: Member) -> String { addressBook.address(of: member) }

    /// The address at which the member with that instance is reached; `nil` if there is no such member.
    public func address(of instance: InstanceID) -> String? {
        raft.configuration.member(of: instance).map(addressBook.address)
    }

    /// Searches while a member is missing, and as leader records the members that have moved. Once a turn.
    func driveSearch(now: Instant) {
        // Also a node that does not know yet whether the entry with the members is committed.
        guard raft.log.lastIndex > 0 else { return }
        if raft.leader != nil {
            leaderSeen = now
            membership.noteLeader()
        }
        if now >= reported.copiesEnd { reported.copies = nil }
        recordMoves(now: now)
        guard isSomebodyMissing(now: now) || addressBook.hasNews else { return addressBook.rest() }
        for address in addressBook.beginRound(raft.configuration, now: now) {
            send(discovery.hello(to: address), .search(address: address))
        }
    }

    /// True if a leader does not hear a member, or a follower has no leader, for longer than any election timeout.
    private func isSomebodyMissing(now: Instant) -> Bool {
        guard raft.isLeader else {
            // A new member may reach its leader only at an address in `--join` or `--peers`.
            if !freshness.hasCaughtUp, links[raft.leader?.instance]?.health.lastingFailure(now: now) != nil {
                return true
            }
            return now.milliseconds(since: leaderSeen) > settings.raft.electionTimeoutMaxMilliseconds
        }
        return raft.configuration.members.contains { $0.instance != nil && raft.isSilent($0.number, now: now) }
    }

    /// Writes new addresses into the configuration. One entry may hold those of all members, since it changes no majority.
    private func recordMoves(now: Instant) {
        guard addressBook.knowsMoves, raft.isLeader, raft.canReconfigure, !membership.isChanging,
            let next = raft.configuration.movingPastVacancies(addressBook.moves(in: raft.configuration))
        else { return }
        let moved = next.members.filter { $0.address != raft.configuration[$0.number]?.address }
        report(.info, "members have moved: \(moved.map { "\($0.name) to \($0.address)" }.joined(separator: ", "))")
        raft.step(.reconfigure(next), now: now)
    }

    // MARK: What others say

    /// Notes the addresses in another member's hello: its own, and the one at which it reaches this node.
    func noteAddresses(in hello: Hello, from sender: Identity) {
        guard let member = raft.configuration.member(of: sender.instance),
            let own = raft.configuration.member(of: identity.instance)
        else { return }
        if hello.isAddressExplicit, hello.address != address(of: member) {
            addressBook.note(sender.instance, at: hello.address)
        }
        let reached = discovery.explicitAddress ?? hello.recipientAddress
        if reached != address(of: own) { addressBook.note(identity.instance, at: reached) }
    }

    func searchAnswered(_ answer: HelloResponse, _ header: PeerHeader, at address: String, now: Instant) {
        if header.sender.instance == identity.instance, answer.address != discovery.address {
            discover(now: now) { discovery.noteTwin(at: address, $0) }
        }
        let found = AddressBook.Answer(
            address: address, instance: header.sender.instance, advertised: answer.address,
            isExplicit: answer.isAddressExplicit)
        // A member that has no log yet names no cluster.
        let isKnown =
            header.clusterID == raft.clusterID
            || [header.clusterID, raft.clusterID].contains(.none) && raft.configuration.isMember(header.sender.instance)
        endSearch(at: address, isKnown ? found : nil, now: now)
    }

    func endSearch(at address: String, _ answer: AddressBook.Answer?, now: Instant) {
        guard addressBook.take(answer, from: address) else { return }
        let copies = addressBook.conclude(raft.configuration) { member in
            // A leader does not send heartbeats to itself.
            raft.isLeader && member.instance != identity.instance && !raft.isSilent(member.number, now: now)
        }
        guard let first = copies.first, let member = raft.configuration.member(of: first.instance) else { return }
        let trouble = Trouble.copies(member.name, at: copies.map(\.advertised))
        reported.copiesEnd = now.advanced(byMilliseconds: Reported.copiesMilliseconds)
        guard reported.copies != trouble else { return }
        reported.copies = trouble
        report(.error, trouble.description)
    }
}

import Bytes
import PeerProtocol
import Raft

/// Decides what to send to a node that has a member's ID and address, but a cluster of its own
/// (docs/internals/membership.md#second-clusters).
struct Reminders: Sendable {
    /// The least time between two reminders to one node.
    private static let intervalMilliseconds: UInt64 = 1_000
    /// The time in which a node that was cut off learns of its removal: a few rounds of pings.
    private static let doubtMilliseconds: UInt64 = 5_000

    /// The last node that was reminded at each member's address. Never iterated.
    private var last: [Member.Number: (instance: InstanceID, next: Instant)] = [:]
    /// True once this process has known a leader.
    var hasHadLeader = false

    init() {}

    /// The requests that are due for the node that has responded in place of `member`.
    /// - Parameters:
    ///   - address: this node's.
    ///   - unconfirmed: the other voters that do not confirm this node's membership; empty on a leader.
    mutating func requests(
        for node: PeerHeader, at member: Member, of members: Configuration, address: String, unconfirmed: [Member],
        _ sightings: Sightings, now: Instant
    ) -> [PeerRequest.Body] {
        invariant(members[member.number] != nil, "\(member.name) is not a member")
        guard node.clusterID != members.clusterID, member.nodeID == node.sender.nodeID else { return [] }
        if let last = last[member.number], last.instance == node.sender.instance, now < last.next { return [] }
        last[member.number] = (node.sender.instance, now.advanced(byMilliseconds: Self.intervalMilliseconds))
        // A founder that the cluster has never heard from has lost no disk.
        let isMember = member.instance != nil || members.isVacant(member.number)
        guard isCertain(of: member, members, unconfirmed: unconfirmed, sightings, now: now) else { return [] }
        return [.invite(Invitation(address: address, recipientTerm: node.term, isMember: isMember))]
            + (isMember ? [.suspend(.claim(members: members.claimedMembers, isCertain: true))] : [])
    }

    /// False if the others may have removed this node without its knowledge, and then that member too.
    private func isCertain(
        of member: Member, _ members: Configuration, unconfirmed: [Member], _ sightings: Sightings, now: Instant
    ) -> Bool {
        if unconfirmed.count < members.quorum { return true }
        // A majority of the disks is lost, and nobody is left who could know better.
        if sightings.areInOneCluster(unconfirmed, otherThan: members.clusterID, now: now) { return true }
        guard hasHadLeader, let since = sightings[member.number, now: now]?.since else { return false }
        return now.milliseconds(since: since) >= Self.doubtMilliseconds
    }
}

public import Raft

/// The leader's exchange with a node that is to join: it identifies the node, and invites it if necessary (decision 0040).
///
/// It begins with a hello. One request is in flight at a time, and its result yields the next ``Step``.
public struct Enrollment: Sendable {
    public enum Step: Sendable, Equatable {
        /// Send another hello after ``pauseMilliseconds``.
        case pause
        case invite(PeerHeader)
        case add(Identity)
        case reject(AdminRefusal.Code, String)
    }

    private enum Request { case hello, invitation }

    public static let pauseMilliseconds: UInt64 = 50
    /// A restart may lose one response. Releases before 0.6 fail every invitation.
    private static let maximumFailures = 4

    private let nodeID: String
    public let address: String
    private let asLearner: Bool
    private var inFlight = Request.hello
    private var isInvited = false
    /// - Invariant: below ``maximumFailures`` while a request is in flight.
    private var failures = 0

    public init(nodeID: String, address: String, asLearner: Bool) {
        self.nodeID = nodeID
        self.address = address
        self.asLearner = asLearner
    }

    /// The message for a join whose time is up; `nil` if the node is not the cause.
    public var delay: String? {
        isInvited ? "the node was invited, but has not restarted in time: check its log, and retry" : nil
    }

    /// - Parameter members: the leader's configuration.
    public mutating func answered(_ response: PeerResponse, members: Configuration) -> Step {
        switch takeRequest() {
        case .hello: return identified(by: response, members)
        case .invitation:
            guard case .invite(.rejected(let reason)) = response.body else { return .pause }
            return .reject(.conflict, "\(nodeID) at \(address) \(reason)")
        }
    }

    public mutating func failed(_ reason: String, members: Configuration) -> Step {
        switch takeRequest() {
        case .hello:
            guard !isInvited else { return .pause }
            // For a node that is already a member at that address there is nothing to change.
            if let member = members.member(named: nodeID), member.address == address, let instance = member.instance {
                return .add(Identity(nodeID: nodeID, instance: instance))
            }
            return .reject(
                .unavailable,
                """
                \(nodeID) does not respond at \(address): \(reason). Start it, or fix the address: it needs the \
                node's --cluster-port
                """)
        case .invitation:
            failures += 1
            guard failures == Self.maximumFailures else { return .pause }
            return .reject(
                .conflict,
                """
                \(nodeID) at \(address) belongs to another cluster or is forming one, and does not respond to an \
                invitation: \(reason). If it runs a release before 0.6, start it empty and with --join
                """)
        }
    }

    private mutating func takeRequest() -> Request {
        precondition(failures < Self.maximumFailures, "the join of \(nodeID) continues after its rejection")
        defer { inFlight = .hello }
        return inFlight
    }

    private mutating func identified(by response: PeerResponse, _ members: Configuration) -> Step {
        let sender = response.header.sender
        guard sender.nodeID == nodeID else {
            return .reject(
                .conflict,
                """
                the node at \(address) has the ID \(sender), not \(nodeID). Join it under its own ID, or give the \
                address of \(nodeID)
                """)
        }
        let needsInvitation = needsInvitation(response, members)
        if !needsInvitation, let flaw = flaw(of: response, members) { return .reject(.conflict, flaw) }
        guard needsInvitation else { return .add(sender) }
        do throws(MembershipError) {
            _ = try members.adding(nodeID: nodeID, address: address, instance: sender.instance, asLearner: asLearner)
        } catch {
            return .reject(.conflict, error.description)
        }
        isInvited = true
        inFlight = .invitation
        return .invite(response.header)
    }

    /// True if the node is in a cluster of its own, or may still form one.
    private func needsInvitation(_ response: PeerResponse, _ members: Configuration) -> Bool {
        if response.body == .refused(.otherCluster) { return true }
        guard case .hello(let hello) = response.body, case .empty = hello.standing else { return false }
        return !hello.peers.isEmpty && members.member(named: nodeID) == nil
    }

    /// The reason why the node cannot be added as it is; `nil` if it can.
    private func flaw(of response: PeerResponse, _ members: Configuration) -> String? {
        let cluster = response.header.clusterID
        let isVacant = members.member(named: nodeID).map { members.isVacant($0.number) } ?? false
        guard cluster == .none || cluster == members.clusterID && !isVacant else {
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
}

import Bytes
import PeerProtocol
import Raft

/// The leader's exchange with a node that is to join: it identifies the node, has it connect back, and invites it if
/// necessary (docs/internals/membership.md#invitations). The invitation comes last, because only that changes the node.
///
/// It begins with a hello. One request is in flight at a time, and its result yields the next ``Step``.
struct Enrollment: Sendable {
    enum Step: Sendable, Equatable {
        /// Send another hello after ``pauseMilliseconds``.
        case pause
        case check(JoinCheck, InstanceID)
        case invite(PeerHeader)
        case add(Identity)
        case reject(AdminRefusal.Code, String)
    }

    private enum Request {
        case hello
        /// The step follows if it succeeds.
        case callback(then: Step)
        case invitation
    }

    static let pauseMilliseconds: UInt64 = 50
    /// A restart may lose one response.
    private static let maximumFailures = 4

    private let nodeID: String
    let address: String
    private let asLearner: Bool
    private let leader: PeerSpecification
    private var inFlight = Request.hello
    private var isInvited = false
    /// The reason why the last request is being retried.
    private var obstacle: String?
    /// - Invariant: below ``maximumFailures`` while a request is in flight.
    private var failures = 0

    init(nodeID: String, address: String, asLearner: Bool, leader: PeerSpecification) {
        self.nodeID = nodeID
        self.address = address
        self.asLearner = asLearner
        self.leader = leader
    }

    /// The message for a join whose time is up; `nil` if the node is not the cause.
    var delay: String? {
        isInvited ? "the node was invited, but has not restarted in time: check its log, and retry" : obstacle
    }

    /// - Parameter members: the leader's configuration.
    mutating func answered(_ response: PeerResponse, members: Configuration) -> Step {
        switch takeRequest() {
        case .hello: return identified(by: response, members)
        case .callback(let next):
            guard case .joinCheck(let reason) = response.body else { return callbackFailed("it has restarted") }
            return reason.map { callbackFailed($0) } ?? begin(next)
        case .invitation:
            guard case .invite(.rejected(let reason)) = response.body else { return .pause }
            return .reject(.conflict, "\(nodeID) at \(address) \(reason)")
        }
    }

    mutating func failed(_ reason: String, members: Configuration) -> Step {
        switch takeRequest() {
        case .hello:
            guard !isInvited else { return .pause }
            // For a node that is already a member at that address there is nothing to change.
            if let member = members.member(named: nodeID), member.address == address, let instance = member.instance {
                return .add(Identity(nodeID: nodeID, instance: instance))
            }
            if awaitsDNS(at: leaderName, reason) { return .pause }
            return .reject(
                .unavailable,
                """
                \(nodeID) does not respond at \(address): \(reason). Start it, open its firewall, or fix the \
                address: it needs the node's --cluster-port. With --join, that address is the node's --advertise-addr
                """)
        case .callback: return callbackFailed(reason)
        case .invitation:
            failures += 1
            guard failures == Self.maximumFailures else { return .pause }
            return .reject(
                .conflict,
                """
                \(nodeID) at \(address) belongs to another cluster or is forming one, and does not respond to an \
                invitation: \(reason). Check that it runs, and retry
                """)
        }
    }

    private mutating func takeRequest() -> Request {
        invariant(failures < Self.maximumFailures, "the join of \(nodeID) continues after its rejection")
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
        if !needsInvitation, members.isMember(sender.instance) { return .add(sender) }
        do throws(MembershipError) {
            _ = try members.adding(nodeID: nodeID, address: address, instance: sender.instance, asLearner: asLearner)
        } catch {
            return .reject(.conflict, error.description)
        }
        let next: Step = needsInvitation ? .invite(response.header) : .add(sender)
        guard !isInvited else { return begin(next) }
        inFlight = .callback(then: next)
        return .check(.callback(address: leader.address), sender.instance)
    }

    /// Takes a step that changes the node or the cluster.
    private mutating func begin(_ step: Step) -> Step {
        guard case .invite = step else { return step }
        if !isInvited { failures = 0 }
        isInvited = true
        inFlight = .invitation
        return step
    }

    private var leaderName: String { leader.nodeID ?? "the leader" }

    /// True if the reason is a slow name server of that node. The join then waits for it, until its own time is up.
    private mutating func awaitsDNS(at node: String, _ reason: String) -> Bool {
        guard reason.contains("the DNS look-up") else { return false }
        obstacle = "\(node) is waiting for its name server (\(reason)). Fix its DNS or use IP addresses, and retry"
        return true
    }

    /// It is retried, since a first connection may be slow.
    private mutating func callbackFailed(_ reason: String) -> Step {
        if awaitsDNS(at: nodeID, reason) { return .pause }
        let name = leaderName
        let message = """
            \(nodeID) cannot reach the leader \(name) at \(leader.address): \(reason). Open the firewall between \
            them, or restart \(name) with an --advertise-addr that \(nodeID) can reach, and retry
            """
        obstacle = message
        failures += 1
        return failures < Self.maximumFailures ? .pause : .reject(.unavailable, message)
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

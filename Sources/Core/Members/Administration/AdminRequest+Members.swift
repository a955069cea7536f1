import PeerProtocol
import Raft

// The relation of an operator's request to the members.
extension AdminRequest {
    /// The reason why the request is invalid whatever the members are; `nil` if it is valid.
    var flaw: String? {
        switch self {
        case .join(let nodeID, let address, _): AdminRequest.flaw(nodeID) ?? AdminRequest.flaw(ofAddress: address)
        // A member that has not told its id goes by its address.
        case .leave(let name, _, _), .replace(let name, _, _), .transfer(let name): AdminRequest.flaw(name)
        }
    }

    private static func flaw(_ nodeID: String) -> String? {
        let limit = Member.maximumNodeIDSize
        guard (1...limit).contains(nodeID.utf8.count) else { return "a node id must have 1 to \(limit) bytes" }
        return nil
    }

    private static func flaw(ofAddress address: String) -> String? {
        let limit = Member.maximumAddressSize
        guard (1...limit).contains(address.utf8.count) else { return "an address must have 1 to \(limit) bytes" }
        return nil
    }

    /// The request with the member or disk that the operator means now. The name may be another's when it is executed.
    func resolved(in configuration: Configuration) -> AdminRequest {
        guard case .replace(let name, _, _) = self else { return numbered(in: configuration) }
        return .replace(
            nodeID: name, instance: configuration.member(calledBy: name)?.instance ?? .none, losesCopies: losesCopies)
    }

    /// A leave with its member's number, if it has none yet. The numbers before a cluster exists are provisional.
    func numbered(in configuration: Configuration) -> AdminRequest {
        guard case .leave(let name, nil, _) = self, configuration.clusterID != .none else { return self }
        return .leave(nodeID: name, member: configuration.member(calledBy: name)?.number, losesCopies: losesCopies)
    }

    /// The request without the member's number, which its sender may not know.
    var unnumbered: AdminRequest {
        guard case .leave(let name, _, _) = self else { return self }
        return .leave(nodeID: name, losesCopies: losesCopies)
    }

    /// The rejection of a leave whose name is another member's; `nil` if it is not.
    /// - Parameter isCurrent: false if the configuration may predate the member that is meant.
    func mismatch(in configuration: Configuration, isCurrent: Bool) -> AdminRefusal? {
        guard case .leave(let name, let meant?, _) = self, let present = configuration.member(calledBy: name)?.number,
            present != meant, isCurrent || meant < configuration.nextNumber
        else { return nil }
        return AdminRefusal(
            code: .conflict,
            message: """
                this leave means member \(meant), but \(name) is member \(present): it may have left and joined again. \
                To remove the present \(name), send a new request
                """)
    }

    /// The member that it removes, or whose disk it removes.
    var leaver: String? {
        switch self {
        case .leave(let name, _, _), .replace(let name, _, _): name
        case .join, .transfer: nil
        }
    }

    /// True if it removes a member, or a disk, of this configuration.
    func takesOut(of configuration: Configuration) -> Bool {
        switch self {
        case .leave(let name, let meant, _):
            configuration.member(calledBy: name).map { $0.number == meant ?? $0.number } ?? false
        case .replace(_, let instance, _): configuration.isMember(instance)
        case .join, .transfer: false
        }
    }

    /// The message for a change that would leave no majority.
    func lackOfMajority(silent: [Member]) -> String {
        """
        without \(leaver ?? "it") no majority would be left: \(silent.map(\.name).joined(separator: ", ")) \
        did not respond in time. Restart or remove them first
        """
    }
}

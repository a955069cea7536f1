import Diagnostics
import Raft

// The events that change the node's standing, and the advice for each standing.
extension Discovery {
    public var isSuspended: Bool { standing == .suspended }
    public var isDiscarding: Bool { standing == .restarting }
    /// False if the node rejects joins, leaves and transfers, instead of passing them to its leader.
    public var acceptsAdministration: Bool { !standing.isWithdrawn }

    /// The only place that changes the standing.
    func handle(_ event: Standing.Event) {
        precondition(event != .acceptedInvitation || !isSuspended, "a suspended node would discard its data")
        standing = standing.after(event)
        precondition(standing != .restarting || !takeover.hasData, "a node with data has accepted an invitation")
    }

    /// Takes the state of the log, whenever that has changed.
    public func noteLog(_ view: View) {
        if view.isRemoved {
            guard standing != .removed, !standing.isFinal else { return }
            handle(.removed)
            if let advice = advice(view) { report(.warning, advice) }
        } else if view.isFormed, view.hasApplied {
            handle(.applied)
        }
    }

    /// The reason why this node does not serve, with the remedy; `nil` if its standing is not the reason.
    public func advice(_ view: View) -> String? {
        switch standing {
        case .forming, .joining, .replacing, .member: progress(hasMembers: !view.configuration.isEmpty)
        case .removed:
            """
            node \(identity.nodeID) was removed from cluster \(view.clusterID): use another node. Its data directory \
            is left intact. To add it again, stop it, move its data directory away and start it with --join
            """
        case .restarting: "node \(identity.nodeID) is restarting to join cluster \(takeover.inviter); retry later"
        case .suspended: "\(Trouble.suspended(identity.nodeID))"
        }
    }
}

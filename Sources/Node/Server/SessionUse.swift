import API
import ReplicaTypes
import StateMachine

/// Records in the replicated state which MCP sessions are in use at this node, with one log entry for many sessions.
final class SessionUse {
    private let replica: any ReplicaAccess
    private var used: Set<MCPSessionID> = []

    init(_ replica: any ReplicaAccess) { self.replica = replica }

    /// Notes that a client uses this session, unless that was recorded recently.
    func note(_ id: MCPSessionID) {
        let isOld = replica.sharedState.read { state in
            if let session = state.mcpSession(id) { state.isUseOld(of: session) } else { false }
        }
        if isOld, used.count < MCPSessionCommand.maximumTouched { used.insert(id) }
    }

    /// Writes the entry. To be called at intervals.
    func tell() {
        guard !used.isEmpty else { return }
        let ids = used.sorted()
        used = []
        // A failure does not matter: sessions still in use are recorded next time.
        replica.ask(.write(.mcpSession(.touch(ids))), by: .nodeOperator) { _ in }
    }
}

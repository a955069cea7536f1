import API
import HTTP
import Reactor
import ReplicaTypes
import Startup
import StateMachine

extension APIServer {
    /// Rejects a change of the tokens that would not have its effect on this node.
    func checkTokenChange(_ question: ClientRequest.Body) throws(APIError) {
        if case .write(.token(.create), _) = question { try checkClusterPort() }
        let isEnforced: Bool = options.security.requiresTokens
        if case .write(.token(.open), _) = question, isEnforced || authenticator.tokens.areMissing {
            let remedy: String = isEnforced ? "unset --require-tokens" : "create a token"
            throw APIError(.conflict, "tokens_required", "this node would still require tokens: first \(remedy)")
        }
    }

    /// Refuses tokens that would protect nothing.
    /// - Throws: 409 if others can reach the cluster port and pose as nodes there.
    private func checkClusterPort() throws(APIError) {
        guard let cluster = options.cluster, !cluster.listenAddress.isLoopback, !options.security.isInsecure,
            options.security.clusterAuthority == nil
        else { return }
        throw APIError(
            .conflict, "cluster_port_open",
            "anyone who can reach the cluster port could impersonate a node without a token: first start all nodes with --cluster-ca"
        )
    }
}

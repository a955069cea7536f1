import API
import Diagnostics
import HTTP
import Raft
import Reactor
import Startup
import Transport

// The members and the clients of the whole cluster.
extension APIServer {
    /// Lets the responses of the client port tell when the members have changed.
    func announceMembers(of status: ReplicaStatus) {
        guard let clientPort, options.cluster != nil else { return }
        // discarded: a node that is not a member sends no such header
        let headers: [HTTPHeader] = (try? MemberList(status, replica.standing)).map { [$0.header] } ?? []
        if headers != clientPort.changingHeaders { clientPort.changingHeaders = headers }
    }

    func members() throws(APIError) -> MemberList {
        try MemberList(replica.nodeState(clientAddress: clientAddress).status, replica.standing)
    }

    func prometheusTargets(ofClientPorts: Bool) throws(APIError) -> HTTPResponse {
        try members().targets(ofClientPorts: ofClientPorts, own: clientAddress, isLoopback: Host.isLoopback)
    }

    /// Of this node.
    func busiestClients() -> BusiestClients {
        let status: ReplicaStatus = replica.nodeState(clientAddress: nil).status
        return BusiestClients(
            traffic, now: loop.nowNanoseconds, nodeID: status.nodeID, clusterID: status.clusterID.description)
    }

    /// `GET /v1/cluster/clients`. Concurrent requests share one round of queries.
    func reportClients(to handle: ResponseHandle) {
        waitingForClients.append(handle)
        guard waitingForClients.count == 1 else { return }
        var clients: BusiestClients = busiestClients()
        replica.askMembers(for: "/raft/clients") { [self] bodies in
            for (nodeID, body) in bodies { clients.add(body, of: nodeID) }
            let response: HTTPResponse = clients.clusterResponse
            for handle in exchange(&waitingForClients, with: []) { handle.respond(response) }
        }
    }
}

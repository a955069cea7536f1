import Console
import HTTP
import Reactor

/// Sends requests to a cluster. If a node does not answer, the next one is tried, as long as a repetition is harmless.
final class ClusterClient {
    /// The port of a node to which a request is sent.
    enum Port {
        case cluster
        case client
    }

    /// The effect of a request that is executed twice.
    enum Effect {
        /// The request changes nothing.
        case none
        /// The second execution has no effect, since the request has an idempotency key or sets an absolute state.
        case once
        /// As ``once``, but one node's rejection does not show that another will not execute it: a change of the members.
        case independent
        /// Each execution may change something.
        case eachTime
    }

    let nodes: NodeClients
    private(set) var endpoints: [Endpoint]
    let timeoutMilliseconds: UInt64
    /// Sent with each `GET /v1/log`.
    var logHeaders: [HTTPHeader] = []
    /// The time after which the next node is asked, too.
    var patienceMilliseconds: UInt64

    private static let pauseMilliseconds: UInt64 = 100
    /// The time after which the user is told what the command waits for.
    private static let silentMilliseconds: UInt64 = 1_000
    private static let statusMilliseconds: UInt64 = 3_000

    private var clientAddresses: [Endpoint] = []
    private var hasToldOfWaiting = false
    /// The reason why the last search found no address for clients.
    private(set) var silence: String?

    init(_ nodes: NodeClients, endpoints: [Endpoint], timeoutSeconds: Int, patienceMilliseconds: UInt64 = 3_000) {
        self.nodes = nodes
        self.endpoints = endpoints
        timeoutMilliseconds = UInt64(timeoutSeconds) * 1000
        self.patienceMilliseconds = patienceMilliseconds
    }

    /// Sends a request until a node gives a final response: any but 401 (another node may know the token), 503 (no leader, overloaded; but
    /// not a member that does not exist), and those that leave the outcome unknown.
    ///
    /// - Throws: exit 69 if there was none in time and nothing can have changed; 75 if it may have; 77 if the token is not accepted or may
    ///   not do this.
    func send(
        _ request: HTTPClientRequest, to port: Port = .client, effect: Effect
    ) throws(ToolFailure) -> HTTPClientResponse {
        let inquiry = Inquiry(nodes, request)
        var attempts = Attempts(effect: effect, access: nodes.access)
        let result = Result { () throws(ToolFailure) in try send(inquiry, to: port, &attempts) }
        guard effect == .independent else { return try result.get() }
        if case .success(let response) = result, response.status == .ok { return response }
        // A node that has not responded yet may still make the change.
        while inquiry.isOpen {
            let late = inquiry.takeAnswers(within: ClusterClient.pauseMilliseconds)
            if let response = attempts.firstSuccess(among: late) { return response }
        }
        return try attempts.certain(result)
    }

    private func send(
        _ inquiry: Inquiry, to port: Port, _ attempts: inout Attempts
    ) throws(ToolFailure) -> HTTPClientResponse {
        let start = nodes.loop.nowNanoseconds
        let deadline = start + timeoutMilliseconds * 1_000_000
        repeat {
            let addresses = try addresses(of: port, after: attempts)
            for address in addresses
            where !inquiry.awaits(address) && !attempts.isDenied(by: address) && milliseconds(until: deadline) > 0 {
                inquiry.ask(address, within: milliseconds(until: deadline))
                // A request that must not be repeated waits for its response.
                let patience = attempts.effect == .eachTime ? .max : patienceMilliseconds
                if let response = try attempts.judge(inquiry.takeAnswers(within: patience)) { return response }
            }
            if !addresses.isEmpty, addresses.allSatisfy({ attempts.isDenied(by: $0) }) { break }
            if milliseconds(until: deadline) > 0 { forgetClientAddresses() }
            tellOfWaiting(since: start) { attempts.failure(endpoints, silence: silence).message }
            let late = inquiry.takeAnswers(within: ClusterClient.pauseMilliseconds)
            if let response = try attempts.judge(late) { return response }
        } while milliseconds(until: deadline) > 0 || inquiry.isOpen
        throw attempts.failure(endpoints, silence: silence)
    }

    private func milliseconds(until deadline: UInt64) -> UInt64 {
        let now = nodes.loop.nowNanoseconds
        return now < deadline ? (deadline - now) / 1_000_000 : 0
    }

    private func addresses(of port: Port, after attempts: Attempts) throws(ToolFailure) -> [Endpoint] {
        guard port == .client else { return endpoints }
        do throws(ToolFailure) {
            return try findClientAddresses()
        } catch {
            throw attempts.failure(because: error)
        }
    }
}

// MARK: - Finding nodes

extension ClusterClient {
    /// The members' addresses for clients, the leader's first; empty if no node that answers knows any.
    /// - Throws: if all nodes refuse to tell, or the token must not go to any of the addresses.
    func findClientAddresses() throws(ToolFailure) -> [Endpoint] {
        guard clientAddresses.isEmpty else { return clientAddresses }
        // A node that waits to join knows nobody's address but its own.
        var answer = nodes.firstStatus(from: endpoints) { $0.leaderID != nil && !$0.clientAddresses.isEmpty }
        if case .success(let known) = answer, known.clientAddresses.isEmpty, !nodes.access.hasOperatorToken {
            let others = known.memberEndpoints.filter { !endpoints.contains($0.endpoint) }
            answer = nodes.firstStatus(from: try verified(others, in: known)) { !$0.clientAddresses.isEmpty }
        }
        switch answer {
        case .success(let status):
            // The other members would reject this node's operator token, and audit that.
            let found = status.clientAddresses.filter { !nodes.access.hasOperatorToken || $0.id == status.nodeID }
            let leader = found.filter { $0.id == status.leaderID }
            let others = found.filter { $0.id != status.leaderID }
            clientAddresses = try nodes.access.permitted(try clientPorts(leader + others, in: status))
        case .failure(let failure):
            guard failure.status == ToolExit.unavailable else { throw failure }
            silence = failure.message
        }
        return clientAddresses
    }

    /// The addresses that nodes of the cluster answer at; or else the endpoints that are client ports themselves.
    /// - Parameter status: of the node that has told the addresses.
    private func clientPorts(_ told: [AdvertisedAddress], in status: NodeStatus) throws(ToolFailure) -> [Endpoint] {
        do throws(ToolFailure) {
            let found = try verified(told, in: status)
            return found.isEmpty ? nodes.clientPorts(among: endpoints, in: status) : found
        } catch {
            let own = nodes.clientPorts(among: endpoints, in: status)
            if own.isEmpty { throw error }
            return own
        }
    }

    /// Those of the addresses at which a node of the cluster answers. Any member serves any request, so one that
    /// answers for another, as behind a load balancer, is the last choice, unless it would reject the token.
    /// - Throws: if only nodes of others do.
    private func verified(_ told: [AdvertisedAddress], in status: NodeStatus) throws(ToolFailure) -> [Endpoint] {
        silence = nil
        var found: [Endpoint] = []
        var substitutes: [Endpoint] = []
        var stranger: ToolFailure?
        for (address, neighbour) in zip(told, nodes.neighbours(at: told.map(\.endpoint), in: status)) {
            switch neighbour {
            case .member(let id):
                if let failure = address.mismatch(with: id) {
                    silence = address.explaining(failure).message
                    if !nodes.access.hasOperatorToken { substitutes.append(address.endpoint) }
                } else {
                    found.append(address.endpoint)
                }
            case .stranger(let failure): stranger = address.explaining(failure)
            case .silent(let failure): silence = address.explaining(failure).message
            }
        }
        for endpoint in substitutes where !found.contains(endpoint) { found.append(endpoint) }
        if let stranger, found.isEmpty { throw stranger }
        return found
    }

    /// Adds the members' client addresses to the endpoints, so that a long command survives the node that it was given.
    func learnEndpoints() throws(ToolFailure) {
        endpoints += try findClientAddresses().filter { !endpoints.contains($0) }
    }

    /// Makes the next request look up the addresses again, since the members may have changed.
    func forgetClientAddresses() { clientAddresses = [] }

    /// The status of a node, preferably one that knows a leader.
    /// - Throws: exit 69 if no node answers in time.
    func status() throws(ToolFailure) -> NodeStatus {
        try search { nodes.firstStatus(from: endpoints) { $0.leaderID != nil } }
    }

    /// The status of the leader if it answers, else of a node that knows one, else of any.
    /// - Throws: exit 69 if no node answers in time.
    /// - Parameter known: the status of any node, if the caller has one.
    func leaderStatus(startingAt known: NodeStatus? = nil) throws(ToolFailure) -> NodeStatus {
        let status = if let known { known } else { try status() }
        guard let leader = status.leaderID, leader != status.nodeID, !nodes.access.hasOperatorToken,
            let address = status.memberEndpoints.first(where: { $0.id == leader }),
            case .success(let answer) = nodes.firstStatus(
                from: try verified([address], in: status), where: { $0.role == "Leader" })
        else { return status }
        return answer
    }

    /// Every member of the cluster, with those that do not answer.
    /// - Throws: exit 69 if no node answers in time.
    func members() throws(ToolFailure) -> [FoundMember] {
        try search {
            do throws(ToolFailure) {
                let members = try nodes.members(
                    from: endpoints, timeoutMilliseconds: min(timeoutMilliseconds, ClusterClient.statusMilliseconds))
                let isAnswered = members.contains { $0.status != nil }
                return isAnswered ? .success(members) : .failure(NodeClients.silence(members.map(\.answer)))
            } catch {
                return .failure(error)
            }
        }
    }

    /// Looks again until there is an answer, or time is over, or all nodes refuse.
    func search<Answer>(_ look: () -> Result<Answer, ToolFailure>) throws(ToolFailure) -> Answer {
        let start = nodes.loop.nowNanoseconds
        let deadline = start + timeoutMilliseconds * 1_000_000
        while true {
            switch look() {
            case .success(let answer): return answer
            case .failure(let failure):
                guard failure.status == ToolExit.unavailable else { throw failure }
                guard milliseconds(until: deadline) > 0 else {
                    throw Attempts(effect: .none, access: nodes.access).failure(endpoints, silence: failure.message)
                }
                tellOfWaiting(since: start) { failure.message }
                nodes.pause(milliseconds: ClusterClient.pauseMilliseconds)
            }
        }
    }

    /// Tells once, after a while, why there is no answer yet.
    private func tellOfWaiting(since start: UInt64, _ reason: () -> String) {
        let passed = (nodes.loop.nowNanoseconds - start) / 1_000_000
        guard !hasToldOfWaiting, passed >= ClusterClient.silentMilliseconds, passed < timeoutMilliseconds else {
            return
        }
        hasToldOfWaiting = true
        Console.complain("\(reason()); retrying for \((timeoutMilliseconds - passed + 500) / 1000) s (--timeout)")
    }
}

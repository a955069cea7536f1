import Bytes
import Members
public import PeerProtocol
import Raft
import Replica

// Changes of the cluster: the requests of operators, nodes that ask to be let in, and machines that move.

extension Simulation {
    // MARK: Operators

    /// Has an operator ask `node`. The answer comes in `adminAnswers`; a node that does not run answers nothing.
    /// - Parameter delay: the milliseconds between the request's arrival and the turn that reads it.
    @discardableResult
    public func administer(_ request: AdminRequest, at node: Int, readAfter delay: UInt64 = 0) -> UInt64 {
        defer { nextAdminRequest += 1 }
        let input = Input.administer(request, id: nextAdminRequest, arrival: nodes[node].clock.local(now))
        queue.add(.input(input, node: node, boot: nodes[node].boot), at: now.advanced(byMilliseconds: delay))
        return nextAdminRequest
    }

    /// The operator closes the connection of a request, or only its sending side.
    public func abandon(_ id: UInt64, at node: Int) {
        queue.add(.input(.adminDisconnected(id: id), node: node, boot: nodes[node].boot), at: now)
    }

    func administered(_ answer: AdminResponse, id: UInt64) {
        guard let asker = joinRequests.removeValue(forKey: id) else {
            if case .refused = answer { counters.add(.operatorRefused) }
            if adminAnswers.updateValue(answer, forKey: id) != nil {
                fail(Violation("the operator's request \(id) was answered twice, again with \(answer)"))
            }
            return
        }
        if case .done = answer { counters.add(.nodeJoined) }
        deliver(.joinAnswered(JoinAnswer(answer)), to: asker)
    }

    // MARK: Joining

    /// Asks the node at `target` over the network to let `node` in, as its operator could.
    func requestJoin(_ request: AdminRequest, of target: String, from node: SimulatedNode) {
        let asker = (node: node.place, boot: node.boot)
        queue.add(
            .action { simulation in
                guard let recipient = simulation.machine(at: target), recipient.isRunning,
                    !simulation.network.isCut(from: asker.node, to: recipient.place)
                else { return simulation.deliver(.joinAnswered(.unreachable(reason: "no answer")), to: asker) }
                let id = simulation.administer(request, at: recipient.place)
                simulation.joinRequests[id] = asker
                simulation.after(milliseconds: 12_000) {
                    guard $0.joinRequests.removeValue(forKey: id) != nil else { return }
                    $0.deliver(.joinAnswered(.unreachable(reason: "no answer in time")), to: asker)
                }
            }, at: someTime)
    }

    // MARK: Addresses

    /// Gives all machines other addresses, as containers that start again together get: new ones, or each other's. Every node is told where
    /// all are.
    func moveAll() {
        guard lastConfiguration.index > 0, nodes.allSatisfy({ !$0.isRunning }) else { return }
        let old = nodes.map(\.address)
        let new = random.chance(50) ? old.shuffled(using: &random) : old.map { $0 + "0" }
        for node in nodes {
            node.address = new[node.place]
            node.isAddressExplicit = true
            node.peers = new.filter { $0 != node.address }.map { PeerSpecification(nodeID: nil, address: $0) }
            if let join = node.joinSettings, let target = old.firstIndex(of: join.target) {
                node.joinSettings = JoinSettings(target: new[target], asLearner: join.asLearner)
            }
        }
        report("all machines have moved, to \(new.joined(separator: ", "))")
    }
}

extension JoinAnswer {
    fileprivate init(_ response: AdminResponse) {
        switch response {
        case .done: self = .accepted
        case .refused(let refusal):
            let isFinal = refusal.code == .conflict || refusal.code == .invalid
            self = .refused(message: refusal.message, isFinal: isFinal)
        }
    }
}

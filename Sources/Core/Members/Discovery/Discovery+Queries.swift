import Diagnostics
import Formation
public import PeerProtocol
public import Raft

// The requests between nodes that need not belong to the same cluster.
extension Discovery {
    /// Responds to an invitation, a request to suspend or a join check, now or after a callback.
    public func answer(_ request: PeerRequest, token: UInt64, _ view: View) {
        let header = request.header
        let body: PeerResponse.Body
        switch request.body {
        case .invite(let invitation): body = answer(invitation, header: header, view)
        case .suspend(let order): body = answer(order, header: header, view)
        case .joinCheck(.target): body = .joinCheck(joinTarget)
        case .joinCheck(.affiliation): body = .affiliation(answerAffiliation(to: header.sender, view))
        case .joinCheck(.data): body = .joinCheck(view.isUnused ? nil : "it has data, or is not up to date")
        case .joinCheck(.callback(let address)) where header.recipient == identity.instance:
            // A member also looks for its leader at the listed addresses.
            return callBack(
                header, token: token, at: [address] + listedAddresses.filter { $0 != address }, failure: nil)
        default: body = .refused(.otherInstance)
        }
        outputs.append(.reply(body, to: header, token: token))
    }

    /// Takes the result of an ``Output/query(_:to:_:)``.
    public func ended(_ query: Query, _ result: QueryResult, _ view: View, now: Instant) {
        switch query {
        case .affiliation(let address): affiliationEnded(result, at: address, view, now: now)
        case .data(let address):
            survey?.unused.remove(address)
            if case .response(let response) = result, response.body == .joinCheck(nil) {
                survey?.unused.insert(address)
            }
        case .callback(let leader, let token, let remaining, let firstFailure):
            let failure: String? =
                switch result {
                case .response(let response):
                    response.header.sender == leader.sender ? nil : "\(response.header.sender) responds there"
                case .failure(let reason), .starting(let reason): reason
                }
            callBack(
                leader, token: token, at: failure == nil ? [] : remaining, failure: failure.map { firstFailure ?? $0 })
        case .chain:
            guard let next = joinChain.take(result, own: identity) else { return }
            outputs.append(.query(.joinCheck(.target), to: next, .chain))
        case .predecessor(let nodeID, let asked):
            guard standing == .renamed, let place = predecessors.firstIndex(where: { $0.nodeID == nodeID }) else {
                return
            }
            let response: PeerResponse? = if case .response(let response) = result { response } else { nil }
            guard !predecessors[place].take(response, from: asked, own: identity.instance) else { return }
            predecessors.remove(at: place)
            classify(view)
        }
    }

    /// Tries the first address, or reports the result if there is none left.
    private func callBack(_ leader: PeerHeader, token: UInt64, at addresses: [String], failure: String?) {
        guard let next = addresses.first else {
            return outputs.append(.reply(.joinCheck(failure), to: leader, token: token))
        }
        let query = Query.callback(
            to: leader, token: token, remaining: Array(addresses.dropFirst()), firstFailure: failure)
        outputs.append(.query(.hello(hello(to: next)), to: next, query))
    }

    /// The address of the node whose cluster this one is waiting to join.
    private var joinTarget: String? {
        switch standing {
        case .provisional: settings.join?.target
        case .joining: clusterJoin?.target ?? formation?.formation.cluster?.peer.address
        case .forming, .replacing, .renamed, .checking, .apart, .member, .removed, .restarting, .suspended, .copy: nil
        }
    }

    /// - Parameter first: of the last response from this node's target; `nil` if there was none.
    func followJoinChain(from first: PeerHeader?, at target: String) {
        if joinChain.begin(at: first) { outputs.append(.query(.joinCheck(.target), to: target, .chain)) }
    }

    func askAboutPredecessors() {
        // The first round usually frees a node that merely shares the folder.
        predecessorRounds += 1
        if predecessorRounds == 2, let trouble { report(.error, "\(trouble)") }
        for predecessor in predecessors {
            for target in predecessor.addressesToAsk(from: address) {
                let query = Query.predecessor(nodeID: predecessor.nodeID, address: target)
                outputs.append(.query(.hello(hello(to: target)), to: target, query))
            }
        }
    }
}

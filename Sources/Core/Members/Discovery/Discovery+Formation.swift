import Diagnostics
import Formation
public import PeerProtocol
public import Raft

extension Discovery {
    /// Asks the peers, and acts on their answers.
    func driveFormation(_ view: View, now: Instant) {
        guard formation != nil, !isDiscarding else { return }
        if formsAlone, now < takeover.formationStart { return }
        // A node whose log holds an entry waits for a leader instead.
        if !view.hasEntries { askPeers(now: now) }
        if case .refused? = formation?.formation.state { handle(.expectsCluster) }
        if !view.hasEntries, standing == .renamed, formation?.formation.cluster == nil { return }
        guard let state = formation?.takeNews(now: now) else { return }
        if !view.hasEntries, !state.isReady { withdrawBootstrap() }
        switch state {
        case .gathering: if !view.hasEntries, let progress = formation?.describe() { report(.info, progress) }
        case .ready(let configuration):
            if !isBootstrapped {
                report(.info, "forming a cluster of \(configuration.members.map(\.name).joined(separator: ", "))")
            }
            isBootstrapped = true
            outputs.append(.engine(.bootstrap(configuration)))
        case .awaitingLeader(let mayVote):
            report(.info, "the peers have formed a cluster; waiting for its leader")
            if mayVote { outputs.append(.engine(.admitted)) }
            // The leader looks for this node at its listed address, which may be an old one.
            if !mayVote, isAddressExplicit, let cluster = formation?.formation.cluster { join(cluster) }
        case .refused(.wiped(_, let cluster)): join(cluster)
        case .refused(.stranger(_, let cluster)) where clusterJoin != nil || settings.join != nil: join(cluster)
        case .refused(.stranger(_, let cluster)) where settings.healing.joinsPeers:
            join(cluster)
            clusterJoin?.isVolunteer = true
        case .refused(.stranger(_, let cluster)):
            report(.warning, joinInstructions(for: cluster))
        case .refused(let reason):
            if reason.isFatal {
                outputs.append(.stop(message: reason.description))
            } else {
                report(.warning, reason.description)
            }
        }
    }

    /// Ends this node's part in the election for a new cluster.
    func withdrawBootstrap() {
        guard isBootstrapped else { return }
        isBootstrapped = false
        outputs.append(.engine(.bootstrap(.none)))
    }

    /// The time of the next questions to peers.
    func formationDeadline(now: Instant) -> Instant {
        guard !isDiscarding, let formation else { return .never }
        return formsAlone && now < takeover.formationStart ? takeover.formationStart : formation.deadline
    }

    private func askPeers(now: Instant) {
        let due = formation?.due(now: now, intervalMilliseconds: settings.helloIntervalMilliseconds) ?? []
        for hello in due { send(hello, .hello(address: hello.recipientAddress)) }
    }

    func receiveHello(_ response: HelloResponse, header: PeerHeader, address: String, _ view: View) {
        // An entry has arrived since the question: a late answer may say that this node is no member, and it waits for a leader now.
        guard !view.hasEntries, !view.isStopping else {
            formation?.ignored(address)
            return
        }
        formation?.answered(address, response, header: header)
    }

    public func answer(_ hello: Hello, _ header: PeerHeader, _ view: View) -> HelloResponse {
        if !hello.peers.isEmpty { noteFormationHello() }
        if !view.isFormed {
            if clusterJoin != nil, !hello.peers.isEmpty { clusterJoin?.listedAddress = hello.recipientAddress }
            if let answer = formation?.answer(hello, from: header.sender) { return answer }
            if clusterJoin != nil {
                return Formation.answerJoinRequest(address: address, isAddressExplicit: isAddressExplicit)
            }
        }
        return Formation.answer(
            hello, from: header.sender, by: identity, in: view.configuration, address: address,
            isAddressExplicit: isAddressExplicit)
    }
}

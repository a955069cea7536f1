import Raft

extension Replica {
    /// Asks the peers, and acts on their answers.
    func driveFormation(now: Instant) {
        guard formation != nil, !isStopping, !takeover.isDiscarding else { return }
        if formsAlone, now < takeover.formationStart { return }
        if isAsking { askPeers(now: now) }
        guard let state = formation?.takeNews(now: now) else { return }
        switch state {
        case .gathering: break
        case .ready(let configuration):
            reportMet(configuration)
            raft.step(.bootstrap(configuration), now: now)
        case .awaitingLeader(let mayVote):
            report(.info, "the peers have formed a cluster; waiting for its leader")
            if mayVote { raft.step(.admitted, now: now) }
            // The leader looks for this node at its listed address, which may be an old one.
            if !mayVote, isAddressExplicit, let cluster = formation?.formation.cluster { join(cluster) }
        case .refused(.wiped(_, let cluster)): join(cluster)
        case .refused(.stranger(_, let cluster)) where clusterJoin != nil || settings.join != nil: join(cluster)
        case .refused(.stranger(_, let cluster)) where settings.healing.joinsPeers:
            if reported.hasMetMajority { raft.step(.bootstrap(.none), now: now) }
            join(cluster)
            clusterJoin?.isVolunteer = true
        case .refused(.stranger(_, let cluster)):
            if reported.hasMetMajority { raft.step(.bootstrap(.none), now: now) }
            report(.warning, joinInstructions(for: cluster))
        case .refused(let reason):
            if reason.isFatal { stop(reason.description) } else { report(.warning, reason.description) }
        }
    }

    /// True while peers are asked. A node whose log holds an entry waits for a leader instead.
    private var isAsking: Bool { raft.log.lastIndex == 0 && !isStopping }

    /// The time of the next questions to peers.
    func formationDeadline(now: Instant) -> Instant {
        guard isAsking, !takeover.isDiscarding, let formation else { return .never }
        return formsAlone && now < takeover.formationStart ? takeover.formationStart : formation.deadline
    }

    private func askPeers(now: Instant) {
        let due = formation?.due(now: now, intervalMilliseconds: settings.helloIntervalMilliseconds) ?? []
        for hello in due { send(hello, .hello(address: hello.recipientAddress)) }
    }

    func send(_ hello: Hello, _ context: SendContext) {
        let request = PeerRequest(header: raft.header(for: .none), body: .hello(hello))
        effects.append(.send(request, to: hello.recipientAddress, .control, context))
    }

    /// Reports the members once: later answers only add details.
    private func reportMet(_ configuration: Configuration) {
        guard !reported.hasMetMajority else { return }
        reported.hasMetMajority = true
        report(.info, "a majority is in contact; members: \(configuration.members.map(\.name).joined(separator: ", "))")
    }

    func receiveHello(_ response: HelloResponse, header: PeerHeader, address: String) {
        // An entry has arrived since the question: a late answer may say that this node is no member, and it waits for a leader now.
        guard isAsking else {
            formation?.ignored(address)
            return
        }
        formation?.answered(address, response, header: header)
    }

    func answer(_ hello: Hello, _ header: PeerHeader) -> HelloResponse {
        if !raft.isFormed {
            if clusterJoin != nil, !hello.peers.isEmpty { clusterJoin?.listedAddress = hello.recipientAddress }
            if let answer = formation?.answer(hello, from: header.sender) { return answer }
            if clusterJoin != nil {
                return Formation.answerJoinRequest(address: address, isAddressExplicit: isAddressExplicit)
            }
        }
        return Formation.answer(
            hello, from: header.sender, by: identity, in: raft.configuration, address: address,
            isAddressExplicit: isAddressExplicit)
    }
}

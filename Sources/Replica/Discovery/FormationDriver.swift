import Raft

/// The schedule of an empty node's questions to its peers. `Formation` judges the answers.
struct FormationDriver {
    /// The time for which lists must differ before the operator is told: at first no node knows which entry of its own list is itself.
    private static let patienceMilliseconds: UInt64 = 1000
    private(set) var formation: Formation
    private var isAsked: [Bool]
    private(set) var failures: [String?]
    private(set) var deadline = Instant.zero
    private(set) var reportedState: Formation.State?
    /// The time since which the peers have had other members.
    private var disagreesSince: Instant?

    init(_ formation: Formation) {
        self.formation = formation
        isAsked = Array(repeating: false, count: formation.peers.count)
        failures = Array(repeating: nil, count: formation.peers.count)
    }

    /// The questions that are due: to every peer that was not asked yet or has answered.
    mutating func due(now: Instant, intervalMilliseconds: UInt64) -> [Hello] {
        guard now >= deadline else { return [] }
        deadline = now.advanced(byMilliseconds: intervalMilliseconds)
        let free = isAsked.indices.filter { !isAsked[$0] }
        for peer in free { isAsked[peer] = true }
        return free.map { formation.hello(to: $0) }
    }

    private func place(of address: String) -> Int? { formation.peers.firstIndex { $0.address == address } }

    mutating func answered(_ address: String, _ response: HelloResponse, header: PeerHeader) {
        guard let peer = place(of: address) else { return }
        isAsked[peer] = false
        failures[peer] = nil
        formation.received(response, from: header.sender, clusterID: header.clusterID, index: peer)
    }

    /// Notes an answer that does not matter any more.
    mutating func ignored(_ address: String) {
        if let peer = place(of: address) { isAsked[peer] = false }
    }

    mutating func failed(_ address: String, _ failure: SendFailure) {
        guard let peer = place(of: address) else { return }
        isAsked[peer] = false
        failures[peer] = failure.reason
        formation.unreachable(index: peer)
    }

    mutating func answer(_ hello: Hello, from sender: Identity) -> HelloResponse {
        formation.answer(hello, from: sender)
    }

    /// The state, if it has changed since the last call.
    mutating func takeNews(now: Instant) -> Formation.State? {
        let state = formation.state
        if case .refused(.differentMembers) = state {
            disagreesSince = disagreesSince ?? now
        } else {
            disagreesSince = nil
        }
        let isTransient = disagreesSince.map { now.milliseconds(since: $0) < Self.patienceMilliseconds } ?? false
        guard state != reportedState, !isTransient else { return nil }
        reportedState = state
        return state
    }

    private static func text(_ state: Formation.State) -> String {
        switch state {
        case .gathering(let heard, let needed): "\(heard) of \(needed) required members are in contact"
        case .ready: "a majority is in contact; waiting for an election"
        case .awaitingLeader: "the peers have formed a cluster; no contact with its leader yet"
        case .refused(let reason): reason.description
        }
    }

    func describe() -> String {
        let unheard = failures.indices.compactMap { place in
            failures[place].map { "\(formation.peers[place]) unreachable (\($0))" }
        }
        return ([FormationDriver.text(formation.state)] + unheard).joined(separator: "; ")
    }
}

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

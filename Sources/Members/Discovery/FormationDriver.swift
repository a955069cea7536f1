public import Raft

/// The schedule of an empty node's questions to its peers. `Formation` judges the answers.
public struct FormationDriver {
    /// The time for which lists must differ before the operator is told: at first no node knows which entry of its own list is itself.
    private static let patienceMilliseconds: UInt64 = 1000
    public private(set) var formation: Formation
    private var isAsked: [Bool]
    public private(set) var failures: [String?]
    public private(set) var deadline = Instant.zero
    public private(set) var reportedState: Formation.State?
    /// The time since which the peers have had other members.
    private var disagreesSince: Instant?

    public init(_ formation: Formation) {
        self.formation = formation
        isAsked = Array(repeating: false, count: formation.peers.count)
        failures = Array(repeating: nil, count: formation.peers.count)
    }

    /// The questions that are due: to every peer that was not asked yet or has answered.
    public mutating func due(now: Instant, intervalMilliseconds: UInt64) -> [Hello] {
        guard now >= deadline else { return [] }
        deadline = now.advanced(byMilliseconds: intervalMilliseconds)
        let free = isAsked.indices.filter { !isAsked[$0] }
        for peer in free { isAsked[peer] = true }
        return free.map { formation.hello(to: $0) }
    }

    private func place(of address: String) -> Int? { formation.peers.firstIndex { $0.address == address } }

    public mutating func answered(_ address: String, _ response: HelloResponse, header: PeerHeader) {
        guard let peer = place(of: address) else { return }
        isAsked[peer] = false
        failures[peer] = nil
        formation.received(response, from: header.sender, clusterID: header.clusterID, index: peer)
    }

    /// Notes an answer that does not matter any more.
    public mutating func ignored(_ address: String) {
        if let peer = place(of: address) { isAsked[peer] = false }
    }

    public mutating func failed(_ address: String, reason: String) {
        guard let peer = place(of: address) else { return }
        isAsked[peer] = false
        failures[peer] = reason
        formation.unreachable(index: peer)
    }

    public mutating func answer(_ hello: Hello, from sender: Identity) -> HelloResponse {
        formation.answer(hello, from: sender)
    }

    /// The state, if it has changed since the last call.
    public mutating func takeNews(now: Instant) -> Formation.State? {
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

    public func describe() -> String {
        let unheard = failures.indices.compactMap { place in
            failures[place].map { "\(formation.peers[place]) unreachable (\($0))" }
        }
        return ([FormationDriver.text(formation.state)] + unheard).joined(separator: "; ")
    }
}

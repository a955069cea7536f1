import Bytes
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

    mutating func failed(_ address: String, reason: String) {
        guard let peer = place(of: address) else { return }
        isAsked[peer] = false
        failures[peer] = reason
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

    /// Makes the present state news again.
    mutating func forgetNews() { reportedState = nil }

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
            failures[place].map { "\(formation.peers[place]) unreachable \(Printable.parenthesized($0))" }
        }
        let isIncomplete = formation.needsEverybody && !unheard.isEmpty
        let remedy = isIncomplete ? ["if a peer is gone for good, remove it from --peers on all nodes"] : []
        return ([FormationDriver.text(formation.state)] + unheard + remedy).joined(separator: "; ")
    }
}

import Bytes
import Diagnostics
import Formation
import PeerProtocol
import Raft

/// The schedule of an empty node's questions to its peers. `Formation` judges the answers.
struct FormationDriver {
    /// The time before a wait is reported: peers start in any order, and at first no node knows its own entry in its list.
    private static let patienceMilliseconds: UInt64 = 1000
    private(set) var formation: Formation
    private var isAsked: [Bool]
    private var failures: [String?]
    private(set) var deadline = Instant.zero
    private var reportedState: Formation.State?
    /// The time since which peers have been missing, or have had other members.
    private var waitsSince: Instant?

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
        switch state {
        case .gathering, .refused(.differentMembers), .refused(.listsNobody): waitsSince = waitsSince ?? now
        case .ready, .awaitingLeader, .refused: waitsSince = nil
        }
        let isTransient = waitsSince.map { now.milliseconds(since: $0) < Self.patienceMilliseconds } ?? false
        guard state != reportedState, !isTransient else { return nil }
        reportedState = state
        return state
    }

    /// True if the last hello to this address has failed.
    func isUnreachable(_ address: String) -> Bool { place(of: address).flatMap { failures[$0] } != nil }

    func describe() -> String {
        switch formation.state {
        case .ready: return "all members are in contact; waiting for an election"
        case .awaitingLeader: return "the peers have formed a cluster; no contact with its leader yet"
        case .refused(let reason): return reason.description
        case .gathering:
            let awaited = formation.awaited.map { place in
                "\(formation.peers[place])\(failures[place].map { " \(Printable.parenthesized($0))" } ?? "")"
            }
            return """
                a new cluster forms only when every listed peer has reported that it is empty, so it waits for \
                \(awaited.joined(separator: ", ")). \(Trouble.awaitedPeerCure)
                """
        }
    }
}

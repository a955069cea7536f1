import Links
import Members
import PeerProtocol
import Raft
import Replica
import ReplicaTypes
import StateMachine
import Testing

@testable import Simulation

/// Machines with one intended cluster, and a client that writes to all of them. It checks the rules of membership.
final class Installation {
    enum Flags: Equatable {
        case neither
        case peers([Int])
        case join(Int)
    }

    enum Advertised { case right, missing, wrong }

    let simulation: Simulation
    /// The nodes that the admin was told are members.
    var members: [Int] = []
    /// The nodes that must acknowledge nothing outside the cluster.
    var bound: Set<Int> = []
    /// The nodes that the client skips.
    var hidden: Set<Int> = []
    /// Blocks the connections that one machine opens, or those that others open to it.
    var firewall: (place: Int, isOutbound: Bool)?
    private(set) var flags: [Flags]
    private(set) var advertised: [Advertised]
    private var writes: [(id: ClientRequest.ID, node: String)] = []
    private var story: [String] = []

    init(machines: Int, seed: UInt64) {
        var settings = SimulationSettings()
        settings.nodes = machines
        settings.hasSeveralClusters = true
        settings.replica.loneStartMilliseconds = ReplicaSettings.loneStartMillisecondsOfCluster
        settings.network.timeoutMicroseconds = 1_000 * settings.replica.raft.electionTimeoutMaxMilliseconds
        settings.network.administrationTimeoutMicroseconds = 1_000 * PeerTimeouts.administrationMilliseconds
        simulation = Simulation(settings, seed: seed)
        flags = Array(repeating: .neither, count: machines)
        advertised = Array(repeating: .right, count: machines)
        for node in nodes { node.address = "10.0.0.\(node.place + 1):7000" }
        simulation.network.losesRequest = { [unowned self] _, sender, recipient in
            sender != recipient && firewall.map { $0.place == ($0.isOutbound ? sender : recipient) } == true
        }
        write()
    }

    var nodes: [SimulatedNode] { simulation.nodes }
    var outsiders: [Int] { nodes.indices.filter { !members.contains($0) } }
    /// It may be a node that has joined by itself.
    var leader: Int? {
        let followed = members.compactMap { nodes[$0].replica?.raft.leader }
        return nodes.first { $0.isLeader && $0.replica.map { followed.contains($0.identity) } == true }?.place
    }
    var voters: [String] {
        leader.flatMap { nodes[$0].replica?.raft.committedConfiguration.configuration.voters.map(\.name) } ?? []
    }

    func note(_ event: String) { story.append("\(simulation.now.nanoseconds / 1_000_000) ms: \(event)") }

    /// Starts or restarts a node. Omitted settings stay as they were.
    func start(_ place: Int, _ newFlags: Flags? = nil, _ address: Advertised? = nil) {
        let node = nodes[place]
        simulation.kill(place)
        flags[place] = newFlags ?? flags[place]
        advertised[place] = address ?? advertised[place]
        node.isAddressExplicit = advertised[place] != .missing
        node.advertisedAddress = [.missing: "\(node.nodeID):7000", .wrong: "10.9.9.\(place):7000"][advertised[place]]
        node.peers = []
        node.joinSettings = nil
        switch flags[place] {
        case .neither: break
        case .peers(let others): node.peers = others.map { PeerSpecification(nodeID: nil, address: nodes[$0].address) }
        case .join(let other): node.joinSettings = JoinSettings(target: nodes[other].address, asLearner: false)
        }
        note("start \(node.nodeID) at \(place): \(flags[place]), \(advertised[place]) address")
        simulation.start(place)
    }

    func wipe(_ place: Int) {
        note("wipe \(nodes[place].nodeID)")
        simulation.loseDisk(of: place)
        bound.remove(place)
    }

    private func write() {
        for place in nodes.indices where nodes[place].isRunning && !hidden.contains(place) {
            if members.contains(place) || bound.contains(place) {
                writes.append((simulation.submit(.put("key-\(writes.count)", "v"), to: place), nodes[place].nodeID))
            } else if simulation.isReady(place) {
                simulation.submit(.put("own", "v"), to: place)
            }
        }
        // The health status of a node that logs nothing is not rendered again, which halves the time of a run.
        for node in nodes { node.nextDiagnostics = .never }
        simulation.after(milliseconds: 900) { [weak self] _ in self?.write() }
    }

    // MARK: Rules

    func require(_ isMet: Bool, _ rule: @autoclosure () -> String) throws {
        guard !isMet || simulation.violation != nil else { return }
        let states = nodes.filter(\.isRunning).map { "\($0.nodeID) is now: \(simulation.reason($0.place))" }
        let head = "seed \(simulation.seed): \(simulation.violation?.description ?? rule())"
        throw Violation(([head] + story + states + simulation.reports.suffix(12)).joined(separator: "\n"))
    }

    /// Every member comes to be ready and to vote, and serves a write.
    func requireService(after event: String) throws {
        func serves() throws -> Bool {
            try members.allSatisfy(simulation.isReady) && Set(voters).isSuperset(of: members.map { nodes[$0].nodeID })
                && members.allSatisfy { place in
                    if case .outcome = try simulation.ask(.put("probe", "v"), at: place) { true } else { false }
                }
        }
        for _ in 0..<120 {
            if try serves() { return try requireWrites(after: event) }
            simulation.run(forMilliseconds: 250)
        }
        try require(false, "not all members serve after \(event)")
    }

    /// The node serves from its start. It is ready unless one of its listed nodes runs.
    func requireServiceAlone(at place: Int) throws {
        for _ in 0..<2 {
            let answer = try simulation.ask(.put("own", "v"), at: place)
            guard case .outcome = answer else { return try require(false, "a separate cluster rejects: \(answer)") }
            simulation.run(forMilliseconds: 2_000)
        }
        let listed =
            switch flags[place] {
            case .neither: [Int]()
            case .peers(let others): others
            case .join(let target): [target]
            }
        let isStray = listed.contains { $0 != place && nodes[$0].replica != nil }
        try require(simulation.isReady(place) != isStray, "a lone node has the wrong readiness")
    }

    func requireWrites(after event: String) throws {
        let acknowledged = writes.indices.filter {
            if case .outcome? = simulation.answers[writes[$0].id] { true } else { false }
        }
        guard let leader, try simulation.ask(.get("probe"), at: leader).isValue else { return }
        let state = try simulation.replica(leader).stateMachine
        for number in acknowledged where state.get(Array("key-\(number)".utf8)) == nil {
            try require(false, "a write was acknowledged outside the cluster after \(event), by \(writes[number].node)")
        }
    }
}

import Bytes
import Members
import PeerProtocol
import Raft
import Replica
import ReplicaTypes
import StateMachine
import Testing
import Tiers

@testable import Simulation

/// Three machines with every combination of directories and flags. Their starts are slow, and an outage follows.
@Suite struct OutageModelTests {
    @Test(.slow, arguments: 1...30 as ClosedRange<UInt64>) func someCombinations(seed: UInt64) throws {
        try Site(Machine.combinations[Int(seed) * 263], seed: seed).run()
    }

    @Test(.extended, arguments: Machine.combinations.indices) func allCombinations(number: Int) throws {
        try Site(Machine.combinations[number], seed: UInt64(number)).run()
    }

    /// The usual ways to grow one node to three, each with many timings.
    @Test(.extended, arguments: 1...1_000 as ClosedRange<UInt64>) func manyTimings(seed: UInt64) throws {
        try Site(Machine.growing(seed), seed: seed).run()
    }

    @Test(.slow, arguments: 1_001...1_030 as ClosedRange<UInt64>) func someTimings(seed: UInt64) throws {
        try Site(Machine.growing(seed), seed: seed).run()
    }
}

private struct Machine {
    enum Directory: CaseIterable { case fresh, onceAlone, loneData, restored, member }
    enum Flags: CaseIterable { case neither, peers, join, autoJoin }

    let directory: Directory
    let flags: Flags

    var hasData: Bool { directory != .fresh && directory != .onceAlone }

    static let all = Directory.allCases.flatMap { directory in
        Flags.allCases.map { Machine(directory: directory, flags: $0) }
    }
    static let combinations = all.flatMap { first in all.flatMap { second in all.map { [first, second, $0] } } }

    static func growing(_ seed: UInt64) -> [Machine] {
        var random = SeededRandom(seed: seed)
        let choices: [[Directory]] = [[.loneData, .restored], [.fresh, .onceAlone], [.fresh, .onceAlone]]
        return choices.map { Machine(directory: $0.shuffled(using: &random)[0], flags: .peers) }
            .shuffled(using: &random)
    }
}

private final class Site {
    private enum Outage: CaseIterable { case down, hung, cutOff, loading }

    private let machines: [Machine]
    private let simulation: Simulation
    private var random: SeededRandom
    private var story: [String] = []
    /// The empty nodes that must not serve in place of a listed node with data.
    private var warned: Set<Int> = []

    init(_ machines: [Machine], seed: UInt64) throws {
        self.machines = machines
        random = SeededRandom(seed: seed)
        simulation = try Simulation.loneNodes(3, seed: seed)
        simulation.network.settings.timeoutMicroseconds = 1_000 * RaftSettings().electionTimeoutMaxMilliseconds
    }

    private func pick<Choice>(_ choices: [Choice]) -> Choice { choices.shuffled(using: &random)[0] }

    private func note(_ event: String) { story.append("\(simulation.now.nanoseconds / 1_000_000) ms: \(event)") }

    private func require(_ isMet: Bool, _ rule: @autoclosure () -> String) throws {
        guard !isMet || simulation.violation != nil else { return }
        let head = "seed \(simulation.seed): \(simulation.violation?.description ?? rule())"
        let states = machines.indices.map { "n\($0 + 1), \(machines[$0]), is now: \(simulation.reason($0))" }
        throw Violation(([head] + story + states + simulation.reports.suffix(12)).joined(separator: "\n"))
    }

    func run() throws {
        try prepareDirectories()
        try start()
        try watch(forMilliseconds: pick([0, 300, 2_000, 6_000]))
        try outage()
        try simulation.wait { simulation.nodes.allSatisfy(\.isRunning) }
        try watch(forMilliseconds: 8_000)
        try checkAdvice()
        try checkGrowth()
    }

    // MARK: Steps

    private func prepareDirectories() throws {
        if machines.contains(where: { $0.directory == .member }) {
            for place in 1...2 { try simulation.change(.join(simulation.nodes[place]), at: 0) }
            try simulation.awaitMembers(["n1", "n2", "n3"], at: 2)
        }
        try simulation.put("old", "value", at: 0)
        simulation.run(forMilliseconds: 300)
        let backup = try simulation.replica(0).stateMachine
        machines.indices.forEach(simulation.kill)
        for (place, machine) in machines.enumerated() where machine.directory != .member {
            simulation.wipe(place)
            if machine.directory == .restored { simulation.restore(backup, at: place) }
            guard machine.directory == .onceAlone || machine.directory == .loneData else { continue }
            simulation.start(place)
            try simulation.wait { simulation.isReady(place) }
            if machine.hasData { try simulation.put("old", "value", at: place) }
            simulation.run(forMilliseconds: 100)
            simulation.kill(place)
        }
    }

    private func start() throws {
        let isNamed = pick([false, true])
        for (node, machine) in zip(simulation.nodes, machines) {
            let others = simulation.nodes.filter { $0 !== node }
            let peers = others.map { PeerSpecification(nodeID: isNamed ? $0.nodeID : nil, address: $0.address) }
            node.peers = machine.flags == .peers || machine.flags == .autoJoin ? peers : []
            node.joinsPeers = machine.flags == .autoJoin
            if machine.flags == .join {
                node.joinSettings = JoinSettings(target: pick(others).address, asLearner: false)
            }
        }
        var hasStartedData = false
        for place in machines.indices.shuffled(using: &random) {
            let loading: UInt64 = machines[place].hasData ? pick([0, 400, 3_000, 15_000]) : pick([0, 0, 20])
            note("start n\(place + 1), which loads for \(loading) ms")
            simulation.start(place, loadingMilliseconds: loading)
            // A new directory waits for every listed peer, so it needs no head start of the data.
            let waits = hasStartedData || machines[place].directory == .fresh && machines.contains(where: \.hasData)
            if waits, !machines[place].hasData, machines[place].flags == .peers { warned.insert(place) }
            hasStartedData = hasStartedData || machines[place].hasData
            try watch(forMilliseconds: pick([0, 0, 5, 1_500, 4_000]))
        }
        try watch(forMilliseconds: 100)
    }

    /// Making an outage longer never lets a node serve that had found a conflict.
    private func outage() throws {
        let victims = Array(machines.indices.shuffled(using: &random).prefix(pick([1, 1, 2])))
        for place in victims {
            let kind = pick(Outage.allCases)
            note("n\(place + 1) is \(kind)")
            switch kind {
            case .hung where simulation.nodes[place].isRunning: simulation.pause(place)
            case .cutOff: simulation.network.isolate(place)
            case .down, .hung, .loading: simulation.kill(place)
            }
            if kind == .loading { simulation.start(place, loadingMilliseconds: 3_600_000) }
        }
        try watch(forMilliseconds: 3_000)
        let others = machines.indices.filter { !victims.contains($0) }
        let inConflict = others.filter { place in
            let reason = simulation.reason(place)
            return reason.contains("serves nothing") && reason.contains("another cluster")
                || reason.contains("already exists") || reason.contains("last responded")
        }
        // Only a conflict is stored, and not that a peer was starting.
        let restarted = inConflict.filter { _ in pick([false, true]) }
        for place in restarted {
            note("n\(place + 1) loses power")
            simulation.restart(place)
        }
        let length: UInt64 = pick([0, 5_000, 12_000, 12_000, 40_000])
        try watch(forMilliseconds: length, waiting: inConflict)
        for place in inConflict where length > 0 && machines[place].flags == .peers {
            let reason = simulation.reason(place)
            let namesAddress = simulation.nodes.contains { $0.place != place && reason.contains($0.address) }
            try require(namesAddress || reason.contains("raftctl replace"), "n\(place + 1) names no address")
        }
        note("the outage ends")
        simulation.network.heal()
        for place in victims {
            simulation.resume(place)
            if !simulation.nodes[place].isRunning { simulation.kill(place) }
            simulation.start(place)
        }
    }

    // MARK: Rules

    /// Lets time pass, while a client reads at every node.
    private func watch(forMilliseconds milliseconds: UInt64, waiting: [Int] = []) throws {
        var reads: [(place: Int, id: ClientRequest.ID)] = []
        for elapsed in stride(from: 0, to: milliseconds, by: 500) {
            for node in simulation.nodes where node.isRunning && !node.isPaused {
                reads.append((node.place, simulation.submit(.get("old"), to: node.place)))
                if node.replica?.raft.isFormed == false, node.peers?.isEmpty == false {
                    let stale = simulation.submit(.get("old", .stale), to: node.place)
                    reads.append((node.place, stale))
                }
                node.nextDiagnostics = .never
            }
            simulation.run(forMilliseconds: min(500, milliseconds - elapsed))
        }
        for (place, id) in reads {
            guard case .value(let found)? = simulation.answers[id] else { continue }
            try require(!waiting.contains(place), "n\(place + 1) had found a conflict, and serves during an outage")
            try require(found != nil || !warned.contains(place), "n\(place + 1) has displaced the data")
        }
        try require(true, "")
    }

    private func checkAdvice() throws {
        let owners = machines.indices.filter { machines[$0].hasData }
        guard owners.count == 1, machines[owners[0]].directory != .member else { return }
        let name = simulation.nodes[owners[0]].nodeID
        let advice = simulation.reason(owners[0])
        let discards = advice.contains("move its data directory away")
        try require(!discards, "\(name) has the only data, and is told to discard it")
    }

    /// With the same `--peers`, empty nodes unite, and a node with data can add those that have waited for it.
    private func checkGrowth() throws {
        let owners = machines.indices.filter { machines[$0].hasData }
        guard machines.allSatisfy({ $0.flags == .peers && $0.directory != .member }),
            owners.isEmpty || owners.count == 1 && warned.count == 2
        else { return }
        for owner in owners {
            try require(try simulation.ask(.get("old"), at: owner).isValue, "the node with the data does not serve")
            for place in warned.sorted() { try simulation.change(.join(simulation.nodes[place]), at: owner) }
        }
        for place in machines.indices { try simulation.awaitMembers(["n1", "n2", "n3"], at: place) }
        try require((try simulation.get("old", at: 0) == nil) == owners.isEmpty, "the cluster has the wrong data")
    }
}

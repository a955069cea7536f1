import Bytes
import Diagnostics
import PeerProtocol
import Raft
import Replica
import Simulation
import Testing
import Tiers

/// The timeline must report each outage, and only those, however the cluster was formed and whichever members have led
/// or restarted before.
@Suite struct TimelineModelTests {
    @Test(.slow, arguments: 1...8 as ClosedRange<UInt64>) func someIncidents(seed: UInt64) throws {
        try Incidents(seed: seed).play()
    }

    @Test(.extended, arguments: 9...300 as ClosedRange<UInt64>) func manyIncidents(seed: UInt64) throws {
        try Incidents(seed: seed).play()
    }
}

private final class Incidents {
    /// Followers ping each other once a second.
    private static let precisionMilliseconds: UInt64 = 1_500

    private let simulation: Simulation
    private var random: SeededRandom
    private var records: [(boot: UInt64, observations: Observations)]
    private var story: [String] = []

    init(seed: UInt64) throws {
        let count = seed % 4 == 0 ? 5 : 3
        simulation = try Simulation.founded(by: seed % 3 == 0 ? count : 1, of: count, seed: seed)
        random = SeededRandom(seed: seed)
        records = Array(repeating: (0, Observations()), count: count)
    }

    func play() throws {
        observe()
        for node in simulation.nodes where !node.isRunning {
            simulation.start(node.place)
            simulation.run(forMilliseconds: pick([500, 5_000]))
        }
        try simulation.awaitVoters(simulation.nodes.map(\.nodeID))
        simulation.run(forMilliseconds: 2_000)
        try require(marks(since: 0).isEmpty && outages.withoutLeader.isEmpty, "a new cluster has had an outage")
        try require(outages.withoutTolerance.isEmpty, "a growing cluster has lost its fault tolerance")
        for _ in 0..<4 { try pick([transfer, restartFollower, failOne, failOne, losePower])() }
    }

    // MARK: Incidents

    private func transfer() throws {
        let target = pick(simulation.nodes)
        note("transfer to \(target.nodeID)")
        try simulation.change(.transfer(to: target.nodeID), at: target.place)
        simulation.run(forMilliseconds: 2_000)
    }

    private func restartFollower() throws {
        let place = pick(try simulation.roles().followers)
        note("restart n\(place + 1)")
        simulation.kill(place)
        simulation.start(place)
        simulation.run(forMilliseconds: 5_000)
        // The others may restart later, which leaves only this node's account.
        let own = Outages(records[place].observations.spans)
        try require(own.withoutLeader.isEmpty && own.marks(stops: []).isEmpty, "a start counts as an outage")
    }

    private func failOne() throws {
        let roles = try simulation.roles()
        let victim = simulation.nodes[pick([roles.leader, pick(roles.followers)])]
        let (name, start) = (victim.nodeID, time)
        let (verb, strike) = pick([("kill", simulation.kill), ("crash", simulation.crash), ("pause", simulation.pause)])
        note("\(verb) \(name)")
        strike(victim.place)
        simulation.run(forMilliseconds: pick([8_000, 15_000]))
        try requirePresentState()
        let who = victim.place == roles.leader ? "\(name), the leader," : name
        try require(marks(since: start).map(\.message) == ["\(who) stopped responding"], "the failure is misreported")
        simulation.resume(victim.place)
        simulation.start(victim.place)
        simulation.run(forMilliseconds: 5_000)
        try requirePresentState()
        let told = marks(since: start).map { "\($0.kind) \($0.member)" }
        try require(told == ["failed \(name)", "returned \(name)"], "the return is misreported")
    }

    /// The machines return one at a time.
    private func losePower() throws {
        for node in simulation.nodes { simulation.crash(node.place) }
        for node in simulation.nodes.shuffled(using: &random) {
            note("power returns at \(node.nodeID)")
            simulation.start(node.place)
            simulation.run(forMilliseconds: 9_000)
            try requirePresentState()
        }
    }

    // MARK: The timeline

    private var time: UInt64 { simulation.now.nanoseconds / 1_000_000 }
    private var responding: [SimulatedNode] { simulation.nodes.filter { $0.isRunning && !$0.isPaused } }
    private var outages: Outages { Outages(responding.flatMap { records[$0.place].observations.spans }) }

    private func marks(since start: UInt64) -> [Timeline.Mark] {
        outages.marks(stops: []).filter { $0.time + Self.precisionMilliseconds >= start }
    }

    private func observe() {
        for node in responding {
            if records[node.place].boot != node.boot { records[node.place] = (node.boot, Observations()) }
            let sightings = node.replica?.status(now: simulation.now).sightings ?? []
            _ = records[node.place].observations.record(sightings, at: time)
        }
        simulation.after(milliseconds: Observations.intervalMilliseconds) { [weak self] _ in self?.observe() }
    }

    private func requirePresentState() throws {
        let spare = responding.count - (simulation.nodes.count / 2 + 1)
        try require((outages.withoutLeader.last?.upperBound == .max) == (spare < 0), "no_leader is wrong")
        try require((outages.withoutTolerance.last?.upperBound == .max) == (spare == 0), "no_fault_tolerance is wrong")
        for node in simulation.nodes {
            let isReported = marks(since: 0).last { $0.member == node.nodeID }?.kind == "failed"
            try require(isReported == (!node.isRunning || node.isPaused), "the last mark of \(node.nodeID) is wrong")
        }
    }

    private func pick<Choice>(_ choices: [Choice]) -> Choice { choices.shuffled(using: &random)[0] }

    private func note(_ event: String) { story.append("\(time) ms: \(event)") }

    private func require(_ isMet: Bool, _ rule: String) throws {
        guard !isMet || simulation.violation != nil else { return }
        let head = "seed \(simulation.seed), \(time) ms: \(simulation.violation?.description ?? rule)"
        let spans = responding.flatMap { node in
            records[node.place].observations.spans.map {
                "\(node.nodeID): \($0.subject) \($0.name) \($0.isUp ? "up" : "down") \($0.start) to \($0.end ?? 0)"
            }
        }
        throw Violation(([head] + story + marks(since: 0).map(\.message) + spans).joined(separator: "\n"))
    }
}

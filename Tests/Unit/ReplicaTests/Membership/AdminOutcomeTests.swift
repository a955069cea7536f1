import Bytes
import Links
import PeerProtocol
import Raft
import Replica
import Testing
import Tiers

@testable import Simulation

/// Admins who give up, retry at another node and rebuild members, while nodes hang or die. Every change of the members
/// must agree with the answers that they got.
@Suite struct AdminOutcomeTests {
    @Test(.slow, arguments: 1...12 as ClosedRange<UInt64>) func someAdmins(seed: UInt64) throws {
        try Admin(seed: seed).work()
    }

    @Test(.extended, arguments: 13...1_000 as ClosedRange<UInt64>) func manyAdmins(seed: UInt64) throws {
        try Admin(seed: seed).work()
    }
}

private enum Change: Equatable {
    case added(String)
    case promoted(String)
    case removed(Member.Number)
    case elected(String)
}

private final class Attempt {
    let id: UInt64
    let node: SimulatedNode
    let boot: UInt64
    /// The changes that the admin meant.
    let changes: [Change]
    var hasGivenUp = false
    /// True if it was open when its node resumed from a stall of a second or more.
    var hasStalled = false
    /// The time at which its node has answered it, or could see that the admin has given up or may have.
    var end: Instant?
    /// True if its node has hung from before the request until after the admin gave up, or for a second or more.
    var wasNeverSeen: Bool

    var isVoid: Bool { hasGivenUp || hasStalled }

    init(id: UInt64, node: SimulatedNode, changes: [Change]) {
        self.id = id
        self.node = node
        self.changes = changes
        boot = node.boot
        wasNeverSeen = node.isPaused
    }
}

private final class Admin {
    private enum Task: CaseIterable { case join, leave, promote, replace, transfer }

    private let simulation: Simulation
    private var random: SeededRandom
    private var story: [String] = []
    private var attempts: [Attempt] = []
    /// The changes that leaders have begun in this round. An entry that was lost later has no position in the log.
    private var begun: [(change: Change, time: Instant, position: LogPosition?)] = []
    private var seen: [Configuration] = Array(repeating: .none, count: 5)
    /// The newest that any node has committed, also one that has died since.
    private var newest: (index: LogIndex, configuration: Configuration)
    private var faultsEnd = Instant.zero
    private var hasKilled = false

    init(seed: UInt64) throws {
        var settings = SimulationSettings()
        settings.nodes = 5
        settings.founders = 4
        settings.network.timeoutMicroseconds = 1_000 * settings.replica.raft.electionTimeoutMaxMilliseconds
        settings.network.administrationTimeoutMicroseconds = 1_000 * PeerTimeouts.administrationMilliseconds
        simulation = try Simulation.formed(settings, seed: seed)
        random = SeededRandom(seed: seed)
        newest = try simulation.replica(simulation.roles().leader).raft.committedConfiguration
        simulation.onTurnEnd.append { [unowned self] in observe($0) }
        simulation.network.losesRequest = { [unowned self] request, sender, _ in
            if case .requestVote(let vote) = request.body, vote.isTransfer {
                begun.append((.elected(simulation.nodes[sender].nodeID), simulation.now, nil))
            }
            return false
        }
    }

    private func pick<Choice>(_ choices: [Choice]) -> Choice { choices.shuffled(using: &random)[0] }

    private func note(_ event: String) { story.append("\(simulation.now.nanoseconds / 1_000_000) ms: \(event)") }

    private func require(_ isMet: Bool, _ rule: @autoclosure () -> String) throws {
        guard !isMet || simulation.violation != nil else { return }
        let head = "seed \(simulation.seed): \(simulation.violation?.description ?? rule())"
        throw Violation(([head] + story + simulation.reports.suffix(25)).joined(separator: "\n"))
    }

    private var committed: Configuration { newest.configuration }
    private var members: [SimulatedNode] { simulation.nodes.filter { committed.member(named: $0.nodeID) != nil } }

    func work() throws {
        for _ in 0..<3 {
            let task = pick(Task.allCases + [.leave])
            let subject = try prepare(task)
            simulation.run(forMilliseconds: 3_000)
            story = []
            attempts = []
            begun = []
            hasKilled = false
            try perform(task, on: subject)
            simulation.run(forMilliseconds: faultsEnd.milliseconds(since: simulation.now) + 12_000)
            try check()
            try repair()
        }
    }

    // MARK: Steps

    private func prepare(_ task: Task) throws -> SimulatedNode {
        let outsider = try #require(simulation.nodes.first { committed.member(named: $0.nodeID) == nil })
        switch task {
        case .leave, .transfer: return pick(members)
        case .join, .promote:
            reset(outsider)
            if task == .promote { try simulation.change(.join(outsider, asLearner: true), at: members[0].place) }
            return outsider
        case .replace:
            let subject = pick(members)
            simulation.loseDisk(of: subject.place)
            return subject
        }
    }

    /// Starts the node with an empty directory. It waits until it is added.
    private func reset(_ node: SimulatedNode) {
        note("reset \(node.nodeID)")
        simulation.loseDisk(of: node.place)
        node.peers = members.filter { $0 !== node }.map { PeerSpecification(nodeID: nil, address: $0.address) }
        simulation.start(node.place)
    }

    private func perform(_ task: Task, on subject: SimulatedNode) throws {
        let entry = pick(members.filter(\.isRunning))
        if pick([false, false, false, true]) { fillQueue() }
        for _ in 0..<pick([1, 1, 2]) {
            disturb(pick([entry, entry, simulation.leader ?? entry, subject, pick(members)]))
        }
        guard try insist(on: task, subject, firstAt: entry), pick([false, true, true]) else { return }
        switch task {
        case .leave:
            reset(subject)
            simulation.run(forMilliseconds: 200)
            _ = try insist(on: .join, subject)
        case .join, .promote: _ = try insist(on: .leave, subject)
        case .replace: reset(subject)
        case .transfer: _ = try insist(on: .transfer, pick(members))
        }
    }

    /// Scripts retry the join of a machine that never responds.
    private func fillQueue() {
        guard let leader = simulation.leader else { return }
        let hidden = simulation.nodes.first { !$0.isRunning && committed.member(named: $0.nodeID) == nil }
        guard let hidden else { return }
        note("fill the queue")
        simulation.network.isolate(hidden.place)
        simulation.after(milliseconds: 11_000) { $0.network.heal() }
        faultsEnd = max(faultsEnd, simulation.now.advanced(byMilliseconds: 11_000))
        for _ in 0..<pick([5, 18, 25]) { simulation.administer(.join(hidden), at: leader.place) }
        simulation.run(forMilliseconds: 500)
    }

    private func disturb(_ node: SimulatedNode) {
        guard node.isRunning else { return }
        let delay: UInt64 = pick([0, 0, 0, 1, 1, 2, 3, 60])
        let length: UInt64 = pick([200, 900, 1_000, 2_000, 7_000, 9_500, 12_000, 40_000])
        let dies = pick([false, false, false, true])
        note("\(node.nodeID) \(dies ? "dies" : "hangs") in \(delay) ms, for \(length) ms")
        hasKilled = hasKilled || dies
        let strike = { (simulation: Simulation) in dies ? simulation.kill(node.place) : simulation.pause(node.place) }
        if delay == 0 { strike(simulation) } else { simulation.after(milliseconds: delay, strike) }
        simulation.after(milliseconds: delay + length) { [unowned self] in dies ? $0.start(node.place) : resume(node) }
        faultsEnd = max(faultsEnd, simulation.now.advanced(byMilliseconds: delay + length))
    }

    private func resume(_ node: SimulatedNode) {
        if let start = node.pausedSince, simulation.now.milliseconds(since: start) >= 1_000 {
            for attempt in attempts where attempt.node === node && attempt.boot == node.boot && attempt.end == nil {
                attempt.hasStalled = true
            }
        }
        simulation.resume(node.place)
    }

    /// Returns true if an attempt has succeeded.
    private func insist(on task: Task, _ subject: SimulatedNode, firstAt first: SimulatedNode? = nil) throws -> Bool {
        let name = subject.nodeID
        let number = committed.member(named: name)?.number ?? 0
        let (request, changes): (AdminRequest, [Change]) =
            switch task {
            case .join, .promote: (.join(subject), [.added(name), .promoted(name)])
            case .leave: (.leave(nodeID: name), [.removed(number)])
            case .replace: (.replace(nodeID: name, instance: .none), [.removed(number)])
            case .transfer: (.transfer(to: name), [.elected(name)])
            }
        for count in 0..<pick([1, 3, 3]) {
            let responding = members.filter { $0.isRunning && !$0.isPaused }
            guard let node = (count == 0 ? first : nil) ?? responding.shuffled(using: &random).first, node.isRunning
            else { continue }
            let attempt = Attempt(id: simulation.administer(request, at: node.place), node: node, changes: changes)
            attempts.append(attempt)
            note("attempt \(attempt.id) at \(node.nodeID): \(request)")
            let patience: UInt64 = pick([300, 3_000, 3_000, 11_000])
            if !simulation.run(withinMilliseconds: patience, until: { simulation.adminAnswers[attempt.id] != nil }) {
                // Otherwise the request stays open: in another terminal, or in a relay that hides the disconnect.
                if pick([false, true, true]) { giveUp(attempt) }
                continue
            }
            note("answer: \(String(describing: simulation.adminAnswers[attempt.id]))")
            guard simulation.adminAnswers[attempt.id] == .done else { continue }
            try require(isDone(task, name, number), "attempt \(attempt.id) has reported a change that was not made")
            return true
        }
        return false
    }

    private func giveUp(_ attempt: Attempt) {
        note("give up attempt \(attempt.id)")
        attempt.hasGivenUp = true
        if attempt.node.boot == attempt.boot { simulation.abandon(attempt.id, at: attempt.node.place) }
    }

    private func isDone(_ task: Task, _ name: String, _ number: Member.Number) -> Bool {
        switch task {
        case .join, .promote: committed.member(named: name).map { !$0.isLearner || $0.isToBePromoted } ?? false
        case .leave, .replace: committed[number] == nil
        case .transfer: simulation.nodes.contains { $0.nodeID == name && ($0.isLeader || !$0.isRunning) }
        }
    }

    /// Returns to four running voters.
    private func repair() throws {
        for node in members where node.instance == nil {
            let entry = try #require(simulation.leader).place
            try simulation.change(.replace(nodeID: node.nodeID, instance: .none), at: entry)
            reset(node)
        }
        simulation.run(forMilliseconds: 1_000)
        for member in committed.members where member.isLearner || committed.members.count > 4 {
            try simulation.change(.leave(nodeID: member.name), at: try #require(simulation.leader).place)
            simulation.run(forMilliseconds: 1_000)
        }
        for node in simulation.nodes where committed.member(named: node.nodeID) == nil {
            guard committed.members.count < 4 else { return simulation.loseDisk(of: node.place) }
            reset(node)
            simulation.run(forMilliseconds: 200)
            try simulation.change(.join(node), at: try #require(simulation.leader).place)
        }
    }

    // MARK: Rules

    private func observe(_ node: SimulatedNode) {
        // The health status of a node that logs nothing is not rendered again, which shortens a run.
        node.nextDiagnostics = .never
        if let known = node.replica?.raft.committedConfiguration, known.index > newest.index { newest = known }
        for attempt in attempts where attempt.node === node && attempt.end == nil && attempt.boot == node.boot {
            if !attempt.isVoid { attempt.wasNeverSeen = false }
            if attempt.isVoid || simulation.adminAnswers[attempt.id] != nil { attempt.end = simulation.now }
        }
        guard let raft = node.replica?.raft, raft.configuration != seen[node.place] else { return }
        let old = seen[node.place]
        seen[node.place] = raft.configuration
        guard raft.isLeader, raft.configurationPosition.term == raft.currentTerm else { return }
        var changes = old.members.filter { raft.configuration[$0.number] == nil }.map { Change.removed($0.number) }
        for member in raft.configuration.members where member.instance != nil {
            guard let before = old[member.number] else {
                changes.append(.added(member.name))
                continue
            }
            if member.isToBePromoted, !before.isToBePromoted { changes.append(.promoted(member.name)) }
        }
        begun += changes.map { ($0, simulation.now, raft.configurationPosition) }
    }

    private func check() throws {
        for attempt in attempts where attempt.hasStalled && attempt.wasNeverSeen && attempt.end != nil {
            let answer = simulation.adminAnswers[attempt.id]
            let isRejected = if case .refused(let refusal)? = answer { refusal.code == .unavailable } else { false }
            try require(isRejected, "attempt \(attempt.id) has waited through a stall, and was not rejected")
        }
        let log = try #require(simulation.leader?.replica, "\(simulation.troubles)").raft.log
        let removesLeader = begun.contains { if case .removed = $0.change { true } else { false } }
        for (change, time, position) in begun where position.map(log.matches) ?? !removesLeader {
            let at = "\(change) at \(time.nanoseconds / 1_000_000) ms"
            let causes = attempts.filter { $0.changes.contains(change) }
            try require(!causes.isEmpty, "nobody meant \(at)")
            let possible = causes.filter { attempt in
                guard !attempt.isVoid || !attempt.wasNeverSeen else { return false }
                guard case .refused(let refusal)? = simulation.adminAnswers[attempt.id] else { return true }
                return refusal.code == .timeout
            }
            try require(!possible.isEmpty, "\(at) follows only definite failures, or requests that came too late")
            // A node that has died cannot withdraw a request, and a transfer is up to its target once that was told.
            guard !hasKilled, position != nil else { continue }
            let isAwaited = possible.contains { time.milliseconds(since: $0.end ?? time) < 100 }
            try require(isAwaited, "\(at) began after its requests had ended")
        }
    }
}

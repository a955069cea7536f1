import Members
import PeerProtocol
import Raft
import Replica

/// An operator who changes the cluster while it works, as the plan says, and goes on from there: a node that has left comes back empty, one
/// whose disk is lost is taken out and let in again. What is refused is refused; what is done must be true.
final class Operator {
    private enum Request {
        case leave(Int)
        /// Of a member whose disk is gone. If it arrives late, it removes the node that has joined under that name.
        case cleanup
        case transfer
    }

    /// A node whose disk is lost, on its way back.
    private struct DiskReplacement {
        let place: Int
        /// The time until which the node may try to go on as if nothing had happened.
        let patience: Instant
        var hasGivenUp = false
        /// The time at which the leave is requested again.
        var nextLeave = Instant.zero
    }

    private static let period: UInt64 = 150

    private unowned let simulation: Simulation
    /// The open requests with their numbers and the nodes that were asked, oldest first.
    private var requests: [(id: UInt64, request: Request, node: Int, boot: UInt64)] = []
    private var replacements: [DiskReplacement] = []
    /// Another member is asked each time.
    private var turn = 0

    init(_ simulation: Simulation) { self.simulation = simulation }

    /// Looks after what was begun, from now on.
    func schedule() {
        simulation.after(milliseconds: Operator.period) { [self] _ in
            settleRequests()
            takeOutWiped()
            for place in replacements.indices { advance(&replacements[place]) }
            replacements.removeAll { !simulation.nodes[$0.place].hasLostDisk }
            schedule()
        }
    }

    /// True while an answer is due: a node that leaves is stopped then, whoever else asks it something.
    var isWaiting: Bool { !requests.isEmpty }

    // MARK: What the plan asks

    /// Starts a machine that never ran with `--join`.
    func join(_ place: Int, via member: Int, asLearner: Bool) -> Bool {
        let node = simulation.nodes[place]
        guard node.boot == 0, !node.isRunning, !simulation.isFounder(node), place != member else { return false }
        startJoining(place, via: simulation.nodes[member], asLearner: asLearner)
        return true
    }

    func leave(_ place: Int, asking asked: Int) -> Bool {
        // Whose disk is lost stays one of the members until it is cured: nobody else should go meanwhile.
        guard replacements.isEmpty, simulation.nodes[asked].isRunning else { return false }
        simulation.nodes[place].isLeaving = true
        ask(.leave(nodeID: simulation.nodes[place].nodeID), at: asked, .leave(place))
        return true
    }

    func transfer(to place: Int, asking asked: Int) -> Bool {
        guard simulation.nodes[asked].isRunning else { return false }
        ask(.transfer(to: simulation.nodes[place].nodeID), at: asked, .transfer)
        return true
    }

    private func ask(_ request: AdminRequest, at node: Int, _ purpose: Request) {
        requests.append((simulation.administer(request, at: node), purpose, node, simulation.nodes[node].boot))
    }

    func restate(_ place: Int, asking asked: Int) -> Bool {
        let node = simulation.nodes[place]
        guard node.boot > 0, !node.hasLostDisk, simulation.nodes[asked].isRunning else { return false }
        simulation.administer(.join(nodeID: node.nodeID, address: node.address, asLearner: false), at: asked)
        return true
    }

    // MARK: Lost disks

    /// True if the cluster can bear that this node loses its disk: a minority at a time, and none while members change.
    func mayLoseDisk(of place: Int) -> Bool {
        guard replacements.isEmpty, !requests.contains(where: { if case .leave = $0.request { true } else { false } }),
            let instance = simulation.nodes[place].instance, let raft = simulation.leader?.replica?.raft
        else { return false }
        let (index, configuration) = raft.committedConfiguration
        let isSettled = simulation.nodes.allSatisfy { $0.replica?.raft.configurationIndex ?? 0 <= index }
        let isWhole = configuration.members.allSatisfy { member in
            simulation.nodes.contains { $0.instance != nil && $0.instance == member.instance }
        }
        return isSettled && isWhole && configuration.voters.count >= 3 && configuration.isVoter(instance)
    }

    /// Starts the node as ever, which must come to nothing, and then has it taken out and let in again.
    func replaceDisk(at place: Int) {
        simulation.nodes[place].hasLostDisk = true
        replacements.append(DiskReplacement(place: place, patience: simulation.now.advanced(byMilliseconds: 1_500)))
        // Who founded a cluster alone has no peers to ask, and would found another.
        if hasPeers(simulation.nodes[place]) { simulation.start(place) }
    }

    private func hasPeers(_ node: SimulatedNode) -> Bool {
        simulation.settings.founders != 1 || node.joinSettings != nil
    }

    /// In every other run, leaves the replacement to the leader for a while, and only keeps the node running.
    private func awaitsHealing(_ replacement: DiskReplacement) -> Bool {
        let node: SimulatedNode = simulation.nodes[replacement.place]
        guard !simulation.seed.isMultiple(of: 2), simulation.settings.replica.healing.replacementMilliseconds != nil,
            hasPeers(node), simulation.now < replacement.patience.advanced(byMilliseconds: 15_000)
        else { return false }
        simulation.start(node.place)
        if node.instance.map(simulation.lastConfiguration.configuration.isVoter) == true { node.hasLostDisk = false }
        return true
    }

    private func advance(_ replacement: inout DiskReplacement) {
        let node = simulation.nodes[replacement.place]
        if awaitsHealing(replacement) { return }
        if !replacement.hasGivenUp {
            guard !node.isRunning || simulation.now >= replacement.patience else { return }
            replacement.hasGivenUp = true
            simulation.kill(replacement.place)
            simulation.wipe(replacement.place)
        }
        guard let leader = simulation.leader, let raft = leader.replica?.raft else { return }
        if simulation.settings.moves {
            return replaceDisk(of: node, &replacement, leader, raft.committedConfiguration.configuration)
        }
        guard raft.committedConfiguration.configuration.member(named: node.nodeID) == nil else {
            guard simulation.now >= replacement.nextLeave else { return }
            ask(.leave(nodeID: node.nodeID), at: leader.place, .cleanup)
            return replacement.nextLeave = simulation.now.advanced(byMilliseconds: 1_000)
        }
        node.hasLostDisk = false
        rejoin(replacement.place)
    }

    /// Starts the node as ever once its place is free.
    private func replaceDisk(
        of node: SimulatedNode, _ replacement: inout DiskReplacement, _ leader: SimulatedNode,
        _ configuration: Configuration
    ) {
        guard let member = configuration.member(named: node.nodeID) else {
            node.hasLostDisk = false
            return rejoin(node.place)
        }
        guard member.instance == nil else {
            guard simulation.now >= replacement.nextLeave else { return }
            simulation.administer(.replace(nodeID: node.nodeID, instance: .none), at: leader.place)
            return replacement.nextLeave = simulation.now.advanced(byMilliseconds: 1_000)
        }
        node.hasLostDisk = false
        simulation.start(node.place)
    }

    // MARK: What follows

    private func startJoining(_ place: Int, via member: SimulatedNode, asLearner: Bool) {
        simulation.nodes[place].isLeaving = false
        simulation.nodes[place].joinSettings = JoinSettings(target: member.address, asLearner: asLearner)
        simulation.start(place)
    }

    /// Has a node with an empty disk join by one of those that run.
    private func rejoin(_ place: Int) {
        let running = simulation.nodes.filter { $0.isRunning && $0.place != place }
        guard !running.isEmpty else { return }
        turn += 1
        startJoining(place, via: running[turn % running.count], asLearner: false)
    }

    /// Gives nodes that have left a new disk, and lets them join again. One whose leave has an unknown outcome stays as it is.
    private func settleRequests() {
        let answered = requests.filter { simulation.adminAnswers[$0.id] != nil }
        requests.removeAll { simulation.adminAnswers[$0.id] != nil }
        for (id, request, _, _) in answered {
            guard case .done? = simulation.adminAnswers[id] else { continue }
            switch request {
            case .cleanup: break
            case .transfer: simulation.counters.add(.transferDone)
            case .leave(let place):
                simulation.counters.add(.leaveDone)
                // Another may have let it in again since.
                guard !simulation.members.contains(where: { $0.place == place }), !simulation.nodes[place].hasLostDisk
                else { continue }
                simulation.kill(place)
                simulation.wipe(place)
                rejoin(place)
            }
        }
        // Whoever was asked and died answers nothing.
        requests.removeAll { !simulation.nodes[$0.node].isRunning || simulation.nodes[$0.node].boot != $0.boot }
    }

    /// Takes out nodes without their disk: one that was let in again after its leave, by a request that came late, is a member under a
    /// disk that is gone.
    private func takeOutWiped() {
        guard let leader = simulation.leader, let members = leader.replica?.raft.configuration.members else { return }
        for node in simulation.nodes where node.joinSettings != nil && !node.hasLostDisk {
            guard let instance = node.replica?.identity.instance,
                let bound = members.first(where: { $0.nodeID == node.nodeID })?.instance, bound != instance
            else { continue }
            ask(.leave(nodeID: node.nodeID), at: leader.place, .cleanup)
        }
    }
}

import Bytes
import Raft
import Replica

/// Carries out a plan of faults, and ends each when its time is over.
final class FaultInjector {
    unowned let simulation: Simulation
    let operators: Operator
    private(set) var isStopped = false
    /// The number of faults of each kind that were begun.
    private(set) var counts: [FaultKind: Int] = [:]
    /// The time at which all faults that have begun are over.
    private(set) var lastEnd = Instant.zero
    /// True while a disk forgets: nothing else goes wrong then.
    var isForgetting = false
    /// The node that loses power at the next change of the voters, and for how many milliseconds.
    var crashAtVoterChange: (place: Int, milliseconds: UInt64)?

    init(_ simulation: Simulation, _ operators: Operator) {
        self.simulation = simulation
        self.operators = operators
        simulation.onVotersChanged = { [unowned self] in votersChanged() }
    }

    /// Begins no more faults; those that have begun end in time.
    func stop() {
        isStopped = true
        crashAtVoterChange = nil
    }

    func schedule(_ plan: FaultPlan) {
        for item in plan.items {
            simulation.after(milliseconds: item.time) { [self] _ in if !isStopped { begin(item) } }
        }
    }

    private func begin(_ item: FaultPlan.Item) {
        guard !isForgetting else { return }
        let place = hit(by: item.fault)
        if case .forgetfulDisk = item.fault { return forget(at: place, after: item.duration) }
        if case .deathInChange = item.fault { return crashAtVoterChange = (place, item.duration) }
        guard perform(item.fault, at: place) else { return }
        note(item.fault, "\(item)")
        lastEnd = max(lastEnd, simulation.now.advanced(byMilliseconds: item.duration))
        simulation.after(milliseconds: item.duration) { [self] _ in end(item.fault, at: place) }
    }

    func note(_ fault: Fault, _ description: String) {
        counts[fault.kind, default: 0] += 1
        simulation.report("fault \(description)")
    }

    /// The node that a fault hits, decided when it begins.
    private func hit(by fault: Fault) -> Int {
        switch fault {
        case .isolation(let target), .slowDisk(let target, _), .syncFailure(let target, _), .pause(let target),
            .crash(let target, _), .kill(let target), .stop(let target), .leave(let target, _),
            .refusedChannel(let target, _):
            switch target {
            case .node(let place): place
            case .leader(let place): simulation.leader?.place ?? place
            }
        case .oneWayCut(let node, _), .falseRefusal(let node), .noSpace(let node), .bitRot(let node, _),
            .wipe(let node), .rottenChunk(let node, _), .lostChunks(let node),
            .clockSkew(let node, _), .clockJump(let node, _), .clockRate(let node, _), .interruptedStart(let node),
            .join(let node, _, _), .transfer(let node, _), .restatement(let node, _), .slowLink(let node, _, _),
            .forgetfulDisk(let node), .deathInChange(let node):
            node
        case .delay, .loss, .duplication, .reordering, .split, .crashOfAll: 0
        }
    }

    /// Returns whether it came to that: a node that is down is not paused.
    private func perform(_ fault: Fault, at place: Int) -> Bool {
        switch fault {
        case .delay, .loss, .duplication, .reordering, .slowLink, .isolation, .oneWayCut, .split, .refusedChannel:
            disturb(fault, at: place)
            return true
        case .falseRefusal: return doubtLeader(at: simulation.nodes[place])
        case .slowDisk, .noSpace, .syncFailure, .clockSkew, .clockJump, .clockRate: return impair(fault, at: place)
        case .bitRot(_, let seed): return rot(place, seed: seed)
        case .rottenChunk, .lostChunks: return spoilChunks(fault, at: place)
        case .wipe: return loseDisk(of: place)
        case .pause, .crash, .crashOfAll, .interruptedStart, .kill, .stop: return interrupt(fault, at: place)
        case .join(_, let member, let asLearner): return operators.join(place, via: member, asLearner: asLearner)
        case .leave(_, let asked): return operators.leave(place, asking: asked)
        case .transfer(_, let asked): return operators.transfer(to: place, asking: asked)
        case .restatement(_, let asked): return operators.restate(place, asking: asked)
        case .forgetfulDisk, .deathInChange: invariantFailure("\(fault) waits for its moment")
        }
    }

    private func end(_ fault: Fault, at place: Int) {
        switch fault {
        case .delay, .loss, .duplication, .reordering, .slowLink, .isolation, .oneWayCut, .split, .refusedChannel:
            calm(fault, at: place)
        case .slowDisk, .noSpace, .syncFailure, .clockSkew, .clockRate: mend(fault, at: place)
        case .pause, .crash, .crashOfAll, .interruptedStart, .kill, .stop: resume(fault, at: place)
        case .falseRefusal, .clockJump, .bitRot, .wipe, .rottenChunk, .lostChunks, .join, .leave, .transfer,
            .restatement, .forgetfulDisk,
            .deathInChange:
            break
        }
    }
}

extension FaultInjector {
    func disturb(_ fault: Fault, at place: Int) {
        switch fault {
        case .delay(let range, let timeout):
            simulation.network.settings.delayMicroseconds = range
            simulation.network.settings.timeoutMicroseconds = timeout
        case .loss(let requests, let answers):
            simulation.network.settings.requestLossRate = requests
            simulation.network.settings.answerLossRate = answers
        case .duplication(let rate): simulation.network.settings.duplicationRate = rate
        case .reordering(let range):
            simulation.network.settings.delayMicroseconds = range
            simulation.network.settings.keepsOrder = false
        case .slowLink(let one, let other, let range): slowDown(one, other, by: range)
        case .refusedChannel(_, let channel): simulation.network.refuse(channel, from: place)
        default: for (from, to) in links(of: fault, at: place) { simulation.network.cut(from: from, to: to) }
        }
    }

    func calm(_ fault: Fault, at place: Int) {
        let usual = simulation.settings.network
        switch fault {
        case .delay:
            simulation.network.settings.delayMicroseconds = usual.delayMicroseconds
            simulation.network.settings.timeoutMicroseconds = usual.timeoutMicroseconds
        case .loss:
            simulation.network.settings.requestLossRate = usual.requestLossRate
            simulation.network.settings.answerLossRate = usual.answerLossRate
        case .duplication: simulation.network.settings.duplicationRate = usual.duplicationRate
        case .reordering:
            simulation.network.settings.delayMicroseconds = usual.delayMicroseconds
            simulation.network.settings.keepsOrder = usual.keepsOrder
        case .slowLink(let one, let other, _): slowDown(one, other, by: nil)
        case .refusedChannel(_, let channel): simulation.network.permit(channel, from: place)
        default: for (from, to) in links(of: fault, at: place) { simulation.network.mend(from: from, to: to) }
        }
    }

    private func slowDown(_ one: Int, _ other: Int, by range: ClosedRange<UInt64>?) {
        simulation.network.slowDown(from: one, to: other, byMicroseconds: range)
        simulation.network.slowDown(from: other, to: one, byMicroseconds: range)
    }

    /// The links that a cut of some kind takes.
    private func links(of fault: Fault, at place: Int) -> [(from: Int, to: Int)] {
        let all = simulation.nodes.indices
        switch fault {
        case .isolation: return all.filter { $0 != place }.flatMap { [($0, place), (place, $0)] }
        case .oneWayCut(let from, let to): return [(from, to)]
        case .split(let group):
            let others = all.filter { !group.contains($0) }
            return group.flatMap { one in others.flatMap { [(one, $0), ($0, one)] } }
        default: invariantFailure("\(fault) cuts no links")
        }
    }

    /// A firewall that rejects: the node is told that its leader's port refuses, though the leader lives.
    func doubtLeader(at node: SimulatedNode) -> Bool {
        guard let raft = node.replica?.raft, let leader = raft.leader, !raft.isLeader else { return false }
        let context = ProbeContext(leader: leader.instance, term: raft.currentTerm)
        simulation.deliver(.probed(context, .refused), to: node.place, boot: node.boot)
        return true
    }
}

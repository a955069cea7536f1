import Bytes
import Diagnostics
import PeerProtocol
import Raft
import Replica

// The turns of a process: inputs that arrive, the end of the turn, and its effects.

extension Simulation {
    func deliver(_ input: Input, to place: Int, boot: UInt64) {
        let node = nodes[place]
        guard let replica = node.replica, node.boot == boot else { return }
        guard !node.isPaused else { return node.backlog.append(input) }
        countedByCallgrind { replica.receive(input, now: node.clock.local(now)) }
        scheduleFlush(node)
    }

    /// Schedules the end of the turn. Inputs within a few microseconds fall into one turn, as they do in an event loop that is busy.
    func scheduleFlush(_ node: SimulatedNode) {
        guard !node.isFlushScheduled else { return }
        node.isFlushScheduled = true
        let delay = UInt64.random(in: 1...80, using: &random)
        queue.add(.flush(node: node.place, boot: node.boot), at: now.advanced(byMicroseconds: delay))
    }

    func flush(_ node: SimulatedNode, boot: UInt64) {
        guard let replica = node.replica, node.boot == boot else { return }
        node.isFlushScheduled = false
        guard !node.isPaused else { return }
        (replica.budget as? ShortTurns)?.beginTurn()
        let effects = countedByCallgrind { replica.flush(now: node.clock.local(now), wallClock: node.clock.wall(now)) }
        if let broken = replica.brokenInvariant() { return fail(Violation("\(node.nodeID) breaks: \(broken)")) }
        do throws(Violation) {
            try check(node, replica)
        } catch {
            return fail(error)
        }
        for effect in effects { perform(effect, at: node) }
        noteVoters(of: replica.raft, node)
        // An estimate above the simulated delay must not widen the bounds that judge the node.
        let roundTrip: UInt64 = min(replica.raft.roundTrips.longest, node.longestPingMilliseconds)
        if roundTrip >= node.roundTrip.milliseconds || now.milliseconds(since: node.roundTrip.at) > 500 {
            node.roundTrip = (roundTrip, now)
        }
        checkDiagnostics(of: node, replica, after: effects)
        for observer in onTurnEnd { observer(node) }
        if node.stopMessage != nil { return end(node) }
        if node.endsWhenQuiet, replica.isQuiet { return kill(node.place) }
        if node.crashesAfterTurn { return crash(node.place) }
        if node.restartsAfterTurn {
            kill(node.place)
            return start(node.place)
        }
        scheduleWake(node, at: replica.deadline)
        if replica.needsFlush { scheduleFlush(node) }
        trace(UInt64(node.place) ^ replica.raft.currentTerm << 8 ^ replica.raft.commitIndex << 24)
    }

    /// A timer of whole milliseconds, like a node's.
    private func scheduleWake(_ node: SimulatedNode, at deadline: Instant) {
        let time = max(node.clock.world(deadline), now.advanced(byMilliseconds: 1))
        guard time < node.wakeTime, deadline != .never else { return }
        node.wakeTime = time
        queue.add(.wake(node: node.place, boot: node.boot), at: time)
    }

    private func perform(_ effect: Effect, at node: SimulatedNode) {
        switch effect {
        case .disk(let job): take(job, at: node)
        case .readLog(let read, let member):
            logReads += 1
            queue.add(.logRead(read, member: member, node: node.place, boot: node.boot), at: diskTime(node))
        case .send(let request, let address, let channel, let context):
            note(request, of: node)
            send(request, from: node, to: address, channel, context)
        case .reply(let response, let token):
            note(response, of: node)
            if case .chunks(let answer) = response.body { noteChunkAnswer(answer, token: token, of: node) }
            reply(response, token: token)
        case .chunkJob(let job, let id): perform(job, id: id, at: node)
        case .apply(let job):
            counters.add(.entryOnWorker)
            after(milliseconds: workerMilliseconds?(node.place) ?? random.pick([0, 5, 100, 400])) {
                [place = node.place, boot = node.boot] in
                $0.deliver(.entryApplied(job.perform()), to: place, boot: boot)
            }
        case .free, .returnMemory: break
        case .findLeftovers:
            queue.add(
                .input(.leftoversFound(settings.leftovers), node: node.place, boot: node.boot), at: diskTime(node))
        case .writeSnapshot(let writer): write(writer, at: node)
        case .loadSnapshot(let load):
            queue.add(.snapshotLoad(load, node: node.place, boot: node.boot), at: diskTime(node))
        case .readSnapshot(let read):
            snapshotReads += 1
            queue.add(.snapshotRead(read, node: node.place, boot: node.boot), at: diskTime(node))
        case .answer(let answer, let id): answered(answer, to: id)
        case .answerLater(let query, let id):
            if let result = countedByCallgrind({ node.replica?.result(of: query, for: id) }) {
                answered(result, to: id)
            }
        case .requestJoin(let target, let nodeID, let address, let asLearner):
            let request = AdminRequest.join(nodeID: nodeID, address: address, asLearner: asLearner)
            requestJoin(request, of: target, from: node)
        case .probe(let address, let context): probe(address, context, from: node)
        case .askRelease(let instance, let address): askRelease(of: instance, at: address, from: node)
        case .administered(let answer, let id): administered(answer, id: id)
        case .report(let report):
            if node.hasLostDisk, report.level == .error { counters.add(.wipedNodeRefused) }
            self.report("\(node.nodeID): \(report.message)")
        case .restart: node.restartsAfterTurn = true
        case .stop(let message):
            node.stopMessage = message
            report("\(node.nodeID) stops: \(message)")
            let isStranger = (node.isLeaving || node.hasLostDisk) && node.replica?.raft.log.lastIndex == 0
            if !isStranger { fail(Violation("\(node.nodeID) stopped: \(message)")) }
        }
    }

    /// Looks whether a leader has put other voters in force.
    func noteVoters(of raft: Raft, _ node: SimulatedNode) {
        let voters = raft.isLeader ? raft.configuration.voters.map(\.number) : []
        defer { node.votersInForce = voters }
        guard !voters.isEmpty, !node.votersInForce.isEmpty, voters != node.votersInForce,
            raft.configurationIndex > raft.commitIndex
        else { return }
        // The node's own turn is over before anybody dies.
        after(milliseconds: 0) { $0.onVotersChanged?() }
    }
}

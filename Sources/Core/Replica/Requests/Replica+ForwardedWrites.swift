import PeerProtocol
import Raft
import StateMachine

// The leader's side of forwarding.

extension Replica {
    /// Appends the commands that other nodes have forwarded, in the turn in which they arrive.
    func proposeForwarded(now: Instant, wallClock: UInt64) {
        // While proposals are deferred, the next leader is known soon: the commands wait for it.
        guard !forwards.arrived.isEmpty, !CachedLimits.defersProposals(&raft) else { return }
        let arrived = forwards.arrived
        forwards.arrived.removeAll(keepingCapacity: true)
        for batch in arrived {
            let (propose, header, token, time) = batch
            guard raft.isLeader, !isCorrupt else {
                replyForwarded(
                    Array(repeating: .notLeader, count: propose.commands.count), header: header, token: token)
                continue
            }
            let isHeld: Bool = awaitsSpace(propose, since: time, now: now)
            guard !isHeld, let results = admit(propose.commands, since: time, now: now, wallClock: wallClock) else {
                forwards.arrived.append(batch)
                continue
            }
            append(propose, results: results, header: header, token: token, now: now, wallClock: wallClock)
        }
    }

    /// - Returns: the results that are known without an entry, with `nil` for the other commands; `nil` if the batch waits.
    private func admit(_ commands: [[UInt8]], since: Instant, now: Instant, wallClock: UInt64)
        -> [ProposeResponse.Result?]?
    {
        var outcomes: [(place: Int, outcome: Outcome)] = []
        var largeBytes: Int = 0
        for (place, command) in commands.enumerated() where command.count > settings.smallWriteBytes {
            let name: CommandName = CommandName(encoded: command)
            if awaitsFirstAttempt(name, since: since, now: now) { return nil }
            let outcome: Outcome? = state.read {
                // discarded: a malformed command ends no lease
                $0.recordedOutcome(of: name, wallClock: wallClock) { (try? Command.decode(command))?.operation }
            }
            if let outcome { outcomes.append((place, outcome)) } else { largeBytes += command.count }
        }
        var results: [ProposeResponse.Result?]
        switch outcomes.count == commands.count ? .append : flow(largeBytes, since: since, isForwarded: true, now: now)
        {
        case .wait: return nil
        case .append: results = refusals(of: commands)
        case .reject:
            results = Array(repeating: .overloaded, count: commands.count)
            statistics.rejectedWrites += UInt64(commands.count - outcomes.count)
        }
        for (place, outcome) in outcomes { results[place] = .applied(outcome: outcome.encode()) }
        return results
    }

    /// It decodes nothing, since it is asked in every turn. So deletes wait as well.
    private func awaitsSpace(_ propose: Propose, since start: Instant, now: Instant) -> Bool {
        if awaitsSnapshot { return mayAwaitSpace(since: start, now: now) }
        let growth = propose.commands.reduce(0) { max($0, $1.count) }
        return limits.contentBytes + backlog + growth > limits.stateLimit && requestSpace(for: growth)
            && mayAwaitSpace(since: start, now: now)
    }

    private func append(
        _ propose: Propose, results refusals: [ProposeResponse.Result?], header: PeerHeader, token: UInt64,
        now: Instant,
        wallClock: UInt64
    ) {
        let accepted = refusals.indices.filter { refusals[$0] == nil }
        guard !accepted.isEmpty else { return replyForwarded(refusals.compactMap { $0 }, header: header, token: token) }
        forwards.received.append(
            Forwards.Received(
                token: token, header: header,
                deadline: now.advanced(byMilliseconds: settings.requestTimeoutMilliseconds), results: refusals))
        for (offset, place) in accepted.enumerated() {
            proposals.proposed.append(.forwarded(token: token, place: place))
            noteAppended(propose.commands[place].count, after: offset, CommandName(encoded: propose.commands[place]))
        }
        let payloads = accepted.map {
            Command.payload(timestamp: wallClock, mayFall: acceptsWrites, commandBytes: propose.commands[$0])
        }
        raft.step(.propose(payloads), now: now)
    }

    /// The commands that may not be logged now, with the reasons; `nil` for the others.
    private func refusals(of commands: [[UInt8]]) -> [ProposeResponse.Result?] {
        if let reason = spaceRefusal { return Array(repeating: .noSpace(reason: reason), count: commands.count) }
        if backlog >= settings.maxPendingBytes { return Array(repeating: .overloaded, count: commands.count) }
        let isFencing = isFencingUploads
        return commands.map { command in
            // discarded: what cannot be read is no upload. One that is turned away so is sent again in a moment
            if isFencing, (try? Command.decode(command))?.operation.isUpload == true { return .notLeader }
            // discarded: what cannot be read waits too. A sender that has applied the upgrade entry first retries
            if !acceptsWrites, (try? Command.decode(command))?.operation.requiredFormat != .v2 {
                return upgradeObstacle(to: .oldestWritable).map { .unavailable(reason: $0) } ?? .notLeader
            }
            return switch quotaRefusal(ofCommand: command) {
            case .full(let reason): .quotaExceeded(reason: reason)
            case .archiving: .unavailable(reason: QuotaRefusal.archivingReason)
            case nil: nil
            }
        }
    }

    func finishForwarded(_ token: UInt64, _ place: Int, _ result: ProposeResponse.Result, now: Instant) {
        guard let batch = forwards.received.firstIndex(where: { $0.token == token }) else { return }
        forwards.received[batch].settle(place, result, limit: settings.maxBytesPerForwardAnswer)
        guard forwards.received[batch].missing == 0 else { return }
        announceCommit(to: forwards.received[batch].header.sender.instance, now: now)
        answerForwarded(forwards.received.remove(at: batch))
    }

    func expireForwarded(grace: UInt64, now: Instant) {
        while let oldest = forwards.received.first, oldest.deadline.advanced(byMilliseconds: grace) <= now {
            answerForwarded(forwards.received.removeFirst())
        }
    }

    private func answerForwarded(_ batch: Forwards.Received) {
        replyForwarded(batch.results.map { $0 ?? .unknown }, header: batch.header, token: batch.token)
    }

    private func replyForwarded(_ results: [ProposeResponse.Result], header: PeerHeader, token: UInt64) {
        reply(.propose(ProposeResponse(results: results)), to: header, token: token)
    }
}

import Bytes
import Chunks
import Links
import PeerProtocol
import Raft
public import ReplicaTypes
import StateMachine

/// Linearizable reads (thesis 6.4): each waits for an index that a leader has confirmed, then for that index to be applied.
struct PendingReads {
    enum Source {
        case client(ClientRequest.ID)
        /// Another node that asks for its clients, some of which may renew leases.
        case peer(header: PeerHeader, token: UInt64, leases: [UInt64])

        /// The leases that another node renews for its clients.
        var leases: [UInt64] { if case .peer(_, _, let leases) = self { leases } else { [] } }
    }

    /// A round of messages by which the engine confirms that it leads.
    struct Round {
        let sources: [Source]
        /// Of the leases to be renewed those that are being ended.
        let ending: Set<UInt64>
        /// The time at which it was begun.
        let since: Instant
    }

    /// Reads that wait until the state has reached an index.
    struct Confirmed {
        let index: LogIndex
        let ids: [ClientRequest.ID]
        /// The leases that they were to renew and that are being ended.
        let ending: Set<UInt64>
        /// The time at which the leader was asked: the index covers all that was acknowledged before.
        let since: Instant
    }

    /// The queries of this node's clients.
    var waiting: SerialMap<Query> = SerialMap()
    /// The reads for which no round was started yet.
    var queue = Deque<ClientRequest.ID>()
    var deadlines: RequestDeadlines = Deque()
    /// The reads that renew leases, until they join the queue.
    var renewals: [ClientRequest.ID] = []
    /// The owners of these leases, and of those that joined the queue last.
    var renewingOwners: Set<[UInt8]> = []
    var renewedOwners: Set<[UInt8]> = []
    /// The time at which they do.
    var nextRenewals = Instant.zero
    /// True if a queued read may renew a lease. Spares all others a search.
    var mayRenew = false
    /// The questions of other nodes in this turn.
    var fromPeers: [Source] = []
    /// By id; looked up, never iterated.
    var rounds: [UInt64: Round] = [:]
    var nextRound: UInt64 = 1
    /// The questions to the leader that are under way, and the reads that wait for them. On a LAN there is at most one.
    var asked: [(round: UInt64, ids: [ClientRequest.ID], since: Instant)] = []
    var pacer: Pacer = Pacer()
    var pause = LeaderPause()
    /// Confirmed reads that wait for their index to be applied.
    var confirmed: [Confirmed] = []

    var isEmpty: Bool { waiting.isEmpty }

    mutating func add(_ query: Query, for id: ClientRequest.ID, until deadline: Instant) {
        waiting.set(query, forKey: id)
        deadlines.add(deadline, for: id, among: waiting)
    }

    /// Puts reads back that were asked in vain, those that still wait.
    mutating func requeue(_ ids: [ClientRequest.ID]) {
        queue.prepend(contentsOf: ids.filter { waiting[$0] != nil })
        mayRenew = true
    }

    /// Removes answered reads that nobody else removes: without a leader those in the queue, and while the log stands still those that
    /// wait for an index.
    mutating func forgetAnswered() {
        while let id = queue.first, waiting[id] == nil { queue.removeFirst() }
        confirmed.removeAll { $0.ids.allSatisfy { waiting[$0] == nil } }
    }
}

extension Replica {
    func startRead(_ id: ClientRequest.ID, _ query: Query, _ consistency: Consistency, now: Instant) {
        if let corruptionReason { return answer(.failed(.unavailable(reason: corruptionReason)), to: id) }
        guard consistency == .linearizable else { return answer(query, to: id) }
        if case .leaseTime(let token) = query { return askLeaseTime(of: token, for: id, now: now) }
        guard reads.waiting.count < settings.maxPendingRequests else {
            return answer(
                .failed(.overloaded(reason: "\(reads.waiting.count) reads are waiting on this node; retry later")),
                to: id)
        }
        reads.add(query, for: id, until: now.advanced(byMilliseconds: settings.requestTimeoutMilliseconds))
        let renewed = query.renewedLeases
        if case .renew = query, renewed.count == 1 {
            addRenewal(id, renewed[0], now: now)
        } else {
            if !renewed.isEmpty { reads.mayRenew = true }
            reads.queue.append(id)
        }
    }

    /// Starts one round for all reads of this turn: at this node's engine if it leads, else at the leader.
    func routeReads(now: Instant) {
        queueRenewals(now: now)
        let isWanted = tokenKnowledge.wantsRound || isQuestionDue(now: now)
        tokenKnowledge.wantsRound = false
        guard !reads.queue.isEmpty || !reads.fromPeers.isEmpty || isWanted else { return }
        if raft.isLeader {
            freshness.asked(isDistant: true, now: now)
            let ids = reads.queue.takeAll()
            let renewed = reads.mayRenew ? ids.flatMap(renewedLeases) : []
            let ending = leases.renew(renewed + reads.fromPeers.flatMap(\.leases), now: now)
            let sources = ids.map(PendingReads.Source.client) + reads.fromPeers
            (reads.fromPeers, reads.mayRenew) = ([], false)
            reads.rounds[reads.nextRound] = PendingReads.Round(sources: sources, ending: ending, since: now)
            raft.step(.read(id: reads.nextRound, asksAll: !tokenKnowledge.held.isEmpty), now: now)
            reads.nextRound += 1
            return
        }
        for source in reads.fromPeers { refuse(source) }
        reads.fromPeers = []
        askLeader(now: now)
    }

    /// Renewals wait a moment for others: a round of messages costs several times what a renewal does, and nobody is in a hurry, but an owner
    /// who renews one lease after the other. The next of them does not wait.
    private func addRenewal(_ id: ClientRequest.ID, _ claim: LeaseClaim, now: Instant) {
        reads.renewals.append(id)
        guard let owner = stateMachine.lease(claim.name)?.owner else { return }
        reads.renewingOwners.insert(owner)
        if reads.renewedOwners.contains(owner) { reads.nextRenewals = min(reads.nextRenewals, now) }
    }

    private func queueRenewals(now: Instant) {
        guard !reads.renewals.isEmpty, now >= reads.nextRenewals else { return }
        for id in reads.renewals { reads.queue.append(id) }
        reads.renewals = []
        (reads.renewedOwners, reads.renewingOwners) = (reads.renewingOwners, [])
        reads.mayRenew = true
        reads.nextRenewals = now.advanced(byMilliseconds: settings.renewalIntervalMilliseconds)
    }

    /// The leases that a read renews, by token: of those that it claims all that may be held by this name, as far as this node knows.
    private func renewedLeases(_ id: ClientRequest.ID) -> [UInt64] {
        guard let claims = reads.waiting[id]?.renewedLeases else { return [] }
        return claims.filter {
            stateMachine.lastApplied < $0.token || stateMachine.lease($0.name)?.token == $0.token
        }.map(\.token)
    }

    /// Takes reads off the queue, as many as one question to the leader may have.
    private func takeQuestion() -> (ids: [ClientRequest.ID], leases: [UInt64]) {
        guard reads.mayRenew else { return (reads.queue.takeAll(), []) }
        var (ids, leases): ([ClientRequest.ID], [UInt64]) = ([], [])
        while let id = reads.queue.first {
            let renewed = renewedLeases(id)
            guard leases.count + renewed.count <= PeerCodec.maximumRenewals else { return (ids, leases) }
            reads.queue.removeFirst()
            ids.append(id)
            leases += renewed
        }
        reads.mayRenew = false
        return (ids, leases)
    }

    /// True if the leader is to be asked although no client needs it.
    private func isQuestionDue(now: Instant) -> Bool {
        if raft.isLeader { return links.roundTrips.isDistant && freshness.isQuestionDue(now: now) }
        return raft.leader != nil && freshness.isQuestionDue(now: now)
    }

    var nextQuestion: Instant { reads.pacer.nextRequest(inFlight: reads.asked.count, unpaced: 1, links.roundTrips) }

    private func askLeader(now: Instant) {
        guard now >= nextQuestion, !reads.queue.isEmpty || isQuestionDue(now: now), let leader = raft.leader,
            let address = address(of: leader.instance)
        else { return }
        guard reads.pause.finish(for: leader.instance, now: now) else { return }
        freshness.asked(isDistant: links.roundTrips.isDistant, now: now)
        reads.pacer.sent(now: now)
        let (ids, leases) = takeQuestion()
        reads.asked.append((reads.nextRound, ids, now))
        let body: PeerRequest.Body = leases.isEmpty ? .readIndex : .renewLeases(leases)
        let request = PeerRequest(header: raft.header(for: leader.instance), body: body)
        effects.append(.send(request, to: address, .read, .readIndex(round: reads.nextRound)))
        reads.nextRound += 1
    }

    func receiveReadIndex(_ response: ReadIndexResponse, round: UInt64, header: PeerHeader, now: Instant) {
        guard let place = reads.asked.firstIndex(where: { $0.round == round }) else { return }
        let asked = reads.asked.remove(at: place)
        switch response {
        case .index(let index, let ending):
            raft.step(.readIndexHeard(LogPosition(index: index, term: header.term)), now: now)
            freshness.confirmed(index, applied: stateMachine.lastApplied, at: asked.since)
            reads.confirmed.append(
                PendingReads.Confirmed(index: index, ids: asked.ids, ending: Set(ending), since: asked.since))
            answerReads(now: now)
        case .notLeader: retryReads(asked.ids, after: header.sender, now: now)
        }
    }

    func readIndexFailed(round: UInt64, now: Instant) {
        guard let place = reads.asked.firstIndex(where: { $0.round == round }) else { return }
        let asked = reads.asked.remove(at: place)
        retryReads(asked.ids, after: raft.leader, now: now)
    }

    private func retryReads(_ ids: [ClientRequest.ID], after leader: Identity?, now: Instant) {
        reads.requeue(ids)
        reads.pause.begin(for: leader?.instance, until: now.advanced(byMilliseconds: settings.retryDelayMilliseconds))
    }

    /// Takes the engine's results for rounds of reads: confirmed, or to be asked elsewhere.
    func finishReads(_ ready: Ready, now: Instant) {
        for read in ready.reads {
            guard let round = reads.rounds.removeValue(forKey: read.id) else { continue }
            var ids: [ClientRequest.ID] = []
            ids.reserveCapacity(round.sources.count)
            for source in round.sources {
                switch source {
                case .client(let id): ids.append(id)
                case .peer(let header, let token, let leases):
                    let ending = leases.filter(round.ending.contains)
                    reply(.readIndex(.index(read.index, ending: ending)), to: header, token: token)
                }
            }
            reads.confirmed.append(
                PendingReads.Confirmed(index: read.index, ids: ids, ending: round.ending, since: round.since))
        }
        for id in ready.failedReads {
            for source in reads.rounds.removeValue(forKey: id)?.sources ?? [] { refuse(source) }
        }
        if !ready.reads.isEmpty { answerReads(now: now) }
    }

    private func refuse(_ source: PendingReads.Source) {
        switch source {
        case .client(let id):
            guard reads.waiting[id] != nil else { return }
            reads.queue.append(id)
            reads.mayRenew = true
        case .peer(let header, let token, _): reply(.readIndex(.notLeader), to: header, token: token)
        }
    }

    /// Answers confirmed reads whose index is applied.
    func answerReads(now: Instant) {
        guard !reads.confirmed.isEmpty else { return }
        let applied = stateMachine.lastApplied
        var later: [PendingReads.Confirmed] = []
        for read in reads.confirmed {
            guard read.index <= applied else {
                if isDiskFull, read.index > raft.log.lastIndex { refuseReads(read.ids) } else { later.append(read) }
                continue
            }
            tokenKnowledge.confirm(at: read.since)
            for id in read.ids {
                guard let query = reads.waiting.removeValue(forKey: id) else { continue }
                if case .renew(let claims) = query, logRenewal(of: claims, for: id, now: now) { continue }
                answer(query, ending: read.ending, to: id)
            }
        }
        reads.confirmed = later
    }

    /// Refuses reads that wait for an entry which the full disk of this node cannot take: another node can answer them.
    private func refuseReads(_ ids: [ClientRequest.ID]) {
        let reason = "node \(identity.nodeID) cannot follow the leader, because its disk is full; use another node"
        for id in ids {
            if let query = reads.waiting.removeValue(forKey: id) { answer(query.failure(because: reason), to: id) }
        }
    }

    private func answer(_ query: Query, ending: Set<UInt64> = [], to id: ClientRequest.ID) {
        if case .excerpt(let excerpt) = query, !isCorrupt {
            chunks.startExcerpt(excerpt, of: stateMachine.heap(excerpt.heap), for: id)
            needsFlush = true
        } else if query.isPage || !allows(.reading) && (ending.isEmpty || query.renewedLeases.isEmpty) {
            effects.append(.answerLater(query, to: id))
        } else if let result = result(of: query, for: id, ending: ending) {
            answer(result, to: id)
        }
    }

    /// The answer to a query by the present state, which may be newer than the one that a read has waited for.
    /// - Returns: `nil` if archived entries must be read first. Another `Effect.answerLater` follows then.
    public func result(of query: Query, for id: ClientRequest.ID, ending: Set<UInt64> = []) -> Answer? {
        switch query {
        case .session, .withRevision(.session): return sessionResult(of: query, for: id)
        default: break
        }
        if let corruptionReason { return .failed(.unavailable(reason: corruptionReason)) }
        // The frequent queries are inlined.
        return switch query {
        case .get(let key): .value(stateMachine.get(key))
        case .etcdKey(let key): .etcdKey(stateMachine.etcdKey(key), revision: stateMachine.etcdRevision)
        case .etcd(let operation): stateMachine.keyspace.answer(operation)
        case .revision: .revision(stateMachine.lastApplied)
        case .dryRun(let operation): dryRun(operation)
        default: state.read { $0.answer(query, ending: ending) }
        }
    }
}

import Bytes
import Chunks
import Links
import Members
public import Raft
import ReplicaTypes
import StateMachine

// Requests of this node's clients: each is taken or refused, and answered when its time is up at the latest.

extension Replica {
    func handleClientRequest(_ request: ClientRequest, now: Instant) {
        if case .contents(let step) = request.body, step.isCleanup {
            return stepChunks(.client(step, request.id), now: now)
        }
        guard !refusesClients else {
            return answer(.failed(.unavailable(reason: "node \(identity.nodeID) is shutting down")), to: request.id)
        }
        guard discovery.standing.acceptsRequest(isStaleRead: request.isStaleRead) else {
            if discovery.standing == .checking, !isStopping, heldRequests.count < settings.maxPendingRequests {
                return heldRequests.append(.client(request))
            }
            return answer(.failed(.unavailable(reason: unavailability(now: now))), to: request.id)
        }
        switch request.body {
        case .write(let operation, let key): startWrite(operation, key: key, for: request.id, now: now)
        case .read(let query, let consistency): startRead(request.id, query, consistency, now: now)
        case .contents(let step): stepChunks(.client(step, request.id), now: now)
        }
    }

    func answer(_ answer: Answer, to id: ClientRequest.ID) { effects.append(.answer(answer, to: id)) }

    // MARK: Deadlines

    /// The time by which deadlines are extended: a request that waits for committed entries is making progress.
    var deadlineGraceMilliseconds: UInt64 {
        unapplied.isOnWorker
            ? settings.workerGraceMilliseconds : unapplied.isEmpty ? 0 : settings.applyGraceMilliseconds
    }

    /// The time until which an entry that a worker applies keeps requests from expiring; `nil` while it is at work.
    public var workerGraceEnd: Instant? { unapplied.isOnWorker ? nil : unapplied.graceEnd }

    /// Answers every request whose time is up. A removed node waits only for the responses that are on their way.
    func expireRequests(now: Instant) {
        guard now >= unapplied.graceEnd else { return }
        let grace: UInt64 = deadlineGraceMilliseconds + links.writeExtensionMilliseconds
        let readGrace: UInt64 = deadlineGraceMilliseconds + links.readExtensionMilliseconds
        // The reason is the same for all of them, and there may be thousands.
        lazy var reason = unavailability(now: now)
        lazy var lag = freshness.awaited == nil ? nil : staleness(now: now)
        let limit: Instant = limits.isRemoved && forwards.inFlight.isEmpty && unapplied.isEmpty ? .never : now
        while let oldest = writes.deadlines.first, oldest.at.advanced(byMilliseconds: grace) <= limit {
            writes.deadlines.removeFirst()
            guard let write = writes.waiting[oldest.id] else { continue }
            if case let format = write.operation.requiredFormat, format > stateMachine.diskFormat, acceptsWrites,
                raft.leader != nil
            {
                finishWrite(oldest.id, upgradePending(format))
                continue
            }
            finishWrite(
                oldest.id,
                write.mayBeLogged
                    ? .failed(.outcomeUnknown(reason: "no majority acknowledged the write in time; \(reason)"))
                    : .failed(.unavailable(reason: reason)))
        }
        while let oldest = reads.deadlines.first, oldest.at.advanced(byMilliseconds: readGrace) <= limit {
            reads.deadlines.removeFirst()
            guard let query = reads.waiting.removeValue(forKey: oldest.id) else { continue }
            let cause = lag.map { "\(identity.nodeID) cannot serve a linearizable read: \($0); use another node" }
            answer(query.failure(because: cause ?? reason), to: oldest.id)
        }
        writes.forgetAnswered()
        reads.forgetAnswered()
        expireForwarded(grace: grace, now: now)
    }

    /// The time of the next deadline, or of the next attempt at a leader that did not answer.
    func requestDeadline(now: Instant) -> Instant {
        let grace: UInt64 = links.writeExtensionMilliseconds
        var first: Instant = min(
            writes.deadlines.first?.at.advanced(byMilliseconds: grace) ?? .never,
            reads.deadlines.first?.at.advanced(byMilliseconds: links.readExtensionMilliseconds) ?? .never,
            forwards.received.first?.deadline.advanced(byMilliseconds: grace) ?? .never)
        if first != .never {
            if unapplied.isOnWorker { first = first.advanced(byMilliseconds: deadlineGraceMilliseconds) }
            first = max(first, unapplied.graceEnd)
        }
        return min(first, retryDeadline(now: now) ?? .never, forwards.unapplied.first?.until ?? .never)
    }

    private func retryDeadline(now: Instant) -> Instant? {
        guard writes.hasQueued || !reads.queue.isEmpty || !reads.renewals.isEmpty else { return nil }
        var due: Instant?
        if !raft.isLeader, writes.hasQueued { due = forwards.pause.end ?? (writes.queue.isEmpty ? nil : nextForward) }
        if !raft.isLeader, !reads.queue.isEmpty { due = min(due ?? .never, reads.pause.end ?? nextQuestion) }
        if !reads.renewals.isEmpty { due = min(due ?? .never, reads.nextRenewals) }
        // A pause that is over ends with the next flush; without a leader there is nobody to ask.
        return raft.leader == nil ? nil : due.map { max($0, now.advanced(byMilliseconds: 1)) }
    }
}

/// In order of arrival, so in order of deadline.
typealias RequestDeadlines = Deque<(at: Instant, id: UInt64)>

extension RequestDeadlines {
    /// Also drops the oldest ones while their requests are answered, which would otherwise stay for a whole timeout.
    @inline(__always)
    mutating func add<Request>(_ deadline: Instant, for id: UInt64, among waiting: borrowing SerialMap<Request>) {
        while !isEmpty, !waiting.contains(self[0].id) { removeFirst() }
        append((deadline, id))
    }
}

extension ContentsRequest {
    /// True if it must be executed even while the node serves no clients.
    fileprivate var isCleanup: Bool {
        switch self {
        case .end, .unpin: true
        default: false
        }
    }
}

extension Query {
    /// The answer if this node cannot get the state that it needs.
    func failure(because reason: String) -> Answer {
        if case .queue(.claimed) = self {
            .failed(.outcomeUnknown(reason: reason))
        } else {
            .failed(.unavailable(reason: reason))
        }
    }
}

extension ClientRequest {
    var isStaleRead: Bool { if case .read(_, .stale) = body { true } else { false } }
}

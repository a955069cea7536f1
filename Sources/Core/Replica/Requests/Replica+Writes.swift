import Bytes
import Chunks
import Links
import Members
import PeerProtocol
import Raft
import ReplicaTypes
import StateMachine

/// The writes that this node has to see through: those of its clients, and its own.
struct PendingWrites {
    /// The number of a write on this node, never used twice.
    typealias Number = UInt64

    /// A class, since it is looked up and changed several times, and large.
    final class Write {
        /// The request to be answered; `nil` for a write of the node's own, which shows in the state.
        let client: ClientRequest.ID?
        let operation: Operation
        let key: IdempotencyKey?
        let byteCount: Int
        let begun: Instant
        let deadline: Instant
        /// True if a copy may be in some log: then silence means that the outcome is unknown.
        var mayBeLogged = false
        /// The sequence number of the write's request id towards other nodes. Every retry has the same, so that it takes effect once.
        var sequence: UInt64?
        /// The number of times it was forwarded to a leader, or lost from sight while this node led.
        var forwardCount = 0
        /// Retries at this node that share its answer.
        var retries: [ClientRequest.ID] = []
        /// The leases at the end of a renewal that its client has not named.
        var companionCount = 0

        init(
            client: ClientRequest.ID?, operation: Operation, key: IdempotencyKey?, begun: Instant, deadline: Instant
        ) {
            self.begun = begun
            self.client = client
            self.operation = operation
            self.key = key
            self.deadline = deadline
            byteCount = operation.byteCount
        }
    }

    var waiting: SerialMap<Write> = SerialMap()
    /// The writes that are neither appended here nor on their way to a leader.
    var queue = Deque<Number>()
    /// The writes that wait for their disk format, before they join `queue`.
    var gated: [Number] = []
    /// Large writes that were taken from `queue` and wait to be forwarded.
    var largeQueue: Deque<Number> = Deque()
    var deadlines: RequestDeadlines = Deque()
    /// The size of all operations that wait.
    private(set) var byteCount = 0
    /// The large writes that retries can join, by the scope of their key. Looked up.
    var joinable: [[UInt8]: Number] = [:]
    private var nextNumber: Number = 1
    /// The last attempt of each ``OwnWrite``, by its raw value.
    var own: [OwnWrite.Attempt] = OwnWrite.allCases.map { _ in OwnWrite.Attempt() }

    var isEmpty: Bool { waiting.isEmpty }
    var hasQueued: Bool { !queue.isEmpty || !largeQueue.isEmpty }

    mutating func add(_ write: Write, isGated: Bool = false) -> Number {
        defer { nextNumber += 1 }
        waiting.set(write, forKey: nextNumber)
        if isGated { gated.append(nextNumber) } else { queue.append(nextNumber) }
        deadlines.add(write.deadline, for: nextNumber, among: waiting)
        byteCount += write.byteCount
        return nextNumber
    }

    mutating func remove(_ number: Number) -> Write? {
        guard let write = waiting.removeValue(forKey: number) else { return nil }
        byteCount -= write.byteCount
        if !joinable.isEmpty, let scope = write.key?.scope, joinable[scope] == number { joinable[scope] = nil }
        return write
    }

    /// Queues the gated writes that a state of this format accepts.
    mutating func openGate(for format: DiskFormat) {
        for number in exchange(&gated, with: []) {
            guard let write = waiting[number] else { continue }
            if write.operation.requiredFormat <= format { queue.append(number) } else { gated.append(number) }
        }
    }

    /// True while the write has no outcome yet.
    func isWaiting(_ number: Number?) -> Bool { number.map { waiting[$0] != nil } ?? false }

    /// Removes answered writes from the head of the queue: without a leader nobody else does.
    mutating func forgetAnswered() {
        while let number = queue.first, waiting[number] == nil { queue.removeFirst() }
        while let number = largeQueue.first, waiting[number] == nil { largeQueue.removeFirst() }
        gated.removeFirst(gated.prefix { waiting[$0] == nil }.count)
    }
}

extension Replica {
    /// Takes a write, to be appended by whichever node leads.
    /// - Parameter client: the request to be answered; `nil` for a write of the node's own
    /// - Returns: `nil` if it is refused; then the client has its answer
    @discardableResult
    func startWrite(
        _ operation: Operation, key: IdempotencyKey? = nil, for client: ClientRequest.ID? = nil, now: Instant
    ) -> PendingWrites.Number? {
        let operation = settings.maxSessionSize.map(operation.limitingSessionSize) ?? operation
        if stateMachine.diskFormat < .newest {
            let format = operation.requiredFormat
            if let client, acceptsWrites, format > stateMachine.diskFormat, upgradeObstacle(to: format) != nil {
                answer(upgradePending(format), to: client)
                return nil
            }
        }
        guard writes.waiting.count < settings.maxPendingRequests, writes.byteCount < settings.maxPendingBytes else {
            let reason = "\(writes.waiting.count) writes are waiting on this node; retry later"
            if let client { answer(.failed(.overloaded(reason: reason)), to: client) }
            return nil
        }
        if client != nil, !discovery.hasData, !operation.isHousekeeping { discovery.noteData() }
        let write = PendingWrites.Write(
            client: client, operation: operation, key: key, begun: now,
            deadline: now.advanced(byMilliseconds: settings.requestTimeoutMilliseconds))
        guard operation.requiredFormat <= stateMachine.diskFormat else { return writes.add(write, isGated: true) }
        guard write.byteCount > settings.smallWriteBytes, let client, let key, !operation.isUpload else {
            return writes.add(write)
        }
        if let number = writes.joinable[key.scope], let first = writes.waiting[number], first.key == key,
            first.operation == operation
        {
            first.retries.append(client)
            return number
        }
        let number: PendingWrites.Number = writes.add(write)
        writes.joinable[key.scope] = number
        return number
    }

    func finishWrite(_ number: PendingWrites.Number, _ answer: Answer) {
        guard let write = removeWrite(number), let client = write.client else { return }
        self.answer(answer, to: client)
        for retry in write.retries { self.answer(answer, to: retry) }
    }

    /// Ends a write that was carried out, now or when it was first asked for.
    func finishWrite(_ number: PendingWrites.Number, _ outcome: Outcome, now: Instant) {
        if case .contents(.notHeld(let sweep)) = outcome, let client = removeWrite(number)?.client {
            chunks.retryUpload(of: client, under: sweep, now: now)
            return executeChunkOutputs(now: now)
        }
        // Its client still waits, so a purge has redacted the outcome of an earlier copy.
        if case .superseded = outcome {
            return finishWrite(number, .failed(.outcomeUnknown(reason: "its outcome is no longer stored")))
        }
        if case .queue(.claimed(let claim)) = outcome, case .queue(let command)? = writes.waiting[number]?.operation {
            return readJobs(of: claim, in: command.queue, for: number, now: now)
        }
        if case .noted = outcome, case .keyClock(.renew(let claims))? = writes.waiting[number]?.operation,
            let write = removeWrite(number), let client = write.client
        {
            // The leader may have ended one of them meanwhile.
            needsFlush = true
            return startRead(client, .confirmRenewal(claims.dropLast(write.companionCount)), .linearizable, now: now)
        }
        guard case .lease(.grantedBefore(let token)) = outcome, let write = removeWrite(number),
            let client = write.client, let name = write.operation.grantedLease
        else { return finishWrite(number, .outcome(outcome)) }
        // Only the leader knows whether that lease still lasts, and it has to last from now on.
        startRead(client, .regrant(LeaseClaim(name: name, token: token)), .linearizable, now: now)
    }

    /// Answers a claim from this node's state, once that has the claim's entry: the outcome has only the jobs' IDs.
    private func readJobs(of claim: ClaimOutcome, in queue: QueueLayout, for number: PendingWrites.Number, now: Instant)
    {
        guard let write = removeWrite(number), let client = write.client else { return }
        let query = Query.queue(.claimed(queue, claim))
        for id in [client] + write.retries {
            if claim.token <= stateMachine.lastApplied || claim.taken.isEmpty && claim.setAside.isEmpty {
                if let result = result(of: query, for: id) { answer(result, to: id) }
            } else {
                reads.add(query, for: id, until: now.advanced(byMilliseconds: settings.requestTimeoutMilliseconds))
                reads.confirmed.append(PendingReads.Confirmed(index: claim.token, ids: [id], ending: [], since: .zero))
            }
        }
    }

    func removeWrite(_ number: PendingWrites.Number) -> PendingWrites.Write? {
        guard let write = writes.remove(number) else { return nil }
        if let sequence = write.sequence { forwards.sequences.complete(sequence) }
        if let client = write.client, write.operation.isUpload { chunks.writeEnded(of: client) }
        return write
    }

    /// Appends the writes that wait if this node leads, otherwise forwards them to the leader. Without a leader they wait.
    func routeWrites(now: Instant, wallClock: UInt64) {
        if !writes.gated.isEmpty { writes.openGate(for: stateMachine.diskFormat) }
        guard writes.hasQueued else { return }
        if raft.isLeader {
            // During a transfer the next leader is known soon, and a corrupt leader hands over.
            if !CachedLimits.defersProposals(&raft), !isCorrupt { proposeQueued(now: now, wallClock: wallClock) }
        } else if let leader = raft.leader, let address = address(of: leader.instance) {
            forwardQueued(to: leader, at: address, now: now)
        }
    }

    /// The bytes that were appended here and are not applied, or not on their way to this node's own disk. The others'
    /// disks are enough
    /// to commit entries, but not to let them pile up here.
    var backlog: Int { max(raft.uncommittedBytes + unapplied.byteCount, disk.byteCount) }

    private func proposeQueued(now: Instant, wallClock: UInt64) {
        var payloads: [[UInt8]] = []
        let spaceRefusal = spaceRefusal
        var held: [PendingWrites.Number] = []
        flowControl.oldestWaiting = .never
        if !writes.largeQueue.isEmpty { writes.queue.prepend(contentsOf: writes.largeQueue.takeAll()) }
        while !writes.queue.isEmpty, allows(.proposing) {
            let number: PendingWrites.Number = writes.queue.removeFirst()
            guard let write = writes.waiting[number] else { continue }
            if let refusal = refusal(of: write.operation, spaceRefusal) {
                // A copy that was forwarded may be in the log: the write cannot be refused any more, so it waits for space.
                let isTemporary = awaitsSnapshot || quotaRefusal(of: write.operation) == .archiving
                let waits = write.mayBeLogged || isTemporary && mayAwaitSpace(since: write.begun, now: now)
                if waits { held.append(number) } else { finishWrite(number, refusal) }
                continue
            }
            let isFenced: Bool = write.operation.isUpload && isFencingUploads
            guard !isFenced, admit(write, number, now: now, wallClock: wallClock) else {
                if writes.isWaiting(number) { held.append(number) }
                continue
            }
            write.mayBeLogged = true
            noteAppended(write.byteCount, after: payloads.count, CommandName(command(for: write)))
            payloads.append(command(for: write).payload(timestamp: wallClock, mayFall: acceptsWrites))
            proposals.proposed.append(.local(number))
        }
        if writes.queue.isEmpty { writes.queue.prepend(contentsOf: held) } else { yieldProposing(after: held) }
        raft.step(.propose(payloads), now: now)
    }

    /// - Returns: false if the write waits, or has its answer without an entry.
    private func admit(_ write: PendingWrites.Write, _ number: PendingWrites.Number, now: Instant, wallClock: UInt64)
        -> Bool
    {
        if write.byteCount > settings.smallWriteBytes {
            let name: CommandName = CommandName(command(for: write))
            if awaitsFirstAttempt(name, since: write.begun, now: now) {
                write.mayBeLogged = true
                return false
            }
            if let outcome = state.read({ $0.recordedOutcome(of: name, wallClock: wallClock) { write.operation } }) {
                finishWrite(number, outcome, now: now)
                return false
            }
        } else if write.client == nil || !links.isCongested {
            return true
        }
        let verdict: FlowControl.Verdict = flow(write.byteCount, since: write.begun, isForwarded: false, now: now)
        if verdict == .reject, !write.mayBeLogged { rejectForCongestion(number) }
        return verdict == .append
    }

    /// Continues in the next turn with the writes that were not examined, so that held ones cannot starve them.
    private func yieldProposing(after held: [PendingWrites.Number]) {
        for number in held { writes.queue.append(number) }
        needsFlush = true
    }

    /// Appends a command that only this leader may give.
    /// - Returns: the index of its entry; `nil` if it may not be logged now.
    func propose(_ operation: Operation, now: Instant, wallClock: UInt64) -> LogIndex? {
        guard !CachedLimits.defersProposals(&raft), !isCorrupt, operation.requiredFormat <= stateMachine.diskFormat,
            refusal(of: operation, spaceRefusal) == nil
        else { return nil }
        proposals.proposed.append(.leader)
        raft.step(.propose([Command(operation).payload(timestamp: wallClock, mayFall: acceptsWrites)]), now: now)
        return raft.log.lastIndex
    }

    /// The reason why an operation may not be logged now; `nil` if it may.
    private func refusal(of operation: Operation, _ spaceRefusal: String?) -> Answer? {
        if let spaceRefusal { return .failed(.noSpace(reason: spaceRefusal)) }
        if backlog >= settings.maxPendingBytes {
            return .failed(.overloaded(reason: "\(backlog) bytes are waiting to be committed and written; retry later"))
        }
        return switch quotaRefusal(of: operation) {
        case .full(let reason): .failed(.quotaExceeded(reason: reason))
        case .archiving: .failed(.overloaded(reason: QuotaRefusal.archivingReason))
        case nil: nil
        }
    }

    /// The command of a write. One that was forwarded before keeps its request id, since a copy may be in the log already.
    func command(for write: PendingWrites.Write) -> Command {
        guard let sequence = write.sequence else { return Command(write.operation, idempotencyKey: write.key) }
        return Command(
            write.operation, requestID: forwards.requestID(sequence), completedBelow: forwards.sequences.completedBelow,
            idempotencyKey: write.key)
    }

    // MARK: Outcomes

    func noteProposed(_ indexes: [LogIndex?], now: Instant) {
        guard !proposals.proposed.isEmpty else { return }
        for (source, index) in zip(proposals.proposed, indexes) {
            if let index {
                proposals.add(Proposals.Appended(index: index, term: raft.currentTerm, source: source))
            } else {
                neverAppended(source, now: now)
            }
        }
        proposals.proposed.removeAll(keepingCapacity: true)
    }

    /// Answers whoever has proposed a command that was applied.
    func finish(_ source: Proposals.Source, _ outcome: Outcome, now: Instant) {
        switch source {
        case .local(let number):
            if let corruptionReason { return finishWrite(number, .failed(.outcomeUnknown(reason: corruptionReason))) }
            finishWrite(number, outcome, now: now)
        case .forwarded(let token, let place):
            // The outcome of a corrupt state is no answer: the other node asks the next leader, which finds the command done.
            finishForwarded(token, place, isCorrupt ? .unknown : .applied(outcome: outcome.encode()), now: now)
        case .leader: break
        }
    }

    /// The command is not in the log and will not be: a local write goes on to the next leader, a forwarded one back to its node.
    func neverAppended(_ source: Proposals.Source, now: Instant) {
        switch source {
        case .local(let number):
            guard let write = writes.waiting[number] else { return }
            // A forwarded copy of it may still be somewhere.
            write.mayBeLogged = write.sequence != nil
            writes.queue.append(number)
        case .forwarded(let token, let place): finishForwarded(token, place, .notLeader, now: now)
        case .leader: break
        }
    }
}

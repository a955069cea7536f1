import Bytes
import Etcd
import Links
import PeerProtocol
import Raft
import ReplicaTypes
import StateMachine

/// Writes on their way from this node to the leader, and from other nodes to this one.
///
/// A forwarded command has a request id of this node. Until its deadline it is sent to each new leader with the same id, and the retry
/// table of the state machine makes sure that it takes effect once (thesis 6.3). A node that does not lead refuses it and never forwards
/// it a second time.
struct Forwards {
    /// A batch of commands that another node has forwarded to this leader.
    struct Received {
        let token: UInt64
        let header: PeerHeader
        let deadline: Instant
        var results: [ProposeResponse.Result?]
        /// The number of results that are still to come.
        private(set) var missing: Int
        /// The size of the outcomes in `results`.
        private var outcomeBytes = 0

        /// - Parameter results: the results that are known at once, `nil` for the others.
        init(token: UInt64, header: PeerHeader, deadline: Instant, results: [ProposeResponse.Result?]) {
            self.token = token
            self.header = header
            self.deadline = deadline
            self.results = results
            missing = results.count { $0 == nil }
        }

        /// Notes the result of a command. The outcomes of transactions may be much larger than the commands, and all have to fit into one
        /// message: one that would exceed `limit` bytes is reported as unknown. The other node asks again with the same request id, and gets
        /// it from the retry table.
        mutating func settle(_ place: Int, _ result: ProposeResponse.Result, limit: Int) {
            guard results[place] == nil else { return }
            missing -= 1
            if case .applied(let outcome) = result {
                guard outcomeBytes == 0 || outcomeBytes + outcome.count <= limit else {
                    return results[place] = .unknown
                }
                outcomeBytes += outcome.count
            }
            results[place] = result
        }
    }

    /// The most writes of a batch. The leader appends and answers them in one turn.
    static let maximumBatchCount: Int = 4096

    let instance: InstanceID
    let boot: UInt64
    var sequences = Sequences()
    private(set) var nextBatch: UInt64 = 1
    /// The leader that got the batches in flight.
    var target: InstanceID?
    /// The batches on their way to it, by number.
    var inFlight: [UInt64: [PendingWrites.Number]] = [:]
    /// Those of them that carry large writes.
    var largeBatches: Set<UInt64> = []
    var pause = LeaderPause()
    var pacer: Pacer = Pacer()
    /// The results of etcd writes that this node is about to apply. Their clients expect to read them here at once.
    var unapplied: [(client: ClientRequest.ID, result: EtcdResult, until: Instant)] = []
    /// The batches that other nodes have sent, and when, until they are appended or refused.
    var arrived: [(Propose, PeerHeader, token: UInt64, at: Instant)] = []
    /// In order of arrival, so in order of deadline.
    var received: [Received] = []

    init(instance: InstanceID, boot: UInt64) {
        self.instance = instance
        self.boot = boot
    }

    func requestID(_ sequence: UInt64) -> RequestID { RequestID(instance: instance, boot: boot, sequence: sequence) }

    mutating func takeBatchNumber() -> UInt64 {
        defer { nextBatch += 1 }
        return nextBatch
    }
}

/// The sequence numbers in the request ids of writes that this node forwards.
struct Sequences {
    private(set) var next: UInt64 = 1
    /// Every lower number is answered: the retry table may forget it (thesis 6.3).
    private(set) var completedBelow: UInt64 = 1
    /// Answered numbers at or above `completedBelow`.
    private var answered: SerialMap<Void> = SerialMap()

    mutating func take() -> UInt64 {
        defer { next += 1 }
        return next
    }

    mutating func complete(_ sequence: UInt64) {
        answered.set((), forKey: sequence)
        while answered.removeValue(forKey: completedBelow) != nil { completedBelow += 1 }
    }
}

extension Replica {
    /// Takes back the requests that an earlier leader has not answered, since it may stay silent. The new leader gets them with the same
    /// request ids, and a late answer of the old one is ignored.
    func reclaimForwards() {
        guard let leader = raft.leader?.instance, forwards.target != leader else { return }
        forwards.target = leader
        let numbers = forwards.inFlight.keys.sorted().flatMap { forwards.inFlight[$0] ?? [] }
        forwards.inFlight = [:]
        writes.queue.prepend(contentsOf: numbers.filter(writes.isWaiting))
        statistics.retriedWrites += UInt64(numbers.count)
        reads.requeue(reads.asked.flatMap(\.ids))
        reads.asked = []
    }

    var nextForward: Instant {
        forwards.pacer.nextRequest(
            inFlight: forwards.inFlight.count - forwards.largeBatches.count, unpaced: settings.maxForwardsInFlight,
            links.roundTrips)
    }

    func forwardQueued(to leader: Identity, at address: String, now: Instant) {
        guard forwards.pause.finish(for: leader.instance, now: now) else { return }
        if !forwards.largeBatches.isEmpty {
            forwards.largeBatches = forwards.largeBatches.filter { forwards.inFlight[$0] != nil }
        }
        // The leader may hold large writes back, and a connection answers in order. So they travel apart.
        while !writes.queue.isEmpty, now >= nextForward {
            forwards.pacer.sent(now: now)
            forwardBatch(isLarge: false, to: leader, at: address)
        }
        while let number = writes.largeQueue.first, let write = writes.waiting[number], !write.mayBeLogged,
            links.isCongested, now.milliseconds(since: write.begun) >= WriteWindow.waitMilliseconds
        {
            rejectForCongestion(writes.largeQueue.removeFirst())
        }
        while !writes.largeQueue.isEmpty, forwards.largeBatches.count < settings.maxForwardsInFlight {
            forwardBatch(isLarge: true, to: leader, at: address)
        }
    }

    private func forwardBatch(isLarge: Bool, to leader: Identity, at address: String) {
        guard let batch = takeBatch(isLarge: isLarge) else { return }
        let number = forwards.takeBatchNumber()
        forwards.inFlight[number] = batch.writes
        if isLarge { forwards.largeBatches.insert(number) }
        let request = PeerRequest(
            header: raft.header(for: leader.instance), body: .propose(Propose(commands: batch.commands)))
        effects.append(.send(request, to: address, isLarge ? .proposeLarge : .propose, .forward(batch: number)))
        statistics.forwardedWrites += UInt64(batch.writes.count)
    }

    /// The next writes of a queue with their commands, as many as one message takes. Large writes that it meets among
    /// the small ones move to their own queue.
    private func takeBatch(isLarge: Bool) -> (writes: [PendingWrites.Number], commands: [[UInt8]])? {
        var numbers: [PendingWrites.Number] = []
        var commands: [[UInt8]] = []
        var bytes = 0
        while bytes < settings.maxBytesPerForward, numbers.count < Forwards.maximumBatchCount,
            let number = isLarge ? writes.largeQueue.popFirst() : writes.queue.popFirst()
        {
            guard let write = writes.waiting[number] else { continue }
            guard isLarge || write.byteCount <= settings.smallWriteBytes else {
                writes.largeQueue.append(number)
                continue
            }
            if write.sequence == nil { write.sequence = forwards.sequences.take() }
            // The whole command counts, with its conditions and its key: all has to fit into one message.
            let command = command(for: write).encode()
            guard isLarge || command.count <= settings.smallWriteBytes else {
                writes.largeQueue.append(number)
                continue
            }
            write.mayBeLogged = true
            write.forwardCount += 1
            numbers.append(number)
            commands.append(command)
            bytes += command.count
        }
        return numbers.isEmpty ? nil : (numbers, commands)
    }

    func receiveForwarded(_ response: ProposeResponse, batch: UInt64, from sender: Identity, now: Instant) {
        guard let numbers = forwards.inFlight.removeValue(forKey: batch) else { return }
        guard numbers.count == response.results.count else {
            return retry(numbers, after: sender, now: now)
        }
        var again: [PendingWrites.Number] = []
        for (number, result) in zip(numbers, response.results) {
            let isCopy = writes.waiting[number].map { $0.forwardCount > 1 } ?? false
            switch result {
            case .applied(let bytes): finishForwarded(number, bytes, now: now)
            // The fate of an earlier copy is not known: this refusal says nothing about that one.
            case .overloaded where isCopy, .noSpace where isCopy, .quotaExceeded where isCopy,
                .unavailable where isCopy:
                again.append(number)
            case .noSpace(let reason): finishWrite(number, .failed(.noSpace(reason: reason)))
            case .quotaExceeded(let reason): finishWrite(number, .failed(.quotaExceeded(reason: reason)))
            case .unavailable(let reason): finishWrite(number, .failed(.unavailable(reason: reason)))
            case .overloaded:
                finishWrite(
                    number,
                    .failed(.overloaded(reason: "the leader \(sender) has too many requests in flight; retry later")))
            case .notLeader, .unknown: again.append(number)
            }
        }
        if !again.isEmpty { retry(again, after: sender, now: now) }
    }

    private func finishForwarded(_ number: PendingWrites.Number, _ bytes: [UInt8], now: Instant) {
        do {
            let outcome: Outcome = try Outcome.decode(bytes)
            guard case .etcd(let result) = outcome, result.revision > stateMachine.etcdRevision,
                let client = removeWrite(number)?.client
            else { return finishWrite(number, outcome, now: now) }
            // The leader announces the commit at once. If that is late, the API falls back on a read barrier.
            let wait: UInt64 = settings.retryDelayMilliseconds + links.roundTrips.longest / 2
            forwards.unapplied.append((client, result, now.advanced(byMilliseconds: wait)))
        } catch {
            finishWrite(number, .failed(.outcomeUnknown(reason: "the leader's response cannot be read: \(error)")))
        }
    }

    func answerAppliedForwards(now: Instant) {
        let revision: Int64 = stateMachine.etcdRevision
        let due = forwards.unapplied.prefix { $0.result.revision <= revision || now >= $0.until }
        for (client, result, _) in due { answer(.outcome(.etcd(result)), to: client) }
        forwards.unapplied.removeFirst(due.count)
    }

    func forwardFailed(batch: UInt64, now: Instant) {
        guard let numbers = forwards.inFlight.removeValue(forKey: batch) else { return }
        retry(numbers, after: raft.leader, now: now)
    }

    /// Puts writes back into the queue, to be sent with the same request ids: at once to another leader, after a pause to the same.
    private func retry(_ numbers: [PendingWrites.Number], after leader: Identity?, now: Instant) {
        writes.queue.prepend(contentsOf: numbers.filter(writes.isWaiting))
        forwards.pause.begin(
            for: leader?.instance, until: now.advanced(byMilliseconds: settings.retryDelayMilliseconds))
        statistics.retriedWrites += UInt64(numbers.count)
    }
}

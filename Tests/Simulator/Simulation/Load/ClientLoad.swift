import Bytes
import Chunks
import Links
import Raft
import Replica
import ReplicaTypes

/// Clients that each make one request at a time, at any node, and the history of their requests and answers.
public final class ClientLoad {
    /// A request that waits for its answer.
    private struct Pending {
        let client: Int
        let node: Int
        let attempt: Attempt
        /// The place of the operation in the history.
        let place: Int
    }

    /// A request, and how often more it may be made.
    private struct Attempt {
        let body: ClientRequest.Body
        /// The idempotency key of a write.
        let idempotencyKey: String?
        var repeatsLeft = 4
        var isRepeat = false
    }

    /// The pause of a client before its next request, in microseconds.
    public var pauseMicroseconds: ClosedRange<UInt64> = 1_000...80_000
    unowned let simulation: Simulation
    public internal(set) var history = ClientHistory()
    var random: SeededRandom
    /// The clients that watch, by number.
    var watchers: [WatchClient] = []
    /// Sees each change before a purge can evict it.
    var recorder: WatchClient = WatchClient(client: 0, prefix: RandomRequests.prefix, from: 1, at: .zero)
    private let clients: Int
    private(set) var requests: RandomRequests
    /// Looked up by id; searched where a node dies, in the order of the ids.
    private var pending: [ClientRequest.ID: Pending] = [:]
    /// The request that each client has to repeat.
    private var repeats: [Attempt?]
    private(set) var isRunning = false

    /// - Parameter clients: how many there are; as many requests are under way at most.
    public init(_ simulation: Simulation, clients: Int = 16, keys: Int = 10) {
        self.simulation = simulation
        self.clients = clients
        random = SeededRandom(seed: simulation.random.next())
        requests = RandomRequests(keys: keys, seed: random.next())
        repeats = Array(repeating: nil, count: clients)
        simulation.onAnswer = { [unowned self] in answered($1, to: $0) }
        simulation.onEnd = { [unowned self] in abandon(at: $0) }
    }

    public func start() {
        isRunning = true
        for client in 0..<clients { scheduleNext(client) }
        startWatching()
    }

    /// Makes no new requests.
    public func stop() { isRunning = false }

    public var isIdle: Bool { pending.isEmpty }

    /// Checks that one store could have given all these answers, the state of all members at the end included.
    /// - Throws: the first contradiction.
    public func checkHistory() throws(Violation) {
        try endWatches()
        try readEverything()
        try history.check()
    }

    private func scheduleNext(_ client: Int) {
        let time = simulation.now.advanced(byMicroseconds: UInt64.random(in: pauseMicroseconds, using: &random))
        simulation.queue.add(.action { [unowned self] _ in sendNext(client) }, at: time)
    }

    private func sendNext(_ client: Int) {
        guard isRunning else { return }
        let node = Int.random(in: 0..<simulation.nodes.count, using: &random)
        guard simulation.nodes[node].isRunning else { return scheduleNext(client) }
        let attempt = repeats[client] ?? newAttempt()
        repeats[client] = nil
        let place = history.recordRequest(
            attempt.body, client: client, node: simulation.nodes[node].nodeID, idempotencyKey: attempt.idempotencyKey,
            isRepeat: attempt.isRepeat, at: simulation.now)
        let id = simulation.submit(attempt.body, to: node)
        pending[id] = Pending(client: client, node: node, attempt: attempt, place: place)
        expectAnswer(to: id)
    }

    private func newAttempt() -> Attempt {
        let (body, key) = requests.next()
        return Attempt(body: body, idempotencyKey: key)
    }

    /// A node that runs answers every request, if only with a refusal. One that was paused meanwhile, or
    /// applies an entry on a worker, has its time again. Distance adds six round trips.
    private func expectAnswer(to id: ClientRequest.ID, readsBlocks: Bool = false) {
        let settings = simulation.settings.replica
        let limit = readsBlocks ? settings.archive.readTimeoutMilliseconds : settings.requestTimeoutMilliseconds + 500
        let since = simulation.now
        simulation.after(milliseconds: limit) { [unowned self] _ in
            checkAnswer(to: id, since: since, limit: limit, readsBlocks: readsBlocks)
        }
    }

    private func checkAnswer(to id: ClientRequest.ID, since: Instant, limit: UInt64, readsBlocks: Bool) {
        guard let waiting = pending[id] else { return }
        let node: SimulatedNode = simulation.nodes[waiting.node]
        let isExtended: Bool =
            node.replica?.workerGraceEnd.map { $0.advanced(byMilliseconds: 500) > node.clock.local(simulation.now) }
            ?? (node.replica != nil)
        if node.wasPaused(since: since) || isExtended { return expectAnswer(to: id) }
        let waited: UInt64 = simulation.now.milliseconds(since: since)
        guard waited >= limit + PeerTimeouts.roundTrips * node.roundTrip.milliseconds else {
            return simulation.after(milliseconds: 50) { [unowned self] _ in
                checkAnswer(to: id, since: since, limit: limit, readsBlocks: readsBlocks)
            }
        }
        // Archived entries may wait for a slow disk or another member.
        if !readsBlocks, case .read(.session, _) = waiting.attempt.body, simulation.counters[.packAdded] > 0 {
            return expectAnswer(to: id, readsBlocks: true)
        }
        simulation.fail(
            Violation("n\(waiting.node + 1) has not answered a request for \(waited) ms: \(waiting.attempt.body)"))
    }

    // MARK: What they are told

    private func answered(_ answer: Answer, to id: ClientRequest.ID) {
        guard let waiting = pending.removeValue(forKey: id) else {
            return simulation.fail(Violation("request \(id) was answered twice, again with \(answer)"))
        }
        do throws(Violation) {
            try history.recordAnswer(waiting.place, with: answer, at: simulation.now)
        } catch {
            simulation.fail(error)
        }
        requests.note(answer, to: waiting.attempt.body)
        // Whoever was told may ask once more: the answer must be the same.
        let isKnown = if case .outcome = answer { true } else { false }
        if !isKnown || Int.random(in: 0..<5, using: &random) == 0 {
            scheduleRepeat(waiting.attempt, for: waiting.client)
        }
        scheduleNext(waiting.client)
    }

    /// Has the client repeat a write that has an idempotency key.
    private func scheduleRepeat(_ attempt: Attempt, for client: Int) {
        guard attempt.idempotencyKey != nil, attempt.repeatsLeft > 0 else { return }
        repeats[client] = Attempt(
            body: attempt.body, idempotencyKey: attempt.idempotencyKey, repeatsLeft: attempt.repeatsLeft - 1,
            isRepeat: true)
    }

    /// Gives up the requests to a node that has died: their outcomes stay unknown.
    private func abandon(at node: Int) {
        for id in pending.keys.sorted() where pending[id]?.node == node {
            guard let waiting = pending.removeValue(forKey: id) else { continue }
            scheduleRepeat(waiting.attempt, for: waiting.client)
            scheduleNext(waiting.client)
        }
    }
}

import Bytes
import Raft
import Replica
import ReplicaTypes
import StateMachine

/// A producer and workers on one queue. Workers renew their leases, finish or fail their jobs, and sometimes fall
/// silent. A claim without an answer is retried at another node, under the same idempotency key.
///
/// The checks, by a clock that runs right: a job has one holder at a time, its tokens grow, a worker that renews in
/// time keeps it, it does not run again once it is done, and no acknowledged job is lost.
final class QueueLoad {
    private struct Attempt {
        let id: [UInt8]
        let lease: LeaseClaim
        /// The worker counts from before it asked.
        var end: Instant
    }

    private static let queue = QueueLayout(Array("simulated".utf8))
    private static let leaseMilliseconds: UInt64 = 2000
    private static let workers = 3

    private unowned let simulation: Simulation
    private var random: SeededRandom
    private var isRunning = false
    private var requests = 0
    private var held = [[Attempt]](repeating: [], count: workers)
    private var added: [[UInt8]] = []
    // Looked up, never iterated.
    private var lastToken: [[UInt8]: UInt64] = [:]
    /// The jobs whose success was sent, and the tokens of those that were acknowledged as done.
    private var reported: Set<[UInt8]> = []
    private var doneToken: [[UInt8]: UInt64] = [:]

    init(_ simulation: Simulation) {
        self.simulation = simulation
        random = SeededRandom(seed: simulation.random.next())
    }

    func start() {
        isRunning = true
        produce()
        for worker in 0..<Self.workers { claim(worker, reporting: []) }
    }

    func stop() { isRunning = false }

    /// - Throws: if an acknowledged job is gone without a report of its success, or a finished one is back.
    func check() throws(Violation) {
        guard let state = simulation.leader?.replica?.stateMachine else { throw Violation("no leader has the queue") }
        for id in added {
            guard case .job(let job) = state.answer(QueueQuery.job(Self.queue, id: id, now: 0)) else { continue }
            if job == nil, !reported.contains(id) { throw Violation("\(Self.name(id)) is lost") }
            if job != nil, doneToken[id] != nil { throw Violation("\(Self.name(id)) is done, but still queued") }
        }
    }

    private func produce() {
        requests += 1
        let id = Array("job \(requests)".utf8)
        let job = NewJob(id: id, record: Array(#"{"data":1}"#.utf8), delayMilliseconds: random.chance(20) ? 700 : 0)
        write(.add([job])) { [unowned self] answer in
            if case .outcome(.queue(.added([true], _))) = answer { added.append(id) }
            later(100...600) { $0.produce() }
        }
    }

    private func claim(_ worker: Int, reporting outcomes: [AttemptOutcome]) {
        var claim = JobClaim(worker: Array("worker \(worker)".utf8))
        claim.count = 2
        claim.leaseMilliseconds = Self.leaseMilliseconds
        claim.attempts = 3
        claim.backoffMilliseconds = 200
        let end = simulation.now.advanced(byMilliseconds: Self.leaseMilliseconds)
        for outcome in outcomes where outcome.result == .done { reported.insert(outcome.id) }
        write(.claim(claim, outcomes: outcomes)) { [unowned self] answer in
            if case .queue(.claimed(let jobs, let effects, _)) = answer {
                for (outcome, effect) in zip(outcomes, effects) where effect == .done { noteDone(outcome) }
                for job in jobs { take(job, worker, until: end) }
            }
            work(worker)
        }
    }

    private func noteDone(_ outcome: AttemptOutcome) {
        simulation.counters.add(.jobDone)
        doneToken[outcome.id] = outcome.token
        if lastToken[outcome.id] ?? 0 > outcome.token { fail(outcome.id, "was finished by an attempt that was over") }
    }

    private func take(_ job: StoredJob, _ worker: Int, until end: Instant) {
        let token = job.progress.token
        if job.progress.deaths > 0 { simulation.counters.add(.jobRecovered) }
        if token > doneToken[job.id] ?? .max { fail(job.id, "runs again after it was done") }
        if simulation.now < end {
            if held.joined().contains(where: { $0.id == job.id && simulation.now < $0.end }) {
                fail(job.id, "has two holders")
            }
            if token <= lastToken[job.id] ?? 0 { fail(job.id, "has a token that does not grow") }
        }
        lastToken[job.id] = max(token, lastToken[job.id] ?? 0)
        held[worker].append(
            Attempt(id: job.id, lease: LeaseClaim(name: Array(job.progress.lease.utf8), token: token), end: end))
    }

    private func work(_ worker: Int) {
        let isSilent = !held[worker].isEmpty && random.chance(10)
        later(isSilent ? 2000...4000 : 200...700) { load in
            if !load.held[worker].isEmpty, load.random.chance(30) { return load.renew(worker) }
            let outcomes = exchange(&load.held[worker], with: []).map {
                AttemptOutcome(
                    id: $0.id, token: $0.lease.token, load.random.pick([.done, .done, .done, .error, .release]))
            }
            load.claim(worker, reporting: outcomes)
        }
    }

    private func renew(_ worker: Int) {
        let end = simulation.now.advanced(byMilliseconds: Self.leaseMilliseconds)
        ask(.read(.renew(held[worker].map(\.lease)), .linearizable)) { [unowned self] answer in
            if case .renewed(let times) = answer {
                for (place, time) in times.enumerated() {
                    if time != nil {
                        held[worker][place].end = end
                    } else if simulation.now < held[worker][place].end {
                        fail(held[worker][place].id, "was lost before its lease's time was over")
                    }
                }
            }
            work(worker)
        }
    }

    private func write(_ action: QueueCommand.Action, then receive: @escaping (Answer?) -> Void) {
        requests += 1
        let key = IdempotencyKey(scope: Array("queue \(requests)".utf8), fingerprint: 1)
        attempt(.write(.queue(QueueCommand(Self.queue, action)), key: key), retries: 2, then: receive)
    }

    private func attempt(_ body: ClientRequest.Body, retries: Int, then receive: @escaping (Answer?) -> Void) {
        ask(body) { [unowned self] answer in
            switch answer {
            case nil where retries > 0, .failed where retries > 0:
                later(10...100) { $0.attempt(body, retries: retries - 1, then: receive) }
            default: receive(answer)
            }
        }
    }

    private func ask(_ body: ClientRequest.Body, then receive: @escaping (Answer?) -> Void) {
        simulation.ask(body, at: Int.random(in: 0..<simulation.nodes.count, using: &random), then: receive)
    }

    private func later(_ milliseconds: ClosedRange<UInt64>, _ step: @escaping (QueueLoad) -> Void) {
        simulation.after(milliseconds: UInt64.random(in: milliseconds, using: &random)) { [weak self] _ in
            if let self, isRunning { step(self) }
        }
    }

    private func fail(_ id: [UInt8], _ fault: String) { simulation.fail(Violation("\(Self.name(id)) \(fault)")) }

    private static func name(_ id: [UInt8]) -> String { String(decoding: id, as: UTF8.self) }
}

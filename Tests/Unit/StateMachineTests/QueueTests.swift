import Bytes
import Etcd
import Raft
import Testing

@testable import StateMachine

private func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }
private func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }

/// A state with one queue.
private struct Machine {
    static let queue = QueueLayout(bytes("mail"))

    var state = StateMachine()
    var time: UInt64 = 1_700_000_000_000
    var settings = JobClaim(worker: [])

    init() { apply(.upgrade(to: .v10)) }

    @discardableResult
    mutating func apply(_ operation: Operation, key: String? = nil) -> Outcome? {
        let command = Command(operation, idempotencyKey: key.map { IdempotencyKey(scope: bytes($0), fingerprint: 1) })
        let outcome = state.applyNext(command, at: time)
        #expect((try? outcome.map { try Outcome.decode($0.encode()) }) == outcome)
        return outcome
    }

    @discardableResult
    mutating func run(_ action: QueueCommand.Action, key: String? = nil) -> QueueOutcome? {
        if case .queue(let outcome) = apply(.queue(QueueCommand(Self.queue, action)), key: key) { outcome } else { nil }
    }

    @discardableResult
    mutating func add(_ ids: String..., delay: UInt64 = 0, replaces: Bool = false) -> [Bool] {
        let jobs = ids.map {
            NewJob(id: bytes($0), record: bytes(#"{"data":1}"#), delayMilliseconds: delay, replaces: replaces)
        }
        return if case .added(let flags, _) = run(.add(jobs)) { flags } else { [] }
    }

    @discardableResult
    mutating func claim(
        _ count: UInt64, by worker: String = "w", after outcomes: [AttemptOutcome] = [], key: String? = nil
    )
        -> (taken: [StoredJob], effects: [ClaimOutcome.Effect], setAside: [StoredJob])
    {
        var claim = JobClaim(worker: bytes(worker))
        (claim.count, claim.attempts, claim.concurrency) = (count, settings.attempts, settings.concurrency)
        guard case .claimed(let outcome) = run(.claim(claim, outcomes: outcomes), key: key),
            case .claimed(let taken, let effects, let setAside) = state.answer(QueueQuery.claimed(Self.queue, outcome))
        else { return ([], [], []) }
        return (taken, effects, setAside)
    }

    mutating func report(_ job: StoredJob, _ result: AttemptOutcome.Result, delay: UInt64? = nil) -> ClaimOutcome
        .Effect?
    {
        claim(0, after: [job.outcome(result, delay: delay)]).effects.first
    }

    mutating func expire(_ jobs: [StoredJob]) { apply(.lease(.expire(jobs.map(\.lease), term: 1))) }

    mutating func put(_ key: String, _ value: String) {
        apply(.put(key: Self.queue.root + bytes(key), value: bytes(value), condition: .none))
    }

    func job(_ id: String) -> StoredJob? {
        if case .job(let job) = state.answer(QueueQuery.job(Self.queue, id: bytes(id), now: time)) { job } else { nil }
    }

    func ids(_ jobState: JobState, limit: Int = 1000) -> [String] {
        var (ids, cursor): ([String], [UInt8]?) = ([], nil)
        repeat {
            let query = QueueQuery.jobs(
                Self.queue, jobState, prefix: [], startAfter: cursor, limit: limit, maxDataBytes: nil, now: time)
            guard case .jobs(let jobs, let next) = state.answer(query) else { break }
            ids += jobs.map { text($0.id) }
            cursor = next
        } while cursor != nil
        return ids
    }

    var isEmpty: Bool { state.count == 0 && state.leaseCount == 0 }
}

extension StoredJob {
    fileprivate var name: String { text(id) }
    fileprivate var lease: LeaseClaim { LeaseClaim(name: bytes(progress.lease), token: progress.token) }

    fileprivate func outcome(_ result: AttemptOutcome.Result, delay: UInt64? = nil) -> AttemptOutcome {
        AttemptOutcome(id: id, token: progress.token, result, reason: "why", delayMilliseconds: delay)
    }
}

@Suite struct QueueTests {
    private var machine = Machine()

    @Test mutating func jobsStartInTheOrderOfTheirDueTimesAndLeaveNothing() {
        machine.add("late", delay: 500)
        #expect(machine.add("c", "b", "c") == [true, true, false])
        machine.add("a")
        #expect(machine.ids(.waiting, limit: 2) == ["c", "b", "a"] && machine.ids(.delayed) == ["late"])
        machine.time += 600
        machine.add("last")
        let jobs = machine.claim(9).taken
        #expect(jobs.map(\.name) == ["c", "b", "a", "late", "last"])
        #expect(machine.add("a") == [false] && machine.claim(9, by: "other").taken.isEmpty)
        #expect(machine.claim(0, after: jobs.map { $0.outcome(.done) }).effects.allSatisfy { $0 == .done })
        #expect(machine.isEmpty)
    }

    @Test mutating func theDefaultsOutlastAnOutageOfMinutes() throws {
        machine.add("a")
        let start = machine.time
        for failure in 1...10 as ClosedRange<UInt64> {
            let job = try #require(machine.claim(1).taken.first)
            #expect(machine.report(job, .error) == (failure < 10 ? .waiting : .failed))
            guard let waiting = machine.job("a"), waiting.state == .delayed else { break }
            let backoff: UInt64 = 1000 << (failure - 1)
            #expect((backoff...backoff * 5 / 4).contains(waiting.time / 1000 - machine.time))
            machine.time = waiting.time / 1000 - 1
            #expect(machine.claim(1).taken.isEmpty)
            machine.time += 1
        }
        #expect(machine.time - start > 500_000 && machine.job("a")?.progress.reason == "why")
        #expect(machine.run(.retry(id: bytes("a"), .matchesAny(revisions: [1]))) == .retried(false))
        #expect(machine.run(.retry(id: bytes("a"), .none)) == .retried(true))
        let job = try #require(machine.claim(1).taken.first)
        #expect(job.progress.failures == 0 && job.progress.retries == 1)
        #expect(
            machine.report(job, .error, delay: 77_000) == .waiting
                && machine.job("a")?.time == (machine.time + 77_000) * 1000)
    }

    @Test mutating func theClaimThatReportsAnErrorLeavesTheJobToOthers() {
        machine.add("a")
        let job = machine.claim(1).taken[0]
        #expect(machine.claim(1, after: [job.outcome(.error, delay: 0)]).taken.isEmpty)
        #expect(machine.claim(1, by: "other").taken.map(\.name) == ["a"])
    }

    @Test mutating func aLateSuccessCountsUnlessAnotherAttemptHasBegun() {
        machine.add("a", "b", "c")
        let first = machine.claim(3).taken
        machine.expire(first)
        #expect(machine.ids(.waiting) == ["a", "b", "c"] && machine.job("a")?.progress.deaths == 1)
        machine.claim(1, by: "other")
        machine.add("c", replaces: true)
        #expect(machine.claim(0, after: first.map { $0.outcome(.done) }).effects == [.stale, .done, .stale])
        #expect(machine.ids(.running) == ["a"] && machine.ids(.waiting) == ["c"])
    }

    @Test mutating func aRetriedClaimReturnsTheJobsThatItStillHolds() {
        machine.add("a", "b", "c")
        let first = machine.claim(2, key: "k").taken
        machine.run(.cancel(id: bytes("a"), .none))
        #expect(machine.claim(2, key: "k").taken.map(\.lease) == [first[1].lease])
        #expect(machine.ids(.waiting) == ["c"])
    }

    @Test(arguments: [AttemptOutcome.Result.done, .fatal, .died])
    mutating func aJobSchedulesItsNextRun(result: AttemptOutcome.Result) throws {
        machine.add("a")
        let job = try #require(machine.claim(1).taken.first)
        #expect(machine.add("a", replaces: true) == [true])
        #expect(machine.claim(1, by: "other").taken.isEmpty)
        #expect(!machine.state.hasWork(for: JobClaim(worker: bytes("other")), key: nil, in: Machine.queue))
        #expect(machine.report(job, result) == .stale)
        #expect(machine.claim(1).taken.map(\.progress.deaths) == [result == .died ? 1 : 0])
    }

    @Test mutating func aCancelledJobIsFencedAndStaysListedUntilItsHandlerEnds() {
        machine.add("ada/1", "ada/2", "ada/3", "adam")
        let jobs = machine.claim(2).taken
        #expect(machine.run(.cancelAll(prefix: bytes("ada/"))) == .cancelled(count: 3, hasMore: false))
        #expect(machine.apply(.underLease(jobs[0].lease, .delete(key: [1], condition: .none))) == .leaseLost)
        #expect(machine.ids(.running) == ["ada/1", "ada/2"] && machine.ids(.waiting) == ["adam"])
        #expect(machine.report(jobs[0], .stopping) == .stale && machine.report(jobs[1], .error) == .stale)
        #expect(machine.ids(.running) == ["ada/1"])
        machine.state.forEachLease(from: []) { [state = machine.state] name, lease in
            #expect(state.leaseCount == 1 && lease.token > jobs[0].progress.token)
            return true
        }
        let (name, lease) = machine.state.leases.leases.first(prefix: [])!
        machine.apply(.lease(.expire([LeaseClaim(name: name, token: lease.token)], term: 1)))
        #expect(machine.run(.cancel(id: bytes("adam"), .none)) == .cancelled(count: 1, hasMore: false))
        #expect(machine.isEmpty)
    }

    @Test mutating func keysThatAClientWroteAreJobs() throws {
        machine.apply(.lease(.grant(name: bytes("lock"), owner: [0x6F], value: [], milliseconds: 5000)))
        let token = machine.state.lastApplied
        for id in ["orphan", "twice", "untimed", "failed"] { machine.put("jobs/\(id)", #"{"data":1}"#) }
        machine.put("live/running/orphan", #"{"lease": "lock", "token": \#(token), "failures": 2, "deaths": "x"}"#)
        machine.put("live/ready/0000000000000001/twice", "{}")
        machine.put("live/delayed/9000000000000000/twice", "{}")
        machine.put("live/ready/untimed", "no JSON")
        machine.put("live/ready/0000000000000002/no record", "{}")
        machine.put("live/ready/0000000000000003/failed", "{}")
        machine.put("failed/failed", #"{"reason": "half \ud83d"}"#)
        machine.state = try machine.state.restored()
        let jobs = machine.claim(9).taken
        #expect(
            jobs.map(\.name) == ["orphan", "untimed"] && jobs[0].progress.failures == 2 && jobs[0].progress.deaths == 1)
        #expect(machine.state.dueJobCount(in: Machine.queue) == 0 && machine.ids(.delayed) == ["twice"])
        #expect(machine.job("failed")?.progress.reason == "half \u{FFFD}" && machine.state.lease(bytes("lock")) != nil)
    }

    @Test mutating func inFormat9AnExpiredLeaseChangesNoKey() {
        machine.state = StateMachine()
        machine.apply(.upgrade(to: .v9))
        let name = Machine.queue.leases + [0x31]
        machine.apply(.lease(.grant(name: name, owner: [0x6F], value: bytes("a"), milliseconds: 5000)))
        let lease = LeaseClaim(name: name, token: machine.state.lastApplied)
        machine.put("live/running/a", #"{"lease": "\#(text(name))", "token": \#(lease.token)}"#)
        machine.apply(.lease(.release(lease)))
        #expect(machine.state.count == 1)
    }

    /// Workers that finish some of their jobs in each round, and die if they start a fatal one.
    @Test(arguments: 1...30 as ClosedRange<UInt64>)
    mutating func onlyFatalJobsAreSetAsideAndEachKillsAtMostFiveWorkers(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        if seed.isMultiple(of: 2) { machine.apply(.etcd(.beginCounting)) }
        machine.settings.attempts = [1, 3, 4, 10, 1000].randomElement(using: &random)!
        machine.settings.concurrency = [1, 4, 16].randomElement(using: &random)!
        let ids = (0..<30).map { ($0 < 1 + seed % 3 ? "fatal \($0)" : "job \($0)") }.shuffled(using: &random)
        for id in ids { machine.add(id) }
        var held = [[StoredJob]](repeating: [], count: Int.random(in: 1...3, using: &random))
        var (done, kills): ([String], [String: UInt64]) = ([], [:])
        for round in 0..<3000 where done.count + machine.ids(.failed).count < ids.count {
            let worker = round % held.count
            let started = held[worker].filter { !$0.isAlone || held[worker].count == 1 }
            if let fatal = started.first(where: { $0.name.hasPrefix("fatal") }) {
                kills[fatal.name, default: 0] += 1
                machine.expire(exchange(&held[worker], with: []))
                continue
            }
            let finished = started.filter { _ in Bool.random(using: &random) }
            held[worker].removeAll { job in finished.contains { $0.id == job.id } }
            done += finished.map(\.name)
            let count = machine.settings.concurrency - UInt64(held[worker].count)
            held[worker] += machine.claim(count, by: "w\(worker)", after: finished.map { $0.outcome(.done) }).taken
            #expect(held.joined().count(where: \.isAlone) <= 1, "seed \(seed)")
            if round.isMultiple(of: 20) { machine.state = try machine.state.restored() }
        }
        #expect(done.sorted() == ids.filter { $0.hasPrefix("job") }.sorted(), "seed \(seed)")
        #expect(machine.ids(.failed) == ids.filter { $0.hasPrefix("fatal") }.sorted(), "seed \(seed)")
        #expect(kills.values.allSatisfy { $0 <= min(max(machine.settings.attempts, 3), 5) }, "seed \(seed)")
        #expect(machine.state.leaseCount == 0, "seed \(seed)")
    }

    @Test mutating func newJobsUseTheSlotsThatJobsWithDeathsMayNot() {
        for number in 0..<16 { machine.add("old \(number)") }
        for _ in 0..<2 { machine.expire(machine.claim(16).taken) }
        for number in 0..<16 { machine.add("new \(number)") }
        let names = machine.claim(16).taken.map(\.name)
        #expect(names.count == 16 && names.count { $0.hasPrefix("old") } == 4)
    }

    /// Format 10 writes a waiting key that is longer than any API allows, and its snapshots must still open.
    @Test(arguments: [DiskFormat.v10, .v11]) mutating func anOrphanWithTheLongestKeyIsReadable(format: DiskFormat)
        throws
    {
        machine.apply(.upgrade(to: format))
        let id = bytes(String(repeating: "x", count: 4096 - Machine.queue.running().count))
        for key in [Machine.queue.record(id), Machine.queue.running(id)] {
            machine.apply(.etcd(.operation(.put(.with { ($0.key, $0.value) = (key, bytes("{}")) }))))
        }
        machine.claim(0)
        let keys = try machine.state.restored().list(prefix: [], limit: .max, maxBytes: .max).entries
        #expect(keys.map(\.key.count) == (format == .v10 ? [4088, 4111] : [4088]))
    }

    @Test mutating func aClaimCountsTheJobsThatItPassesOverAsWork() {
        for number in 0..<100 { machine.add("\(number)") }
        machine.claim(100)
        for number in 0..<100 { machine.add("\(number)", replaces: true) }
        let before = machine.state.work
        #expect(machine.claim(1).taken.isEmpty && machine.state.work == before + 100)
    }
}

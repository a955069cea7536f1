import API
import Reactor
import ReplicaTypes
import StateMachine
import Transport

/// The claims that wait for a job. They write nothing until this node's state has one for them.
///
/// A new job wakes one of them, the one that has waited longest. A timer finds delayed jobs, and jobs that a woken
/// worker has not taken. Every node sees the same job, so one whose workers have lost the race for it yields a moment.
final class JobWaits {
    private final class Waiting {
        let call: APICall
        let wait: JobWait
        let caller: Caller
        let handle: ResponseHandle
        /// In nanoseconds of the loop.
        let deadline: UInt64
        /// `nil` once it is answered.
        var registration: OpenCalls.Call?

        init(_ call: APICall, _ wait: JobWait, _ caller: Caller, _ handle: ResponseHandle, now: UInt64) {
            self.call = call
            self.wait = wait
            self.caller = caller
            self.handle = handle
            deadline = now + min(wait.milliseconds ?? 0, LeaseWait.longestMilliseconds) * 1_000_000
        }

        func respond(_ answer: Answer) { handle.respond(call.respond(answer)) }
    }

    private static let tickMilliseconds: UInt64 = 100
    /// About the time in which another node's worker takes a job.
    private static let yieldMilliseconds: UInt64 = 10

    private let loop: EventLoop
    private let replica: any ReplicaAccess
    private let openCalls: OpenCalls
    /// By the name of the queue, each in the order of arrival.
    private var waiting: [[UInt8]: [Waiting]] = [:]
    /// The last entry whose new jobs have been announced.
    private var announced: UInt64 = 0
    /// The queues whose last claim at this node found no job, while other workers waited here.
    private var contested: Set<[UInt8]> = []
    /// In nanoseconds of the loop.
    private var nextTick: UInt64 = 0
    /// Runs while claims wait.
    private var timer: Timer?

    init(on loop: EventLoop, replica: any ReplicaAccess, openCalls: OpenCalls) {
        self.loop = loop
        self.replica = replica
        self.openCalls = openCalls
    }

    /// Begins with a linearizable read, so that a worker does not wait at a node that is cut off.
    func begin(_ call: APICall, _ wait: JobWait, for caller: Caller, _ handle: ResponseHandle) {
        let request = Waiting(call, wait, caller, handle, now: loop.nowNanoseconds)
        guard wait.milliseconds != nil else { return claim(request) }
        replica.submit(
            .read(.queue(.hasWork(wait.queue, wait.claim, key: wait.key)), .linearizable), by: caller,
            for: .completion { [weak self] answer in self?.take(answer, request) })
    }

    private func take(_ answer: Answer, _ request: Waiting) {
        guard case .queue(.hasWork(let hadWork)) = answer else { return request.respond(answer) }
        // Entries may have been applied since the read.
        if hadWork || hasWork(for: request, now: 0) { return wake(request) }
        guard loop.nowNanoseconds < request.deadline else { return expire(request) }
        do {
            request.registration = try openCalls.open(.wait, by: request.caller) { reason in
                request.registration = nil
                request.respond(reason.answer ?? .failed(.unavailable(reason: reason.message)))
            }
        } catch {
            return request.handle.respond(APIError(error).response)
        }
        if waiting.isEmpty {
            announced = replica.lastApplied
            startTimer(afterMilliseconds: Self.tickMilliseconds)
        }
        waiting[request.wait.queue.name, default: []].append(request)
    }

    /// Must be called when entries may have been applied.
    func applied() {
        guard !waiting.isEmpty, announced != replica.lastApplied else { return }
        let arrivals = replica.sharedState.read { $0.queues(withArrivalsAfter: announced) } ?? []
        announced = replica.lastApplied
        for (name, count) in Dictionary(arrivals.map { ($0, 1) }, uniquingKeysWith: +) {
            if !contested.contains(name) {
                wake(atMost: count, in: name, now: 0)
            } else if loop.nowNanoseconds + Self.yieldMilliseconds * 1_000_000 < nextTick {
                startTimer(afterMilliseconds: Self.yieldMilliseconds)
            }
        }
    }

    /// Closes the timer. No request may follow.
    func close() { timer.take()?.close() }

    private func startTimer(afterMilliseconds delay: UInt64) {
        timer = timer ?? Timer(on: loop) { [unowned self] in tick() }
        timer?.start(afterMilliseconds: delay)
        nextTick = loop.nowNanoseconds + delay * 1_000_000
    }

    private func tick() {
        for name in Array(waiting.keys) {
            wake(atMost: .max, in: name, now: WallClock.milliseconds)
            remove(from: name) { request in
                guard request.deadline <= loop.nowNanoseconds || request.handle.hasClientEnded else { return false }
                expire(request)
                return true
            }
        }
        contested = contested.filter { waiting[$0] != nil }
        if !waiting.isEmpty { startTimer(afterMilliseconds: Self.tickMilliseconds) }
    }

    /// - Parameter now: Unix time in milliseconds; 0 for that of the last entry.
    private func wake(atMost limit: Int, in name: [UInt8], now: UInt64) {
        guard let queue = waiting[name]?.first?.wait.queue else { return }
        var jobs = min(limit, replica.sharedState.read { $0.dueJobCount(in: queue, now: now) })
        guard jobs > 0 else { return }
        remove(from: name) { request in
            guard jobs > 0, !request.handle.hasClientEnded, hasWork(for: request, now: now) else { return false }
            jobs -= 1
            wake(request)
            return true
        }
    }

    /// Removes the requests that `finish` has answered, and those that were answered before.
    private func remove(from name: [UInt8], finish: (Waiting) -> Bool) {
        let others = (waiting.removeValue(forKey: name) ?? []).filter { $0.registration != nil && !finish($0) }
        // A response may have let the next request of its connection begin.
        if !others.isEmpty { waiting[name] = others + (waiting[name] ?? []) }
    }

    private func hasWork(for request: Waiting, now: UInt64) -> Bool {
        let wait = request.wait
        return replica.sharedState.read { $0.hasWork(for: wait.claim, key: wait.key, in: wait.queue, now: now) }
    }

    private func wake(_ request: Waiting) {
        openCalls.close(request.registration.take())
        guard request.wait.claim.count > 0 else { return request.respond(.queue(.hasWork(true))) }
        claim(request)
    }

    private func claim(_ request: Waiting) {
        let name = request.wait.queue.name
        let complete = { [weak self] (answer: Answer) in
            if let self, case .queue(.claimed(let jobs, _, _)) = answer {
                if jobs.isEmpty, waiting[name] != nil { contested.insert(name) } else { contested.remove(name) }
            }
            request.respond(answer)
        }
        replica.submit(request.call.question, by: request.caller, for: .completion(complete))
    }

    /// A retry whose first attempt has taken jobs meanwhile still gets them.
    private func expire(_ request: Waiting) {
        if !request.handle.hasClientEnded, hasWork(for: request, now: 0) { return wake(request) }
        openCalls.close(request.registration.take())
        request.respond(.queue(.hasWork(false)))
    }
}

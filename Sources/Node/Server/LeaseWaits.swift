import API
import Reactor
import ReplicaTypes
import StateMachine
import Transport

/// The requests that wait for a lease. Each is asked again when the lease has changed, until its answer is what the client waits for, or its time
/// is over. A lease that is free again is asked for by the first who wants it: an attempt of each would be an entry of the log each.
final class LeaseWaits {
    private final class Waiting {
        let call: APICall
        let wait: LeaseWait
        let caller: Caller
        let handle: ResponseHandle
        /// Its place among those that began to wait.
        let number: UInt64
        /// In nanoseconds of the loop.
        let deadline: UInt64
        /// The last answer.
        var answer: Answer?
        /// The token that the lease had then; nil if nobody held it.
        var token: UInt64?
        /// The last entry that this node must have applied to know better.
        var entry: UInt64 = 0
        /// `nil` while the replica has the request, and once it is answered.
        var registration: OpenCalls.Call?

        init(
            _ call: APICall, _ wait: LeaseWait, _ caller: Caller, _ handle: ResponseHandle, number: UInt64, now: UInt64
        ) {
            self.call = call
            self.wait = wait
            self.caller = caller
            self.handle = handle
            self.number = number
            deadline = now + min(wait.milliseconds, LeaseWait.longestMilliseconds) * 1_000_000
        }

        /// True if it wants the lease for itself, and not only to know who has it.
        var isToHold: Bool { if case .write = call.question { true } else { false } }

        func respond(_ answer: Answer) { handle.respond(call.respond(answer)) }
    }

    private let loop: EventLoop
    private let replica: any ReplicaAccess
    private let openCalls: OpenCalls
    /// In the order in which they began to wait.
    private var waiting: [Waiting] = []
    private var lastNumber: UInt64 = 0
    /// The free leases that one of those who wait has asked for, and has no answer yet.
    private var asked: Set<[UInt8]> = []
    /// The leases when they were last looked at; nil if it is time to look again.
    private var leases: StateHash?
    private var timer: Timer?

    /// A request beyond the limit of `openCalls` is answered at once.
    init(on loop: EventLoop, replica: any ReplicaAccess, openCalls: OpenCalls) {
        self.loop = loop
        self.replica = replica
        self.openCalls = openCalls
    }

    func begin(_ call: APICall, _ wait: LeaseWait, for caller: Caller, _ handle: ResponseHandle) {
        lastNumber += 1
        ask(Waiting(call, wait, caller, handle, number: lastNumber, now: loop.nowNanoseconds))
    }

    private func ask(_ request: Waiting) {
        openCalls.close(request.registration.take())
        replica.submit(
            request.call.question, by: request.caller,
            for: .completion { [weak self] answer in self?.take(answer, request) })
    }

    private func take(_ answer: Answer, _ request: Waiting) {
        // Whatever came of it, the lease may be free for the next.
        if request.isToHold { asked.remove(request.wait.name) }
        leases = nil
        if case .outcome(.lease(.granted(let token, _))) = answer {
            for other in waiting where other.wait.name == request.wait.name { other.entry = max(other.entry, token) }
        }
        guard let awaited = request.wait.awaited(answer), loop.nowNanoseconds < request.deadline else {
            return request.respond(answer)
        }
        do { try openCalls.checkAdmission(of: .wait) } catch { end(\.handle.hasClientEnded) }
        do {
            request.registration = try openCalls.open(.wait, by: request.caller) { [weak self] in
                self?.end(request, because: $0)
            }
        } catch {
            guard case .ended(let reason) = error else { return request.respond(answer) }
            return request.respond(reason.answer ?? answer)
        }
        (request.answer, request.token, request.entry) = (answer, awaited.token, awaited.token ?? 0)
        waiting.insert(request, at: waiting.firstIndex { $0.number > request.number } ?? waiting.endIndex)
        armTimer()
    }

    /// Must be called when entries may have been applied.
    func applied() {
        guard !waiting.isEmpty, replica.sharedState.read({ $0.leasesHash }) != leases else { return }
        let state = replica.stateMachine
        leases = state.leasesHash
        // Who has closed its side may be dead, and must get no lease that others wait for.
        end(\.handle.hasClientEnded)
        let (due, others) = waiting.parted { isDue($0, state) }
        waiting = others
        for request in due { ask(request) }
    }

    /// True if the request is to ask again. Notes who asks for a free lease, and what this node has learned of a held one.
    private func isDue(_ request: Waiting, _ state: StateMachine) -> Bool {
        let lease = state.lease(request.wait.name)
        guard state.lastApplied >= request.entry, lease?.token != request.token else { return false }
        guard request.isToHold else { return true }
        guard let lease else { return asked.insert(request.wait.name).inserted }
        (request.answer, request.token) = (.outcome(.lease(.held(lease))), lease.token)
        return false
    }

    /// Closes the timer. No request may follow.
    func close() { timer.take()?.close() }

    /// The request stays in `waiting` until the next pass over all of them, which keeps this O(1).
    private func end(_ request: Waiting, because reason: OpenCalls.EndReason) {
        request.registration = nil
        if let answer = reason.answer ?? request.answer { request.respond(answer) }
    }

    private func end(_ isOver: (Waiting) -> Bool) {
        let (over, others) = waiting.filter { $0.registration != nil }.parted(isOver)
        waiting = others
        for request in over {
            openCalls.close(request.registration.take())
            if let answer = request.answer { request.respond(answer) }
        }
    }

    private func armTimer() {
        guard let next = waiting.map(\.deadline).min() else { return }
        let timer =
            timer
            ?? Timer(on: loop) { [unowned self] in
                end { $0.deadline <= loop.nowNanoseconds || $0.handle.hasClientEnded }
                armTimer()
            }
        self.timer = timer
        timer.start(afterMilliseconds: (next - min(next, loop.nowNanoseconds)) / 1_000_000 + 1)
    }
}

extension OpenCalls.EndReason {
    /// The answer to a wait that ends for this reason; `nil` if it gets the lease as it was last seen.
    var answer: Answer? {
        switch self {
        case .tokenRevoked: .failed(.forbidden(reason: message))
        case .stateCorrupt, .nodeWithdrawn: .failed(.unavailable(reason: message))
        case .nodeStopping: nil
        }
    }
}

extension Array {
    /// Those for which `belongs` holds, and the others, each in their order.
    fileprivate func parted(_ belongs: (Element) -> Bool) -> (those: [Element], others: [Element]) {
        var parts: (those: [Element], others: [Element]) = ([], [])
        for element in self {
            if belongs(element) { parts.those.append(element) } else { parts.others.append(element) }
        }
        return parts
    }
}

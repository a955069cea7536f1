import Etcd
import StateMachine

/// One `Lock` or `Campaign` call as a pure state machine: an event goes in, the next request comes out.
///
/// Each contender has the key `NAME/LEASE`, and the key with the lowest create revision holds the lock. Calls with the
/// same lease share the key, so a call that fails cannot know whether another has won with it. Its cleanup therefore
/// deletes the key only while an older contender exists. See docs/internals/apis.md#locks.
///
/// - Invariant: at most one request is outstanding.
struct Contender {
    enum State: CaseIterable {
        /// Creating a lease, since the call has brought none.
        case granting
        /// Putting the key, unless it exists.
        case enqueuing
        /// Replacing the value of a key that an earlier campaign has put.
        case proclaiming
        /// Reading the key and its predecessor.
        case checking
        /// Watching both.
        case waiting
        case holding
        /// Cleanup: reading the key after a put of unknown outcome.
        case locating
        /// Cleanup: deleting the key, or revoking the call's own lease.
        case withdrawing
        case finished
    }

    enum Event {
        /// The response to the outstanding request.
        case response(EtcdResult)
        case failure(EtcdError, mayHaveTakenEffect: Bool)
        /// A watched key has changed.
        case change
        /// The call was cancelled, has reached its deadline, or was ended by the node.
        case callEnded
    }

    enum Request: Equatable {
        case write(EtcdCommand)
        /// A linearizable read.
        case read(RequestOp)
        case watch([KeyRange], after: Int64)
    }

    struct Step {
        /// The result for the client.
        var result: Result<LeaderKey, EtcdError>?
        var request: Request?
    }

    /// The TTL of a lease that the call creates, as in etcd.
    private static let ownLeaseSeconds: Int64 = 60

    private(set) var state: State
    /// Its `rev` is 0 until the key is known to exist.
    private(set) var key = LeaderKey()
    private let createsLease: Bool
    private let value: [UInt8]?
    private var hasCreatedKey = false
    /// True if the call has ended while a request was outstanding.
    private var isAbandoned = false

    /// - Parameter value: that of a campaign; `nil` for a lock, which leaves an existing value alone.
    init(name: [UInt8], lease: Int64, createsLease: Bool, value: [UInt8]?) {
        key.name = name
        key.key = name + "/\(String(lease, radix: 16))".utf8
        key.lease = lease
        self.createsLease = createsLease
        self.value = value
        state = createsLease ? .granting : .enqueuing
    }

    var firstRequest: Request {
        guard createsLease else { return enqueueRequest }
        var grant = LeaseGrantRequest()
        grant.id = key.lease
        grant.ttl = Contender.ownLeaseSeconds
        return .write(.grant(grant))
    }

    var isCleaningUp: Bool { state == .locating || state == .withdrawing }

    mutating func step(_ event: Event) -> Step {
        switch (state, event) {
        case (.holding, _), (.finished, _), (.locating, .callEnded), (.withdrawing, .callEnded): return Step()
        case (.waiting, .change): return check()
        case (.waiting, .callEnded): return cleanUp()
        case (.waiting, _), (_, .change): return Step()
        case (_, .callEnded):
            isAbandoned = true
            return Step()
        case (_, .failure(let error, let mayHaveTakenEffect)): return fail(error, mayHaveTakenEffect)
        case (_, .response(let result)):
            if let error = result.error { return fail(error, false) }
            return proceed(after: result)
        }
    }

    // MARK: Acquiring

    private var enqueueRequest: Request { .write(.operation(key.enqueue(value ?? []))) }

    private mutating func proceed(after result: EtcdResult) -> Step {
        switch state {
        case .granting: return isAbandoned ? cleanUp() : enter(.enqueuing, enqueueRequest)
        case .enqueuing: return enqueued(result)
        case .proclaiming: return isAbandoned ? cleanUp() : check()
        case .checking: return isAbandoned ? cleanUp() : checked(result)
        case .locating:
            key.rev = result.response?.range?.kvs.first?.createRevision ?? 0
            return cleanUp()
        case .withdrawing, .waiting, .holding, .finished: return enter(.finished, nil)
        }
    }

    private mutating func enqueued(_ result: EtcdResult) -> Step {
        let existing = result.response?.txn?.responses.first?.range?.kvs.first
        hasCreatedKey = existing == nil
        // The key belongs to another call, and this one has never waited with it.
        if isAbandoned, !hasCreatedKey { return enter(.finished, nil) }
        key.rev = existing?.createRevision ?? result.revision
        if isAbandoned { return cleanUp() }
        guard let value, let existing, existing.value != value else { return check() }
        return enter(.proclaiming, .write(.operation(key.whileHeld(key.put(value)))))
    }

    private mutating func check() -> Step { enter(.checking, .read(key.readWithPredecessor)) }

    private mutating func checked(_ result: EtcdResult) -> Step {
        let queue = result.response?.range?.kvs ?? []
        guard queue.first?.key == key.key else {
            key.rev = 0
            // The cleanup of the call that created the key may have deleted it under this retry.
            return hasCreatedKey ? fail(.sessionExpired, false) : enter(.enqueuing, enqueueRequest)
        }
        guard queue.count == 1 else {
            return enter(.waiting, .watch(queue.map { KeyRange($0.key) }, after: result.revision))
        }
        state = .holding
        return Step(result: .success(key))
    }

    // MARK: Failing

    private mutating func fail(_ error: EtcdError, _ mayHaveTakenEffect: Bool) -> Step {
        if isCleaningUp { return enter(.finished, nil) }
        var step: Step
        if state == .granting, !mayHaveTakenEffect {
            step = enter(.finished, nil)
        } else if state == .enqueuing, mayHaveTakenEffect, !createsLease {
            step = enter(.locating, .read(.get(key.key)))
        } else {
            step = cleanUp()
        }
        step.result = .failure(error)
        return step
    }

    private mutating func cleanUp() -> Step {
        // No other call has this lease, so none can have won with its key.
        if createsLease { return enter(.withdrawing, .write(.revoke(.with { $0.id = key.lease }))) }
        return key.rev == 0 ? enter(.finished, nil) : enter(.withdrawing, .write(.operation(key.withdrawal)))
    }

    private mutating func enter(_ next: State, _ request: Request?) -> Step {
        state = next
        return Step(request: request)
    }
}

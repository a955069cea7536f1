import API
import Etcd
import ReplicaTypes
import StateMachine

// The requests that calls send to the replica. Not inlined: every handler would get a copy of the retry logic.
extension EtcdServer {
    /// Sends a request, and continues with its answer. A transient failure is retried; any other ends the call.
    @inline(never)
    func ask(
        _ request: ClientRequest.Body, for call: EtcdCall, by caller: Caller,
        then step: @escaping (Answer) throws(EtcdError) -> Void
    ) {
        replica.ask(request, by: caller) { [self] answer in
            call.attempt { () throws(EtcdError) in
                guard case .failed(let failure) = answer else { return try step(answer) }
                try retry(call, after: failure) { self.ask(request, for: call, by: caller, then: step) }
            }
        }
    }

    /// Runs `step` at the next tick.
    /// - Throws: if the failure is not transient, or the call has waited long enough.
    func retry(_ call: EtcdCall, after failure: RequestFailure, _ step: @escaping () -> Void) throws(EtcdError) {
        guard failure.isTransient, mayWait(call) else { throw EtcdError(failure, standing) }
        later(call, step)
    }

    /// Logs a command. Its error ends the call.
    @inline(never)
    func write(_ command: EtcdCommand, for call: EtcdCall, then step: @escaping (EtcdResult) throws(EtcdError) -> Void)
    {
        ask(.write(.etcd(command)), for: call, by: call.caller) { [self] (answer) throws(EtcdError) in
            guard case .outcome(.etcd(let result)) = answer else { throw EtcdError(answer, standing) }
            try afterApplying(result, for: call, then: step)
        }
    }

    /// Continues once this node has applied the write that had this result. A follower learns the result before that,
    /// and clients read their write at once.
    func afterApplying(
        _ result: EtcdResult, for call: EtcdCall, then step: @escaping (EtcdResult) throws(EtcdError) -> Void
    ) throws(EtcdError) {
        guard replica.etcdRevision < result.revision else { return try step(result.checked()) }
        replica.ask(.readBarrier, by: .nobody) { _ in
            call.attempt { () throws(EtcdError) in try step(result.checked()) }
        }
    }

    /// Continues once this node has applied every write that was acknowledged anywhere.
    @inline(never)
    func readBarrier(for call: EtcdCall, then step: @escaping () throws(EtcdError) -> Void) {
        ask(.readBarrier, for: call, by: call.caller) { (_) throws(EtcdError) in try step() }
    }

    /// Validates and executes an operation. Its error ends the call.
    func perform(
        _ operation: RequestOp, for call: EtcdCall, then step: @escaping (EtcdResult) throws(EtcdError) -> Void
    ) throws(EtcdError) {
        try KeyOperation(operation, for: call, then: step).start()
    }

    func validate(_ operation: RequestOp) throws(EtcdError) {
        try operation.validate(settings.limits)
        guard operation.byteCount <= maximumRequestBytes else { throw .requestTooLarge }
    }
}

extension EtcdResult {
    func checked() throws(EtcdError) -> EtcdResult {
        if let error { throw error }
        return self
    }
}

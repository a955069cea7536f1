import API
import Etcd
import Replica
import StateMachine

// The requests that calls send to the replica. Not inlined: every handler would get a copy of the retry logic.
extension EtcdServer {
    /// The most long reads that wait for the worker.
    private static let maximumPendingReads = 4096

    /// Sends a request, and continues with its answer. A transient failure is retried; any other ends the call.
    @inline(never)
    func ask(
        _ request: ClientRequest.Body, for call: EtcdCall, by caller: Caller,
        then step: @escaping (Answer) throws(EtcdError) -> Void
    ) {
        replica.ask(request, by: caller) { [self] answer in
            call.attempt { () throws(EtcdError) in
                guard case .failed(let failure) = answer else { return try step(answer) }
                guard failure.isTransient, mayWait(call) else { throw EtcdError(failure, standing) }
                later(call) { self.ask(request, for: call, by: caller, then: step) }
            }
        }
    }

    /// Logs a command. Its error ends the call.
    @inline(never)
    func write(_ command: EtcdCommand, for call: EtcdCall, then step: @escaping (EtcdResult) throws(EtcdError) -> Void)
    {
        ask(.write(.etcd(command)), for: call, by: call.caller) { [self] (answer) throws(EtcdError) in
            guard case .outcome(.etcd(let result)) = answer else { throw EtcdError(answer, standing) }
            guard replica.stateMachine.etcdRevision < result.revision else { return try step(result.checked()) }
            // A follower learns the result before it has applied the entry, and clients read their write at once.
            replica.readBarrier { _ in call.attempt { () throws(EtcdError) in try step(result.checked()) } }
        }
    }

    /// Continues once this node has applied every write that was acknowledged anywhere.
    @inline(never)
    func readBarrier(for call: EtcdCall, then step: @escaping () throws(EtcdError) -> Void) {
        ask(.readBarrier, for: call, by: call.caller) { (_) throws(EtcdError) in try step() }
    }

    /// Validates and executes an operation. One that cannot write stays out of the log.
    @inline(never)
    func perform(
        _ operation: RequestOp, for call: EtcdCall, then step: @escaping (EtcdResult) throws(EtcdError) -> Void
    ) throws(EtcdError) {
        try validate(operation)
        guard !operation.mayWrite else { return write(.operation(operation), for: call, then: step) }
        let read = ClientRequest.Body.read(.etcd(operation), operation.isSerializable ? .stale : .linearizable)
        ask(read, for: call, by: call.caller) { [self] (answer) throws(EtcdError) in
            if case .outcome(.etcd(let result)) = answer { return try step(result.checked()) }
            finishRead(operation, answer) { result in
                call.attempt { () throws(EtcdError) in try step(result.get().checked()) }
            }
        }
    }

    func validate(_ operation: RequestOp) throws(EtcdError) {
        try operation.validate(longestKey: Key.maximumCount)
        guard operation.byteCount <= maximumRequestBytes else { throw .requestTooLarge }
    }

    /// Executes a long read on the worker, on the keyspace that the replica has answered with.
    func finishRead(
        _ operation: RequestOp, _ answer: Answer, then completion: @escaping (Result<EtcdResult, EtcdError>) -> Void
    ) {
        guard case .keyspace(let keyspace) = answer else { return completion(.failure(EtcdError(answer, standing))) }
        guard environment.pendingReads < EtcdServer.maximumPendingReads else {
            return completion(.failure(.tooManyRequests))
        }
        environment.offload(.read, { keyspace.read(operation) }) { completion(.success($0)) }
    }
}

extension EtcdResult {
    func checked() throws(EtcdError) -> EtcdResult {
        if let error { throw error }
        return self
    }
}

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
    /// - Parameter measured: gets the size of a large response instead, if the call has no room for that yet.
    @inline(never)
    func perform(
        _ operation: RequestOp, for call: EtcdCall, measured: ((Int) -> Void)? = nil,
        then step: @escaping (EtcdResult) throws(EtcdError) -> Void
    ) throws(EtcdError) {
        try validate(operation)
        guard !operation.mayWrite else {
            guard !replica.stateMachine.needsUpgrade(for: operation) else {
                return try awaitUpgrade(for: call) { [self] () throws(EtcdError) in
                    try perform(operation, for: call, then: step)
                }
            }
            if operation.put == nil { try checkWrite(operation) }
            return write(.operation(operation), for: call, then: step)
        }
        let read = ClientRequest.Body.read(.etcd(operation), operation.isSerializable ? .stale : .linearizable)
        ask(read, for: call, by: call.caller) { [self] (answer) throws(EtcdError) in
            if case .outcome(.etcd(let result)) = answer { return try step(result.checked()) }
            guard case .keyspace(let keyspace) = answer else { throw EtcdError(answer, standing) }
            if measured != nil { try LongRead.checkLimit(of: self) }
            track(call)
            LongRead(operation, in: keyspace, for: call, measured: measured).start { result in
                call.attempt { () throws(EtcdError) in try step(result.checked()) }
            }
        }
    }

    /// Retries a write that needs disk format 7. A new cluster reaches it within seconds, and a single node with its
    /// first command of this API.
    private func awaitUpgrade(for call: EtcdCall, retry: @escaping () throws(EtcdError) -> Void) throws(EtcdError) {
        guard mayWait(call) else {
            throw EtcdError(
                .failedPrecondition,
                "the request exceeds the limits of release 0.4 (\(StateMachine.formerEtcdLimits)). Nothing was changed: upgrade every member to 0.5 or later, and start any that is down"
            )
        }
        countRevisions(for: call) { [self] in later(call) { call.attempt(retry) } }
    }

    private func checkWrite(_ operation: RequestOp) throws(EtcdError) {
        guard operation.depth <= RequestOp.maximumWriteDepth else {
            throw EtcdError(
                .invalidArgument,
                "the request may write, and exceeds the limit of \(RequestOp.maximumWriteDepth) nested transactions. Nothing was changed"
            )
        }
        try replica.stateMachine.checkCostBeforeLogging(of: operation)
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

import API
import Etcd
import Reactor
import Replica
import StateMachine

// The services KV and Watch.
extension EtcdServer {
    /// The size from which on an answer is encoded on a worker, in bytes, and the most jobs that wait for that.
    private static let largeBytes = 256 << 10
    private static let maximumJobs = 4096

    func range(_ request: RangeRequest, _ call: EtcdCall) throws(EtcdError) {
        try answer(.with { $0.range = request }, call) { $0.range }
    }

    func put(_ request: PutRequest, _ call: EtcdCall) throws(EtcdError) {
        try answer(.with { $0.put = request }, call) { $0.put }
    }

    func deleteRange(_ request: DeleteRangeRequest, _ call: EtcdCall) throws(EtcdError) {
        try answer(.with { $0.deleteRange = request }, call) { $0.deleteRange }
    }

    func transact(_ request: TxnRequest, _ call: EtcdCall) throws(EtcdError) {
        try answer(.with { $0.txn = request }, call) { $0.txn }
    }

    func compact(_ request: CompactionRequest, _ call: EtcdCall) {
        write(.with { $0.compaction = request }, for: call) { [self] result in
            // The next watch or read here must meet it.
            catchUp(for: call) { call.reply(HeaderResponse(), revision: result.revision) }
        }
    }

    private func answer<Reply: Response>(
        _ operation: RequestOp, _ call: EtcdCall, _ part: @escaping (ResponseOp) -> Reply?
    ) throws(EtcdError) {
        try perform(operation, for: call) { [self] result in
            var reply = result.response.flatMap(part) ?? Reply()
            guard result.byteCount >= EtcdServer.largeBytes else { return call.reply(reply, revision: result.revision) }
            reply.header = header(revision: result.revision)
            worker.submit(.side, { [reply, encoding = call.encoding] in encoding.encode(reply) }) { bytes in
                call.send(encoded: bytes)
                call.finish()
            }
        }
    }

    /// Carries out an operation. One that cannot write stays out of the log.
    func perform(
        _ operation: RequestOp, for call: EtcdCall, then step: @escaping (EtcdResult) throws(EtcdError) -> Void
    ) throws(EtcdError) {
        try operation.validate(longestKey: Key.maximumCount)
        guard operation.byteCount <= maximumRequestBytes else { throw .requestTooLarge }
        guard !operation.mayWrite else { return write(.with { $0.operation = operation }, for: call, then: step) }
        read(operation, operation.isSerializable ? .stale : .linearizable, for: call, then: step)
    }

    private func read(
        _ operation: RequestOp, _ consistency: Consistency, for call: EtcdCall,
        then step: @escaping (EtcdResult) throws(EtcdError) -> Void
    ) {
        ask(.read(.etcd(operation), consistency), for: call) { [self] (answer) throws(EtcdError) in
            if case .outcome(.etcd(let result)) = answer { return try step(result.checked()) }
            guard case .keyspace(let keyspace) = answer, worker.pending(.bulk) < EtcdServer.maximumJobs else {
                throw .tooManyRequests
            }
            worker.submit(.bulk, { keyspace.read(operation) }) { result in
                call.attempt { () throws(EtcdError) in try step(result.checked()) }
            }
        }
    }

    // MARK: Watches

    func watch(_ request: WatchRequest, _ call: EtcdCall) {
        // It waits for the election. If none succeeds, `review` ends the call.
        if call.requiresLeader, !standing.hasLeader { return later(call) { self.watch(request, call) } }
        let stream =
            call.watches ?? openWatches(of: call) { [unowned call] in call.send($0, revision: $0.header?.revision) }
        countRevisions(for: call) { [self] in
            if var creation = request.createRequest {
                if creation.key.isEmpty { creation.key = [0] }
                do throws(EtcdError) {
                    try permit { try call.caller.require(creation.keys, toWrite: false) }
                    hub.create(creation, on: stream)
                } catch {
                    hub.refuse("rpc error: code = PermissionDenied desc = \(error.message)", on: stream)
                }
            }
            if let cancellation = request.cancelRequest { hub.cancel(cancellation.watchID, on: stream) }
            if request.progressRequest != nil { tellProgress(on: stream, call) } else { call.handled() }
        }
    }

    /// The client waits for a revision that it may have from another node, so this one catches up first, if it can.
    private func tellProgress(on stream: WatchStream, _ call: EtcdCall) {
        let tell: () -> Void = { [hub] in
            guard call.isOpen else { return }
            hub.requestProgress(on: stream)
            call.handled()
        }
        guard standing.hasLeader else { return tell() }
        replica.ask(.read(.revision, .linearizable)) { _ in tell() }
    }

    /// Gives a call a stream of watches, which ends with it.
    func openWatches(of call: EtcdCall, _ send: @escaping (WatchResponse) -> Void) -> WatchStream {
        let stream = WatchStream(
            fragmentBytes: maximumMessageBytes, isWritable: { [unowned call] in call.isWritable }, send: send)
        call.watches = stream
        call.onWritable = { [hub] in hub.wake(stream) }
        return stream
    }

    /// Goes on once etcd's revisions are counted: only from then on are changes kept for its watches.
    func countRevisions(for call: EtcdCall, then step: @escaping () throws(EtcdError) -> Void) {
        guard !replica.stateMachine.countsEtcdRevisions else { return call.attempt(step) }
        write(EtcdCommand(), for: call) { _ in self.catchUp(for: call, then: step) }
    }
}

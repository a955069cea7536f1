import API
import Etcd
import ReplicaTypes
import StateMachine

/// A range, put, delete or transaction on its way through the replica. One that cannot write stays out of the log.
///
/// These are the most frequent calls. One object holds their state, so that no step allocates a closure context.
final class KeyOperation {
    private let operation: RequestOp
    private let mayWrite: Bool
    private let call: EtcdCall
    /// Takes the result; `nil` to send it as the response of the call.
    private let step: ((EtcdResult) throws(EtcdError) -> Void)?

    private var server: EtcdServer { call.server }

    init(_ operation: RequestOp, for call: EtcdCall, then step: ((EtcdResult) throws(EtcdError) -> Void)? = nil) {
        mayWrite = operation.mayWrite
        self.operation = operation
        self.call = call
        self.step = step
    }

    static func range(_ request: RangeRequest, _ call: EtcdCall) throws(EtcdError) {
        if let lookup = KeyLookup(request, for: call) { return lookup.start() }
        try KeyOperation(.range(request), for: call).start()
    }

    static func put(_ request: PutRequest, _ call: EtcdCall) throws(EtcdError) {
        try KeyOperation(.put(request), for: call).start()
    }

    static func deleteRange(_ request: DeleteRangeRequest, _ call: EtcdCall) throws(EtcdError) {
        try KeyOperation(.deleteRange(request), for: call).start()
    }

    static func transact(_ request: TxnRequest, _ call: EtcdCall) throws(EtcdError) {
        let transaction = KeyOperation(.txn(request), for: call)
        if transaction.mayWrite, let header = call.channel?.conditionHeader {
            throw EtcdError(
                .invalidArgument,
                "a transaction that may write cannot honour \(header), and changed nothing: put the condition into `compare`"
            )
        }
        try transaction.start()
    }

    // MARK: The request

    func start() throws(EtcdError) {
        try server.validate(operation)
        guard mayWrite else { return submit() }
        guard operation.depth <= RequestOp.maximumWriteDepth else {
            throw EtcdError(
                .invalidArgument,
                "the request may write, and exceeds the limit of \(RequestOp.maximumWriteDepth) nested transactions. Nothing was changed"
            )
        }
        submit()
    }

    private func restart() { call.attempt(start) }

    private func submit() {
        let request: ClientRequest.Body =
            mayWrite
            ? .write(.etcd(.operation(operation)))
            : .read(.etcd(operation), operation.isSerializable ? .stale : .linearizable)
        server.replica.ask(request, by: call.caller) { [self] answer in
            call.attempt { () throws(EtcdError) in try receive(answer) }
        }
    }

    // MARK: The response

    private func receive(_ answer: Answer) throws(EtcdError) {
        switch answer {
        case .outcome(.etcd(let result)) where mayWrite: try server.afterApplying(result, for: call, then: finish)
        case .outcome(.etcd(let result)): try finish(result.checked())
        case .keyspace(let keyspace): try startLongRead(in: keyspace)
        case .failed(let failure): try server.retry(call, after: failure, submit)
        default: throw EtcdError(answer, server.standing)
        }
    }

    private func startLongRead(in keyspace: Keyspace) throws(EtcdError) {
        if step == nil { try LongRead.checkLimit(of: server) }
        server.track(call)
        let measured: (Int) -> Void = { [self] in if call.makeRoom(for: $0, orRetry: restart) { restart() } }
        LongRead(operation, in: keyspace, for: call, measured: step == nil ? measured : nil).start { [self] result in
            call.attempt { () throws(EtcdError) in try finish(result.checked()) }
        }
    }

    private func finish(_ result: EtcdResult) throws(EtcdError) {
        if let step { return try step(result) }
        let byteCount: Int = result.byteCount
        // A read that has to wait for memory is executed again; the response to a write is kept.
        guard mayWrite || call.makeRoom(for: byteCount, orRetry: restart) else { return server.track(call) }
        switch result.response {
        case .range(let response): call.reply(response, byteCount: byteCount, revision: result.revision)
        case .put(let response): call.reply(response, byteCount: byteCount, revision: result.revision)
        case .deleteRange(let response): call.reply(response, byteCount: byteCount, revision: result.revision)
        case .txn(let response): call.reply(response, byteCount: byteCount, revision: result.revision)
        case .empty, nil: call.reply(HeaderResponse(), revision: result.revision)
        }
    }
}

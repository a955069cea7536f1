import API
import Etcd
import ReplicaTypes
import StateMachine

/// Sends the requests of a ``Contender`` and retries them. It outlives the call until the cleanup is done.
final class ContenderDriver {
    /// The time for which cleanup is retried. After that the key stays until its lease expires.
    private static let cleanupMilliseconds: UInt64 = 60_000

    private var contender: Contender
    private let server: EtcdServer
    private let call: EtcdCall
    private let won: (LeaderKey) -> Void
    /// The end of the call, in monotonic nanoseconds.
    private var endedAt: UInt64?

    init(_ contender: Contender, for call: EtcdCall, won: @escaping (LeaderKey) -> Void) {
        self.contender = contender
        self.call = call
        self.won = won
        server = call.server
    }

    func start() {
        call.onEnd = { [self] in
            endedAt = server.environment.nowNanoseconds
            handle(.callEnded)
        }
        send(contender.firstRequest)
    }

    @inline(never)
    private func handle(_ event: Contender.Event) {
        let step = contender.step(event)
        switch step.result {
        case .success(let key): won(key)
        case .failure(let error): call.finish(error)
        case nil: break
        }
        if let request = step.request { send(request) }
    }

    @inline(never)
    private func send(_ request: Contender.Request) {
        switch request {
        case .write(let command):
            server.replica.ask(.write(.etcd(command)), by: call.caller) { self.receive($0, to: request) }
        case .read(let operation):
            server.replica.ask(.read(.etcd(operation), .linearizable), by: call.caller) {
                self.receive($0, to: request)
            }
        case .watch(let ranges, let revision):
            server.awaitChange(of: ranges, after: revision, call) { _ in self.handle(.change) }
        }
    }

    private func receive(_ answer: Answer, to request: Contender.Request) {
        switch (answer, request) {
        case (.outcome(.etcd(let result)), _): handle(.response(result))
        case (.keyspace(let keyspace), .read(let operation)):
            LongRead(operation, in: keyspace, for: call, outlivesCall: true).start { self.handle(.response($0)) }
        case (.failed(let failure), _):
            let event = Contender.Event.failure(
                EtcdError(failure, server.standing), mayHaveTakenEffect: failure.mayHaveTakenEffect)
            guard mayRetry(after: failure) else { return handle(event) }
            call.attempt(call.holdRequest)
            server.atNextTick { [self] in mayRetry(after: failure) ? send(request) : handle(event) }
        default: handle(.failure(EtcdError(answer, server.standing), mayHaveTakenEffect: true))
        }
    }

    private func mayRetry(after failure: RequestFailure) -> Bool {
        guard let endedAt else { return failure.isTransient && server.mayWait(call) }
        // Cleanup is idempotent.
        return contender.isCleaningUp && (failure.isTransient || failure.mayHaveTakenEffect)
            && server.standing.mayRecover
            && server.milliseconds(since: endedAt) < ContenderDriver.cleanupMilliseconds
    }
}

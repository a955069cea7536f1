import API
import Diagnostics
import Etcd
import HTTP
import PeerProtocol
import Raft
import Replica
import ReplicaTypes
import StateMachine
import Testing

@testable import EtcdAPI

/// One node's etcd server in front of a shared store. The test decides when each request is answered, and the time.
final class ServerWorld: ReplicaClient, EtcdEnvironment {
    /// A call, and what its client has received.
    final class Client: EtcdChannel {
        let encoding = Encoding.protobuf
        let isMultiplexed = true
        let hasClientLeft = false
        var isWritable = true
        var call: EtcdCall?
        var account: ResponseBudget.Account?
        /// Those of the messages that it has not read.
        var permits: [ResponseBudget.Permit] = []
        private(set) var messages: [[UInt8]] = []
        private(set) var error: EtcdError?
        private(set) var isFinished = false

        var hasSucceeded: Bool { isFinished && error == nil && !messages.isEmpty }

        func send(_ message: [UInt8]) { messages.append(message) }

        func needsPermit(for _: Int) -> Bool { account != nil }

        func reserve(_ byteCount: Int, then granted: @escaping (ResponseBudget.Permit) -> Void) {
            account?.reserve(byteCount, while: { [self] in call?.isOpen == true }, then: granted)
        }

        func send(pieces: [[UInt8]], holding permit: ResponseBudget.Permit?) {
            messages.append(Array(pieces.joined()))
            if let permit { permits.append(permit) }
        }

        func finish(_ error: EtcdError?) {
            self.error = error
            isFinished = true
        }

        func cancel() { call?.close() }

        func last<Reply: Message>(_: Reply.Type) throws -> Reply {
            try Encoding.protobuf.decode(try #require(messages.last)[...])
        }
    }

    let store: Store
    var budget: ResponseBudget?
    /// The jobs for workers, if the test runs them itself.
    var jobs: [(lane: WorkerLane, run: () -> Void)]?
    private(set) lazy var tokens = TokenVerifier(
        self, wallClock: { [unowned self] in nowNanoseconds / 1_000_000 }, isOperatorToken: { _ in false },
        hasDigest: { _, _ in false })
    private(set) lazy var openCalls = OpenCalls(replica: self, tokens: tokens, connections: 20)
    private(set) lazy var server = EtcdServer(
        replica: self, tokens: tokens, openCalls: openCalls, environment: self, settings: EtcdSettings())
    private(set) var pending: [(request: ClientRequest.Body, complete: (Answer) -> Void)] = []
    private var deferred: [() -> Void] = []
    private(set) var tick: (() -> Void)?

    init(_ store: Store = Store()) { self.store = store }

    func call(
        _ name: String, _ request: some Message, as commonName: String? = nil, timeout: UInt64? = nil,
        requiresLeader: Bool = false
    ) -> Client {
        let client = Client()
        let call = EtcdCall(
            .named(bytes(name.contains(".") ? "/\(name)" : "/etcdserverpb.\(name)")), on: client, of: server,
            TokenVerifier.Credentials(authorization: .none, commonName: commonName), requiresLeader: requiresLeader,
            timeoutMilliseconds: timeout)
        client.call = call
        client.account = budget.map(ResponseBudget.Account.init)
        server.begin(call)
        call.receive(Encoding.protobuf.encode(request)[...])
        return client
    }

    /// Answers the oldest request.
    /// - Parameter failure: replaces the answer. A write of unknown outcome takes effect all the same.
    func answerNext(with failure: RequestFailure? = nil) {
        guard !pending.isEmpty else { return }
        let (request, complete) = pending.removeFirst()
        let answer = failure?.mayHaveTakenEffect == false ? nil : execute(request)
        if let answer = failure.map(Answer.failed) ?? answer { complete(answer) }
        endTurn()
    }

    /// Answers requests until none is left.
    func settle() {
        endTurn()
        for _ in 0..<1000 where !pending.isEmpty { answerNext() }
    }

    func endTurn() {
        openCalls.applied()
        server.applied()
        while !deferred.isEmpty { deferred.removeFirst()() }
    }

    func pass(milliseconds: UInt64) {
        for _ in 0..<milliseconds / 100 {
            nowNanoseconds += 100_000_000
            tick?()
            openCalls.checkExpiries()
            endTurn()
        }
    }

    private func execute(_ request: ClientRequest.Body) -> Answer? {
        switch request {
        case .read(let query, _): store.state.answer(query)
        case .write(let operation, _): store.apply(operation).map(Answer.outcome)
        case .contents: nil
        }
    }

    // MARK: ReplicaClient

    var stateMachine: StateMachine { store.state }
    var isClosed: Bool { store.state.isClosed }
    var tokenStanding = TokenStanding.current
    var corruptionReason: String?
    var hasLeader = true
    var mayRecover = true

    var standing: ReplicaStanding {
        var standing = ReplicaStanding()
        standing.hasLeader = hasLeader
        standing.mayRecover = mayRecover
        standing.revision = store.state.etcdRevision
        return standing
    }

    func submit(_ request: AdmittedRequest, then completion: @escaping (Answer) -> Void) {
        pending.append((request.body, completion))
    }

    func submit(_: AdminRequest, ageMilliseconds _: UInt64, then completion: @escaping (AdminResponse) -> Void)
        -> () -> Void
    {
        completion(.done)
        return {}
    }
    func audit(_: AuditEvent) {}
    func nodeState(clientAddress _: String?) -> NodeState { preconditionFailure("no test asks for the members") }

    // MARK: EtcdEnvironment

    private(set) var nowNanoseconds: UInt64 = 0
    var shouldYield = false

    func begin(_: String) {}

    func `defer`(_ work: @escaping () -> Void) { deferred.append(work) }
    func deferLong(_ work: @escaping () -> Void) { deferred.append(work) }
    func startTimer(everyMilliseconds _: UInt64, _ tick: @escaping () -> Void) { self.tick = tick }
    func stopTimer() { tick = nil }
    func random(in range: ClosedRange<Int64>) -> Int64 { range.lowerBound + Int64(store.state.lastApplied) }
    func makeSHA256() -> (add: ([UInt8]) -> Void, finish: () -> [UInt8]) { ({ _ in }, { [0] }) }

    func offload<Output: Sendable>(
        _ lane: WorkerLane, while isWanted: @escaping () -> Bool, _ work: @escaping @Sendable () -> Output,
        then completion: @escaping (Output) -> Void
    ) {
        let run = { if isWanted() { completion(work()) } }
        if jobs == nil { deferred.append(run) } else { jobs?.append((lane, run)) }
    }
}

/// A scheduler whose work the test runs.
final class ManualScheduler: Scheduler {
    var shouldYield = false
    var planned: [() -> Void] = []
    private(set) var offloadCount = 0

    func deferLong(_ work: @escaping () -> Void) { planned.append(work) }
    func begin(_: String) {}

    func offload<Output: Sendable>(
        _: WorkerLane, while _: @escaping () -> Bool, _ work: @escaping @Sendable () -> Output,
        then completion: @escaping (Output) -> Void
    ) {
        offloadCount += 1
        planned.append { completion(work()) }
    }

    func runAll() {
        for _ in 0..<100_000 where !planned.isEmpty { planned.removeFirst()() }
        #expect(planned.isEmpty)
    }
}

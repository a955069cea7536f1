import API
import Bytes
import Diagnostics
import HTTP
import MCP
import PeerProtocol
import Raft
import Reactor
import Replica
import ReplicaTypes
import Requests
import Startup
import StateMachine
import Testing
import Transport

@testable import Fixtures
@testable import Node

/// A client port on a real socket, with a replica that knows only a state machine.
final class PortWorld {
    let loop: EventLoop
    let replica: StubReplica
    private(set) var server: APIServer?
    static let instance = InstanceID(high: 1, low: 2)
    /// Parsed once: without optimization, ArgumentParser takes longer than most tests.
    private static let usualOptions = Result { try options("--http-port 0 --max-value-size 2MiB") }
    private var replies: [Reply] = []
    private var isDraining = false
    private let resolver: NameResolver
    private var watchdog: Timer?
    private var poll: Timer?
    private var steps: [(condition: () -> Bool, action: () -> Void)] = []

    /// - Parameter connections: how many clients are served at once; half of them may have streams.
    init(
        connections: Int = 100, times: StreamTimes = StreamTimes(), flags: String? = nil,
        transport: ClientOptions.Transport = .streamableHTTP
    ) throws {
        SignalWatcher.ignorePipe()
        loop = try EventLoop()
        resolver = NameResolver(on: loop)
        replica = StubReplica(on: loop)
        let server = APIServer(
            on: loop, replica: replica,
            options: try flags.map { try options("--http-port 0 \($0)") } ?? Self.usualOptions.get(),
            connections: try ConnectionLimit(requested: connections, descriptorLimit: 4096), times: times)
        let address = try #require(SocketAddress(ip: "127.0.0.1", port: 0))
        let port = try HTTPServer(on: loop, address: address) { _, _ in preconditionFailure("nobody asks yet") }
        server.serveClients(on: port, transport, instance: PortWorld.instance)
        replica.onApplied = { [weak self] in self?.applied() }
        self.server = server
    }

    /// The state machine, whose changes the port learns of by ``applied()``.
    var state: StateMachine {
        get { replica.stateMachine }
        set { replica.stateMachine = newValue }
    }

    func applied() { server?.applied() }

    func put(_ key: String, _ value: [UInt8] = [0x76]) {
        state.put(key, value)
        applied()
    }

    /// Asks on a connection of its own, and takes the answer as it comes.
    func get(_ target: String, _ headers: [HTTPHeader] = [], _ method: HTTPMethod = .get, body: [UInt8] = []) -> Reply {
        var options = HTTPClientOptions()
        options.connectTimeoutMilliseconds = 60_000
        let client = HTTPClient(
            on: loop, resolver: resolver, host: "127.0.0.1", port: server?.clientPort?.address.port ?? 0,
            options: options, random: SeededRandom(seed: 1))
        let reply = Reply(client)
        replies.append(reply)
        client.stream(
            HTTPClientRequest(method, target, headers: headers, body: body), timeoutMilliseconds: 120_000,
            silenceMilliseconds: 120_000,
            to: ResponseReceiver(
                onHead: { reply.head = $0 }, onBody: { reply.body += $0 }, onEnd: { reply.end = $0 }))
        return reply
    }

    /// When `condition` holds, and all before it are done, `action` follows.
    func when(_ condition: @escaping () -> Bool, _ action: @escaping () -> Void) { steps.append((condition, action)) }

    /// Runs all steps, closes everything, and fails the test if that does not come to its end.
    func run(sourceLocation: SourceLocation = #_sourceLocation) throws {
        var isStuck = false
        let watchdog = Timer(on: loop) { [loop] in
            isStuck = true
            loop.stop()
        }
        watchdog.start(afterMilliseconds: 150_000)
        self.watchdog = watchdog
        let poll = Timer(on: loop) { [unowned self] in step() }
        poll.start(afterMilliseconds: 0, repeatingMilliseconds: 2)
        self.poll = poll
        loop.run()
        #expect(!isStuck, "\(steps.count) steps are left", sourceLocation: sourceLocation)
        guard !isStuck else { return }
        try loop.close()
    }

    private func step() {
        while let (condition, action) = steps.first, condition() {
            steps.removeFirst()
            action()
        }
        guard steps.isEmpty else { return }
        // A stopping port waits 300 ms for an idle connection.
        for reply in replies where reply.end != nil { reply.client.close() }
        guard !isDraining else { return }
        isDraining = true
        server?.drainClients(withinMilliseconds: 5_000) { [self] in
            for reply in replies { reply.client.close() }
            poll?.close()
            watchdog?.close()
            server = nil
        }
        // The port has told its streams by now.
        if replica.answersWhenStopping { loop.defer { [replica] in replica.release() } }
    }
}

/// An answer on its way.
final class Reply {
    let client: HTTPClient
    fileprivate(set) var head: HTTPClientResponse?
    fileprivate(set) var body: [UInt8] = []
    fileprivate(set) var end: Result<Void, HTTPClientError>?

    init(_ client: HTTPClient) { self.client = client }

    var text: String { String(decoding: body, as: UTF8.self) }
    var status: UInt16? { head?.status.code }
    var isWhole: Bool { if case .success? = end { true } else { false } }
    /// The ids of puts and deletes that came.
    var changes: [String] {
        text.split(separator: "\n\n").filter { $0.hasPrefix("event: put") || $0.hasPrefix("event: delete") }
            .flatMap { eventIDs(Array($0.utf8)) }
    }
}

/// Answers from a state machine, without a log and without others.
final class StubReplica: ReplicaAccess {
    var stateMachine = StateMachine()
    var isClosed: Bool { stateMachine.isClosed }
    var tokenStanding = TokenStanding.current
    var memberAddress = "listed.example.com:7001"
    private(set) var events: [AuditEvent] = []
    var standing = ReplicaStanding()
    var corruptionReason: String?
    /// Given instead of what the state machine says.
    var answer: Answer?
    /// Whether answers are kept until ``release()``.
    var holdsAnswers = false
    var answersWhenStopping = false
    private(set) var held: [(question: ClientRequest.Body, complete: (Answer) -> Void)] = []
    /// All questions.
    private(set) var asked: [ClientRequest.Body] = []
    /// Messages for other nodes.
    private(set) var relayed: [RelayedMessage] = []
    var onApplied: (() -> Void)?
    private let loop: EventLoop?

    /// - Parameter loop: `nil` where all answers are held.
    init(on loop: EventLoop?) { self.loop = loop }

    func submit(_ request: AdmittedRequest, for pending: PendingRequest) {
        let question = request.body
        asked.append(question)
        let complete = pending.complete
        guard !holdsAnswers else { return held.append((question, complete)) }
        loop?.defer { [self] in complete(answer ?? result(of: question)) }
    }

    func takeUploadPause(byteCount: Int) -> UInt64 { 0 }

    func spool(_ job: SpoolJob, completion: @escaping (SpoolJob.Result) -> Void) {
        Issue.record("an upload was evicted")
    }

    func logExcerpt() -> LogExcerpt { preconditionFailure("there is no log here") }

    func audit(_ event: AuditEvent) { events.append(event) }

    /// Gives the answers that were kept.
    func release() { for (question, complete) in held { complete(answer ?? result(of: question)) } }

    /// Gives the answers that were kept, once each. Chunks stay outstanding.
    func releaseAllButContents() {
        while let place = held.firstIndex(where: { if case .contents = $0.question { false } else { true } }) {
            let (question, complete) = held.remove(at: place)
            complete(result(of: question))
        }
    }

    private func result(of question: ClientRequest.Body) -> Answer {
        switch question {
        case .read(let query, _): return stateMachine.answer(query)
        case .contents: return .failed(.unavailable(reason: "there is no disk here"))
        case .write(let operation, _):
            guard let outcome = stateMachine.perform(operation) else { return .wrong }
            onApplied?()
            return .outcome(outcome)
        }
    }

    func relay(_ message: RelayedMessage, completion: @escaping (HTTPResponse) -> Void) {
        relayed.append(message)
        completion(HTTPResponse(.accepted))
    }

    // MARK: Of the cluster port, which no test here opens

    func submit(_: PeerRequest, for _: ResponseHandle) { preconditionFailure("no node asks") }
    func submit(_: AdminRequest, ageMilliseconds _: UInt64, then _: @escaping (AdminResponse) -> Void) -> () -> Void {
        preconditionFailure("no operator asks")
    }
    func noteSlowTransfer(with _: InstanceID, isCongested _: Bool) { preconditionFailure("no node connects") }
    func connectionClosed(by _: InstanceID) { preconditionFailure("no node connects") }
    func nodeState(clientAddress _: String?) -> NodeState { preconditionFailure("nobody asks") }
    func survey(_: NodeState, then _: @escaping ClusterSurvey.Completion) { preconditionFailure("nobody asks") }
    var timeline: TimelineRecorder? { nil }
    var health: HealthMonitor? { nil }
    func askMembers(for _: String, then completion: @escaping ([(nodeID: String, body: [UInt8]?)]) -> Void) {
        completion([])
    }
    func record(_: ChangeNotice) { preconditionFailure("no node asks") }
    func addMetrics(to _: inout MetricsDocument) {}
}

extension Answer {
    fileprivate static let wrong = Answer.failed(.unavailable(reason: "nobody should ask this"))
}

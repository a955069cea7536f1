import API
import HTTP
import MCP
import Raft
import Reactor
import StateMachine
import Storage
import Transport

/// The transport HTTP+SSE (MCP 2024-11-05): the client sends requests to `POST /message`, and gets responses and notifications on the
/// stream of `GET /sse`.
///
/// A session lasts as long as its stream. Its id contains the instance id of the node that holds the stream, to which other nodes forward
/// messages.
final class SSETransport {
    /// Clients accept events of 1 MiB. Pages are smaller, since a result contains them twice, once as escaped text.
    private static let limits = MCPConnection.Limits(messageBytes: 1 << 20, pageBytes: 128 << 10)
    /// The maximum number of unanswered requests of a client.
    private static let maximumInFlight = 64
    /// The number of bytes waiting in a client's stream at which its messages are refused; the refusals may take as many again.
    fileprivate static let maximumPendingBytes = 4 << 20

    private let loop: EventLoop
    private let replica: any ReplicaAccess
    private let streams: EventStreams
    private let instance: InstanceID
    private let maxValueSize: Int
    private var sessions: [RandomID: Session] = [:]

    /// - Parameter instance: the instance id of this node.
    init(
        on loop: EventLoop, replica: any ReplicaAccess, streams: EventStreams, instance: InstanceID, maxValueSize: Int
    ) {
        self.loop = loop
        self.replica = replica
        self.streams = streams
        self.instance = instance
        self.maxValueSize = maxValueSize
    }

    /// Accepts a message, and forwards it if another node holds the session's stream.
    /// - Throws: the error response to an invalid request, which has changed nothing.
    func takeMessage(_ request: HTTPRequest, by caller: Caller, _ handle: ResponseHandle) throws(APIError) {
        let message = try RelayedMessage(request)
        if message.session.holder == instance {
            handle.respond(try receive(message, by: caller))
        } else {
            replica.relay(message) { handle.respond($0) }
        }
    }

    /// Accepts a message of a session whose stream is at this node.
    /// - Returns: the response to its sender.
    func receive(_ message: RelayedMessage, by caller: Caller) throws(APIError) -> HTTPResponse {
        guard message.session.holder == instance, let session = sessions[message.session.id],
            session.connection.caller.name == caller.name
        else {
            throw RelayedMessage.unknownSession
        }
        let opener = session.connection.caller
        let hasOtherLease = caller.lease.map { lease in opener.lease.map { $0 != lease } ?? true } ?? false
        if hasOtherLease || caller.hasInvalidLease && !opener.hasInvalidLease {
            throw .badRequest(
                "invalid_lease", "send the same lease header with GET /sse, or give the tool's argument `if_lease`")
        }
        let refusal = if let refusal = message.refusal { refusal } else { try refusal(in: session) }
        if let refusal {
            session.connection.refuse(message.body, refusal)
        } else {
            session.connection.receive(message.body, sessionLog: message.sessionLog)
        }
        return SSETransport.accepted
    }

    private static let accepted = HTTPResponse(.accepted, contentType: "text/plain", body: Array("Accepted".utf8))

    /// The reason why a session takes no message now; `nil` if it does.
    /// - Throws: 503 if the client could not be told, either.
    private func refusal(in session: Session) throws(APIError) -> RPCError? {
        let unread = APIError.overloaded("the client does not read its stream")
        guard session.isReading else { throw unread }
        if session.stream?.pendingBytes ?? 0 >= SSETransport.maximumPendingBytes {
            return unread.rpcError(.november2024)
        }
        if session.isEnding {
            return APIError.unavailable("this node is shutting down: reconnect with GET /sse").rpcError(.november2024)
        }
        guard session.connection.inFlight >= SSETransport.maximumInFlight else { return nil }
        return APIError.overloaded("\(SSETransport.maximumInFlight) requests of this client are still in flight")
            .rpcError(.november2024)
    }

    /// Tells a client on its stream that a message was refused before it came here, since clients take any status but 2xx for the end of the
    /// session.
    /// - Returns: the response to its sender; `nil` if there is no such session, or the sender itself must be told.
    func refuse(_ request: HTTPRequest, _ refusal: APIError) -> HTTPResponse? {
        guard let error = refusal.rpcError(.november2024), request.method == .post else { return nil }
        // discarded: a request that names no session has no stream
        guard var message = try? RelayedMessage(request) else { return nil }
        message.refusal = message.refusal ?? error
        guard message.session.holder == instance else {
            replica.relay(message) { _ in }
            return SSETransport.accepted
        }
        guard let session = sessions[message.session.id], session.isReading else { return nil }
        session.connection.refuse(message.body, error)
        return SSETransport.accepted
    }

    /// Begins a session with its stream.
    /// - Throws: the error response to an invalid request, which has changed nothing.
    func open(_ request: HTTPRequest, by caller: Caller, _ handle: ResponseHandle) throws(APIError) {
        let sessionLog = try MCPEndpoint.sessionLog(of: request)
        try streams.checkRoom()
        let id = RandomID.random()
        let connection = MCPConnection(
            replica, by: caller, maxValueSize: maxValueSize, sessionLog: sessionLog, limits: SSETransport.limits,
            workers: loop.workers,
            clock: { [loop] in loop.nowNanoseconds / 1_000_000 })
        let session = Session(
            connection, endpoint: RelayedMessage.Session(holder: instance, id: id).endpoint, on: loop, in: streams
        ) { [weak self] in self?.sessions[id] = nil }
        sessions[id] = session
        session.stream = streams.open(session, for: caller, handle)
    }
}

/// A client and its stream. As an ``EventSource`` it only supplies notifications; responses are written directly.
private final class Session: EventSource {
    let connection: MCPConnection
    var stream: EventStreams.Stream?
    /// True if no more messages are accepted and the last responses are pending.
    private(set) var isEnding = false
    /// False if the client leaves even refusals unread.
    var isReading: Bool { stream?.pendingBytes ?? 0 < 2 * SSETransport.maximumPendingBytes }
    /// The first event; `nil` once it is written.
    private var endpoint: String?
    /// True if the client has subscribed to something else since `interest` was found.
    private var hasNewInterest = false
    private let loop: EventLoop
    private let streams: EventStreams
    private let onEnd: () -> Void

    init(
        _ connection: MCPConnection, endpoint: String, on loop: EventLoop, in streams: EventStreams,
        onEnd: @escaping () -> Void
    ) {
        self.connection = connection
        self.endpoint = endpoint
        self.loop = loop
        self.streams = streams
        self.onEnd = onEnd
        // A response may come after the client has gone.
        connection.send = { [weak self] message in
            guard let self, let stream else { return }
            streams.write(ServerSentEvents.message(message), to: stream)
        }
        connection.isWritable = { [weak self] in self?.stream?.isWritable ?? false }
        connection.onInterest = { [weak self] in
            guard let self else { return }
            hasNewInterest = true
            if let stream { streams.wake(stream) }
        }
    }

    // MARK: EventSource

    private(set) var interest = Interest()

    func pass(to position: EventPosition, listChange: EventPosition?) {
        connection.pass(to: position, listChange: listChange)
    }

    func next(_: StateMachine, now _: UInt64) -> EventStep {
        if let endpoint = endpoint.take() { return .events(ServerSentEvents.endpoint(endpoint), then: .more) }
        if hasNewInterest {
            interest = connection.findInterest()
            hasNewInterest = false
        }
        connection.sendNotifications()
        return .events([], then: connection.isHoldingBack ? .later : .nothing)
    }

    func idleWord(_: StateMachine) -> [UInt8] { ServerSentEvents.comment }

    func lastWord(_: EventStreamEnd) -> [UInt8] {
        connection.end()
        return ServerSentEvents.retry(afterMilliseconds: 100)
    }

    /// Delays the end until all requests are answered, since this stream cannot resume at another node.
    func nodeStops() -> Bool {
        isEnding = true
        guard connection.inFlight > 0 else { return true }
        // Later, since the last response is not written yet.
        connection.onIdle = { [self] in
            loop.defer { [self] in if let stream { streams.end(stream, .nodeStops) } }
        }
        return false
    }

    func ended() {
        stream = nil
        connection.onIdle = nil
        onEnd()
    }
}

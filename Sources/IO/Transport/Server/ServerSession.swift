import HTTP
import HTTP2
import Reactor

/// One connection of a server: moves bytes between its `TCPConnection` and its `ServerConnection`, or hands them to an `HTTP2Session`.
final class ServerSession: TCPConnectionDelegate, Responder {
    enum Stage {
        case open
        /// The last response was sent; further input is read and ignored.
        case lingering
        case closed
    }

    /// Its index in the server's list.
    var index = 0

    let tcp: TCPConnection
    /// The client's IP address; empty if it is unknown.
    let ip: String
    private let openedAt: UInt64
    let server: HTTPServer
    /// The server's when the session began: later ones may expect what this one has not decided.
    private let handler: HTTPServer.Handler
    var connection: ServerConnection
    var stage = Stage.open
    /// The first bytes, as long as they may be HTTP/2's preface, and the options that belong to `handler`.
    private var opening: (bytes: [UInt8], options: HTTPServerOptions)?
    private(set) var http2: HTTP2Session?
    var closeHooks: [ServerConnection.RequestID: () -> Void] = [:]
    /// Waits for the next part of a body.
    private var partReader: (([UInt8], Bool) -> Void)?
    private var isReading = false
    var isHandling = false
    /// The streams that are open; see `ServerSession+Streams.swift`.
    var streams: [ServerConnection.RequestID: OpenStream] = [:]
    private(set) var isDraining = false
    /// See `ResponseHandle.connectionTag`.
    var tag: AnyHashable? {
        didSet { if tag != nil { server.startSampling() } }
    }
    private var meter: TransferMeter = TransferMeter()
    private var requestCount: Int = 0
    private var isResumePlanned = false
    private var hasPeerEnded = false
    /// Those of answered requests stay until the next is set.
    private var inputEndHooks: [(id: ServerConnection.RequestID, hook: () -> Void)] = []
    private var lingerEnd: UInt64 = 0
    /// The total number of bytes written to the connection.
    private(set) var writtenBytes = 0
    /// The number of these bytes that the client had accepted at the last check.
    private var takenBytes = 0
    private var stalledSince: UInt64
    /// For large responses; see `ServerSession+Responses.swift`.
    private(set) lazy var account: ResponseBudget.Account = ResponseBudget.Account(in: server.budget)
    /// Those of the responses in the output.
    var permits: [ResponseBudget.Permit] = []
    /// The bytes that the client had acknowledged when it last made progress while it held permits.
    var permitProgress: (byteCount: Int, at: UInt64)?
    var bodyPermit: LargeBodies.Permit?
    /// Large responses that wait until all earlier requests are answered.
    var laterResponses: [ServerConnection.RequestID: () -> Void] = [:]

    /// The TCP connection keeps the session alive, and the session its server, until `closed`.
    init(_ tcp: TCPConnection, server: HTTPServer) {
        self.tcp = tcp
        self.server = server
        handler = server.handler
        let options = server.options
        let now = server.loop.nowNanoseconds
        ip = tcp.remoteAddress?.ip ?? ""
        openedAt = now
        // The connection releases its delegate, this session, when it has closed.
        let policy = options.policy.map { policy in
            { (request: HTTPRequest) in policy(request, HTTPClientIdentity(connection: tcp)) }
        }
        let refusal = options.refusal.map { refusal in
            { (error: HTTPParseError, request: HTTPRequest?) in
                refusal(error, request, HTTPClientIdentity(connection: tcp))
            }
        }
        connection = ServerConnection(
            limits: options.limits, timeouts: options.timeouts, policy: policy, refusal: refusal,
            commonHeaders: server.commonHeaders, now: now
        )
        opening = options.servesHTTP2 ? ([], options) : nil
        stalledSince = now
        tcp.delegate = self
    }

    var isConnected: Bool { stage == .open && !tcp.isClosed }

    var hasClientEnded: Bool { !isConnected || hasPeerEnded }

    var isLingering: Bool { stage == .lingering }

    var client: HTTPClientIdentity { HTTPClientIdentity(connection: tcp) }

    /// True if no request is pending and nothing tells who the client is.
    var isIdleStranger: Bool { isConnected && tag == nil && tcp.peerNames.isEmpty && connection.outstanding == 0 }

    func start() { settle() }

    /// Refuses the connection: sends the response and closes.
    func refuse(_ response: HTTPResponse) {
        var output: [UInt8] = []
        ResponseEncoder.append(response, [], server.commonHeaders, isHead: false, connection: .close, to: &output)
        server.counters.count(response.status)
        write(output)
        linger()
    }

    func readPart(of id: ServerConnection.RequestID, count: Int, _ take: @escaping ([UInt8], Bool) -> Void) {
        guard stage == .open, connection.readPart(of: id, count: count, now: server.loop.nowNanoseconds) else { return }
        partReader = take
        if !isHandling { settle() }
    }

    func setCloseHook(_ id: ServerConnection.RequestID, _ hook: @escaping () -> Void) {
        guard isConnected else { return server.loop.defer(hook) }
        closeHooks[id] = hook
    }

    func setInputEndHook(_ id: ServerConnection.RequestID, _ hook: @escaping () -> Void) {
        guard isConnected, !hasPeerEnded else { return }
        inputEndHooks = awaitedInputEndHooks + [(id, hook)]
    }

    private var awaitedInputEndHooks: [(id: ServerConnection.RequestID, hook: () -> Void)] {
        guard let first = connection.firstUnanswered else { return [] }
        return inputEndHooks.filter { $0.id >= first }
    }

    /// Closes the connection after its next response, and asks streams to end.
    func windDown() {
        guard stage == .open, !isDraining else { return }
        isDraining = true
        http2?.windDown()
        connection.windDown()
        tellStreams(.serverStops)
    }

    /// Accepts no further requests.
    func drain() {
        guard stage == .open else { return }
        windDown()
        if let http2 { return http2.goAway() }
        connection.drain()
        settle()
    }

    /// Closes the connection at once. If a stream is open, it is reset, so that the response does not look complete.
    func close() {
        if streams.isEmpty { tcp.close() } else { tcp.abort() }
    }

    /// - Returns: `nil` unless a large request or response is slow, but advancing.
    func sampleTransfer() -> SlowTransfer? {
        meter.sample(tcp, written: writtenBytes, incoming: (requestCount, connection.demands().bodyBytes))
    }

    /// Checks the deadlines of the client.
    func sweep(now: UInt64) {
        if tcp.isHandshaking, now - openedAt >= server.options.handshakeMilliseconds * 1_000_000 {
            return tcp.close()
        }
        if isStallingOthers(now: now) { return tcp.abort() }
        let pendingBytes = tcp.pendingBytes
        // The kernel queues megabytes, so a slow client can read for minutes before the socket is writable again.
        let mayHaveBacklog: Bool = pendingBytes > 0 || writtenBytes - takenBytes >= TransferMeter.largeBytes
        let unsentBytes: Int = mayHaveBacklog ? tcp.unsentBytes : 0
        let hasAdvanced: Bool = writtenBytes - unsentBytes > takenBytes
        takenBytes = writtenBytes - unsentBytes
        if pendingBytes == 0 && http2?.isHoarding != true || hasAdvanced { stalledSince = now }
        if now - stalledSince >= server.options.writeStallMilliseconds * 1_000_000 {
            guard tellStalled() else { return tcp.abort() }
            // The last words get a moment. A client that wakes up only then is gone, with what the kernel keeps for it.
            stalledSince =
                now
                - (server.options.writeStallMilliseconds
                    - min(server.options.lingerMilliseconds, server.options.writeStallMilliseconds)) * 1_000_000
        }
        switch stage {
        case .open where http2 != nil: http2?.sweep(now: now, isCatchingUp: hasAdvanced && unsentBytes > 0)
        case .open where isReading:
            if case .rejected(let error) = connection.expire(now: now) { server.counters.count(error.status) }
            settle()
        case .lingering where pendingBytes == 0 && now >= lingerEnd: tcp.close()
        default: break
        }
    }
}

// MARK: - TCPConnectionDelegate

extension ServerSession {
    func received(_ bytes: UnsafeRawBufferPointer, on _: TCPConnection) {
        guard stage == .open else { return }
        if let http2 { return http2.receive(bytes) }
        if opening != nil { return receiveOpening(bytes) }
        let input = bytes.assumingMemoryBound(to: UInt8.self)
        handle(connection.receive(input.span, now: server.loop.nowNanoseconds))
    }

    /// One look at the first bytes tells the version.
    private func receiveOpening(_ more: UnsafeRawBufferPointer) {
        guard let (first, options) = opening.take() else { return }
        let bytes = first + more
        if bytes.starts(with: HTTP2Connection.opening) {
            http2 = HTTP2Session(of: self, options: options, handler: handler)
            if isDraining { http2?.windDown() }
        } else if HTTP2Connection.opening.starts(with: bytes) {
            return opening = (bytes, options)
        }
        bytes.withUnsafeBytes { received($0, on: tcp) }
    }

    func receivedEnd(on _: TCPConnection) {
        hasPeerEnded = true
        isReading = false
        if stage == .lingering || http2 != nil { return tcp.closeAfterWrites() }
        tellServerThatClientIsGone()
        connection.receiveEnd()
        settle()
        tellStreams(.clientEnded)
        for (_, hook) in awaitedInputEndHooks { hook() }
    }

    func drained(_: TCPConnection) { settle() }

    func closed(_: TCPConnection, error: ReactorError?) {
        if error != nil { tellServerThatClientIsGone() }
        server.sessionClosed(self)
        stage = .closed
        connection.discardOutput()
        permits = []
        callCloseHooks()
    }

    private func tellServerThatClientIsGone() {
        guard let tag else { return }
        self.tag = nil
        server.onClientGone?(tag)
    }
}

// MARK: - Flow

extension ServerSession {
    private func handle(_ events: [ServerConnection.Event]) {
        isHandling = true
        for event in events {
            switch event {
            case .request(let id, let request):
                server.counters.requests += 1
                requestCount += 1
                handler(request, ResponseHandle(responder: self, id: id))
            case .part(let bytes, let isLast): partReader.take()?(bytes, isLast)
            case .rejected(let error): server.counters.count(error.status)
            }
        }
        isHandling = false
        settle()
    }

    /// Updates the socket to the connection's state: sends, starts or stops reading, or closes.
    func settle() {
        guard stage == .open else { return }
        if let http2 { return http2.plan() }
        let hasWritten = writeOutput()
        if !permits.isEmpty || !laterResponses.isEmpty { settleLargeResponses() }
        if connection.isFinished, connection.outputBytes == 0 { return hasWritten ? linger() : closeSilently() }
        let (canResume, wantsRead, bodyBytes) = connection.demands()
        if canResume, !tcp.isCongested { planResume() }
        planStreamEvents()
        let reads =
            mayRead(bodyBytes: bodyBytes, hasWritten: hasWritten) && wantsRead && !tcp.isCongested && !hasPeerEnded
        guard reads != isReading else { return }
        isReading = reads
        if reads {
            connection.restartClock(now: server.loop.nowNanoseconds)
            tcp.startReading()
        } else {
            tcp.stopReading()
        }
    }

    /// Sends output until the TCP connection is congested; `drained` then continues.
    private func writeOutput() -> Bool {
        var hasWritten = false
        while !tcp.isCongested {
            let output = connection.takeOutput()
            guard !output.isEmpty else { break }
            write(output)
            hasWritten = true
        }
        return hasWritten
    }

    func write(_ output: [UInt8]) {
        writtenBytes += output.count
        tcp.write(output)
    }

    /// Resumes parsing at the end of the turn, since this may run within a request's handler.
    private func planResume() {
        guard !isResumePlanned else { return }
        isResumePlanned = true
        server.loop.defer { [self] in
            if tcp.yields, server.loop.shouldYield { server.loop.deferFairly(resume) } else { resume() }
        }
    }

    private func resume() {
        isResumePlanned = false
        guard stage == .open, connection.canResume else { return }
        handle(connection.resume(now: server.loop.nowNanoseconds))
    }

    private func closeSilently() {
        beginLingering()
        tcp.closeAfterWrites()
    }

    func linger() {
        beginLingering()
        if hasPeerEnded { return tcp.closeAfterWrites() }
        tcp.shutdownAfterWrites()
        tcp.startReading()
    }

    private func beginLingering() {
        stage = .lingering
        // Many clients send all of a body before they look for an answer.
        let milliseconds =
            connection.hasUnreadBody ? server.options.timeouts.bodyMilliseconds : server.options.lingerMilliseconds
        lingerEnd = server.loop.nowNanoseconds + milliseconds * 1_000_000
        server.sessionLingers()
        callCloseHooks()
    }

    private func callCloseHooks() {
        let hooks = closeHooks
        (closeHooks, partReader, bodyPermit) = ([:], nil, nil)
        laterResponses = [:]
        inputEndHooks = []
        // In the order of the requests, since a dictionary's order is random.
        for (_, hook) in hooks.sorted(by: { $0.key < $1.key }) { hook() }
        closeStreams()
        http2.take()?.closed()
    }
}

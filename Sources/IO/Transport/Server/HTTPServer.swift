import Bytes
import Glibc
public import HTTP
public import Reactor
public import TLS

/// A server of HTTP/1.1, and optionally HTTP/2, on one port, on the event loop.
public final class HTTPServer {
    /// Called for each request. The handle sends the response, at once or later.
    public typealias Handler = (HTTPRequest, ResponseHandle) -> Void

    /// The time that a server which stops leaves for the TCP handshakes that have begun: a round trip.
    private static let arrivalMilliseconds: UInt64 = 50
    /// The most idle times that a retired connection is given, see `retireConnections`.
    private static let idleRounds = 8

    /// The listening address, with the actual port.
    public private(set) var address: SocketAddress
    public internal(set) var counters = HTTPServerCounters()

    /// Called once when accepting pauses, because the process has run out of descriptors.
    public var onAcceptPaused: ((ReactorError) -> Void)? {
        get { listener?.onAcceptPaused }
        set { listener?.onAcceptPaused = newValue }
    }

    /// Called once when a client closes or loses its connection, with the connection's `ResponseHandle.connectionTag`; not if the server
    /// closes it.
    public var onClientGone: ((AnyHashable) -> Void)?

    /// Called ten times a second with the tag of each connection on which a large transfer is slow, but advancing.
    public var onSlowTransfer: ((AnyHashable, SlowTransfer) -> Void)?

    /// Called for a slow response whose handle has a tally, with the request's route, client and nanoseconds.
    public var onSlowResponse: ((RequestTally, Int?, HTTPClientIdentity, UInt64) -> Void)?

    /// Sent with every response, after those of the options.
    public var changingHeaders: [HTTPHeader] = [] {
        didSet { updateCommonHeaders() }
    }

    /// The TLS of new connections; nil for plain HTTP. Those that are open go on as they began.
    public var tls: TLSContext?

    let loop: EventLoop
    private(set) var options: HTTPServerOptions
    private(set) var handler: Handler
    let commonHeaders: CommonHeaders = CommonHeaders()

    /// Nil once the port is closed.
    private var listener: TCPListener?
    /// All are closed when the server has stopped.
    private var timers: [Timer] = []
    /// The timer that closes retired connections.
    private var idleTimer: Timer?
    private var whenDrained: (() -> Void)?
    private var sessions: [ServerSession] = []
    /// The number of connections of each IP address.
    private var countOfAddress: [String: Int] = [:]
    private var lingering = 0
    public private(set) var budget: ResponseBudget
    /// The sum over the connections of HTTP/2.
    var exchangeLoad: ExchangeLoad = ExchangeLoad()
    let largeBodies: LargeBodies = LargeBodies()
    let workers: Workers
    private var isStopping = false
    private var isSampling: Bool = false

    /// Listens at `address`; port 0 chooses a free one.
    ///
    /// - Throws: if the address cannot be bound.
    public init(
        on loop: EventLoop, address: SocketAddress, options: HTTPServerOptions = HTTPServerOptions(),
        handler: @escaping Handler
    ) throws(ReactorError) {
        self.loop = loop
        self.options = options
        self.handler = handler
        self.address = address
        workers = loop.workers
        budget = HTTPServer.budget(for: options, workers)
        updateCommonHeaders()
        let listener = try TCPListener(on: loop, address: address) { [weak self] tcp in
            guard let self else { return tcp.close() }
            accept(tcp)
        }
        self.address = listener.address
        self.listener = listener
        let sweeper = Timer(on: loop) { [weak self] in self?.sweep() }
        sweeper.start(afterMilliseconds: options.sweepMilliseconds, repeatingMilliseconds: options.sweepMilliseconds)
        timers.append(sweeper)
    }

    /// Serves new connections in this way from now on. Those that are open are served as before, and end as in `drain`.
    public func replace(options: HTTPServerOptions, idleMilliseconds: UInt64, handler: @escaping Handler) {
        self.options = options
        self.handler = handler
        budget = HTTPServer.budget(for: options, workers)
        updateCommonHeaders()
        retireConnections(idleMilliseconds: idleMilliseconds)
    }

    private static func budget(for options: HTTPServerOptions, _ workers: Workers) -> ResponseBudget {
        ResponseBudget(poolBytes: options.responsePoolBytes, dispose: workers.release)
    }

    /// The number of open connections, including those about to close.
    public var openConnections: Int { sessions.count }

    /// Stops gracefully: accepts no new connections, asks streams to end, and answers all other requests with `Connection: close`.
    ///
    /// - Parameters:
    ///   - idleMilliseconds: the time for which idle connections stay open after the last one was used. Closing one loses a request that is
    ///     on its way.
    ///   - milliseconds: the time after which all connections are closed.
    ///   - completion: called once from the loop, when all connections are closed.
    public func drain(
        withinMilliseconds milliseconds: UInt64, idleMilliseconds: UInt64 = 0, completion: @escaping () -> Void
    ) {
        invariant(!isStopping, "the server is already stopping")
        isStopping = true
        whenDrained = completion
        listener?.refuseNewConnections()
        if idleMilliseconds == 0 {
            closePort()
        } else {
            after(min(idleMilliseconds, HTTPServer.arrivalMilliseconds)) { $0.closePort() }
        }
        retireConnections(idleMilliseconds: idleMilliseconds)
        after(milliseconds) { $0.close() }
    }

    /// Closes the port and every connection at once.
    public func close() {
        isStopping = true
        listener.take()?.close()
        for session in sessions { session.close() }
        loop.defer { self.finishIfEmpty() }
    }

    private func closePort() {
        listener.take()?.finish()
        loop.defer { self.finishIfEmpty() }
    }

    /// Ends each open connection with its next response. The rest is closed once none has ended for `idleMilliseconds`: a proxy that is
    /// still using up its pool would soon send on one of them.
    private func retireConnections(idleMilliseconds: UInt64) {
        for session in sessions { session.windDown() }
        closeRetired(idleMilliseconds: idleMilliseconds, rounds: idleMilliseconds == 0 ? 0 : HTTPServer.idleRounds)
    }

    private func closeRetired(idleMilliseconds: UInt64, rounds: Int) {
        guard rounds > 0 else {
            for session in retired { session.drain() }
            return
        }
        let before = retired.count
        idleTimer?.close()
        idleTimer = after(idleMilliseconds) { server in
            let isQuiet = server.retired.count == before
            server.closeRetired(idleMilliseconds: idleMilliseconds, rounds: isQuiet ? 0 : rounds - 1)
        }
    }

    private var retired: [ServerSession] { sessions.filter { $0.isDraining && $0.isConnected } }

    @discardableResult
    private func after(_ milliseconds: UInt64, _ step: @escaping (HTTPServer) -> Void) -> Timer {
        let timer = Timer(on: loop) { [weak self] in self.map(step) }
        timer.start(afterMilliseconds: milliseconds)
        timers.append(timer)
        return timer
    }

    private func accept(_ tcp: TCPConnection) {
        counters.connectionsAccepted += 1
        let refusal = refusal(of: tcp)
        let hasRoom = sessions.count < options.maxConnections + options.maxLingering
        if refusal != nil || !hasRoom { counters.connectionsRefused += 1 }
        guard hasRoom else { return tcp.close() }
        do throws(TLSError) {
            if let tls {
                // A refusal is sent before the client's first byte, in HTTP/1.1.
                try tcp.beginTLS(
                    server: tls, plainText: options.plainText, isUrgent: options.isUrgent,
                    prefersHTTP1: refusal != nil || !options.servesHTTP2)
            }
        } catch {
            return tcp.close()
        }
        tcp.yields = !options.isUrgent
        let session = ServerSession(tcp, server: self)
        session.index = sessions.count
        sessions.append(session)
        countOfAddress[session.ip, default: 0] += 1
        if let refusal { session.refuse(refusal) } else { session.start() }
        if isStopping { session.windDown() }
    }

    /// The response to a connection that is not served; nil for one that is.
    private func refusal(of tcp: TCPConnection) -> HTTPResponse? {
        if let refusal = options.admission?(tcp.remoteAddress) { return refusal }
        let ip = tcp.remoteAddress?.ip ?? ""
        if countOfAddress[ip, default: 0] >= options.maxConnectionsPerAddress {
            return HTTPServer.overloaded(
                "\(ip) has \(options.maxConnectionsPerAddress) connections, which is the limit")
        }
        guard sessions.count - lingering >= options.maxConnections, !dismissStranger() else { return nil }
        return HTTPServer.overloaded(
            "\(options.maxConnections) connections are open, which is the limit\(options.connectionLimitAdvice)")
    }

    static func overloaded(_ reason: String) -> HTTPResponse {
        .error(
            .serviceUnavailable, code: "overloaded", message: "\(reason); try again later", retryAfterSeconds: 1)
    }

    /// Closes an idle connection of somebody who has not shown who it is, if there is one.
    private func dismissStranger() -> Bool {
        guard options.prefersKnownClients, let stranger = sessions.first(where: \.isIdleStranger) else { return false }
        stranger.close()
        return true
    }

    private func updateCommonHeaders() {
        commonHeaders.set(
            secondsSince1970: UInt64(max(0, time(nil))), constant: options.responseHeaders + changingHeaders)
    }

    private func sweep() {
        updateCommonHeaders()
        let now = loop.nowNanoseconds
        for session in sessions { session.sweep(now: now) }
    }

    /// Begins with the first tag, so that a server without tagged clients has no such timer.
    func startSampling() {
        guard onSlowTransfer != nil, !isSampling, !isStopping else { return }
        isSampling = true
        let timer: Timer = Timer(on: loop) { [weak self] in
            guard let self else { return }
            for session in sessions {
                if let tag = session.tag, let transfer = session.sampleTransfer() { onSlowTransfer?(tag, transfer) }
            }
        }
        let interval: UInt64 = TransferMeter.intervalMilliseconds
        timer.start(afterMilliseconds: interval, repeatingMilliseconds: interval)
        timers.append(timer)
    }

    func sessionLingers() { lingering += 1 }

    /// Removes a session in constant time, by moving the last one to its index.
    func sessionClosed(_ session: ServerSession) {
        if session.isLingering { lingering -= 1 }
        countOfAddress[session.ip] = countOfAddress[session.ip].flatMap { $0 > 1 ? $0 - 1 : nil }
        let last = sessions.removeLast()
        if last !== session {
            last.index = session.index
            sessions[session.index] = last
        }
        finishIfEmpty()
    }

    private func finishIfEmpty() {
        guard isStopping, listener == nil, sessions.isEmpty else { return }
        for timer in timers { timer.close() }
        whenDrained.take()?()
    }
}

/// The counters of a server since its start.
public struct HTTPServerCounters: Sendable, Hashable {
    /// Accepted connections, including refused ones.
    public internal(set) var connectionsAccepted = 0
    /// Connections refused because there were too many.
    public internal(set) var connectionsRefused = 0
    /// Requests passed to the handler.
    public internal(set) var requests = 0
    /// Responses by the first digit of their status, from index 0 for 1xx to index 4 for 5xx.
    public internal(set) var responsesByClass = [Int](repeating: 0, count: 5)

    mutating func count(_ status: HTTPStatus) { responsesByClass[status.hundreds - 1] += 1 }
}

import Glibc
public import HTTP
public import Reactor
public import TLS

/// An HTTP/1.1 server on one port, on the event loop.
public final class HTTPServer {
    /// Called for each request. The handle sends the response, at once or later.
    public typealias Handler = (HTTPRequest, ResponseHandle) -> Void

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

    /// The TLS of new connections; nil for plain HTTP. Those that are open go on as they began.
    public var tls: TLSContext?

    let loop: EventLoop
    private(set) var options: HTTPServerOptions
    private(set) var handler: Handler
    let date = DateHeader()

    private var listener: TCPListener?
    private var sweeper: Timer?
    private var drainTimer: Timer?
    private var idleTimer: Timer?
    private var whenDrained: (() -> Void)?
    private var sessions: [ServerSession] = []
    /// The number of connections of each IP address.
    private var countOfAddress: [String: Int] = [:]
    private var lingering = 0
    /// The bytes of responses that the clients of all connections have not taken yet.
    var waitingBytes = 0
    private var isStopping = false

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
        date.set(secondsSince1970: HTTPServer.secondsSince1970)
        let listener = try TCPListener(on: loop, address: address) { [weak self] tcp in
            guard let self else { return tcp.close() }
            accept(tcp)
        }
        self.address = listener.address
        self.listener = listener
        let sweeper = Timer(on: loop) { [weak self] in self?.sweep() }
        sweeper.start(afterMilliseconds: options.sweepMilliseconds, repeatingMilliseconds: options.sweepMilliseconds)
        self.sweeper = sweeper
    }

    /// Serves new connections in this way from now on. Those that are open end when they have been answered.
    public func replace(options: HTTPServerOptions, handler: @escaping Handler) {
        self.options = options
        self.handler = handler
        for session in sessions { session.drain() }
    }

    /// The number of open connections, including those about to close.
    public var openConnections: Int { sessions.count }

    /// Stops gracefully: accepts no new connections, asks streams to end, and answers all other requests with `Connection: close`.
    ///
    /// - Parameters:
    ///   - idleMilliseconds: how long idle connections stay open. Closing one loses a request that is on its way; in this time clients can
    ///     notice that the port is closed.
    ///   - milliseconds: the time after which all connections are closed.
    ///   - completion: called once from the loop, when all connections are closed.
    public func drain(
        withinMilliseconds milliseconds: UInt64, idleMilliseconds: UInt64 = 0, completion: @escaping () -> Void
    ) {
        precondition(!isStopping, "the server is already stopping")
        listener?.finish()
        isStopping = true
        whenDrained = completion
        if idleMilliseconds == 0 {
            for session in sessions { session.drain() }
        } else {
            for session in sessions { session.windDown() }
            let idleTimer = Timer(on: loop) { [weak self] in
                guard let self else { return }
                for session in sessions { session.drain() }
            }
            idleTimer.start(afterMilliseconds: idleMilliseconds)
            self.idleTimer = idleTimer
        }
        let timer = Timer(on: loop) { [weak self] in
            guard let self else { return }
            for session in sessions { session.close() }
        }
        timer.start(afterMilliseconds: milliseconds)
        drainTimer = timer
        loop.defer { self.finishIfEmpty() }
    }

    /// Closes the port and every connection at once.
    public func close() {
        isStopping = true
        listener?.close()
        for session in sessions { session.close() }
        loop.defer { self.finishIfEmpty() }
    }

    private func accept(_ tcp: TCPConnection) {
        guard !isStopping else { return tcp.close() }
        counters.connectionsAccepted += 1
        let refusal = refusal(of: tcp)
        let hasRoom = sessions.count < options.maxConnections + options.maxLingering
        if refusal != nil || !hasRoom { counters.connectionsRefused += 1 }
        guard hasRoom else { return tcp.close() }
        do throws(TLSError) {
            if let tls { try tcp.beginTLS(server: tls, plainText: options.plainText, isUrgent: options.isUrgent) }
        } catch {
            return tcp.close()
        }
        let session = ServerSession(tcp, server: self)
        session.index = sessions.count
        sessions.append(session)
        countOfAddress[session.ip, default: 0] += 1
        if let refusal { session.refuse(refusal) } else { session.start() }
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
        return HTTPServer.overloaded("\(options.maxConnections) connections are open, which is the limit")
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

    private static var secondsSince1970: UInt64 { UInt64(max(0, time(nil))) }

    private func sweep() {
        date.set(secondsSince1970: HTTPServer.secondsSince1970)
        let now = loop.nowNanoseconds
        for session in sessions { session.sweep(now: now) }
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
        guard isStopping, sessions.isEmpty else { return }
        sweeper?.close()
        drainTimer?.close()
        idleTimer?.close()
        (sweeper, drainTimer, idleTimer, listener) = (nil, nil, nil, nil)
        let completion = whenDrained
        whenDrained = nil
        completion?()
    }
}

/// The options of an HTTP server.
public struct HTTPServerOptions {
    public var limits = HTTPLimits()
    public var timeouts = ServerTimeouts()
    /// The maximum number of connections; further ones get 503 `overloaded` and are closed.
    public var maxConnections = 4096
    /// The maximum number of further connections that are closing, after a 503 or their last response. Beyond both limits connections are
    /// closed without a response, to save descriptors.
    public var maxLingering = 256
    /// Decides from a request's head how to receive it; nil applies `limits` alone.
    public var policy: ((HTTPRequest, HTTPClientIdentity) -> RequestPolicy)?
    /// Decides from its address whether a connection is served; returns the response to one that is not.
    public var admission: ((SocketAddress?) -> HTTPResponse?)?
    /// The maximum number of connections of one IP address; further ones get 503 `overloaded`.
    public var maxConnectionsPerAddress = Int.max
    /// True if an idle connection without a certificate and a `ResponseHandle.connectionTag` closes when a new one has no room.
    public var prefersKnownClients = false
    /// Nil for a server of HTTP/1 alone.
    public var http2: HTTP2Service?
    /// The treatment of clients without TLS, if the server has it.
    public var plainText = PlainTextPolicy.accept
    /// True if the TLS handshakes and large responses of this server come before those of others.
    public var isUrgent = false
    /// The time within which a TLS handshake must be complete.
    public var handshakeMilliseconds: UInt64 = 10_000
    /// Makes the response to a request that cannot be parsed, from the error and the request's head if that was parsed; nil sends the
    /// error's own response.
    public var refusal: ((HTTPParseError, HTTPRequest?) -> HTTPResponse)?
    /// The number of bytes of responses that may wait for all clients together. Beyond it large responses are not given.
    public var waitingBytes = 256 << 20
    /// The number of bytes waiting for a client at which its stream stops being writable.
    public var streamBytes = 128 << 10
    /// The same for a stream that stays open. The kernel keeps `streamBytes` more for it.
    public var liveStreamBytes = 16 << 10
    /// The interval at which deadlines are checked.
    public var sweepMilliseconds: UInt64 = 500
    /// The time for which input is read and ignored after the last response. Closing with unread input would reset the connection, and the client
    /// might lose the response (RFC 9112, section 9.6).
    public var lingerMilliseconds: UInt64 = 1_000
    /// The time after which a connection is reset if its client accepts no data.
    public var writeStallMilliseconds: UInt64 = 30_000

    public init() {}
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

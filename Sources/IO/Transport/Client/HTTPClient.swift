public import HTTP
public import Reactor
import TLS

/// An HTTP client for one server. It sends pipelined requests over one kept-alive connection, which it opens on demand.
///
/// If a request times out, the connection is closed, since HTTP/1.1 responses come in order and all later ones would be late, too. Each
/// completion is called once, from the loop, never within a call to the client.
public final class HTTPClient {
    public typealias Completion = (Result<HTTPClientResponse, HTTPClientError>) -> Void

    enum State {
        case idle
        /// Waiting before the next attempt to connect.
        case pausing
        case dialling
        case connected(TCPConnection)
        case closed
    }

    /// The largest body that is copied into the buffer of its head.
    private static let copiedBodyBytes: Int = 16 << 10

    /// Called when an established connection is lost, or closed by either side except by `close()`.
    public var onDisconnect: ((HTTPClientError) -> Void)?

    /// Nil if timeouts limit the whole exchange. Otherwise the unsent requests also fail with those in flight, since they
    /// would be useless without them. Set it before the first request.
    public var progress: ProgressTimeouts?

    let loop: EventLoop
    let dialler: Dialler
    let options: HTTPClientOptions
    private let authority: String
    private(set) var state = State.idle
    /// The protocol state of the current connection.
    private var connection: ClientConnection
    private var hasAnswered = false
    /// The failure after which no connection was made yet.
    private(set) var failure: HTTPClientError?
    /// The reason why the last connection failed, if that was its TLS handshake or the rejection of a certificate.
    public private(set) var tlsFailure: String?
    /// The TLS of the next connection; nil for plain HTTP. After a change the present one closes as soon as it has answered all it was asked.
    public var tls: ClientTLS? {
        didSet { reconnect() }
    }
    private var isOutdated = false
    /// True if the next connection is made without TLS; see ``ClientTLS/mayFallBack``.
    private var isFallingBack = false
    var waiting: [HTTPExchange] = []
    private(set) var inFlight: [HTTPExchange] = []
    /// True while reading is paused; see `HTTPClient+Streaming.swift`.
    var isPaused = false
    /// The time limit without data in a response that is delivered in parts.
    var silenceMilliseconds: UInt64 = 0
    var queuedBytes = 0
    private var backoff: Backoff
    private var pauseEnd: UInt64 = 0
    private var pauseTimer: Timer?
    var deadlineTimer: Timer?
    /// Exists while a large transfer is sampled.
    var sampleTimer: Timer?
    /// The deadline for which the timer is set.
    var armedFor: UInt64?

    /// - Parameters:
    ///   - host: a name or an IP address, without brackets.
    ///   - random: the source of the back-off's jitter.
    public init(
        on loop: EventLoop, resolver: NameResolver, host: String, port: UInt16,
        options: HTTPClientOptions = HTTPClientOptions(), random: any RandomNumberGenerator
    ) {
        self.loop = loop
        dialler = Dialler(
            on: loop, resolver: resolver, host: host, port: port,
            timeoutMilliseconds: options.connectTimeoutMilliseconds)
        self.options = options
        tls = options.tls
        authority = host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]:\(port)" : "\(host):\(port)"
        connection = ClientConnection(authority: authority, headers: options.headers, limits: options.limits)
        backoff = Backoff(
            minMilliseconds: options.backoffMinMilliseconds, maxMilliseconds: options.backoffMaxMilliseconds,
            random: random
        )
        pauseTimer = Timer(on: loop) { [weak self] in self?.pauseEnded() }
        deadlineTimer = Timer(on: loop) { [weak self] in self?.deadlineReached() }
    }

    public var isConnected: Bool { if case .connected = state { true } else { false } }

    /// The names in the server's certificate; empty without TLS. Valid within a completion, for the server that has answered.
    public var serverNames: [String] { if case .connected(let tcp) = state { tcp.peerNames } else { [] } }

    /// The number of requests without a complete response, sent or not.
    public var outstanding: Int { waiting.count + inFlight.count }

    /// Sends a request, and connects first if necessary.
    ///
    /// - Parameter timeoutMilliseconds: the time limit for the complete response, waiting included.
    public func send(
        _ request: HTTPClientRequest, timeoutMilliseconds: UInt64, completion: @escaping Completion
    ) {
        enqueue(request, timeoutMilliseconds: timeoutMilliseconds, .whole(completion))
    }

    func enqueue(
        _ request: HTTPClientRequest, timeoutMilliseconds: UInt64, _ recipient: HTTPExchange.Recipient,
        source: (() -> [UInt8]?)? = nil
    ) {
        let exchange = HTTPExchange(
            request, begun: loop.nowNanoseconds, timeout: timeoutMilliseconds * 1_000_000, recipient: recipient)
        exchange.source = source
        if case .closed = state { return fail(exchange, .notSent("the client is closed")) }
        guard outstanding < options.maxRequests, queuedBytes + exchange.bytes <= options.maxBytes else {
            return fail(exchange, .overloaded)
        }
        queuedBytes += exchange.bytes
        waiting.append(exchange)
        arm(for: exchange.deadline)
        advance()
    }

    /// Uses a new connection for the next request. Requests that were sent are answered first.
    public func reconnect() {
        isOutdated = isConnected
        closeIfOutdated()
    }

    /// Closes the connection and fails all requests. The client cannot be used afterwards. Idempotent.
    public func close() {
        switch state {
        case .closed: return
        case .dialling: dialler.cancel()
        case .connected(let tcp): tcp.close()
        case .idle, .pausing: break
        }
        state = .closed
        pauseTimer?.close()
        deadlineTimer?.close()
        sampleTimer.take()?.close()
        (pauseTimer, deadlineTimer) = (nil, nil)
        for exchange in takeInFlight() { fail(exchange, .lost("the client was closed")) }
        for exchange in takeWaiting() { fail(exchange, .notSent("the client was closed")) }
    }

    /// Fails a request at the end of the turn, so that no completion runs within a call to the client.
    private func fail(_ exchange: HTTPExchange, _ error: HTTPClientError) {
        loop.defer { exchange.fail(error) }
    }

    /// Sends the waiting requests, or connects.
    private func advance() {
        guard !waiting.isEmpty else { return }
        switch state {
        case .connected(let tcp): pump(tcp)
        case .idle: dialWhenDue()
        case .pausing, .dialling, .closed: break
        }
    }

    private func pump(_ tcp: TCPConnection) {
        var sent = 0
        while !isOutdated, sent < waiting.count, inFlight.count < options.maxInFlight, connection.isOpen,
            !tcp.isCongested
        {
            let exchange: HTTPExchange = waiting[sent]
            let isCopied: Bool = exchange.request.body.count <= HTTPClient.copiedBodyBytes
            connection.send(exchange.request, takesParts: exchange.receiver != nil, withBody: isCopied)
            let output: [UInt8] = connection.takeOutput()
            progress?.writtenBytes += output.count + (isCopied ? 0 : exchange.request.body.count)
            exchange.endOffset = progress?.writtenBytes ?? 0
            tcp.write(output)
            if !isCopied { tcp.write(exchange.request.body) }
            inFlight.append(exchange)
            sent += 1
        }
        waiting.removeFirst(sent)
        if queuedBytes >= TransferMeter.largeBytes { startSampling() }
        if inFlight.last?.source != nil { sendPart() }
    }

    private func takeInFlight() -> [HTTPExchange] {
        defer { inFlight = [] }
        for exchange in inFlight { queuedBytes -= exchange.bytes }
        return inFlight
    }

    private func takeWaiting() -> [HTTPExchange] {
        defer { waiting = [] }
        for exchange in waiting { queuedBytes -= exchange.bytes }
        return waiting
    }
}

// MARK: - Making the connection

extension HTTPClient {
    private func dialWhenDue() {
        let now = loop.nowNanoseconds
        if now < pauseEnd {
            state = .pausing
            pauseTimer?.start(afterMilliseconds: (pauseEnd - now + 999_999) / 1_000_000)
            return
        }
        state = .dialling
        dialler.dial { [weak self] result in
            switch result {
            case .success(let tcp): if let self { connected(tcp, dialledAt: now) } else { tcp.close() }
            case .failure(let error): self?.dialFailed(error)
            }
        }
    }

    private func pauseEnded() {
        guard case .pausing = state else { return }
        state = .idle
        advance()
    }

    private func connected(_ tcp: TCPConnection, dialledAt start: UInt64) {
        progress?.connected(dialledAt: start, now: loop.nowNanoseconds)
        if let milliseconds = options.userTimeoutMilliseconds { tcp.setUserTimeout(milliseconds: milliseconds) }
        do throws(TLSError) {
            if let tls, !isFallingBack {
                try tcp.beginTLS(client: tls.context, serverName: tls.serverName)
            }
        } catch {
            tcp.close()
            return dialFailed(.notSent("\(error)"))
        }
        (isFallingBack, isOutdated) = (false, false)
        failure = nil
        tcp.delegate = self
        connection = ClientConnection(authority: authority, headers: options.headers, limits: options.limits)
        hasAnswered = false
        isPaused = false
        state = .connected(tcp)
        tcp.startReading()
        advance()
    }

    private func dialFailed(_ error: HTTPClientError) {
        state = .idle
        failure = error
        tlsFailure = nil
        pause()
        for exchange in takeWaiting() { exchange.fail(error) }
        advance()
    }

    private func pause() { pauseEnd = loop.nowNanoseconds + backoff.failed() * 1_000_000 }
}

// MARK: - TCPConnectionDelegate

extension HTTPClient: TCPConnectionDelegate {
    public func received(_ bytes: UnsafeRawBufferPointer, on tcp: TCPConnection) {
        guard isCurrent(tcp) else { return }
        let (events, failure) = connection.receive(bytes.assumingMemoryBound(to: UInt8.self).span)
        progress?.received(bytes.count, endsResponse: !events.isEmpty, now: loop.nowNanoseconds)
        if events.isEmpty { startSampling() }
        handOn(events)
        guard isCurrent(tcp) else { return }
        if let failure {
            disconnect(tcp, .malformed(failure))
        } else if !connection.isOpen {
            disconnect(tcp, .lost("the server announced the end of the connection"))
        } else {
            closeIfOutdated()
            advance()
        }
    }

    private func closeIfOutdated() {
        guard isOutdated, inFlight.isEmpty, case .connected(let tcp) = state else { return }
        disconnect(tcp, .lost("its TLS settings or its address are outdated"))
    }

    public func receivedEnd(on tcp: TCPConnection) {
        guard isCurrent(tcp) else { return }
        do throws(HTTPParseError) {
            handOn(try connection.receiveEnd())
            disconnect(tcp, .lost("the server closed the connection"))
        } catch {
            disconnect(tcp, .lost(error.message))
        }
    }

    public func drained(_ tcp: TCPConnection) {
        guard isCurrent(tcp) else { return }
        sendPart()
        advance()
    }

    public func closed(_ tcp: TCPConnection, error: ReactorError?) {
        guard isCurrent(tcp) else { return }
        let reason = error.map { "\($0)" } ?? "the connection was closed"
        // Requests leave once the handshake is complete. In TLS 1.3 the server judges the client's certificate only after that; then it refuses
        // the connection before it reads any.
        let wasRefused = tcp.isHandshaking || !hasAnswered && error?.tls?.isRefusalByPeer == true
        tlsFailure = wasRefused ? error?.tls?.description : nil
        isFallingBack = wasRefused && tls?.mayFallBack == true
        disconnect(tcp, wasRefused ? .notSent(reason) : .lost(reason))
    }

    private func isCurrent(_ tcp: TCPConnection) -> Bool {
        if case .connected(let current) = state { current === tcp } else { false }
    }

    /// Delivers events. Completions may call the client, so its state must be consistent before.
    private func handOn(_ events: [ClientConnection.Event]) {
        guard !events.isEmpty else { return }
        if !hasAnswered { tlsFailure = nil }
        hasAnswered = true
        backoff.succeeded()
        // The usual case needs no array of exchanges, which would add over 1 % to a put on the leader.
        if events.count == 1, case .answer = events[0] {
            let exchange = inFlight.removeFirst()
            queuedBytes -= exchange.bytes
            return exchange.take(events[0])
        }
        var done = 0
        let exchanges = events.map { event in
            let exchange = inFlight[done]
            switch event {
            case .head, .body: expectMore(of: exchange)
            case .answer, .end:
                done += 1
                queuedBytes -= exchange.bytes
            }
            return exchange
        }
        inFlight.removeFirst(done)
        for (exchange, event) in zip(exchanges, events) { exchange.take(event) }
    }

    /// - Parameter error: the error for requests in flight that have not timed out.
    func disconnect(_ tcp: TCPConnection, _ error: HTTPClientError, now: UInt64 = 0) {
        guard isCurrent(tcp) else { return }
        state = .idle
        tcp.close()
        // Without a pause only if the server has sent a response, so that a failing one is not flooded.
        if !hasAnswered {
            failure = error
            pause()
        }
        var lost = takeInFlight()
        if progress != nil, !lost.isEmpty { lost += takeWaiting() }
        for exchange in lost {
            exchange.fail(exchange.deadline <= now ? .timedOut(wasSent: true) : error)
        }
        onDisconnect?(error)
        if case .idle = state { advance() }
    }
}

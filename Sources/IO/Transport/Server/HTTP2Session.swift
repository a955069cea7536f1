import Bytes
public import HTTP
public import HTTP2
import Reactor

/// Moves bytes between a `TCPConnection` and an `HTTP2Connection`. All that a turn has written to any stream leaves together.
public final class HTTP2Session {
    /// The most that is framed at once: so a large response takes turns with the streams beside it, and with other connections.
    private static let outputBytes = 256 << 10
    /// The bytes that a client may leave unread for any time.
    private static let toleratedBytes: Int = 16 << 20

    /// A stream whose unsent bytes count in the server's budget.
    private struct Holder {
        let stream: HTTP2Stream
        var permits: [ResponseBudget.Permit]
        /// Its pending bytes at the last check, and since when they are unchanged, in monotonic nanoseconds.
        var progress: (pendingBytes: Int, at: UInt64)
    }

    public let account: ResponseBudget.Account
    private var holders: [ObjectIdentifier: Holder] = [:]
    /// The events that did not fit into their turn. Nothing is read until they are handled.
    private var backlog: Deque<HTTP2Connection.Event> = Deque()
    let connection: HTTP2Connection
    /// The server's when the connection was accepted.
    let options: HTTPServerOptions
    let handler: HTTPServer.Handler
    private let service: HTTP2Service?
    let server: HTTPServer
    private let tcp: TCPConnection
    /// See `HTTP2Session+Exchanges.swift`.
    var exchanges: [ObjectIdentifier: HTTP2Exchange] = [:]
    var load: ExchangeLoad = ExchangeLoad()
    private(set) var isDraining: Bool = false
    /// `nil` once the connection has closed.
    private weak var owner: ServerSession?
    private var isPlanned = false
    /// In monotonic nanoseconds.
    private var lastHeard, lastSecond: UInt64
    private var hasHeard = false
    private var isPinged = false
    /// The stream whose head was incomplete at the last check, and since when.
    private var incompleteHead: (id: Int32?, since: UInt64) = (nil, 0)
    /// The last time at which an exchange was open; `nil` before the first one.
    private var lastExchange: UInt64?
    private var hasServiceStreams: Bool = false

    init(of owner: ServerSession, options: HTTPServerOptions, handler: @escaping HTTPServer.Handler) {
        self.owner = owner
        self.options = options
        self.handler = handler
        service = options.http2Service
        tcp = owner.tcp
        server = owner.server
        account = owner.account
        connection = HTTP2Connection(
            keeping: service?.keptFields ?? [], claims: service?.claims ?? { _ in false })
        lastHeard = server.loop.nowNanoseconds
        lastSecond = lastHeard
    }

    var isConnected: Bool { owner != nil && !tcp.isClosed }

    /// True if the client has ended the connection, also if that has not been read yet. It costs a system call.
    public var hasClientClosed: Bool { tcp.hasPeerEnded }

    public var client: HTTPClientIdentity { HTTPClientIdentity(connection: tcp) }

    /// The memory of responses that are not framed yet. A stream that is open only for them counts as a KiB.
    public var pendingBytes: Int { connection.pendingBytes + connection.finishingStreams << 10 }

    /// True if the client must take some of it in time. It may keep its windows shut on a few messages, but not on many.
    var isHoarding: Bool { pendingBytes > HTTP2Session.toleratedBytes }

    /// See ``HTTP2/HTTP2Connection/write(_:to:head:)``.
    public func write(_ bytes: [UInt8], to stream: HTTP2Stream, head: HTTP2Fields) {
        connection.write(bytes, to: stream, head: head)
        plan()
    }

    /// Keeps a permit until all that was written to the stream is framed.
    public func hold(_ permit: ResponseBudget.Permit, for stream: HTTP2Stream) {
        guard stream.pendingBytes > 0, owner != nil else { return }
        let holder: Holder = Holder(stream: stream, permits: [], progress: (0, server.loop.nowNanoseconds))
        holders[ObjectIdentifier(stream), default: holder].permits.append(permit)
    }

    /// See ``HTTP2/HTTP2Connection/finish(_:_:)``.
    public func finish(_ stream: HTTP2Stream, _ trailers: HTTP2Fields) {
        connection.finish(stream, trailers)
        plan()
    }

    func receive(_ bytes: UnsafeRawBufferPointer) {
        hasHeard = true
        connection.receive(bytes)
        tell(connection.takeEvents())
        if isReadAhead { tcp.stopReading() }
        plan()
    }

    /// Asks the client to continue elsewhere, and streams to end. Requests on their way are served until ``goAway()``.
    func windDown() {
        isDraining = true
        connection.announceGoAway()
        for exchange in exchanges.values { exchange.reportServerStops() }
        plan()
    }

    func goAway() {
        connection.goAway()
        plan()
    }

    /// Checks the deadlines of the client. A connection of the service may be idle for ever, if its client answers pings.
    /// - Parameter isCatchingUp: true if the client is reading queued output, which delays its window updates and its
    ///   responses to pings.
    func sweep(now: UInt64, isCatchingUp: Bool) {
        if now - lastSecond >= 1_000_000_000 {
            lastSecond = now
            if connection.secondPassed() { plan() }
        }
        if !holders.isEmpty { resetStalledStreams(now: now) }
        sweepRequests(now: now, isCatchingUp: isCatchingUp)
        if hasHeard || isCatchingUp { (lastHeard, hasHeard, isPinged) = (now, false, false) }
        guard now - lastHeard >= options.timeouts.idleMilliseconds * 1_000_000 else { return }
        guard !isPinged else { return tcp.abort() }
        (lastHeard, isPinged) = (now, true)
        connection.ping()
        plan()
    }

    private func sweepRequests(now: UInt64, isCatchingUp: Bool) {
        let isBlocked: Bool = tcp.isCongested || isReadAhead || !backlog.isEmpty
        if isBlocked || incompleteHead.id != connection.incompleteHead {
            incompleteHead = (connection.incompleteHead, now)
        }
        if incompleteHead.id != nil, now - incompleteHead.since >= options.timeouts.headMilliseconds * 1_000_000 {
            return tcp.abort()
        }
        for exchange in exchanges.values { exchange.sweep(now: now, isBlocked: isBlocked || isCatchingUp) }
        // Other connections may have made room for reading ahead.
        if load.unreadBytes > 0 { plan() }
        if !exchanges.isEmpty || isCatchingUp { lastExchange = now }
        guard !hasServiceStreams, let last = lastExchange,
            now - min(now, last) >= options.timeouts.idleMilliseconds * 1_000_000
        else { return }
        goAway()
    }

    var permits: [ResponseBudget.Permit] { holders.values.flatMap(\.permits) }

    /// A stream that is not read must not keep other responses waiting, even if its connection is.
    private func resetStalledStreams(now: UInt64) {
        for (key, holder) in holders {
            // A congested connection is judged as a whole, by `ServerSession.isStallingOthers`.
            let isAwaited = !tcp.isCongested && holder.permits.contains(where: \.isAwaited)
            let patience = (isAwaited ? options.contendedStallMilliseconds : options.writeStallMilliseconds) * 1_000_000
            if holder.stream.pendingBytes != holder.progress.pendingBytes {
                holders[key]?.progress = (holder.stream.pendingBytes, now)
            } else if now - holder.progress.at >= patience, account.isContended {
                reset(holder.stream)
            }
        }
    }

    func closed() {
        guard owner != nil else { return }
        owner = nil
        server.loop.deferFairly { [self] in
            connection.discardOutput()
            holders = [:]
            tell(connection.takeEvents() + connection.openStreams.map(HTTP2Connection.Event.closed))
        }
    }

    /// Has output sent at the end of this turn.
    func plan() {
        guard !isPlanned else { return }
        isPlanned = true
        server.loop.defer { [self] in
            if server.loop.shouldYield { server.loop.deferFairly(flush) } else { flush() }
        }
    }

    private func flush() {
        isPlanned = false
        guard let owner else { return }
        guard !tcp.isCongested else { return tcp.stopReading() }
        if backlog.isEmpty, !isReadAhead { tcp.startReading() }
        let output = connection.takeOutput(atMost: HTTP2Session.outputBytes)
        owner.write(output)
        if output.count >= HTTP2Session.outputBytes {
            isPlanned = true
            server.loop.deferFairly(flush)
        }
        tell(connection.takeEvents())
        if connection.isFinished { owner.linger() }
    }

    /// Passes events to the handler in their order, as many as this turn has time for.
    private func tell(_ events: [HTTP2Connection.Event]) {
        var next: Int = 0
        if backlog.isEmpty {
            while next < events.count {
                tell(events[next])
                next += 1
                // A single request has three events, and needs no look at the clock.
                if next.isMultiple(of: 3), next < events.count, server.loop.shouldYield { break }
            }
            guard next < events.count else { return }
            tcp.stopReading()
            server.loop.deferFairly(tellBacklog)
        }
        for event in events[next...] { backlog.append(event) }
    }

    private func tellBacklog() {
        repeat { tell(backlog.removeFirst()) } while !backlog.isEmpty && !server.loop.shouldYield
        if backlog.isEmpty { plan() } else { server.loop.deferFairly(tellBacklog) }
    }

    private func tell(_ event: HTTP2Connection.Event) {
        let stream: HTTP2Stream = event.stream
        switch event {
        case .drained, .closed:
            if !holders.isEmpty, stream.pendingBytes == 0 { holders[ObjectIdentifier(stream)] = nil }
        case .request where stream.isClaimed: hasServiceStreams = true
        case .request: lastExchange = server.loop.nowNanoseconds
        case .data, .end: break
        }
        if stream.isClaimed { service?.handler(event, self) } else { dispatch(event, of: stream) }
        if case .closed = event { stream.context = nil }
    }
}

import HTTP
public import HTTP2
import Reactor

/// The treatment of connections that begin with HTTP/2's preface.
public struct HTTP2Service {
    /// The names of the request fields that the handler needs.
    let keptFields: [[UInt8]]
    /// Called from the loop with each event of each stream, never within a call to the session.
    let handler: (HTTP2Connection.Event, HTTP2Session) -> Void

    public init(keeping keptFields: [String], handler: @escaping (HTTP2Connection.Event, HTTP2Session) -> Void) {
        self.keptFields = keptFields.map { Array($0.utf8) }
        self.handler = handler
    }
}

/// Moves bytes between a `TCPConnection` and an `HTTP2Connection`. All that a turn has written to any stream leaves together.
public final class HTTP2Session {
    /// The most that is framed at once: so a large response takes turns with the streams beside it, and with other connections.
    private static let outputBytes = 256 << 10
    /// The bytes that may wait for each client, however much waits for others.
    private static let fairBytes = 1 << 20

    private let connection: HTTP2Connection
    private let service: HTTP2Service
    private let tcp: TCPConnection
    private let server: HTTPServer
    /// `nil` once the connection has closed.
    private weak var owner: ServerSession?
    private var isPlanned = false
    /// In monotonic nanoseconds.
    private var lastHeard, lastSecond: UInt64
    private var hasHeard = false
    private var isPinged = false

    init(_ service: HTTP2Service, of owner: ServerSession) {
        (self.service, self.owner, tcp, server) = (service, owner, owner.tcp, owner.server)
        connection = HTTP2Connection(keeping: service.keptFields)
        (lastHeard, lastSecond) = (server.loop.nowNanoseconds, server.loop.nowNanoseconds)
    }

    public var client: HTTPClientIdentity { HTTPClientIdentity(connection: tcp) }

    /// False if so much waits for the clients of this server that a response of this size should not be given to this one.
    public func hasRoom(for byteCount: Int) -> Bool {
        !isServerCongested || byteCount <= ServerSession.largeBytes && pendingBytes < HTTP2Session.fairBytes
    }

    /// The memory of responses that are not framed yet. A stream that is open only for them counts as a KiB.
    var pendingBytes: Int { connection.pendingBytes + connection.finishingStreams << 10 }

    /// True if the client must take some of it in time. It may keep its windows shut on a few messages, but not on many.
    var isHoarding: Bool {
        pendingBytes > (isServerCongested ? HTTP2Session.fairBytes : server.options.waitingBytes / 16)
    }

    private var isServerCongested: Bool { server.waitingBytes > server.options.waitingBytes }

    /// See ``HTTP2/HTTP2Connection/write(_:to:head:)``.
    public func write(_ bytes: [UInt8], to stream: HTTP2Stream, head: HTTP2Fields) {
        connection.write(bytes, to: stream, head: head)
        if pendingBytes > ServerSession.largeBytes { owner?.countWaitingBytes() }
        plan()
    }

    /// See ``HTTP2/HTTP2Connection/finish(_:_:)``.
    public func finish(_ stream: HTTP2Stream, _ trailers: HTTP2Fields) {
        connection.finish(stream, trailers)
        plan()
    }

    func receive(_ bytes: UnsafeRawBufferPointer) {
        hasHeard = true
        connection.receive(bytes)
        tellEvents()
        plan()
    }

    func goAway() {
        connection.goAway()
        plan()
    }

    /// A connection may be idle for ever, as long as its client answers a ping.
    func sweep(now: UInt64) {
        if now - lastSecond >= 1_000_000_000 {
            lastSecond = now
            connection.secondPassed()
        }
        if hasHeard { (lastHeard, hasHeard, isPinged) = (now, false, false) }
        guard now - lastHeard >= server.options.timeouts.idleMilliseconds * 1_000_000 else { return }
        guard !isPinged else { return tcp.abort() }
        (lastHeard, isPinged) = (now, true)
        connection.ping()
        plan()
    }

    func closed() {
        guard owner != nil else { return }
        owner = nil
        tellEvents()
        for stream in connection.openStreams { tell(.closed(stream)) }
    }

    /// Has output sent at the end of this turn.
    func plan() {
        guard !isPlanned else { return }
        isPlanned = true
        server.loop.defer(flush)
    }

    private func flush() {
        isPlanned = false
        guard let owner else { return }
        guard !tcp.isCongested else { return tcp.stopReading() }
        tcp.startReading()
        let output = connection.takeOutput(atMost: HTTP2Session.outputBytes)
        owner.write(output)
        owner.countWaitingBytes()
        if output.count >= HTTP2Session.outputBytes {
            isPlanned = true
            server.loop.deferLong(flush)
        }
        tellEvents()
        if connection.isFinished { owner.linger() }
    }

    private func tellEvents() {
        for event in connection.takeEvents() { tell(event) }
    }

    private func tell(_ event: HTTP2Connection.Event) {
        service.handler(event, self)
        if case .closed(let stream) = event { stream.context = nil }
    }
}

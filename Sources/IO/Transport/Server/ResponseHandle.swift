public import HTTP
public import Reactor

/// Sends the response to one request, at any later time on the loop.
///
/// Responding twice, or after the client has gone, has no effect. Every request must get a response: without one its connection waits until
/// the client gives up. Over HTTP/2, what is said here about closing or resetting the connection applies to the request's stream.
public struct ResponseHandle {
    /// The size of a body beyond which it takes long to make, and needs room in the server's budget.
    public static let largeBytes: Int = 64 << 10

    let responder: any Responder
    let id: ServerConnection.RequestID
    /// Counts the response, also if its client has gone.
    public private(set) var tally: RequestTally?
    /// In monotonic nanoseconds; 0 if the request's time is not counted.
    private var begunAt: UInt64 = 0
    /// See `HTTPRequest.route`.
    private var route: Int32?

    init(responder: any Responder, id: ServerConnection.RequestID) {
        self.responder = responder
        self.id = id
    }

    /// The same handle, whose response is counted.
    /// - Parameter begunAt: in monotonic nanoseconds; `nil` if the client decides how long the request takes.
    @inline(__always)
    public func counted(in tally: RequestTally, route: Int?, since begunAt: UInt64?) -> ResponseHandle {
        var handle: ResponseHandle = self
        handle.tally = tally
        handle.begunAt = begunAt ?? 0
        handle.route = route.map { Int32(truncatingIfNeeded: $0) }
        return handle
    }

    /// Sends a whole response. Pipelined requests may be answered in any order.
    public func respond(_ response: HTTPResponse) {
        report(response.status)
        responder.respond(id, response)
    }

    @inline(__always)
    private func report(_ status: HTTPStatus) {
        guard let tally else { return }
        let nanoseconds: UInt64 = begunAt == 0 ? 0 : EventLoop.nowNanoseconds - begunAt
        tally.finish(RequestTally.Result(status), nanoseconds: nanoseconds)
        if nanoseconds >= RequestTally.slowNanoseconds {
            responder.server.onSlowResponse?(tally, route.map(Int.init), client, nanoseconds)
        }
    }

    /// The same handle for a request whose client decides how long it takes.
    public var untimed: ResponseHandle {
        var handle: ResponseHandle = self
        handle.begunAt = 0
        return handle
    }

    /// Sends the response that `make` returns. For a large one it runs on a worker, once the budget has room.
    /// - Parameter byteCount: an estimate of the body's size.
    public func respond(byteCount: Int, _ make: @escaping @Sendable () -> HTTPResponse) {
        guard byteCount > ResponseHandle.largeBytes else { return respond(make()) }
        report(.ok)
        responder.respond(id, byteCount: byteCount, make)
    }

    /// Waits for room in the budget; see `ResponseBudget.Account.reserve`. Cancelled when the connection closes.
    public func reserve(_ byteCount: Int, isStreamed: Bool, then granted: @escaping (ResponseBudget.Permit) -> Void) {
        responder.reserve(byteCount, isEstimate: false, isStreamed: isStreamed, for: id, then: granted)
    }

    /// Sends a response that the caller has made room for.
    public func respond(_ response: HTTPResponse, holding permit: ResponseBudget.Permit?) {
        report(response.status)
        responder.deliver(response, to: id, holding: permit)
    }

    /// Sends the head of a response and returns a stream for its body. The request's policy must have `RequestPolicy.mayStream`.
    ///
    /// - Parameters:
    ///   - head: a response without a body, with a status that allows one.
    ///   - length: of the body in bytes, if it is known: exactly as many must be written.
    ///   - isLive: true for a stream that stays open, of which there may be thousands: little is kept for a client that does not read.
    ///   - onEvent: called from the loop with the stream's events, never within a call to the stream. Released when the stream has ended.
    public func stream(
        _ head: HTTPResponse, length: Int? = nil, isLive: Bool = false,
        onEvent: @escaping (ResponseStream.Event) -> Void
    ) -> ResponseStream {
        untimed.report(head.status)
        return responder.startStream(id, head, length: length, isLive: isLive, onEvent)
    }

    /// Reads the next `count` bytes of a body that comes in parts; fewer only at its end. One part at a time.
    /// - Parameter take: called later from the loop, unless the connection closes or the request is answered before.
    public func readPart(_ count: Int, _ take: @escaping (_ bytes: [UInt8], _ isLast: Bool) -> Void) {
        responder.readPart(of: id, count: count, take)
    }

    /// False once no response can reach the client.
    public var isConnected: Bool { responder.isConnected }

    /// True if the client has closed its sending side: only a write shows whether it still reads. Also true once it is gone.
    public var hasClientEnded: Bool { responder.hasClientEnded }

    /// As ``hasClientEnded``, but also if the end has not been read yet. It costs a system call.
    public var hasClientDisconnected: Bool { hasClientEnded || client.connection.hasPeerEnded }

    /// See ``HTTPClientIdentity/inputAgeMilliseconds``.
    public var inputAgeMilliseconds: UInt64 { client.inputAgeMilliseconds }

    /// Calls `hook` if the client closes its sending side from now on, before the response. Over HTTP/2 that closes the
    /// connection instead.
    public func onInputEnd(_ hook: @escaping () -> Void) { responder.setInputEndHook(id, hook) }

    /// Calls `hook` once if the connection closes before the response; replaces an earlier hook.
    public func onClose(_ hook: @escaping () -> Void) { responder.setCloseHook(id, hook) }

    /// The client at the other end of the connection.
    public var client: HTTPClientIdentity { responder.client }

    /// A value by which the handler identifies the client of the connection. `HTTPServer.onClientGone` receives it.
    /// Over HTTP/2 it belongs to one request, and is never reported.
    public var connectionTag: AnyHashable? {
        get { responder.tag }
        nonmutating set { responder.tag = newValue }
    }
}

/// The client of a connection, as far as the connection tells.
public struct HTTPClientIdentity {
    let connection: TCPConnection

    public var address: SocketAddress? { connection.remoteAddress }
    /// Any object of the handler, which lasts as long as the connection.
    public var context: AnyObject? {
        get { connection.context }
        nonmutating set { connection.context = newValue }
    }
    /// The names in its certificate, which was verified as that of a node; empty without one.
    public var certificateNames: [String] { connection.peerNames }
    /// The common name in its certificate, at a port for clients; nil without one.
    public var commonName: String? { connection.peerCommonName }
    /// The time since its last bytes reached this machine. It costs a system call.
    public var inputAgeMilliseconds: UInt64 { connection.inputAgeMilliseconds }
}

/// The body of a response that is written in parts.
///
/// Write while `isWritable`, then wait for `Event.writable`. Bytes written nevertheless are buffered, so a last message can always be
/// written. A client that accepts nothing for `HTTPServerOptions.writeStallMilliseconds` causes `Event.stalled`; a moment later its
/// connection is reset.
public struct ResponseStream {
    /// An event of an open stream. There are none after `end()` or `abort()`.
    public enum Event {
        /// The stream has become writable.
        case writable
        /// The client has accepted no data for `HTTPServerOptions.writeStallMilliseconds`.
        case stalled
        /// The client has closed its sending side. Only a write shows whether it still reads.
        case clientEnded
        /// The server is shutting down: the stream should end.
        case serverStops
        /// The connection is closed. The last event.
        case closed
    }

    let responder: any Responder
    let id: ServerConnection.RequestID

    /// True while the stream can still reach the client.
    public var isOpen: Bool { responder.isOpen(id) }

    /// True if more should be written: all earlier responses are sent, and few bytes wait for the client.
    public var isWritable: Bool { responder.isWritable(id) }

    /// The number of bytes waiting for the client: at most `HTTPServerOptions.streamBytes` and one write, if the writer respects
    /// `isWritable`.
    public var pendingBytes: Int { responder.pendingBytes }

    /// Appends to the body. Has no effect once the stream is closed.
    public func write(_ bytes: [UInt8]) { responder.write(id, bytes) }

    /// Appends a large part, which `make` returns on a worker once the budget has room. Nothing else may be written
    /// before `written` is called, unless it ends the stream.
    /// - Parameter byteCount: an estimate of its size.
    public func write(byteCount: Int, _ make: @escaping @Sendable () -> [UInt8], then written: @escaping () -> Void) {
        responder.write(id, byteCount: byteCount, make, then: written)
    }

    /// Appends one part in pieces, and keeps the permit until it is sent.
    public func write(pieces: [[UInt8]], holding permit: ResponseBudget.Permit?) {
        responder.write(id, pieces: pieces, holding: permit)
    }

    /// Ends the body; the client sees that it is complete.
    public func end() { responder.endStream(id, isComplete: true) }

    /// Sends what was written, and closes the connection without the last chunk.
    public func endIncomplete() { responder.endStream(id, isComplete: false) }

    /// Resets the connection; the client sees that the body is incomplete.
    public func abort() { responder.abortStream(id) }
}

public import HTTP
public import Reactor

/// Sends the response to one request, at any later time on the loop.
///
/// Responding twice, or after the client has gone, has no effect. Every request must get a response: without one its connection waits until
/// the client gives up.
public struct ResponseHandle {
    let session: ServerSession
    let id: ServerConnection.RequestID

    /// Sends a whole response. Pipelined requests may be answered in any order.
    public func respond(_ response: HTTPResponse) { session.respond(id, response) }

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
        session.startStream(id, head, length: length, isLive: isLive, onEvent)
    }

    /// Reads the next `count` bytes of a body that comes in parts; fewer only at its end. One part at a time.
    /// - Parameter take: called later from the loop, unless the connection closes or the request is answered before.
    public func readPart(_ count: Int, _ take: @escaping (_ bytes: [UInt8], _ isLast: Bool) -> Void) {
        session.readPart(of: id, count: count, take)
    }

    /// True if the client has closed its sending side: only a write shows whether it still reads. Also true once it is gone.
    public var hasClientEnded: Bool { session.hasClientEnded }

    /// Calls `hook` once if the connection closes before the response; replaces an earlier hook.
    public func onClose(_ hook: @escaping () -> Void) { session.setCloseHook(id, hook) }

    /// The client at the other end of the connection.
    public var client: HTTPClientIdentity { session.client }

    /// A value by which the handler identifies the client of the connection. `HTTPServer.onClientGone` receives it.
    public var connectionTag: AnyHashable? {
        get { session.tag }
        nonmutating set { session.tag = newValue }
    }
}

/// The client of a connection, as far as the connection tells.
public struct HTTPClientIdentity {
    let connection: TCPConnection

    public var address: SocketAddress? { connection.remoteAddress }
    /// The names in its certificate, which was verified as that of a node; empty without one.
    public var certificateNames: [String] { connection.peerNames }
    /// The common name in its certificate, at a port for clients; nil without one.
    public var commonName: String? { connection.peerCommonName }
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

    let session: ServerSession
    let id: ServerConnection.RequestID

    /// True while the stream can still reach the client.
    public var isOpen: Bool { session.isOpen(id) }

    /// True if more should be written: all earlier responses are sent, and few bytes wait for the client.
    public var isWritable: Bool { session.isWritable(id) }

    /// The number of bytes waiting for the client: at most `HTTPServerOptions.streamBytes` and one write, if the writer respects
    /// `isWritable`.
    public var pendingBytes: Int { session.pendingBytes }

    /// Appends to the body. Has no effect once the stream is closed.
    public func write(_ bytes: [UInt8]) { session.write(id, bytes) }

    /// Ends the body; the client sees that it is complete.
    public func end() { session.endStream(id) }

    /// Resets the connection; the client sees that the body is incomplete.
    public func abort() { session.abortStream(id) }
}

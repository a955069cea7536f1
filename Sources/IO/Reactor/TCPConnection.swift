import Bytes
import CLibUV
import CLinux
import Glibc

/// A TCP connection with Nagle's algorithm off.
///
/// It stays alive until it is completely closed. A connection that neither reads nor writes does not notice that the peer has gone, and
/// does not keep the loop running.
public final class TCPConnection {
    /// Released after ``TCPConnectionDelegate/closed(_:error:)``. Must be set before reading starts.
    public var delegate: (any TCPConnectionDelegate)?
    /// Any object of the owner; released together with the delegate.
    public var context: AnyObject?
    /// The peer's address; nil until connected.
    public internal(set) var remoteAddress: SocketAddress?
    /// True once the connection was closed or has failed.
    public private(set) var isClosed = false
    /// True if reading and writing wait for a later turn once this one has used its time for them.
    public var yields: Bool = false

    let loop: EventLoop
    let handle: Handle<uv_tcp_t>
    /// Present while the connection is being made.
    var pendingConnection: PendingConnection?
    /// The bytes to send; see `TCPConnection+Writing.swift`.
    var outgoing = Outgoing()
    /// Nil for a connection without TLS; see `TCPConnection+TLS.swift`.
    var tls: TLSLayer?

    /// True while the owner wants to read.
    private(set) var isReading = false
    private var hasReceivedEnd = false
    /// True while a read waits for a later turn.
    private var isReadDeferred: Bool = false
    /// The reason for closing; nil if this side closes on purpose.
    var closingError: ReactorError?

    /// A connection without a socket, which libuv creates when it connects.
    init(on loop: EventLoop) throws(ReactorError) {
        self.loop = loop
        handle = try Handle(on: loop, for: "create a connection", uv_tcp_init)
        handle.retain(self)
        // libuv stores the option until there is a socket.
        uv_tcp_nodelay(handle.pointer, 1)
    }

    /// A connection on an accepted socket, which it takes over.
    convenience init(on loop: EventLoop, adopting descriptor: Int32, from remote: SocketAddress?) throws(ReactorError) {
        try self.init(on: loop)
        remoteAddress = remote
        let status = uv_tcp_open(handle.pointer, descriptor)
        guard status == 0 else {
            close()
            throw ReactorError(status: status, operation: "adopt a connection from \(peer)")
        }
    }

    /// Starts or resumes reading. Has no effect if it is reading already, at the end of the input, or closed.
    public func startReading() {
        guard !isClosed, !isReading, !hasReceivedEnd else { return }
        invariant(delegate != nil, "reading from \(peer) needs a delegate")
        isReading = true
        resumeReading()
        tellHeldEnd()
    }

    /// Reads from the socket if the owner wants it.
    func resumeReading() {
        guard !isClosed, isReading, !isReadDeferred else { return }
        let status = uv_read_start(
            clibuv_stream(handle.pointer),
            { handle, size, buffer in
                lendReadBuffer(of: handle, size, buffer)
                withOwner(of: handle) { (connection: TCPConnection) in
                    // Without a buffer libuv reads nothing, and reports `UV_ENOBUFS`.
                    if connection.yields, connection.loop.shouldYield { buffer?.pointee.len = 0 }
                }
            },
            { handle, count, _ in
                withOwner(of: handle) { (connection: TCPConnection) in connection.read(count) }
            })
        if status != 0, status != UV_EALREADY.rawValue { fail(status, "read from") }
    }

    /// Reads once in a later turn. epoll reports sockets in the same order each time, so waiting for the
    /// next report would starve the last ones.
    private func deferRead() {
        isReadDeferred = true
        pauseReading()
        loop.deferFairly { [self] in
            isReadDeferred = false
            resumeReading()
            guard !isClosed, isReading else { return }
            let count: Int = Glibc.read(descriptor, loop.readBuffer.baseAddress, loop.readBuffer.count)
            let code: Int32 = count < 0 ? errno : 0
            guard code != EAGAIN, code != EINTR else { return }
            read(count > 0 ? count : Int(count == 0 ? UV_EOF.rawValue : -code))
        }
    }

    /// Stops reading, so that TCP slows the peer down.
    public func stopReading() {
        guard !isClosed, isReading else { return }
        isReading = false
        pauseReading()
    }

    /// Reads nothing from the socket until ``resumeReading()``.
    func pauseReading() {
        // libuv documents that this never fails.
        uv_read_stop(clibuv_stream(handle.pointer))
    }

    /// Closes at once; unsent bytes are dropped. The delegate is told later. Idempotent.
    public func close() {
        close(because: nil)
    }

    /// Closes at once with a reset (RST), so that the peer sees an error. Idempotent.
    public func abort() {
        guard !isClosed else { return }
        set(SO_LINGER, linger(l_onoff: 1, l_linger: 0), level: SOL_SOCKET)
        close()
    }

    /// Sets how long sent bytes may stay unacknowledged before the connection fails with `ETIMEDOUT` (`TCP_USER_TIMEOUT`).
    /// - Parameter milliseconds: 0 for the system's default; at most 24 days.
    public func setUserTimeout(milliseconds: UInt32) {
        guard !isClosed else { return }
        set(TCP_USER_TIMEOUT, Int32(clamping: milliseconds), level: Int32(IPPROTO_TCP))
    }

    /// True if the peer has closed its sending side, also if the bytes before that are still unread.
    public var hasPeerEnded: Bool { hasReceivedEnd || isClosed || socket_has_peer_ended(descriptor) }

    /// The time since the kernel last received data, whether or not that has been read.
    public var inputAgeMilliseconds: UInt64 { isClosed ? 0 : UInt64(socket_input_age(descriptor)) }

    /// The socket; -1 while there is none.
    var descriptor: Int32 {
        var descriptor: Int32 = -1
        return uv_fileno(clibuv_handle(handle.pointer), &descriptor) == 0 ? descriptor : -1
    }

    /// Closes after libuv's error `status`. `attempt` names the operation, such as "write to".
    func fail(_ status: Int32, _ attempt: String) {
        close(because: ReactorError(status: status, operation: "\(attempt) \(peer)"))
    }

    var peer: String { remoteAddress?.description ?? "an unconnected peer" }

    private func close(because error: ReactorError?) {
        guard !isClosed else { return }
        isClosed = true
        isReading = false
        closingError = error ?? closingError
        outgoing.removeQueued()
        handle.close { handle in
            withOwner(of: handle) { (connection: TCPConnection) in connection.deliverClosed() }
            releaseHandle(handle)
        }
    }

    private func deliverClosed() {
        loop.begin("closing a connection")
        let delegate = self.delegate
        self.delegate = nil
        delegate?.closed(self, error: closingError)
        context = nil
        tls = nil
    }

    /// Handles the result of a read by libuv: a number of bytes, 0 for no data, or a negative error.
    private func read(_ count: Int) {
        if count > 0 {
            loop.begin("reading from a connection")
            let bytes = UnsafeRawBufferPointer(rebasing: loop.readBuffer[..<count])
            // A connection that is about to close ignores its input.
            guard outgoing.ending != .close else { return }
            if tls == nil { delegate?.received(bytes, on: self) } else { receiveEncrypted(bytes) }
        } else if count == Int(UV_EOF.rawValue) {
            // Without the end that TLS announces, somebody else may have cut the connection (RFC 8446, section 6.1).
            if tls == nil { receivedEnd() } else { fail(-ECONNRESET, "read from") }
        } else if count == Int(UV_ENOBUFS.rawValue) {
            deferRead()
        } else if count < 0 {
            fail(Int32(count), "read from")
        }
    }

    /// Tells the delegate that the peer sends nothing more.
    func receivedEnd() {
        guard !isClosed, !hasReceivedEnd else { return }
        stopReading()
        hasReceivedEnd = true
        delegate?.receivedEnd(on: self)
    }

    /// Best effort: sandboxed kernels lack some options, and each has a fallback in a timeout or a framing check.
    func set<Value>(_ option: Int32, _ value: Value, level: Int32) {
        // discarded: the connection works without the option
        _ = withUnsafePointer(to: value) {
            setsockopt(descriptor, level, option, $0, socklen_t(MemoryLayout<Value>.size))
        }
    }
}

/// Receives a connection's bytes and events. All calls come from the loop, never within a call to the connection.
public protocol TCPConnectionDelegate: AnyObject {
    /// - Parameter bytes: never empty; valid during the call only, since all connections share the buffer.
    func received(_ bytes: UnsafeRawBufferPointer, on connection: TCPConnection)
    /// The peer has shut down its sending side. Writing is still possible; the delegate must close the connection at some time.
    func receivedEnd(on connection: TCPConnection)
    /// The connection is no longer congested.
    func drained(_ connection: TCPConnection)
    /// The connection is closed. Called exactly once, last.
    /// - Parameter error: nil if this side closed it.
    func closed(_ connection: TCPConnection, error: ReactorError?)
}

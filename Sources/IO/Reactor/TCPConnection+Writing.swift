import CLibUV
import CLinux
import Glibc

/// Writing. All writes of a turn are sent at its end with one `writev`. If the socket does not accept everything, libuv gets the next piece
/// and reports when it is sent; then `writev` is tried again.
extension TCPConnection {
    /// The size limit of a piece for libuv, which has to be copied.
    private static let pieceByteCount = 256 * 1024

    /// The number of written bytes that the kernel has not accepted yet.
    public var pendingBytes: Int { outgoing.byteCount + (tls?.unencrypted.count ?? 0) }

    /// The number of pending bytes at which the connection becomes congested, until they fall below a quarter of it. 1 MiB by default.
    public var highWaterMark: Int {
        get { outgoing.highWaterMark }
        set { outgoing.highWaterMark = newValue }
    }

    /// Bounds the bytes that the kernel keeps for the peer. By itself it keeps some megabytes.
    public func limitKernelBuffer(toBytes bytes: Int32) {
        guard !isClosed else { return }
        // The kernel doubles it for its own records.
        set(SO_SNDBUF, bytes / 2, level: SOL_SOCKET)
    }

    /// The bytes in the kernel that the peer has not acknowledged.
    public var kernelQueueBytes: Int { isClosed ? 0 : Int(socket_unacknowledged_bytes(descriptor)) }

    /// The written bytes that TCP has not sent yet, in this process and in the kernel.
    public var unsentBytes: Int { isClosed ? 0 : pendingBytes + Int(socket_unsent_bytes(descriptor)) }

    /// TCP's measurement of the link, in bytes per second: 0 if it has none, and `nil` while no packet is in flight.
    public var deliveryRate: Int? {
        let rate = isClosed ? -1 : Int(socket_delivery_rate(descriptor))
        return rate < 0 ? nil : rate
    }

    /// True while the peer is slower than the writer; see `highWaterMark`. Writing is still possible, but a writer should wait for
    /// ``TCPConnectionDelegate/drained(_:)``.
    public var isCongested: Bool { outgoing.isCongested }

    /// Queues bytes, which are sent at the end of this turn. Has no effect once the connection is closed or about to close.
    public func write(_ bytes: [UInt8]) {
        guard !isClosed, outgoing.ending == nil, !bytes.isEmpty else { return }
        if tls == nil { outgoing.queue.append(bytes) } else { keepForTLS(bytes) }
        if pendingBytes >= highWaterMark { outgoing.isCongested = true }
        scheduleFlush()
    }

    /// Shuts down the sending side once everything written is sent. Reading continues.
    public func shutdownAfterWrites() {
        end(with: .shutdown)
    }

    /// Closes once everything written is sent, without a time limit. If unread input is left, the kernel resets the connection, and the
    /// peer may lose what was sent. To avoid that, shut down, read to the end, then close.
    public func closeAfterWrites() {
        end(with: .close)
    }

    private func end(with ending: Outgoing.Ending) {
        // Closing includes shutting down; neither is done twice.
        guard !isClosed, outgoing.ending != .close, outgoing.ending != ending else { return }
        outgoing.ending = ending
        scheduleFlush()
    }

    func scheduleFlush() {
        // While libuv has a piece the socket is full; its completion calls this again.
        guard !outgoing.isDirty, outgoing.inFlight == nil else { return }
        outgoing.isDirty = true
        loop.flushAtTurnEnd(self)
    }

    /// Sends what the socket accepts. Called by the loop at the end of the turn.
    func flush() {
        outgoing.isDirty = false
        if tls != nil { encrypt() }
        while !isClosed, !outgoing.queue.isEmpty {
            var (offered, written) = outgoing.queue.withBuffers { buffers, count in
                uv_try_write(clibuv_stream(handle.pointer), buffers, count)
            }
            if written == -EAGAIN { written = 0 }
            guard written >= 0 else { return fail(written, "write to") }
            outgoing.queue.removeFirst(Int(written))
            if written < offered {
                sendPiece()
                break
            }
        }
        relieveCongestion()
        finishIfAllSent()
    }

    /// Passes the next piece of the queue to libuv, which sends it when the socket has room.
    private func sendPiece() {
        let piece = Outgoing.Piece(
            request: .allocate(capacity: 1),
            bytes: outgoing.queue.takeFirst(atMost: Self.pieceByteCount)
        )
        let base = piece.bytes.baseAddress?.assumingMemoryBound(to: CChar.self)
        var buffer = uv_buf_t(base: base, len: piece.bytes.count)
        let status = uv_write(piece.request, clibuv_stream(handle.pointer), &buffer, 1) { request, status in
            withOwner(of: request?.pointee.handle) { (connection: TCPConnection) in connection.pieceSent(status) }
        }
        guard status == 0 else {
            piece.deallocate()
            return fail(status, "write to")
        }
        outgoing.inFlight = piece
    }

    /// Called when libuv has sent the piece, has failed, or was cancelled by closing. Comes before the close callback.
    private func pieceSent(_ status: Int32) {
        outgoing.inFlight?.deallocate()
        outgoing.inFlight = nil
        guard !isClosed else { return }
        guard status == 0 else { return fail(status, "write to") }
        scheduleFlush()
        relieveCongestion()
    }

    private func relieveCongestion() {
        guard !isClosed, outgoing.isCongested, pendingBytes < highWaterMark / 4 else { return }
        outgoing.isCongested = false
        delegate?.drained(self)
    }

    private func finishIfAllSent() {
        guard !isClosed, pendingBytes == 0, let ending = outgoing.ending else { return }
        switch ending {
        case .close: close()
        case .shutdown: shutdown()
        }
    }

    /// Shuts down the socket directly, since libuv has no pending write.
    private func shutdown() {
        guard Glibc.shutdown(descriptor, Int32(SHUT_WR)) == 0 else {
            return fail(-errno, "shut down the connection to")
        }
    }
}

import HTTP
import Reactor

/// The open streams of a connection, and their events.
extension ServerSession {
    /// A stream that is open.
    struct OpenStream {
        let onEvent: (ResponseStream.Event) -> Void
        /// True if the writer is to get `Event.writable`.
        var isWaiting = false
        var wasCalledStalled = false
    }

    func startStream(
        _ id: ServerConnection.RequestID, _ head: HTTPResponse, length: Int?, isLive: Bool,
        _ onEvent: @escaping (ResponseStream.Event) -> Void
    ) -> ResponseStream {
        let stream = ResponseStream(responder: self, id: id)
        guard isConnected, connection.startStream(id, head, length: length, now: server.loop.nowNanoseconds) else {
            server.loop.defer { onEvent(.closed) }
            return stream
        }
        server.counters.count(head.status)
        closeHooks[id] = nil
        if connection.isOpen(id) {
            tcp.highWaterMark = isLive ? server.options.liveStreamBytes : server.options.streamBytes
            if isLive { tcp.limitKernelBuffer(toBytes: Int32(server.options.streamBytes)) }
            streams[id] = OpenStream(onEvent: onEvent)
            if isDraining { server.loop.defer { [self] in tell(.serverStops, to: id) } }
        } else {
            server.loop.defer { onEvent(.closed) }
        }
        if !isHandling { settle() }
        streams[id]?.isWaiting = !isWritable(id)
        return stream
    }

    func isOpen(_ id: ServerConnection.RequestID) -> Bool { isConnected && connection.isOpen(id) }

    func isWritable(_ id: ServerConnection.RequestID) -> Bool {
        isConnected && !tcp.isCongested && pendingBytes < tcp.highWaterMark && connection.isWritable(id)
    }

    var pendingBytes: Int { tcp.pendingBytes + connection.outputBytes }

    func write(_ id: ServerConnection.RequestID, _ bytes: [UInt8]) {
        if isConnected, connection.write(id, bytes) { wrote(to: id) }
    }

    func write(_ id: ServerConnection.RequestID, pieces: [[UInt8]], holding permit: ResponseBudget.Permit?) {
        guard isConnected, connection.write(id, pieces: pieces) else { return }
        permit?.keep(pieces)
        if let permit { permits.append(permit) }
        wrote(to: id)
    }

    private func wrote(to id: ServerConnection.RequestID) {
        if !isHandling { settle() }
        if !isWritable(id) { streams[id]?.isWaiting = true }
    }

    func endStream(_ id: ServerConnection.RequestID, isComplete: Bool) {
        streams[id] = nil
        guard stage == .open, connection.endStream(id, isComplete: isComplete, now: server.loop.nowNanoseconds) else {
            return
        }
        if !isHandling { settle() }
    }

    func abortStream(_ id: ServerConnection.RequestID) {
        guard streams.removeValue(forKey: id) != nil else { return }
        tcp.abort()
    }

    /// Schedules `Event.writable` for streams that have become writable. It comes later, since this may run within a call of a writer.
    func planStreamEvents() {
        guard !streams.isEmpty else { return }
        for (id, stream) in streams where stream.isWaiting && isWritable(id) {
            streams[id]?.isWaiting = false
            server.loop.defer { [self] in
                if isWritable(id) { tell(.writable, to: id) } else { streams[id]?.isWaiting = true }
            }
        }
    }

    /// Sends `Event.stalled` to all streams that have not had it.
    /// - Returns: true if there was one.
    func tellStalled() -> Bool {
        var isFirst = false
        for id in streams.keys.sorted() where streams[id]?.wasCalledStalled == false {
            streams[id]?.wasCalledStalled = true
            isFirst = true
            tell(.stalled, to: id)
        }
        return isFirst
    }

    func tellStreams(_ event: ResponseStream.Event) {
        for id in streams.keys.sorted() { tell(event, to: id) }
    }

    /// Ends all streams after the connection has closed.
    func closeStreams() {
        let closed = streams
        streams = [:]
        for (_, stream) in closed.sorted(by: { $0.key < $1.key }) { stream.onEvent(.closed) }
    }

    private func tell(_ event: ResponseStream.Event, to id: ServerConnection.RequestID) {
        streams[id]?.onEvent(event)
    }
}

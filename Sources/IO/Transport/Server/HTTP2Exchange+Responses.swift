import HTTP
import HTTP2
import Reactor

// The response of an exchange, whole or as a stream.
extension HTTP2Exchange {
    var pendingBytes: Int { stream.pendingBytes }

    func setCloseHook(_: RequestID, _ hook: @escaping () -> Void) {
        guard isConnected else { return server.loop.defer(hook) }
        if stage == .unanswered { closeHook = hook }
    }

    func reserve(
        _ byteCount: Int, isEstimate: Bool, isStreamed: Bool, for _: RequestID,
        then granted: @escaping (ResponseBudget.Permit) -> Void
    ) {
        session.account.reserve(
            byteCount, isEstimate: isEstimate, isStreamed: isStreamed,
            while: { [self] in isConnected && stage != .answered }, then: granted)
    }

    func deliver(_ response: HTTPResponse, to id: RequestID, holding permit: ResponseBudget.Permit?) {
        guard stage == .unanswered, isConnected else { return }
        let pieces: [[UInt8]] = response.status.allowsBody ? response.pieces ?? [response.body] : []
        let length: Int = pieces.reduce(0) { $0 + $1.count }
        sendHead(of: response, length: response.status.allowsBody ? length : nil, hasBody: length > 0)
        write(id, pieces: pieces, holding: permit)
        endStream(id, isComplete: true)
    }

    private func sendHead(of response: HTTPResponse, length: Int?, hasBody: Bool) {
        discardRequest()
        server.counters.count(response.status)
        let head: HTTP2Fields = HTTP2Fields(
            ResponseEncoder.fields(of: response, responseHeaders, server.commonHeaders, length: length))
        stage = hasBody && !isHead ? .streaming : .answered
        if stage == .streaming { session.write([], to: stream, head: head) } else { session.finish(stream, head) }
    }

    func startStream(
        _ id: RequestID, _ head: HTTPResponse, length: Int?, isLive: Bool,
        _ onEvent: @escaping (ResponseStream.Event) -> Void
    ) -> ResponseStream {
        let isFirst: Bool = stage == .unanswered && isConnected
        if isFirst { sendHead(of: head, length: length, hasBody: true) }
        if isFirst, stage == .streaming {
            writer = ServerSession.OpenStream(onEvent: onEvent)
            highWaterMark = isLive ? session.options.liveStreamBytes : session.options.streamBytes
            if session.isDraining { server.loop.defer(reportServerStops) }
        } else {
            server.loop.defer { onEvent(.closed) }
        }
        return ResponseStream(responder: self, id: id)
    }

    func isOpen(_: RequestID) -> Bool { stage == .streaming && isConnected }

    func isWritable(_ id: RequestID) -> Bool { isOpen(id) && stream.pendingBytes < highWaterMark }

    func write(_ id: RequestID, _ bytes: [UInt8]) {
        guard isOpen(id) else { return }
        session.append(bytes, to: stream)
        if !isWritable(id) { writer?.isWaiting = true }
    }

    func write(_ id: RequestID, pieces: [[UInt8]], holding permit: ResponseBudget.Permit?) {
        guard isOpen(id) else { return }
        for piece in pieces { write(id, piece) }
        permit?.keep(pieces)
        if let permit { session.hold(permit, for: stream) }
    }

    func endStream(_: RequestID, isComplete: Bool) {
        guard stage == .streaming else { return }
        writer = nil
        guard isComplete else { return resetsOnceSent = true }
        stage = .answered
        session.end(stream)
    }

    func abortStream(_: RequestID) {
        guard stage == .streaming else { return }
        stage = .closed
        writer = nil
        session.reset(stream)
    }

    func reportWritable() {
        guard writer?.isWaiting == true, isWritable(.first) else { return }
        writer?.isWaiting = false
        writer?.onEvent(.writable)
    }

    func reportServerStops() { writer?.onEvent(.serverStops) }
}

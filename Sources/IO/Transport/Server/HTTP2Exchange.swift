import HTTP
import HTTP2
import Reactor

/// One request for the server's handler on a stream of HTTP/2. This file receives the request;
/// `HTTP2Exchange+Responses.swift` sends the response.
final class HTTP2Exchange: Responder {
    enum Stage {
        case unanswered, streaming
        /// The response is complete. The client may not have taken it yet, or may still be sending.
        case answered
        case closed
    }

    let session: HTTP2Session
    let stream: HTTP2Stream
    var stage: Stage = .unanswered
    /// Of this request alone: behind a proxy, one connection carries many clients.
    var tag: AnyHashable?
    private(set) var isHead: Bool = false
    /// See `RequestPolicy.responseHeaders`.
    private(set) var responseHeaders: [HTTPHeader] = []
    var closeHook: (() -> Void)?
    /// True for a body that has ended incomplete. An immediate reset would discard its last part.
    var resetsOnceSent: Bool = false
    /// Present while the stage is `streaming`.
    var writer: ServerSession.OpenStream?
    /// The pending bytes at which the stream stops being writable.
    var highWaterMark: Int = 0

    /// `nil` once no more of the request is needed.
    private var reader: MultiplexedRequestReader?
    private var partReader: (([UInt8], Bool) -> Void)?
    private var comesInParts: Bool = false
    /// Its part of the session's load.
    private var load: ExchangeLoad = ExchangeLoad()
    /// The last progress of the request and of the response, in monotonic nanoseconds.
    private var waitingSince: UInt64
    private var stalledSince: UInt64
    /// `HTTP2Stream.framedBytes` at the last check.
    private var framedBytes: Int = 0

    init(_ stream: HTTP2Stream, of session: HTTP2Session) {
        self.stream = stream
        self.session = session
        waitingSince = session.server.loop.nowNanoseconds
        stalledSince = waitingSince
    }

    var server: HTTPServer { session.server }
    var client: HTTPClientIdentity { session.client }
    var isConnected: Bool { stage != .closed && !stream.isClosed && session.isConnected }
    var hasClientEnded: Bool { !isConnected }

    func setInputEndHook(_: RequestID, _: @escaping () -> Void) {}

    // MARK: The request

    /// Handles the head, or rejects the request with `overload`.
    func begin(overload: HTTPParseError?) {
        let fields: [(name: [UInt8], value: [UInt8])] = stream.takeHead()
        isHead = fields.contains { $0.name.elementsEqual(":method".utf8) && $0.value.elementsEqual("HEAD".utf8) }
        let policy: ((HTTPRequest) -> RequestPolicy)? = session.options.policy.map { [client] policy in
            { policy($0, client) }
        }
        reader = MultiplexedRequestReader(limits: session.options.limits, policy: policy)
        if let overload { return reject(overload) }
        updateLoad { $0.requests = 1 }
        read { () throws(HTTPParseError) in try reader?.begin(fields, hasBody: stream.hasBody) }
    }

    func take(_ event: HTTP2Connection.Event) {
        switch event {
        case .request: break
        case .data(_, let bytes):
            read { () throws(HTTPParseError) in try reader?.receive(Array(bytes)) }
            if let overload = session.overload(ofBody: load.bodyBytes) { reject(overload) }
            session.openWindow(of: stream, unreadBytes: load.unreadBytes)
        case .end:
            read { () throws(HTTPParseError) in try reader?.receiveEnd(hasDigestTrailer: stream.hasDigestTrailer) }
        case .drained: reportWritable()
        case .closed:
            close()
            updateLoad { $0 = ExchangeLoad() }
        }
    }

    func readPart(of _: RequestID, count: Int, _ take: @escaping ([UInt8], Bool) -> Void) {
        guard reader != nil else { return }
        partReader = take
        let resume: () -> Void = { [self] in
            read { if reader?.wantPart(count) == true { session.sendContinue(to: stream) } }
            session.openWindow(of: stream, unreadBytes: load.unreadBytes)
        }
        server.loop.defer { [loop = server.loop] in
            if loop.shouldYield { loop.deferFairly(resume) } else { resume() }
        }
    }

    /// Runs a step that feeds the reader, and handles the events that follow from it.
    private func read(_ step: () throws(HTTPParseError) -> Void) {
        guard isConnected, reader != nil else { return }
        waitingSince = server.loop.nowNanoseconds
        do throws(HTTPParseError) {
            try step()
            while let event = try reader?.next() { handle(event) }
        } catch {
            return reject(error)
        }
        guard let received = reader?.receivedBytes, let unread = reader?.unreadBytes else { return }
        updateLoad { [comesInParts] in
            $0.bodyBytes = comesInParts ? 0 : received
            $0.unreadBytes = unread
        }
    }

    private func handle(_ event: MultiplexedRequestReader.Event) {
        switch event {
        case .needContinue: session.sendContinue(to: stream)
        case .part(let bytes, let isLast): partReader.take()?(bytes, isLast)
        case .request(let request):
            comesInParts = request.comesInParts
            responseHeaders = request.responseHeaders
            if !comesInParts { reader = nil }
            server.counters.requests += 1
            session.handler(request, ResponseHandle(responder: self, id: .first))
        }
    }

    /// Sends an error in place of the handler's response. To the handler, the client has gone.
    private func reject(_ error: HTTPParseError) {
        guard reader != nil else { return }
        let request: HTTPRequest? = reader?.partial
        let hook: (() -> Void)? = closeHook
        responseHeaders = request?.responseHeaders ?? []
        deliver(session.options.refusal?(error, request, client) ?? error.response, to: .first, holding: nil)
        stage = .closed
        hook?()
    }

    /// Drops the request. The rest of its body is ignored.
    func discardRequest() {
        reader = nil
        partReader = nil
        closeHook = nil
        waitingSince = server.loop.nowNanoseconds
        updateLoad { $0 = ExchangeLoad(requests: $0.requests) }
    }

    private func updateLoad(_ change: (inout ExchangeLoad) -> Void) {
        let old: ExchangeLoad = load
        change(&load)
        session.replace(old, with: load)
    }

    // MARK: Closing and deadlines

    private func close() {
        let hook: (() -> Void)? = closeHook
        stage = .closed
        discardRequest()
        hook?()
        writer.take()?.onEvent(.closed)
    }

    /// Checks the deadlines of the client.
    /// - Parameter isBlocked: true if the connection is not read, or its socket is full. That is no fault of this stream.
    func sweep(now: UInt64, isBlocked: Bool) {
        if resetsOnceSent, pendingBytes == 0 { return abortStream(.first) }
        if isBlocked || stream.pendingBytes == 0 || stream.framedBytes != framedBytes { stalledSince = now }
        if isBlocked { waitingSince = now }
        framedBytes = stream.framedBytes
        let stalled: UInt64 = (now - min(now, stalledSince)) / 1_000_000
        let waited: UInt64 = (now - min(now, waitingSince)) / 1_000_000
        let patience: UInt64 = session.options.timeouts.bodyMilliseconds
        if stalled >= session.options.writeStallMilliseconds {
            server.loop.deferFairly { [self] in endStall(after: stalled) }
        } else if reader?.awaitsInput == true, waited >= patience {
            server.loop.deferFairly { [self] in reject(.timeout(of: "body")) }
        } else if stream.isAnswered, waited >= (session.isDraining ? session.options.lingerMilliseconds : patience) {
            // Not earlier: many clients send all of a body before they look for a response.
            session.reset(stream)
        }
    }

    /// Gives the writer a moment for its last message, then resets the stream.
    private func endStall(after milliseconds: UInt64) {
        if writer?.wasCalledStalled == false {
            writer?.wasCalledStalled = true
            writer?.onEvent(.stalled)
        } else if milliseconds >= session.options.writeStallMilliseconds + session.options.lingerMilliseconds {
            session.reset(stream)
        }
    }
}

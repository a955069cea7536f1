import Bytes
import HTTP
import Raft
import StateMachine

/// Produces the response to one ``StreamRequest``. It keeps a position and no entries. Times are in milliseconds.
struct LogReader {
    enum Step {
        /// Nothing to send until the log changes or time passes.
        case wait
        /// Load these blocks, and ask again.
        case load([ArchivedBlock])
        indirect case respond(HTTPResponse)
        /// The head and the first part of the body.
        indirect case begin(HTTPResponse, [UInt8], then: Rest)
        /// A further part of the body.
        case write([UInt8], then: Rest)
    }

    enum Rest {
        case more, wait
        case end(StreamEnding)
    }

    /// Slows down clients that do not know `Stream-Closed` and poll in a loop.
    private static let finalPollDelay: UInt64 = 1000
    /// From a `failed` event to the incomplete end. Chromium discards events that arrive with a network error.
    private static let failureDelay: UInt64 = 2000

    let request: StreamRequest
    private let limits: LogStreams.Limits
    /// After `batch`; `nil` until the log is found.
    private var position: StreamOffset?
    private var batch: EntryBatch?
    /// The archived blocks of the current or next batch.
    var loaded: LoadedBlocks = [:]
    private var hasHead: Bool = false
    private var wasAbsent: Bool = false
    private var begunAt: UInt64?
    /// The time since which all entries are sent and the writer is lost.
    private var lostAt: UInt64?
    private var failedAt: UInt64?
    private var lastControl: (at: UInt64, isWriterLost: Bool) = (0, false)

    init(_ request: StreamRequest, limits: LogStreams.Limits) {
        self.request = request
        self.limits = limits
    }

    /// True if its silence would tell the client that nothing has changed.
    var needsFreshState: Bool { request.mode == .events || !hasHead && (request.mode == .longPoll || wasAbsent) }

    /// - Parameter hasClientLeft: true ends all waiting, since only a write shows whether the client still reads.
    mutating func next(_ state: StateMachine, now: UInt64, hasClientLeft: Bool) -> Step {
        begunAt = begunAt ?? now
        func hasPassed(_ duration: UInt64, since start: UInt64?) -> Bool {
            start.map { hasClientLeft || now - $0 >= duration } ?? false
        }
        guard failedAt == nil else {
            return hasPassed(Self.failureDelay, since: failedAt)
                ? .write([], then: .end(.incomplete)) : .wait
        }
        guard let log = state.sessionView(request.name, loaded: loaded) else {
            wasAbsent = true
            let mayAppear = position == nil && (request.start == .first || request.start == .now)
            if mayAppear, !hasPassed(request.wait, since: begunAt) { return .wait }
            return fail(APIError(Absence(.session, request.name).response(SessionOutcome.absence)), now: now)
        }
        let end = StreamOffset(
            epoch: log.epoch, next: log.indexes.upperBound, cluster: state.configuration.clusterID.low)
        let position = position ?? start(in: log, end: end)
        self.position = position
        guard (position.epoch, position.cluster) == (end.epoch, end.cluster), position.next <= end.next else {
            return fail(.logReset, now: now)
        }
        guard batch?.current ?? position.next >= log.indexes.lowerBound else {
            return fail(.logTrimmed(first: log.indexes.lowerBound), now: now)
        }
        if batch != nil || position != end || request.mode == .page { return send(log, from: position, now: now) }

        lostAt = log.isWriterLost ? lostAt ?? now : nil
        if hasPassed(request.wait, since: lostAt) { return fail(.writerLost, now: now) }
        guard request.mode == .events else {
            let finalDelay = request.repeatsFinalPoll ? Self.finalPollDelay : 0
            let duration = log.closure == nil ? StreamRequest.maximumSeconds * 1000 : finalDelay
            guard hasPassed(duration, since: begunAt) else { return .wait }
            return .respond(
                HTTPResponse(.noContent, headers: StreamControl(at: end, of: log).headers(cursor: request.cursor)))
        }
        // Only an error status stops an `EventSource`, so the head waits for a lost writer's successor.
        let hasChanged = log.closure != nil || log.isWriterLost != lastControl.isWriterLost
        let isDue = hasHead ? hasChanged || hasPassed(limits.idleMilliseconds, since: lastControl.at) : lostAt == nil
        return isDue ? sendControl(StreamControl(at: end, of: log), after: [], now: now, isLast: true) : .wait
    }

    /// Frees the memory of archived entries for other readers.
    mutating func releaseBlocks() {
        loaded = [:]
        batch?.releaseEntry()
    }

    /// Ends the response with an error. After a 503, the client resumes at another node.
    func fail(_ error: APIError) -> Step {
        guard hasHead else { return .respond(request.response(to: error)) }
        guard failedAt == nil else { return .write([], then: .end(.incomplete)) }
        guard batch == nil else { return .write([], then: .end(.aborted)) }
        guard error.response.status != .serviceUnavailable else {
            return .write(ServerSentEvents.retry(afterMilliseconds: 1000), then: .end(.complete))
        }
        return .write(ServerSentEvents.event("failed", data: error.response.body), then: .end(.incomplete))
    }

    /// The same, with ``failureDelay`` after a `failed` event.
    private mutating func fail(_ error: APIError, now: UInt64) -> Step {
        let step = fail(error)
        guard case .write(let event, .end(.incomplete)) = step else { return step }
        failedAt = now
        return .write(event, then: .wait)
    }

    private func start(in log: SessionView, end: StreamOffset) -> StreamOffset {
        switch request.start {
        case .now where !wasAbsent: end
        case .first, .now: StreamOffset(epoch: end.epoch, next: log.indexes.lowerBound, cluster: end.cluster)
        case .offset(let offset): offset
        case .index(let next, let epoch): StreamOffset(epoch: epoch ?? end.epoch, next: next, cluster: end.cluster)
        }
    }

    /// Continues the current batch, or begins one at `start`.
    private mutating func send(_ log: SessionView, from start: StreamOffset, now: UInt64) -> Step {
        let isEvents = request.mode == .events
        var text: [UInt8] = []
        text.reserveCapacity(768)
        if isEvents, batch == nil { text.append(atMost: 18) { $0.append("event: data\ndata: ") } }
        let maxBytes = isEvents ? limits.stepBytes : limits.pageBytes
        let remaining =
            if let batch { batch.current..<batch.indexes.upperBound } else {
                log.page(from: start.next, maxBytes: maxBytes)
            }
        if let blocks = log.blocksToLoad(for: remaining) {
            releaseBlocks()
            return .load(blocks)
        }
        var batch = batch.take() ?? EntryBatch(remaining)
        batch.encode(log, as: request, limit: limits.stepBytes, into: &text)
        if !log.isArchived(batch.current) { loaded = [:] }
        if !batch.isComplete { self.batch = batch }
        let end = StreamOffset(epoch: start.epoch, next: batch.indexes.upperBound, cluster: start.cluster)
        position = end
        lostAt = nil
        let control = StreamControl(at: end, of: log)
        if isEvents {
            guard batch.isComplete else { return write(text, head: ServerSentEvents.head, then: .more) }
            control.appendDataID(to: &text)
            let isLast = end.next == log.indexes.upperBound && !log.isWriterLost
            return sendControl(control, after: text, now: now, isLast: isLast)
        }
        let headers = hasHead ? [] : control.headers(cursor: request.mode == .longPoll ? request.cursor : nil)
        if batch.isComplete, !hasHead { return .respond(.json(.ok, text, headers: headers)) }
        return write(text, head: .json(.ok, [], headers: headers), then: batch.isComplete ? .end(.complete) : .more)
    }

    private mutating func sendControl(
        _ control: StreamControl, after text: consuming [UInt8], now: UInt64, isLast: Bool
    ) -> Step {
        control.appendEvent(cursor: request.cursor, to: &text)
        lastControl = (now, control.isWriterLost)
        let rest: Rest = control.closure != nil ? .end(.complete) : isLast ? .wait : .more
        return write(text, head: ServerSentEvents.head, then: rest)
    }

    private mutating func write(_ text: [UInt8], head: @autoclosure () -> HTTPResponse, then rest: Rest) -> Step {
        defer { hasHead = true }
        return hasHead ? .write(text, then: rest) : .begin(head(), text, then: rest)
    }
}

extension APIError {
    fileprivate static let logReset: APIError = APIError(
        .gone, "log_reset",
        "the session log was truncated, re-created or restored: discard its entries, and read again from offset -1")

    fileprivate static let writerLost: APIError = APIError(
        .conflict, "writer_lost",
        "the writer's lease ended before it closed the session log: the log is incomplete until another writer takes over"
    )

    fileprivate static func logTrimmed(first: UInt64) -> APIError {
        let message = "the session log's entries before index \(first) were deleted: read again from offset -1"
        return APIError(.json(.gone, .error(message, code: "log_trimmed") { $0.pair("first_index", first) }))
    }
}

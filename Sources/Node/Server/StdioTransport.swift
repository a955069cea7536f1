import API
import MCP
import Reactor

/// The MCP transport stdio: one client on stdin and stdout, one message per line.
final class StdioTransport {
    /// The number of bytes waiting for the client at which reading pauses.
    static let outputMark = 1 << 20
    /// The number of unanswered requests at which reading pauses.
    static let questionMark = 64

    /// Called once when no more requests will come.
    var onEnd: (() -> Void)?
    /// The error that prevented responses; `nil` if the client has just closed its end.
    private(set) var failure: ReactorError?

    private let loop: EventLoop
    private let streams: StandardStreams
    private var lines: LineReader
    /// Nil once closed.
    private var connection: MCPConnection?
    /// The number of bytes read since there was last no unanswered request, all of which may still be in memory.
    private var unsettledBytes = 0
    private var drainTimer: Timer?
    /// For notifications that are held back.
    private var notificationTimer: Timer?
    private var drained: (() -> Void)?

    /// - Parameter sessionLog: the session log of calls that name none.
    init(
        on loop: EventLoop, _ streams: StandardStreams, replica: any ReplicaAccess, maxValueSize: Int,
        sessionLog: [UInt8]?
    ) {
        self.loop = loop
        self.streams = streams
        lines = LineReader(limit: Transactions.maxBodySize(maxValueSize: maxValueSize))
        let connection = MCPConnection(
            replica, by: .nodeOperator, maxValueSize: maxValueSize, sessionLog: sessionLog, workers: loop.workers,
            clock: { loop.nowNanoseconds / 1_000_000 })
        connection.send = { [streams] text in streams.output.write(text + [UInt8(ascii: "\n")]) }
        connection.isWritable = { [streams] in streams.output.pendingBytes < Self.outputMark }
        connection.onIdle = { [unowned self] in
            unsettledBytes = 0
            regulate()
            finishDraining()
        }
        self.connection = connection
        streams.input.onBytes = { [unowned self] in received($0) }
        streams.input.onEnd = { [unowned self] in ended($0) }
        streams.output.onWritten = { [unowned self] in written() }
        streams.output.onFailure = { [unowned self] in failed($0) }
    }

    /// Starts reading.
    func start() { regulate() }

    /// Must be called after each flush of the replica.
    func applied() { sendNotifications() }

    private func sendNotifications() {
        connection?.sendNotifications()
        guard connection?.isHoldingBack == true else { return }
        let timer = notificationTimer ?? Timer(on: loop) { [weak self] in self?.sendNotifications() }
        notificationTimer = timer
        timer.start(afterMilliseconds: 1_000)
    }

    /// Stops reading; `completion` runs when all responses are written, or when the time is over.
    func drain(withinMilliseconds milliseconds: UInt64, completion: @escaping () -> Void) {
        streams.input.close()
        drained = completion
        let timer = Timer(on: loop) { [weak self] in self?.close() }
        timer.start(afterMilliseconds: milliseconds)
        drainTimer = timer
        loop.defer { [weak self] in self?.finishDraining() }
    }

    /// Restores the blocking mode of stdin and stdout, for a process that ends at once.
    func restoreModes() { streams.restoreModes() }

    // MARK: - In

    private func received(_ bytes: UnsafeRawBufferPointer) {
        unsettledBytes += bytes.count
        for line in lines.lines(in: bytes) { take(line) }
        if inFlight == 0 { unsettledBytes = 0 }
        regulate()
    }

    private var inFlight: Int { connection?.inFlight ?? 0 }

    private func take(_ line: LineReader.Line) {
        switch line {
        case .text(let text): connection?.receive(text)
        case .tooLong(let id): connection?.receiveTooLong(id, limit: lines.limit)
        }
    }

    /// A connection reset counts as a regular end.
    private func ended(_ error: ReactorError?) {
        if let line = lines.end() { take(line) }
        tellEnd()
    }

    /// Pauses or resumes reading, so that a client which does not read responses cannot fill the memory.
    private func regulate() {
        let isCrowded =
            streams.output.pendingBytes >= Self.outputMark || inFlight >= Self.questionMark
            || unsettledBytes >= 2 * lines.limit
        if isCrowded { streams.input.stopReading() } else { streams.input.startReading() }
    }

    // MARK: - Out

    private func written() {
        regulate()
        sendNotifications()
        finishDraining()
    }

    /// Stops reading, since nobody reads the responses.
    private func failed(_ error: ReactorError) {
        if !error.isClosedByPeer { failure = error }
        streams.input.close()
        tellEnd()
        finishDraining()
    }

    private func tellEnd() {
        let onEnd = self.onEnd.take()
        onEnd?()
    }

    // MARK: - Draining

    private func finishDraining() {
        guard drained != nil else { return }
        if streams.output.isClosed { return close() }
        guard let connection, connection.inFlight == 0 else { return }
        connection.end()
        if streams.output.pendingBytes == 0 { close() }
    }

    private func close() {
        guard let drained = drained.take() else { return }
        for timer in [drainTimer, notificationTimer] { timer?.close() }
        (drainTimer, notificationTimer) = (nil, nil)
        connection?.end()
        connection = nil
        streams.close()
        drained()
    }
}

import Bytes
import HTTP
public import Reactor
public import Transport

/// Runs a workload over kept-alive connections, one operation at a time on each, distributed evenly over the nodes.
public final class LoadGenerator {
    private let loop: EventLoop
    private let plan: LoadPlan
    private let workload: any Workload
    private let connections: [HTTPClient]
    private let onProgress: (String) -> Void
    public private(set) var result = LoadResult()

    /// A queue, so that a low rate reaches every node too.
    private var idle: ArraySlice<Int>
    private var lastWriteAt: UInt64 = 0
    /// The seconds in a row in which no request has succeeded.
    private var failedSeconds: Int = 0
    private var nextSequence = 0
    private var outstanding = 0
    private var endsAt: UInt64 = 0
    private var pacer: Timer?
    private var progress: Timer?
    private var lastCount = 0

    /// - Parameters:
    ///   - connections: each must allow one request at a time. They are closed after the run.
    ///   - onProgress: called with one line every second.
    public init(
        on loop: EventLoop, connections: [HTTPClient], plan: LoadPlan, workload: any Workload,
        onProgress: @escaping (String) -> Void
    ) {
        self.loop = loop
        self.plan = plan
        self.workload = workload
        self.connections = connections
        self.onProgress = onProgress
        idle = ArraySlice(connections.indices)
    }

    /// Runs the load until all requests are answered.
    public func run(recordingGaps: Bool) {
        result.gaps = recordingGaps ? [] : nil
        result.startedAt = loop.nowNanoseconds
        endsAt = result.startedAt + UInt64(plan.durationSeconds) * 1_000_000_000
        let pacer = Timer(on: loop) { [unowned self] in sendDue() }
        pacer.start(afterMilliseconds: 0, repeatingMilliseconds: 1)
        self.pacer = pacer
        let progress = Timer(on: loop) { [unowned self] in endSecond() }
        progress.start(afterMilliseconds: 1_000, repeatingMilliseconds: 1_000)
        self.progress = progress
        // A late response to an earlier request of the caller stops the loop too.
        while self.pacer != nil { loop.run() }
        for connection in connections { connection.close() }
    }

    /// Begins no further operation.
    public func stop() { endsAt = min(endsAt, loop.nowNanoseconds) }

    /// The number of operations that have begun.
    public var begunCount: Int { nextSequence }

    private var isOver: Bool { nextSequence >= plan.count || loop.nowNanoseconds >= endsAt }

    /// Sends the requests that are due on idle connections. If there is none, the waiting time counts as latency.
    private func sendDue() {
        sampleBacklog()
        while !isOver, let connection = idle.first {
            let due = dueTime(of: nextSequence)
            guard due <= loop.nowNanoseconds else { return }
            idle.removeFirst()
            outstanding += 1
            send(workload.begin(nextSequence), readyAt: due, dueAt: due, on: connection)
            nextSequence += 1
        }
        if isOver, outstanding == 0 { finish() }
    }

    private func dueTime(of sequence: Int) -> UInt64 {
        guard plan.rate > 0 else { return loop.nowNanoseconds }
        return result.startedAt + UInt64(Double(sequence) * 1_000_000_000 / Double(plan.rate))
    }

    /// Records the backlog at the end of each interval that has passed. It must precede the count of a completion.
    private func sampleBacklog() {
        while plan.rate > 0 {
            let elapsed = UInt64(result.backlog.count + 1) * LoadResult.intervalNanoseconds
            guard result.startedAt + elapsed <= min(loop.nowNanoseconds, endsAt) else { return }
            let due = Int((Double(elapsed) * Double(plan.rate) / 1_000_000_000).rounded(.up))
            result.backlog.append(max(0, min(due, plan.count) - Int(result.operations.count)))
        }
    }

    /// - Parameters:
    ///   - ready: the start of the request's latency.
    ///   - due: the start of its operation's latency.
    private func send(_ request: LoadRequest, readyAt ready: UInt64, dueAt due: UInt64, on connection: Int) {
        result.sent += 1
        connections[connection].send(request.http, timeoutMilliseconds: 10_000) { [unowned self] answer in
            sampleBacklog()
            let now = loop.nowNanoseconds
            switch evaluate(request, after: answer) {
            case .continues(let next):
                recordSuccess(of: request, latency: now - ready)
                return send(next, readyAt: now, dueAt: due, on: connection)
            case .completed:
                recordSuccess(of: request, latency: now - ready)
                result.operations.record(now - due)
            case .failed(let kind): result.errors[kind, default: 0] += 1
            }
            outstanding -= 1
            idle.append(connection)
            sendDue()
        }
    }

    private func evaluate(
        _ request: LoadRequest, after answer: Result<HTTPClientResponse, HTTPClientError>
    ) -> LoadProgress {
        switch answer {
        case .success(let response)
        where response.status.hundreds == 2 || response.status == .notFound && !request.isWrite:
            return workload.accept(response, to: request)
        case .success(let response):
            if request.isWrite, response.status == .gatewayTimeout { workload.markUncertain(request) }
            if response.status == .insufficientStorage {
                result.spaceError = LoadGenerator.field("error", of: response)
                stop()
            }
            return .failed("\(response.status.code) \(LoadGenerator.field("code", of: response))")
        case .failure(.refused): return .failed("connection refused")
        case .failure(let error):
            if request.isWrite, error.mayHaveBeenReceived { workload.markUncertain(request) }
            return .failed(error.mayHaveBeenReceived ? "connection lost" : "not sent")
        }
    }

    private func recordSuccess(of request: LoadRequest, latency: UInt64) {
        guard request.isWrite else { return result.reads.record(latency) }
        result.writes.record(latency)
        endGap()
        result.timeline[result.timeline.count - 1] += 1
    }

    /// Ends the time without an acknowledged write, and extends the timeline to the present.
    private func endGap() {
        let now = loop.nowNanoseconds - result.startedAt
        if now - lastWriteAt > result.longestGap.count { result.longestGap = lastWriteAt..<now }
        if now - lastWriteAt >= 1_000_000 { result.gaps?.append(lastWriteAt..<now) }
        lastWriteAt = now
        while result.timeline.count <= now / LoadResult.intervalNanoseconds { result.timeline.append(0) }
    }

    private static func field(_ name: String, of response: HTTPClientResponse) -> String {
        do {
            return try JSONParser.parse(response.body).object?[name]?.string ?? "without a \(name)"
        } catch {
            return "without JSON"
        }
    }

    private func endSecond() {
        let elapsed = (loop.nowNanoseconds - result.startedAt) / 1_000_000_000
        let errors = result.errors.values.reduce(0, +)
        let answered = Int(result.writes.count + result.reads.count)
        onProgress(
            "\(elapsed) s  \(answered - lastCount) requests/s  \(answered) completed  \(errors) error\(errors == 1 ? "" : "s")"
        )
        failedSeconds = answered == lastCount ? failedSeconds + 1 : 0
        lastCount = answered
        // A run of a given duration ends by itself, and may be measuring the outage.
        if plan.count < Int.max, failedSeconds >= LoadPlan.outageSeconds, !isOver {
            result.isAbandoned = true
            stop()
        }
    }

    private func finish() {
        result.seconds = Double(loop.nowNanoseconds - result.startedAt) / 1_000_000_000
        endGap()
        pacer.take()?.close()
        progress?.close()
        loop.stop()
    }
}

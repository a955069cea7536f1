import Bytes
import HTTP
public import Reactor
import Transport

/// Runs a workload over kept-alive connections, one operation at a time on each, distributed evenly over the nodes.
public final class LoadGenerator {
    /// One request of an operation, through all its attempts.
    private struct Call {
        let request: LoadRequest
        let connection: Int
        /// The start of the request's latency.
        let readyAt: UInt64
        /// The start of its operation's latency.
        let dueAt: UInt64
        /// The time of its first attempt.
        var sentAt: UInt64 = 0
        var retries = 0
    }

    /// The time limit of a request, and the time after which it is not retried.
    private static let timeoutMilliseconds: UInt64 = 10_000
    /// The pause after a request has failed at every node.
    private static let backoffNanoseconds: UInt64 = 20_000_000

    /// Called after each failed attempt, which may mean that the members have changed.
    public var onFailure: () -> Void = {}
    private let loop: EventLoop
    private let plan: LoadPlan
    private let workload: any Workload
    private var connections: LoadConnections
    private let onProgress: (String) -> Void
    public private(set) var result = LoadResult()

    /// A queue, so that a low rate reaches every node too.
    private var idle: ArraySlice<Int>
    /// The calls that wait for their next attempt, the earliest first.
    private var paused: [(call: Call, until: UInt64)] = []
    private var lastWriteAt: UInt64 = 0
    /// The seconds in a row in which no request has succeeded.
    private var failedSeconds: Int = 0
    private var nextSequence = 0
    private var outstanding = 0
    private var endsAt: UInt64 = 0
    private var pacer: Timer?
    private var progress: Timer?
    private var lastCount = 0

    /// - Parameter onProgress: called with one line every second.
    public init(on loop: EventLoop, plan: LoadPlan, workload: any Workload, onProgress: @escaping (String) -> Void) {
        self.loop = loop
        self.plan = plan
        self.workload = workload
        self.onProgress = onProgress
        connections = LoadConnections(count: plan.connections)
        idle = ArraySlice(0..<plan.connections)
    }

    /// Sets the nodes that receive further requests. It must precede ``start(recordingGaps:history:)``.
    public func distribute(over destinations: [LoadDestination]) { connections.distribute(over: destinations) }

    /// The load runs while the loop does, and stops the loop once all requests are answered.
    public func start(recordingGaps: Bool, history: Bool) {
        result.history = history ? LoadHistory() : nil
        result.gaps = recordingGaps ? [] : nil
        result.intervals = recordingGaps ? [] : nil
        result.startedAt = loop.nowNanoseconds
        endsAt = result.startedAt + UInt64(plan.durationSeconds) * 1_000_000_000
        let pacer = Timer(on: loop) { [unowned self] in sendDue() }
        pacer.start(afterMilliseconds: 0, repeatingMilliseconds: 1)
        self.pacer = pacer
        let progress = Timer(on: loop) { [unowned self] in endSecond() }
        progress.start(afterMilliseconds: 1_000, repeatingMilliseconds: 1_000)
        self.progress = progress
    }

    public var isRunning: Bool { pacer != nil }

    /// Begins no further operation.
    public func stop() { endsAt = min(endsAt, loop.nowNanoseconds) }

    /// The IDs of the nodes that have received requests.
    public var loaded: [String] { connections.loaded }

    private var isOver: Bool { nextSequence >= plan.count || loop.nowNanoseconds >= endsAt }

    /// Sends the requests that are due on idle connections. If there is none, the waiting time counts as latency.
    private func sendDue() {
        sampleBacklog()
        while let first = paused.first, first.until <= loop.nowNanoseconds { attempt(paused.removeFirst().call) }
        while !isOver, let connection = idle.first {
            let due = dueTime(of: nextSequence)
            guard due <= loop.nowNanoseconds else { return }
            idle.removeFirst()
            outstanding += 1
            send(Call(request: workload.begin(nextSequence), connection: connection, readyAt: due, dueAt: due))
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

    private func send(_ new: Call) {
        var call = new
        call.sentAt = loop.nowNanoseconds
        result.sent += 1
        attempt(call)
    }

    private func attempt(_ call: Call) {
        var http = call.request.http
        if let prefix = plan.idempotencyPrefix, call.request.isWrite {
            http.headers.append(HTTPHeader("Idempotency-Key", "\(prefix)\(call.request.sequence)"))
        }
        connections.client(call.connection).send(http, timeoutMilliseconds: Self.timeoutMilliseconds) {
            [unowned self] answer in
            sampleBacklog()
            let now = loop.nowNanoseconds
            switch evaluate(call.request, after: answer) {
            case .continues(let next):
                recordSuccess(of: call.request, latency: now - call.readyAt)
                return send(Call(request: next, connection: call.connection, readyAt: now, dueAt: call.dueAt))
            case .completed:
                recordSuccess(of: call.request, latency: now - call.readyAt)
                result.recordOperation(latency: now - call.dueAt, at: now)
            case .failed(let kind):
                onFailure()
                let isRetried = mayRetry(call, after: answer)
                result.recordFailure(kind, isRetried: isRetried, at: now)
                if isRetried { return retry(call) }
                let elapsed: UInt64 = now - result.startedAt
                let node: String = connections.node(of: call.connection)
                result.history?.recordFailure(kind, of: node, at: elapsed) { Self.cause(of: answer) }
            }
            outstanding -= 1
            idle.append(call.connection)
            sendDue()
        }
    }

    private func mayRetry(_ call: Call, after answer: Result<HTTPClientResponse, HTTPClientError>) -> Bool {
        guard plan.idempotencyPrefix != nil, loop.nowNanoseconds - call.sentAt < Self.timeoutMilliseconds * 1_000_000
        else { return false }
        guard case .success(let response) = answer else { return true }
        return [.serviceUnavailable, .gatewayTimeout].contains(response.status)
    }

    private func retry(_ failed: Call) {
        var call = failed
        call.retries += 1
        connections.failOver(call.connection)
        guard call.retries % connections.destinationCount == 0 else { return attempt(call) }
        paused.append((call, loop.nowNanoseconds + Self.backoffNanoseconds))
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

    private static func cause(of answer: Result<HTTPClientResponse, HTTPClientError>) -> String {
        switch answer {
        case .success(let response) where response.status.hundreds == 2: return "the response has unexpected contents"
        case .success(let response):
            // discarded: a proxy's error is not JSON
            let document: JSONValue? = try? JSONParser.parse(response.body)
            return document?.object?["error"]?.string ?? response.status.reason
        case .failure(let error): return error.description
        }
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
        connections.close()
        loop.stop()
    }
}

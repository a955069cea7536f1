import Bytes
import HTTP
public import Reactor
public import Transport

/// The measurements of a benchmark.
public struct LoadResult {
    /// Of acknowledged puts, and of answered reads.
    public var puts = LatencyHistogram()
    public var reads = LatencyHistogram()
    public var seconds = 0.0
    /// The number of failures by kind: an HTTP status with its code, or a connection error.
    public var errors: [String: Int] = [:]
    public var leaderChanges = 0
    public var sent = 0
    /// The longest time without an acknowledged put, in nanoseconds since the start.
    public var longestGap: Range<UInt64> = 0..<0
    /// All such times of at least 1 ms; `nil` unless they were requested.
    public var gaps: [Range<UInt64>]?
    /// In nanoseconds of `CLOCK_MONOTONIC`, which other processes on this machine can compare with their own times.
    public var startedAt: UInt64 = 0
    /// The number of acknowledged puts in each 100 ms.
    public var timeline: [Int] = []
    /// The server's message if it has rejected a put for lack of space, which ends the run.
    public var spaceError: String?
    /// True if the run has ended early because no request has succeeded for ``LoadPlan/outageSeconds``.
    public var isAbandoned: Bool = false
}

/// Sends puts and reads over kept-alive connections, one at a time on each, distributed evenly over the nodes.
public final class LoadGenerator {
    private let loop: EventLoop
    private let plan: LoadPlan
    private let connections: [HTTPClient]
    private let onProgress: (String) -> Void
    public private(set) var ledger: Ledger
    public private(set) var result = LoadResult()

    /// The numbers of the keys that a put has written, or may have written.
    public private(set) var writtenKeys: Set<Int> = []

    private let keyNumbers: [Int]
    /// A queue, so that a low rate reaches every node too.
    private var idle: ArraySlice<Int>
    private var lastPutAt: UInt64 = 0
    /// The seconds in a row in which no request has succeeded.
    private var failedSeconds: Int = 0
    private var nextSequence = 0
    private var putCount = 0
    private var outstanding = 0
    private var endsAt: UInt64 = 0
    private var pacer: Timer?
    private var progress: Timer?
    private var lastCount = 0

    /// - Parameters:
    ///   - connections: each must allow one request at a time. They are closed after the run.
    ///   - foreignKeys: the numbers of keys that hold other data, and are skipped.
    ///   - onProgress: called with one line every second.
    public init(
        on loop: EventLoop, connections: [HTTPClient], plan: LoadPlan, foreignKeys: Set<Int>,
        onProgress: @escaping (String) -> Void
    ) {
        self.loop = loop
        self.plan = plan
        self.connections = connections
        self.onProgress = onProgress
        keyNumbers = Array((0...).lazy.filter { !foreignKeys.contains($0) }.prefix(plan.keys))
        ledger = Ledger(keys: plan.keys + foreignKeys.count)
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

    /// Sends no further request.
    public func stop() { endsAt = 0 }

    private var isOver: Bool { nextSequence >= plan.count || loop.nowNanoseconds >= endsAt }

    /// Sends the requests that are due on idle connections. If there is none, the waiting time counts as latency.
    private func sendDue() {
        while !isOver, let connection = idle.first {
            let due = dueTime(of: nextSequence)
            guard due <= loop.nowNanoseconds else { return }
            idle.removeFirst()
            send(nextSequence, dueAt: due, on: connection)
            nextSequence += 1
        }
        if isOver, outstanding == 0 { finish() }
    }

    private func dueTime(of sequence: Int) -> UInt64 {
        guard plan.rate > 0 else { return loop.nowNanoseconds }
        return result.startedAt + UInt64(Double(sequence) * 1_000_000_000 / Double(plan.rate))
    }

    private func send(_ sequence: Int, dueAt due: UInt64, on connection: Int) {
        outstanding += 1
        result.sent += 1
        let isRead = plan.isRead(sequence) && putCount > 0
        // Reads jump among the keys that were put: 7919 is prime.
        let key = keyNumbers[isRead ? sequence * 7919 % min(putCount, plan.keys) : putCount % plan.keys]
        if !isRead { putCount += 1 }
        let path = "/v1/kv/" + LoadPlan.key(key)
        let request =
            isRead ? HTTPClientRequest(.get, path) : HTTPClientRequest(.put, path, body: plan.value(sequence))
        connections[connection].send(request, timeoutMilliseconds: 10_000) { [unowned self] answer in
            outstanding -= 1
            idle.append(connection)
            let put = isRead ? nil : (key: key, sequence: sequence)
            record(answer, put, dueAt: due)
            sendDue()
        }
    }

    /// - Parameter put: nil for the answer to a read.
    private func record(
        _ answer: Result<HTTPClientResponse, HTTPClientError>, _ put: (key: Int, sequence: Int)?, dueAt due: UInt64
    ) {
        let latency = loop.nowNanoseconds - due
        switch answer {
        // A key may be read before its first put is done.
        case .success(let response) where put == nil && (response.status == .ok || response.status == .notFound):
            result.reads.record(latency)
        case .success(let response) where response.status.hundreds == 2:
            guard let revision = response.revision else { return fail("200 without an ETag") }
            result.puts.record(latency)
            if let put { acknowledge(put, at: revision) }
        case .success(let response):
            fail("\(response.status.code) \(LoadGenerator.field("code", of: response))")
            if let put, response.status == .gatewayTimeout { writtenKeys.insert(put.key) }
            guard response.status == .insufficientStorage else { return }
            result.spaceError = LoadGenerator.field("error", of: response)
            stop()
        case .failure(.refused): fail("connection refused")
        case .failure(let error):
            fail(error.mayHaveBeenReceived ? "connection lost" : "not sent")
            if let put, error.mayHaveBeenReceived { writtenKeys.insert(put.key) }
        }
    }

    private func acknowledge(_ put: (key: Int, sequence: Int), at revision: UInt64) {
        if ledger.promises[put.key] == nil { writtenKeys.insert(put.key) }
        ledger.acknowledge(key: put.key, sequence: put.sequence, revision: revision)
        endGap()
        result.timeline[result.timeline.count - 1] += 1
    }

    /// Ends the time without an acknowledged put, and extends the timeline to the present.
    private func endGap() {
        let now = loop.nowNanoseconds - result.startedAt
        if now - lastPutAt > result.longestGap.count { result.longestGap = lastPutAt..<now }
        if now - lastPutAt >= 1_000_000 { result.gaps?.append(lastPutAt..<now) }
        lastPutAt = now
        while result.timeline.count <= now / 100_000_000 { result.timeline.append(0) }
    }

    private func fail(_ kind: String) { result.errors[kind, default: 0] += 1 }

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
        let answered = Int(result.puts.count + result.reads.count)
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

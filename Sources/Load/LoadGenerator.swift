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
}

/// Sends puts and reads over kept-alive connections, one at a time on each, distributed evenly over the nodes.
public final class LoadGenerator {
    private let loop: EventLoop
    private let plan: LoadPlan
    private let connections: [HTTPClient]
    private let onProgress: (String) -> Void
    public private(set) var ledger: Ledger
    public private(set) var result = LoadResult()

    private var idle: [Int]
    private var nextSequence = 0
    private var putCount = 0
    private var outstanding = 0
    private var startedAt: UInt64 = 0
    private var endsAt: UInt64 = 0
    private var pacer: Timer?
    private var progress: Timer?
    private var lastCount = 0

    /// - Parameters:
    ///   - connections: each must allow one request at a time. They are closed after the run.
    ///   - onProgress: called with one line every second.
    public init(on loop: EventLoop, connections: [HTTPClient], plan: LoadPlan, onProgress: @escaping (String) -> Void) {
        self.loop = loop
        self.plan = plan
        self.connections = connections
        self.onProgress = onProgress
        ledger = Ledger(keys: plan.keys)
        idle = Array(connections.indices.reversed())
    }

    /// Runs the load until all requests are answered.
    public func run() {
        startedAt = loop.nowNanoseconds
        endsAt = startedAt + UInt64(plan.durationSeconds) * 1_000_000_000
        let pacer = Timer(on: loop) { [unowned self] in sendDue() }
        pacer.start(afterMilliseconds: 0, repeatingMilliseconds: 1)
        self.pacer = pacer
        let progress = Timer(on: loop) { [unowned self] in showProgress() }
        progress.start(afterMilliseconds: 1_000, repeatingMilliseconds: 1_000)
        self.progress = progress
        loop.run()
        for connection in connections { connection.close() }
    }

    private var isOver: Bool { nextSequence >= plan.count || loop.nowNanoseconds >= endsAt }

    /// Sends the requests that are due on idle connections. If there is none, the waiting time counts as latency.
    private func sendDue() {
        while !isOver, let connection = idle.last {
            let due = dueTime(of: nextSequence)
            guard due <= loop.nowNanoseconds else { return }
            idle.removeLast()
            send(nextSequence, dueAt: due, on: connection)
            nextSequence += 1
        }
        if isOver, outstanding == 0 { finish() }
    }

    private func dueTime(of sequence: Int) -> UInt64 {
        guard plan.rate > 0 else { return loop.nowNanoseconds }
        return startedAt + UInt64(Double(sequence) * 1_000_000_000 / Double(plan.rate))
    }

    private func send(_ sequence: Int, dueAt due: UInt64, on connection: Int) {
        outstanding += 1
        result.sent += 1
        let isRead = plan.isRead(sequence) && putCount > 0
        // Reads jump among the keys that were put: 7919 is prime.
        let key = isRead ? sequence * 7919 % min(putCount, plan.keys) : putCount % plan.keys
        if !isRead { putCount += 1 }
        let path = "/v1/kv/" + plan.key(key)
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
            if let put { ledger.acknowledge(key: put.key, sequence: put.sequence, revision: revision) }
        case .success(let response): fail("\(response.status.code) \(LoadGenerator.code(response))")
        case .failure(.refused): fail("connection refused")
        case .failure(let error): fail(error.mayHaveBeenReceived ? "connection lost" : "not sent")
        }
    }

    private func fail(_ kind: String) { result.errors[kind, default: 0] += 1 }

    private static func code(_ response: HTTPClientResponse) -> String {
        do {
            return try JSONParser.parse(response.body).object?["code"]?.string ?? "without a code"
        } catch {
            return "without JSON"
        }
    }

    private func showProgress() {
        let elapsed = (loop.nowNanoseconds - startedAt) / 1_000_000_000
        let errors = result.errors.values.reduce(0, +)
        let answered = Int(result.puts.count + result.reads.count)
        onProgress(
            "\(elapsed) s  \(answered - lastCount) requests/s  \(answered) completed  \(errors) error\(errors == 1 ? "" : "s")"
        )
        lastCount = answered
    }

    private func finish() {
        result.seconds = Double(loop.nowNanoseconds - startedAt) / 1_000_000_000
        pacer?.close()
        progress?.close()
        loop.stop()
    }
}

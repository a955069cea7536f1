import Bytes
import HTTP
import ReplicaTypes
import StateMachine

/// Serves all readers of `/v1/sessions/NAME/stream` on a node, and ends them if it is cut off
/// (docs/internals/session-logs.md#streams).
public final class LogStreams {
    public struct Limits: Sendable {
        /// The bytes that one step of a reader encodes.
        public var stepBytes: Int = 32 << 10
        public var pageBytes: Int = 1 << 20
        /// The longest time between two events, without the delay of a tick.
        public var idleMilliseconds: UInt64 = 9_500

        public init() {}
    }

    public final class Stream {
        fileprivate enum Stage { case awaitingBarrier, idle, queued, loading, closed }

        fileprivate var reader: LogReader
        /// `nil` once it is closed.
        fileprivate var channel: (any StreamChannel)?
        fileprivate var registration: OpenCalls.Call?
        fileprivate var stage: Stage = .awaitingBarrier

        fileprivate init(_ reader: LogReader, _ channel: any StreamChannel) {
            self.reader = reader
            self.channel = channel
        }
    }

    /// The readers of one log.
    private final class Readers {
        var streams: IdentitySet<Stream> = IdentitySet()
        /// The applied index at which they were last woken.
        var wokenAt: UInt64?
    }

    /// The name of a log as a key. An array would be hashed a byte at a time.
    private struct LogName: Hashable {
        let bytes: [UInt8]

        init(_ bytes: [UInt8]) { self.bytes = bytes }

        static func == (left: LogName, right: LogName) -> Bool { KeyOrder.areEqual(left.bytes, right.bytes) }

        func hash(into hasher: inout Hasher) {
            // Safe: the pointer does not leave the closure.
            unsafe bytes.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        }
    }

    /// At each tick, readers check their deadlines, their writer's lease, and whether their log has expired.
    private static let tickMilliseconds: UInt64 = 500
    private static let barrierMilliseconds: UInt64 = 1000
    /// The time without a successful read barrier after which streams end.
    private static let staleMilliseconds: UInt64 = 3000
    /// The most bytes that one slice of a turn writes. A step counts as at least 1 KiB.
    private static let sliceBytes: Int = 256 << 10

    private let replica: any ReplicaClient
    private let openCalls: OpenCalls
    private let environment: any StreamEnvironment
    private let limits: Limits
    private var streams: IdentitySet<Stream> = IdentitySet()
    /// Looked up, never iterated.
    private var byName: [LogName: Readers] = [:]
    /// New readers and those whose log has changed. They do not wait for the backlog.
    private var woken: Deque<Stream> = Deque()
    private var backlog: Deque<Stream> = Deque()
    private var isScheduled: Bool = false
    private var lastApplied: UInt64 = 0
    private var barrierSentAt: UInt64 = 0
    /// The state has all writes that were acknowledged before this time.
    private var confirmedAt: UInt64 = 0

    public init(
        replica: any ReplicaClient, openCalls: OpenCalls, environment: any StreamEnvironment, limits: Limits = Limits()
    ) {
        self.replica = replica
        self.openCalls = openCalls
        self.environment = environment
        self.limits = limits
    }

    public var count: Int { streams.count }

    private var now: UInt64 { environment.nowNanoseconds / 1_000_000 }

    /// Starts a reader. The channel's owner calls ``resume(_:)`` and ``close(_:)``.
    public func open(_ request: StreamRequest, on channel: any StreamChannel) throws(APIError) -> Stream {
        let stream = Stream(LogReader(request, limits: limits), channel)
        let isFinite = request.mode == .page && request.wait == 0
        do {
            stream.registration = try openCalls.open(isFinite ? .transfer : .stream, by: request.caller) { [self] in
                perform(stream.reader.fail(APIError(OpenCalls.Rejection.ended($0))), stream)
            }
        } catch {
            throw APIError(error)
        }
        if streams.isEmpty {
            lastApplied = replica.lastApplied
            environment.startTimer(everyMilliseconds: Self.tickMilliseconds) { [weak self] in self?.tick() }
        }
        streams.insert(stream)
        let readers = byName[LogName(request.name)] ?? Readers()
        readers.streams.insert(stream)
        byName[LogName(request.name)] = readers
        confirm { [self] failure in
            guard stream.stage == .awaitingBarrier else { return }
            if let failure { return perform(stream.reader.fail(APIError(failure)), stream) }
            stream.stage = .idle
            Self.add(stream, to: &woken)
            schedule()
        }
        return stream
    }

    /// Continues a stream whose channel has become writable.
    public func resume(_ stream: Stream) {
        Self.add(stream, to: &backlog)
        schedule()
    }

    /// Forgets a stream whose channel has closed.
    public func close(_ stream: Stream) {
        guard streams.remove(stream) else { return }
        stream.stage = .closed
        stream.channel = nil
        stream.reader.releaseBlocks()
        openCalls.close(stream.registration.take())
        let name = LogName(stream.reader.request.name)
        if let readers = byName[name], readers.streams.remove(stream), readers.streams.isEmpty { byName[name] = nil }
        if streams.isEmpty { environment.stopTimer() }
    }

    /// Must be called after each turn of the replica.
    public func applied() {
        guard !streams.isEmpty, replica.lastApplied != lastApplied else { return }
        replica.sharedState.read { wakeReaders($0) }
    }

    private func wakeReaders(_ state: StateMachine) {
        let changed = state.sessionLogs(changedAfter: lastApplied)
        lastApplied = state.lastApplied
        if changed == nil { for stream in streams.elements { Self.add(stream, to: &woken) } }
        for name in changed ?? [] {
            guard let readers = byName[LogName(name)], readers.wokenAt != lastApplied else { continue }
            readers.wokenAt = lastApplied
            for stream in readers.streams.elements { Self.add(stream, to: &woken) }
        }
        // In this turn, so that a token reaches its readers together with its writer's response.
        if !isScheduled, !woken.isEmpty { serve(state) }
    }

    // MARK: Freshness

    private func confirm(then completion: @escaping (RequestFailure?) -> Void) {
        barrierSentAt = now
        replica.readBarrier { [self, sentAt = now] result in
            if case .failure(let failure) = result { return completion(failure) }
            confirmedAt = max(confirmedAt, sentAt)
            completion(nil)
        }
    }

    private func tick() {
        if now - barrierSentAt >= Self.barrierMilliseconds { confirm { _ in } }
        for stream in streams.elements {
            if stream.channel?.isWritable == false { stream.reader.releaseBlocks() }
            resume(stream)
        }
    }

    // MARK: Turns

    private static func add(_ stream: Stream, to queue: inout Deque<Stream>) {
        guard stream.stage == .idle else { return }
        stream.stage = .queued
        queue.append(stream)
    }

    private func schedule() {
        guard !isScheduled, !woken.isEmpty || !backlog.isEmpty else { return }
        isScheduled = true
        environment.deferLong { [self] in
            isScheduled = false
            replica.sharedState.read { serve($0) }
        }
    }

    private func serve(_ state: StateMachine) {
        environment.begin("streams of session logs")
        var byteCount = 0
        repeat {
            if let stream = woken.popFirst() { byteCount += serve(stream, state) }
            if let stream = backlog.popFirst() { byteCount += serve(stream, state) }
        } while !(woken.isEmpty && backlog.isEmpty) && byteCount < Self.sliceBytes && !environment.shouldYield
        schedule()
    }

    /// - Returns: the cost of the step in bytes.
    private func serve(_ stream: Stream, _ state: StateMachine) -> Int {
        guard let channel = stream.channel else { return 0 }
        stream.stage = .idle
        guard channel.isWritable else { return 0 }
        let now = now
        let isStale = now - confirmedAt >= Self.staleMilliseconds && stream.reader.needsFreshState
        let step =
            isStale
            ? stream.reader.fail(.unavailable("this node cannot reach a leader; use another node"))
            : stream.reader.next(state, now: now, hasClientLeft: channel.hasClientLeft)
        perform(step, stream)
        return switch step {
        case .wait, .load: 1 << 10
        case .respond(let response): max(1 << 10, response.bodyByteCount)
        case .begin(_, let text, _), .write(let text, _): max(1 << 10, text.count)
        }
    }

    private func perform(_ step: LogReader.Step, _ stream: Stream) {
        guard let channel = stream.channel else { return }
        switch step {
        case .wait: break
        case .load(let blocks):
            stream.stage = .loading
            replica.load(blocks) { [self] result in
                guard stream.stage == .loading else { return }
                do throws(RequestFailure) { stream.reader.loaded = try result.get() } catch {
                    return perform(stream.reader.fail(APIError(error)), stream)
                }
                stream.stage = .idle
                resume(stream)
            }
        case .respond(let response):
            close(stream)
            channel.respond(response)
        case .begin(let head, let text, let rest):
            channel.begin(head)
            perform(.write(text, then: rest), stream)
        case .write(let text, let rest):
            channel.write(text)
            switch rest {
            case .more: Self.add(stream, to: &backlog)
            case .wait: break
            case .end(let ending):
                close(stream)
                channel.end(ending)
            }
        }
    }
}

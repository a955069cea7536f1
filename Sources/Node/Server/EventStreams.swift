import API
import Bytes
import Reactor
import StateMachine
import Transport

/// All streams of server-sent events of a node. It writes new events when a client can accept them. The events come
/// from each stream's ``EventSource``.
///
/// Only streams that a change concerns are asked for events, each in its turn, and a slice of them at a time: however many there are, other
/// clients and heartbeats do not wait for them.
final class EventStreams {
    /// A stream and its connection.
    final class Stream {
        fileprivate enum Standing: Equatable {
            /// It has sent all that concerns it.
            case level
            /// It waits for its turn.
            case due
            /// It waits for its client, or has not begun.
            case blocked
        }

        let source: any EventSource
        fileprivate var registration: OpenCalls.Call?
        fileprivate(set) var response: ResponseStream?
        fileprivate var index = 0
        fileprivate let begunAt: UInt64
        fileprivate var lastSent: UInt64
        fileprivate var standing = Standing.blocked
        /// That under which the router knows it.
        fileprivate var interest: Interest
        /// Nothing up to there concerns it, but the change of a list that comes after the second position.
        fileprivate var passed: (to: EventPosition, listChange: EventPosition?)?
        /// True if it tells its position next time, whether there are events or not.
        fileprivate var owesWord = false
        /// True if its source holds an event back.
        fileprivate var isHoldingBack = false
        /// True while large events wait for room or for a worker, or archived ones for the disk.
        fileprivate var isEncoding: Bool = false

        fileprivate init(_ source: any EventSource, now: UInt64) {
            self.source = source
            interest = source.interest
            begunAt = now
            lastSent = now
        }

        var isOpen: Bool { response != nil }
        /// True if more should be written.
        var isWritable: Bool { response?.isWritable ?? false }
        /// The number of bytes waiting for the client.
        var pendingBytes: Int { response?.pendingBytes ?? 0 }
    }

    /// The work that is done at once: steps of sources, of which each looks at a bounded number of changes, and pieces of text.
    static let sliceWork = 8
    private static let textPiece = 8 << 10
    /// The time between two changes of the lists that all their followers are told, in nanoseconds.
    private static let listPause: UInt64 = 1_000_000_000

    private let loop: EventLoop
    private let replica: any ReplicaAccess
    private let openCalls: OpenCalls
    private let idleMilliseconds: UInt64
    private var streams: [Stream] = []
    private var router = ChangeRouter<Stream>()
    /// Those that wait for their turn.
    private var due = Deque<Stream>()
    private var isPlanned = false
    private var nextListTime: UInt64 = 0
    /// The number of times that a source was asked for events.
    private(set) var steps = 0
    /// One timer for all streams; nil without streams.
    private var timer: Timer?
    private var lastApplied: UInt64 = 0

    /// - Parameter idleMilliseconds: the time without an event after which `EventSource.idleWord` is sent.
    init(on loop: EventLoop, replica: any ReplicaAccess, openCalls: OpenCalls, idleMilliseconds: UInt64) {
        self.loop = loop
        self.replica = replica
        self.openCalls = openCalls
        self.idleMilliseconds = idleMilliseconds
    }

    var count: Int { streams.count }
    var watchCount: Int { streams.count { $0.source is Watch } }

    /// - Throws: 503 if there are too many streams, or this node's state is known to be corrupt.
    func checkRoom() throws(APIError) {
        do { try openCalls.checkAdmission(of: .stream) } catch { throw APIError(error) }
    }

    /// Responds with a stream, which sends its events from then on.
    /// - Parameter tellsPlace: true to send the start position soon, so that the client can resume without a gap.
    @discardableResult
    func open(
        _ source: any EventSource, for caller: Caller, tellsPlace: Bool = false, _ handle: ResponseHandle
    ) -> Stream {
        let stream = Stream(source, now: loop.nowNanoseconds)
        if streams.isEmpty { router.restart(at: replica.stateMachine) }
        stream.index = streams.count
        streams.append(stream)
        router.add(stream, stream.interest)
        stream.response = handle.stream(ServerSentEvents.head, isLive: true) { [weak self] event in
            self?.take(event, stream)
        }
        startTicking()
        do {
            stream.registration = try openCalls.open(.stream, by: caller) { [weak self] in
                self?.end(stream, because: $0)
            }
        } catch {
            // Later, since the owner has yet to store the stream. Clients resume after an orderly end.
            let reason = if case .ended(let reason) = error { reason } else { OpenCalls.EndReason.nodeStopping }
            loop.defer { [weak self] in self?.end(stream, because: reason) }
            return stream
        }
        stream.owesWord = tellsPlace
        wake(stream)
        return stream
    }

    /// Writes text that does not come from the stream's source.
    func write(_ text: [UInt8], to stream: Stream) {
        stream.response?.write(text)
        stream.lastSent = loop.nowNanoseconds
    }

    /// Must be called when entries may have been applied.
    func applied() {
        guard !streams.isEmpty, replica.lastApplied != lastApplied else { return }
        lastApplied = replica.lastApplied
        // At once if nobody waits: what is written now leaves in this turn.
        if !isPlanned { serve() }
    }

    private func end(_ stream: Stream, because reason: OpenCalls.EndReason) {
        switch reason {
        case .tokenRevoked: end(stream, .isForbidden)
        case .stateCorrupt, .nodeWithdrawn: end(stream, .unavailable(reason: reason.message))
        case .nodeStopping: if stream.source.nodeStops() { end(stream, .nodeStops) }
        }
    }

    func end(_ stream: Stream, _ reason: EventStreamEnd) { end(stream, lastWord: stream.source.lastWord(reason)) }

    // MARK: Turns

    /// Asks the stream's source for events, when it is its turn.
    func wake(_ stream: Stream) { wake(stream, routed: router.position, listChange: router.untoldListChange) }

    /// - Parameters:
    ///   - routed: up to there, a stream that is level was told of all that concerns it.
    ///   - listChange: the change of a list before that of which it was not.
    private func wake(_ stream: Stream, routed: EventPosition, listChange: EventPosition?) {
        guard stream.isOpen, stream.standing != .due else { return }
        if stream.standing == .level { stream.passed = (routed, listChange) }
        stream.standing = .due
        due.append(stream)
        plan()
    }

    private func plan() {
        guard !isPlanned else { return }
        isPlanned = true
        loop.deferLong { [weak self] in
            self?.isPlanned = false
            self?.serve()
        }
    }

    /// Does a slice of the work, and plans the next one if some is left.
    private func serve() {
        loop.begin("streams of server-sent events")
        replica.sharedState.read { state in
            route(state)
            var work = 0
            while work < EventStreams.sliceWork, !due.isEmpty, work == 0 || !loop.shouldYield {
                work += serve(due.removeFirst(), state)
            }
            if !due.isEmpty || router.isBehind(state) { plan() }
        }
    }

    /// Finds the streams that the next changes concern.
    private func route(_ state: StateMachine) {
        guard router.isBehind(state) else { return }
        let (position, listChange) = (router.position, router.untoldListChange)
        var found: [Stream] = []
        let isWhole = router.step(state) { found.append($0) }
        for stream in isWhole ? found : streams { wake(stream, routed: position, listChange: listChange) }
        tellListChange()
    }

    /// Wakes the followers of the lists, but not too often.
    private func tellListChange() {
        let now = loop.nowNanoseconds
        guard now >= nextListTime, let (followers, change) = router.takeListChange() else { return }
        nextListTime = now + EventStreams.listPause
        for stream in followers where stream.standing == .level {
            wake(stream, routed: router.position, listChange: change)
        }
    }

    /// - Returns: the work that it was.
    private func serve(_ stream: Stream, _ state: StateMachine) -> Int {
        guard let response = stream.response else { return 0 }
        guard response.isWritable, !stream.isEncoding else {
            stream.standing = .blocked
            return 0
        }
        steps += 1
        if let (position, listChange) = stream.passed.take() {
            stream.source.pass(to: position, listChange: listChange)
        }
        switch stream.source.next(state, now: loop.nowNanoseconds / 1_000_000) {
        case .events(let text, let rest):
            if !text.isEmpty { write(text, to: stream) }
            follow(stream)
            stream.standing = rest == .more ? .blocked : .level
            if rest == .more {
                wake(stream)
            } else if !response.isWritable {
                stream.standing = .blocked
            } else if stream.owesWord {
                stream.owesWord = false
                write(stream.source.idleWord(state), to: stream)
            }
            stream.isHoldingBack = rest == .later
            return 1 + text.count / EventStreams.textPiece
        case .largeEvents(let byteCount, let encode):
            stream.standing = .blocked
            stream.isEncoding = true
            response.write(byteCount: byteCount, encode) { [weak self] in
                stream.isEncoding = false
                stream.lastSent = self?.loop.nowNanoseconds ?? 0
                self?.wake(stream)
            }
            return 1
        case .archived(let blocks, let supply):
            stream.standing = .blocked
            stream.isEncoding = true
            replica.load(blocks) { [weak self] result in
                supply(result)
                stream.isEncoding = false
                self?.wake(stream)
            }
            return 1
        case .end(let lastWord):
            end(stream, lastWord: lastWord)
            return 1
        }
    }

    /// Tells the router what the stream wants, if that has changed.
    private func follow(_ stream: Stream) {
        let interest = stream.source.interest
        guard interest != stream.interest else { return }
        router.remove(stream, stream.interest)
        router.add(stream, interest)
        stream.interest = interest
    }

    // MARK: One stream

    private func take(_ event: ResponseStream.Event, _ stream: Stream) {
        switch event {
        case .writable: wake(stream)
        case .stalled: end(stream, .clientIsTooSlow)
        case .clientEnded:
            stream.response?.write(ServerSentEvents.comment)
            // So that a comment is sent soon, which fails if the client has gone.
            stream.lastSent = 0
        // `OpenCalls` ends the stream.
        case .serverStops: break
        case .closed: remove(stream)
        }
    }

    private func end(_ stream: Stream, lastWord: [UInt8]) {
        stream.response?.write(lastWord)
        stream.response?.end()
        remove(stream)
    }

    /// Removes a stream in constant time, by moving the last one to its index.
    private func remove(_ stream: Stream) {
        guard stream.index < streams.count, streams[stream.index] === stream else { return }
        stream.response = nil
        openCalls.close(stream.registration.take())
        router.remove(stream, stream.interest)
        let last = streams.removeLast()
        if last !== stream {
            last.index = stream.index
            streams[stream.index] = last
        }
        stream.source.ended()
        guard streams.isEmpty else { return }
        timer?.close()
        timer = nil
    }

    // MARK: Time

    private func startTicking() {
        guard timer == nil else { return }
        let timer = Timer(on: loop) { [weak self] in self?.tick() }
        self.timer = timer
        // Streams are at most a tenth of the time late.
        let tick = max(1, idleMilliseconds / 10)
        timer.start(afterMilliseconds: tick, repeatingMilliseconds: tick)
    }

    private func tick() {
        let now = loop.nowNanoseconds
        tellListChange()
        for stream in streams {
            if stream.source.isOver(afterMilliseconds: (now - stream.begunAt) / 1_000_000) {
                end(stream, .isOver)
            } else if now - stream.lastSent >= idleMilliseconds * 1_000_000 {
                stream.owesWord = true
                wake(stream)
            } else if stream.isHoldingBack {
                wake(stream)
            }
        }
    }
}

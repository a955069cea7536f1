public import API
import Bytes
public import Etcd
import HTTP

/// One call of etcd's API, from its head to its status. Its requests are handled one after the other.
public final class EtcdCall {
    /// The most requests of a stream that wait for their turn, or for their client to read.
    public static let maximumWaiting: Int = 100_000
    /// The size from which on a request is taken only from a caller with rights, in bytes.
    private static let largeBytes = 64 << 10

    let method: EtcdMethod
    let credentials: TokenVerifier.Credentials
    /// The metadata `hasleader`: the call fails, and a stream ends, rather than wait for a leader.
    let requiresLeader: Bool
    /// In monotonic nanoseconds.
    let begunAt: UInt64
    /// The time that its client gives it; `nil` for any.
    let timeoutMilliseconds: UInt64?
    let encoding: Encoding
    let server: EtcdServer
    /// Known from its first request on.
    var caller = Caller.nobody { didSet { registration?.caller = caller } }
    let origin: ClientOrigin?
    /// The watches of a call that has any.
    var watches: WatchStream?
    /// The renewals of a stream of keep-alives.
    var renewals: LeaseRenewals?
    /// Room for its next large response; see `EtcdCall+Responses.swift`.
    var permit: ResponseBudget.Permit?
    /// True while a response waits for room or is being encoded. Nothing may overtake it.
    var isBlocked: Bool = false
    /// The beginning of the next request of gRPC; see `EtcdCall+GRPC.swift`.
    var incompleteFrame: [UInt8] = []
    /// Called when more should be sent.
    var onWritable: (() -> Void)?
    /// Called once when the call is over, in whatever way.
    var onEnd: (() -> Void)?
    /// Set while the call is among the node's open calls.
    var registration: OpenCalls.Call?
    let isMultiplexed: Bool
    private(set) lazy var isAuthenticated: Bool = server.knows(credentials)
    private var budget: RequestBudget { isAuthenticated ? server.authenticatedBudget : server.unauthenticatedBudget }
    /// The last progress of a request that is due and not whole, in monotonic nanoseconds.
    private(set) var awaitsBytesSince: UInt64?
    /// The size of what has come of that request.
    private var partBytes = 0
    /// The size of the request that is being handled, and how much of that the budget counts.
    private var (handledBytes, heldBytes): (Int, Int) = (0, 0)
    /// `nil` once the call is over.
    private(set) var channel: (any EtcdChannel)?
    /// True once `channel` is `nil`. Testing that would copy the channel.
    private var isClosed: Bool = false
    private var waiting: Deque<ArraySlice<UInt8>> = Deque()
    private var isHandling = false
    private var isInLoop = false
    private var hasAllRequests = false

    public init(
        _ method: EtcdMethod, on channel: some EtcdChannel, of server: EtcdServer,
        _ credentials: TokenVerifier.Credentials,
        requiresLeader: Bool, timeoutMilliseconds: UInt64? = nil
    ) {
        (self.method, self.channel, self.server, self.credentials) = (method, channel, server, credentials)
        (self.requiresLeader, self.timeoutMilliseconds) = (requiresLeader, timeoutMilliseconds)
        (encoding, begunAt) = (channel.encoding, server.environment.nowNanoseconds)
        isMultiplexed = channel.isMultiplexed
        origin = channel.origin
        if method.shape != .bidirectional { awaitsBytesSince = begunAt }
    }

    /// True if it fails at once without a leader. A bidirectional call outlasts an election: the watches of a dead leader come back
    /// during one, and kube-apiserver drops its cache if they are refused.
    var isImpatient: Bool { requiresLeader && method.shape != .bidirectional }
    public var isOpen: Bool { !isClosed && registration?.pendingEnd == nil }
    var hasClientLeft: Bool { channel?.hasClientLeft ?? true }
    var isWritable: Bool { isOpen && !isBlocked && (permit != nil || channel?.isWritable == true) }

    // MARK: From the channel

    /// Counts the beginning of a request, which the channel keeps.
    /// - Parameter byteCount: all that has come of it.
    func receivePart(byteCount: Int) throws(EtcdError) {
        guard isOpen else { return }
        let becomesLarge = partBytes < EtcdCall.largeBytes && byteCount >= EtcdCall.largeBytes
        budget.bytes += byteCount - partBytes
        (partBytes, awaitsBytesSince) = (byteCount, server.environment.nowNanoseconds)
        guard budget.hasCapacity else { throw .tooManyRequests }
        if becomesLarge { try server.admitLargeRequest(of: self) }
    }

    private func releasePart() {
        if partBytes > 0 { budget.bytes -= partBytes }
        (partBytes, awaitsBytesSince) = (0, nil)
    }

    public func receive(_ message: ArraySlice<UInt8>) {
        guard isOpen else { return }
        releasePart()
        guard method.shape == .bidirectional else {
            if method.shape == .unary { server.untrack(self) }
            return isHandling ? finish(EtcdError(.internal, "this call accepts only one request")) : handle(message)
        }
        // One that need not wait needs no room: leases are renewed while others fill the budget.
        let mustWait = isHandling || !isWritable || !waiting.isEmpty
        guard !mustWait || waiting.count < EtcdCall.maximumWaiting && budget.hasCapacity else {
            return finish(.tooManyRequests)
        }
        // A slice would keep all that has come with it.
        waiting.append(Array(message)[...])
        budget.bytes += message.count + 64
        proceed()
    }

    /// The client sends no more. Watches go on nevertheless.
    public func receiveEnd() {
        hasAllRequests = true
        guard awaitsBytesSince == nil else {
            return finish(EtcdError(.internal, "the call ended before its request was complete"))
        }
        if method.shape == .bidirectional { proceed() }
    }

    public func becameWritable() {
        onWritable?()
        if method.shape == .bidirectional { proceed() }
    }

    /// Ends the call without a word: its client is gone, or has cancelled it.
    public func close() { close(as: .served) }

    private func close(as result: RequestTally.Result) {
        guard !isClosed else { return }
        isClosed = true
        server.count(self, result)
        channel = nil
        for message in exchange(&waiting, with: []) { budget.bytes -= message.count + 64 }
        releasePart()
        releaseRequest()
        incompleteFrame = []
        onWritable = nil
        permit = nil
        renewals = nil
        server.untrack(self)
        onEnd.take()?()
    }

    // MARK: From the handler

    /// Counts the request, which has to wait. Up to a KiB it counts as part of the call.
    func holdRequest() throws(EtcdError) {
        guard heldBytes == 0, handledBytes > 1 << 10 else { return }
        guard budget.hasCapacity else { throw .tooManyRequests }
        heldBytes = handledBytes
        budget.bytes += heldBytes
    }

    private func releaseRequest() {
        if heldBytes > 0 { budget.bytes -= heldBytes }
        heldBytes = 0
    }

    /// Goes on with the next request of a bidirectional call.
    func handled() {
        releaseRequest()
        isHandling = false
        proceed()
    }

    private func proceed() {
        guard !isInLoop else { return }
        isInLoop = true
        defer { isInLoop = false }
        while !isHandling, isWritable, let message = waiting.popFirst() {
            budget.bytes -= message.count + 64
            handle(message)
            guard !waiting.isEmpty, !isHandling, server.environment.shouldYield else { continue }
            isHandling = true
            server.environment.deferLong(handled)
        }
        if hasAllRequests, waiting.isEmpty, !isHandling, watches == nil, renewals?.isIdle ?? true { finish() }
    }

    private func handle(_ message: ArraySlice<UInt8>) {
        (isHandling, handledBytes) = (true, message.count)
        server.environment.begin(method.name)
        attempt { () throws(EtcdError) in try method.handle(message, self) }
    }

    /// Runs a step of the call, unless it is over; a failure ends it.
    @inline(never)
    public func attempt(_ step: () throws(EtcdError) -> Void) {
        guard isOpen else { return }
        do { try step() } catch { finish(error) }
    }

    public func finish(_ error: EtcdError? = nil) {
        guard let channel else { return }
        // A response may have been withheld since, so the call must not look successful.
        let error: EtcdError? = registration?.pendingEnd.map(EtcdError.init) ?? error
        server.count(error)
        channel.finish(error)
        // A client ends a watch or its wait for a lock by leaving, or by its own deadline.
        let isClientsEnd: Bool = error?.code == .deadlineExceeded && method.shape != .unary
        close(as: isClientsEnd ? .served : error?.result ?? .served)
    }
}

extension EtcdError {
    /// As for the status of HTTP that corresponds to its code.
    fileprivate var result: RequestTally.Result {
        switch code {
        case .notFound, .failedPrecondition: .served
        case .invalidArgument, .permissionDenied, .outOfRange, .unimplemented, .unauthenticated: .rejected
        case .unknown, .deadlineExceeded, .resourceExhausted, .internal, .unavailable: .failed
        }
    }
}

import Bytes
import ReplicaTypes

/// The registry of all requests that outlast their turn of the event loop.
///
/// It enforces the limits on their number, and ends them when their token is revoked, the state is corrupt or the node
/// stops. The owner of a call sends its last response and keeps its deadlines.
public final class OpenCalls {
    public enum Kind: CaseIterable, Sendable {
        /// Events without an end: a watch, an MCP stream, lease renewals.
        case stream
        /// One response, once a lease or a lock is free.
        case wait
        case backup
        /// An upload or a download of heap contents.
        case transfer
        /// A short call that waits for the rest of its request, or for a leader.
        case request

        /// True if it completes by itself, so that a stopping node gives it time.
        var isFinite: Bool {
            switch self {
            case .stream, .wait: false
            case .backup, .transfer, .request: true
            }
        }
    }

    public enum Transport: Sendable, Equatable {
        /// HTTP/1.1: the call occupies a connection.
        case connection
        /// HTTP/2. Unauthenticated calls have a limit of their own, so they cannot crowd out the others.
        case multiplexed(isAuthenticated: Bool)
    }

    public enum EndReason: Sendable, Equatable {
        /// The token was revoked, has expired, or has other rules now.
        case tokenRevoked
        case stateCorrupt(reason: String)
        /// The node is not a member of the cluster that its clients expect.
        case nodeWithdrawn(reason: String)
        case nodeStopping

        public var message: String {
            switch self {
            case .tokenRevoked: "the token was revoked, or its rules were changed, while the request waited"
            case .stateCorrupt(let reason), .nodeWithdrawn(let reason): reason
            case .nodeStopping: "this node is shutting down; use another node"
            }
        }
    }

    public enum Rejection: Error, Equatable {
        case limitReached(reason: String)
        /// The call would be ended at once.
        case ended(EndReason)
    }

    /// The registration of one call.
    public final class Call {
        /// `nil` until the caller is identified.
        public var caller: Caller?
        /// Set while its end waits for a later turn. Its owner must send nothing more.
        public fileprivate(set) var pendingEnd: EndReason?
        fileprivate let isMultiplexed: Bool
        fileprivate let kind: Kind
        fileprivate let quotas: [Quota]
        /// `nil` once it is closed.
        fileprivate var end: ((EndReason) -> Void)?

        fileprivate init(
            _ kind: Kind, over transport: Transport, _ caller: Caller?, _ end: @escaping (EndReason) -> Void
        ) {
            isMultiplexed = transport != .connection
            self.kind = kind
            quotas = OpenCalls.quotas(of: kind, over: transport)
            self.caller = caller
            self.end = end
        }
    }

    enum Quota: Int, CaseIterable {
        case streams, waits, streamsAndWaits, backups, authenticatedCalls, unauthenticatedCalls
    }

    /// Each backup keeps its state in memory, as far as that has changed since it began.
    public static let maximumBackups = 4

    /// The most multiplexed calls that end in one step. There may be 25 times as many of them as connections.
    public static let endedAtOnce: Int = 256

    /// Runs work in a later turn; `nil` ends all calls at once.
    public var deferLong: ((@escaping () -> Void) -> Void)?

    private let replica: any ReplicaClient
    private let tokens: TokenVerifier
    private let connections: Int
    private var calls = IdentitySet<Call>()
    private var counts = [Int](repeating: 0, count: Quota.allCases.count)
    /// The calls with a pending end.
    private var ending: Deque<Call> = Deque()
    private var isStopping = false
    /// The facts at the last check of all calls.
    private var checkedTokenRevision: UInt64 = 0
    private var checkedExpiries: TokenVerifier.Expiries?
    private var checkedNodeReason: EndReason?

    /// - Parameter connections: `--max-connections`.
    public init(replica: any ReplicaClient, tokens: TokenVerifier, connections: Int) {
        self.replica = replica
        self.tokens = tokens
        self.connections = connections
    }

    public var count: Int { calls.count }

    // MARK: Opening and closing

    /// Registers a call. Its owner must ``close(_:)`` it when it is over.
    /// - Parameter end: called at most once, when the call must end. The registration is closed by then.
    public func open(
        _ kind: Kind, over transport: Transport = .connection, by caller: Caller?, end: @escaping (EndReason) -> Void
    ) throws(Rejection) -> Call {
        let call = Call(kind, over: transport, caller, end)
        if let reason = endReason(of: call, nodeReason, tokens.isPermitted) { throw .ended(reason) }
        try checkLimits(call.quotas)
        for quota in call.quotas { counts[quota.rawValue] += 1 }
        calls.insert(call)
        return call
    }

    /// Rejects a call of HTTP/1.1 before work is spent on it. A stopping node is not a reason here.
    public func checkAdmission(of kind: Kind) throws(Rejection) {
        if let reason = nodeReason, reason != .nodeStopping, OpenCalls.ends(kind, reason) { throw .ended(reason) }
        try checkLimits(OpenCalls.quotas(of: kind, over: .connection))
    }

    /// Has no effect on `nil`, or on a call that is closed already.
    public func close(_ call: Call?) {
        guard let call, calls.remove(call) else { return }
        call.end = nil
        for quota in call.quotas { counts[quota.rawValue] -= 1 }
    }

    // MARK: Limits

    private static func quotas(of kind: Kind, over transport: Transport) -> [Quota] {
        let shared: [Quota] = kind == .backup ? [.backups] : []
        switch (transport, kind) {
        case (.multiplexed(let isAuthenticated), _):
            return shared + [isAuthenticated ? .authenticatedCalls : .unauthenticatedCalls]
        case (.connection, .stream): return [.streams, .streamsAndWaits]
        case (.connection, .wait): return [.waits, .streamsAndWaits]
        case (.connection, .backup), (.connection, .transfer), (.connection, .request): return shared
        }
    }

    private func limit(of quota: Quota) -> (count: Int, subject: String) {
        switch quota {
        case .streams: (max(1, connections / 2), "streams are open")
        case .waits: (max(1, connections / 2), "requests are waiting")
        // A quarter of the connections is always left for short requests and health checks.
        case .streamsAndWaits: (max(1, connections - (connections + 3) / 4), "streams and waiting requests are open")
        case .backups: (OpenCalls.maximumBackups, "backups are running")
        case .authenticatedCalls: (100_000, "calls are open")
        case .unauthenticatedCalls: (10_000, "unauthenticated calls are open")
        }
    }

    private func checkLimits(_ quotas: [Quota]) throws(Rejection) {
        for quota in quotas {
            let (count, subject) = limit(of: quota)
            guard counts[quota.rawValue] >= count else { continue }
            throw .limitReached(reason: "\(count) \(subject) on this node, which is the limit; use another node")
        }
    }

    // MARK: Ending

    /// Must be called after each turn of the replica.
    /// - Complexity: O(1) unless the tokens or the node's condition have changed.
    public func applied() {
        guard !calls.isEmpty else { return }
        let revision = replica.tokenRevision
        guard revision != checkedTokenRevision || nodeReason != checkedNodeReason else { return }
        checkedTokenRevision = revision
        checkAll()
    }

    /// Ends the calls whose token has expired. Must be called about once a second.
    public func checkExpiries() {
        guard !calls.isEmpty else { return }
        let expiries = tokens.expiries
        guard expiries != checkedExpiries else { return }
        checkedExpiries = expiries
        checkAll()
    }

    /// Ends streams and waits, whose clients fail over. The other calls may complete until ``finishStopping()``.
    public func beginStopping() {
        isStopping = true
        checkAll()
    }

    /// Ends all calls.
    public func finishStopping() {
        isStopping = true
        for call in calls.elements { end(call, call.pendingEnd ?? .nodeStopping) }
    }

    private var nodeReason: EndReason? {
        if let reason = replica.corruptionReason { return .stateCorrupt(reason: reason) }
        if isStopping { return .nodeStopping }
        let standing = replica.standing
        return standing.mayRecover ? nil : .nodeWithdrawn(reason: standing.withdrawal ?? EndReason.nodeStopping.message)
    }

    private static func ends(_ kind: Kind, _ reason: EndReason) -> Bool {
        switch reason {
        case .tokenRevoked: true
        // The replica itself rejects what a request may not read, and operators still need the status.
        case .stateCorrupt: kind != .request
        case .nodeWithdrawn, .nodeStopping: !kind.isFinite
        }
    }

    private func endReason(of call: Call, _ nodeReason: EndReason?, _ isPermitted: (Caller) -> Bool) -> EndReason? {
        if let nodeReason, OpenCalls.ends(call.kind, nodeReason) { return nodeReason }
        return call.caller.map(isPermitted) == false ? .tokenRevoked : nil
    }

    private func checkAll() {
        let nodeReason = nodeReason
        checkedNodeReason = nodeReason
        // Many calls have the same token.
        var verdicts: [String: (caller: Caller, isPermitted: Bool)] = [:]
        let isPermitted: (Caller) -> Bool = { [tokens] caller in
            if let known = verdicts[caller.name], known.caller.proof == caller.proof, known.caller.rules == caller.rules
            {
                return known.isPermitted
            }
            let verdict: Bool = tokens.isPermitted(caller)
            verdicts[caller.name] = (caller, verdict)
            return verdict
        }
        let wasEnding: Bool = !ending.isEmpty
        for call in calls.elements where call.pendingEnd == nil {
            guard let reason = endReason(of: call, nodeReason, isPermitted) else { continue }
            if call.isMultiplexed, deferLong != nil {
                call.pendingEnd = reason
                ending.append(call)
            } else {
                end(call, reason)
            }
        }
        if !wasEnding { endPending() }
    }

    private func endPending() {
        for _ in 0..<OpenCalls.endedAtOnce {
            guard let call = ending.popFirst() else { return }
            if let reason = call.pendingEnd { end(call, reason) }
        }
        if !ending.isEmpty { deferLong?(endPending) }
    }

    private func end(_ call: Call, _ reason: EndReason) {
        guard let end = call.end else { return }
        close(call)
        end(reason)
    }
}

extension APIError {
    public init(_ reason: OpenCalls.EndReason) {
        self = reason == .tokenRevoked ? .unknownToken : .unavailable(reason.message)
    }

    public init(_ rejection: OpenCalls.Rejection) {
        switch rejection {
        case .limitReached(let reason): self = .overloaded(reason)
        case .ended(let reason): self.init(reason)
        }
    }
}

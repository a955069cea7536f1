import Bytes
public import Diagnostics
public import Links
public import PeerProtocol
public import Raft
public import StateMachine

/// Carries out joins, leaves, replacements and leadership transfers: docs/internals/membership.md.
///
/// Any node accepts an operator's request, forwards it to the leader, and asks the next leader if that one fails. This
/// is safe because a repeated request changes nothing. The leader executes one change at a time, in order of arrival.
///
/// A call that takes a ``View`` may produce outputs. The owner executes them before the next call, and builds a new
/// view for that, because an output may step the engine.
public final class MembershipCoordinator {
    /// `ReplicaSettings` describes these.
    public struct Settings: Sendable {
        let requestTimeoutMilliseconds: UInt64
        let retryDelayMilliseconds: UInt64
        let stallRetryMilliseconds: UInt64

        public init(requestTimeoutMilliseconds: UInt64, retryDelayMilliseconds: UInt64, stallRetryMilliseconds: UInt64)
        {
            self.requestTimeoutMilliseconds = requestTimeoutMilliseconds
            self.retryDelayMilliseconds = retryDelayMilliseconds
            self.stallRetryMilliseconds = stallRetryMilliseconds
        }
    }

    /// The node's state at the time of a call.
    public struct View {
        let now: Instant
        let raft: Raft
        let state: SharedState
        let node: Discovery.View
        let addresses: AddressBook
        /// The oldest release that can read this cluster's log.
        let requiredRelease: Release
        /// True if the node had been removed when its last turn ended.
        let isRemoved: Bool
        /// Returns the reason why the cluster cannot serve requests through this node.
        let unavailability: () -> String
        /// Returns the chunks that a member lacks, or `nil` if it has answered no request made since that time.
        let inventory: (Member, Instant) -> ChunkResponse?

        public init(
            now: Instant, raft: Raft, state: SharedState, node: Discovery.View, addresses: AddressBook,
            requiredRelease: Release, isRemoved: Bool, unavailability: @escaping () -> String,
            inventory: @escaping (Member, Instant) -> ChunkResponse?
        ) {
            self.now = now
            self.raft = raft
            self.state = state
            self.node = node
            self.addresses = addresses
            self.requiredRelease = requiredRelease
            self.isRemoved = isRemoved
            self.unavailability = unavailability
            self.inventory = inventory
        }

        var members: Configuration { raft.configuration }
        var identity: Identity { raft.identity }

        func address(of instance: InstanceID) -> String? { members.member(of: instance).map(addresses.address) }
    }

    /// The reason for a request to another node. It comes back with the response or the failure.
    public enum Purpose: Sendable, Equatable {
        /// An operator's request to the leader, with the number of the attempt.
        case forward(UInt64)
        /// A hello or a join check to a node that is to join or to be replaced, with the number of the request.
        case dial(UInt64)
        /// An invitation to a node that is to join, with the number of the request.
        case invite(UInt64)
    }

    public enum Output: Sendable {
        case report(Report)
        /// Make the engine abandon its check of the next voters, or its transfer.
        case cancelChange
        /// Tell the engine not to promote these learners yet.
        case withholdPromotion([Member.Number])
        /// Step the engine with this configuration, and then call ``MembershipCoordinator/reconfigurationBegan(_:)``.
        case reconfigure(Configuration)
        /// Begin a leadership transfer, and pass the result to ``MembershipCoordinator/transferAttempted(to:obstacle:_:)``.
        case transfer(to: Member)
        /// Log that this disk is about to be removed. If that fails, call ``MembershipCoordinator/abortChange(reason:_:)``.
        case recordRemoval(Identity)
        case hello(Hello, Purpose)
        /// The result of a request without a purpose is ignored.
        case send(PeerRequest.Body, to: InstanceID, at: String, Purpose?)
        case reply(AdminResponse, to: PeerHeader, token: UInt64)
        /// The response to the operator's request with this ID.
        case respond(AdminResponse, to: UInt64)
        /// Its result goes to ``MembershipCoordinator/releaseReported(_:by:_:)``.
        case askRelease(of: InstanceID, at: String)
        case requestInventory(of: Member, everyMilliseconds: UInt64)
    }

    /// The time that an operator waits for a request that a leader has accepted.
    public static let timeoutMilliseconds: UInt64 = 10_000
    /// A leader responds to other nodes earlier by this much, so that its reason for a timeout arrives before theirs.
    static let responseMarginMilliseconds: UInt64 = 1_000
    /// The most requests that may wait on a node, and the most changes in a leader's queue.
    static let maximumPending = 64

    let settings: Settings
    let discovery: Discovery

    /// The requests that operators have sent to this node, and that have no response yet.
    var requests: [PendingAdminRequest] = []
    /// The last stall of this process. Requests that have waited through it are rejected.
    var pauses = PauseRecord()
    /// The number of the last request that was forwarded to a leader.
    var lastForward: UInt64 = 0

    /// The change that this leader is executing.
    var current: MembershipChange?
    /// The changes that wait for `current` to end.
    var queue: [MembershipChange] = []
    /// The number of the last request to a node that is to join or to be replaced.
    var lastDial: UInt64 = 0
    /// The time since which this leader has had a learner to promote.
    var promotionCheckStart: Instant?
    var releases = ReleaseChecks()
    var healer = Healer()
    var reminders = Reminders()

    var outputs: [Output] = []

    public init(settings: Settings, discovery: Discovery) {
        self.settings = settings
        self.discovery = discovery
    }

    /// True if no request or change is pending, as in most turns.
    @inline(__always)
    public var isIdle: Bool { !isChanging && queue.isEmpty && !hasRequests }
    /// True while this node executes a change as leader.
    @inline(__always)
    public var isChanging: Bool { if case .some = current { true } else { false } }
    /// True while an operator waits for a response from this node.
    @inline(__always)
    public var hasRequests: Bool { !requests.isEmpty }

    public func takeOutputs() -> [Output] { exchange(&outputs, with: []) }

    /// The time at which the coordinator must be driven without another input. It is in the past if that is due.
    public func deadline(_ raft: borrowing Raft) -> Instant {
        let due = requestDeadline(raft)
        guard let change = current else { return queue.isEmpty ? due : .zero }
        let next = change.isReadyToAdvance(in: raft) ? change.copyCheck?.nextRequest ?? .zero : change.deadline
        if case .pausing(let until) = change.step { return min(due, next, until) }
        return min(due, next)
    }

    public func received(_ response: PeerResponse, for purpose: Purpose, _ view: View) {
        switch purpose {
        case .forward(let number):
            if case .administer(let result) = response.body { forwardAnswered(number, result, view) }
        case .dial(let number): dialAnswered(number, response, view)
        case .invite(let number):
            if response.body != .invite(.accepted) { discovery.noteInvitationDeclined() }
            dialAnswered(number, response, view)
        }
    }

    public func failed(_ purpose: Purpose, _ failure: SendFailure, _ view: View) {
        switch purpose {
        case .forward(let number): forwardFailed(number, failure, view)
        case .dial(let number): dialFailed(number, failure, view)
        case .invite(let number):
            if case .notSent = failure { discovery.noteInvitationDeclined() }
            dialFailed(number, failure, view)
        }
    }

    func report(_ level: Report.Level, _ message: String) {
        outputs.append(.report(Report(level: level, message: message)))
    }

    /// The address at which the members reach this node.
    func ownAddress(_ view: View) -> String { view.address(of: view.identity.instance) ?? discovery.address }
}

import PeerProtocol
import Raft

/// An operator's request at the node that has received it, until it is answered
/// (docs/internals/membership.md#administrative-requests).
struct PendingAdminRequest: Sendable {
    enum State: Sendable, Equatable {
        /// Until the next attempt, or until there is a leader.
        case waiting(until: Instant)
        /// This leader was asked, in the message with this number.
        case asked(number: UInt64, leader: InstanceID)
        /// In this node's own queue, since it leads.
        case queued
    }

    let id: UInt64
    /// It changes only before an attempt.
    var request: AdminRequest
    /// The deadlines for a leader to take it, and for its answer.
    private let begin: Instant
    let end: Instant
    /// True if it removes a node that was a member when the request came.
    let removesMember: Bool
    private(set) var state = State.waiting(until: .zero)
    /// True if it has waited through a stall of this node. It gets no further attempt.
    var hasStalled = false
    /// The number of leaders that were asked, this node included.
    private(set) var tries = 0
    /// The number of those attempts that may have changed the members, or may still do so.
    private var openTries = 0

    init(id: UInt64, _ request: AdminRequest, begin: Instant, end: Instant, removesMember: Bool) {
        self.id = id
        self.request = request
        self.begin = begin
        self.end = end
        self.removesMember = removesMember
    }

    var deadline: Instant { tries == 0 ? begin : end }

    /// - Parameter state: `.asked` or `.queued`.
    mutating func beginAttempt(_ state: State) {
        self.state = state
        tries += 1
        openTries += 1
    }

    /// - Parameter wasUnsent: true if the last attempt has never left this node.
    mutating func wait(until time: Instant, wasUnsent: Bool = false) {
        state = .waiting(until: time)
        if wasUnsent { openTries -= 1 }
    }

    /// The answer to the operator after this response of a leader; `nil` if the request is to be retried.
    func result(after response: AdminResponse) -> AdminResponse? {
        guard case .refused(let refusal) = response else { return response }
        switch refusal.code {
        case .notLeader: return nil
        // An earlier attempt may have replaced the disk, which this node's own log will show.
        case .unavailable where removesMember && tries > 1: return nil
        // An earlier attempt has removed the member that this one did not find.
        case .notFound where removesMember && tries > 1: return .done
        case .timeout, .invalid: return response
        case .unavailable, .conflict, .notFound: return openTries > 1 ? Self.unknown(after: refusal) : response
        }
    }

    /// The answer if the request ends without a leader's response.
    func failure(_ refusal: AdminRefusal) -> AdminResponse {
        tries == 0 ? .refused(refusal) : Self.unknown(refusal.message)
    }

    private static func unknown(after refusal: AdminRefusal) -> AdminResponse {
        unknown("an earlier attempt was interrupted, and the last one failed: \(refusal.message)")
    }

    private static func unknown(_ reason: String) -> AdminResponse {
        .refused(AdminRefusal(code: .timeout, message: "the outcome is unknown: \(reason). It is safe to retry"))
    }
}

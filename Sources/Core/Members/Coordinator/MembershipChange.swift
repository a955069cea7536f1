import PeerProtocol
import Raft

/// A change of the members that this node executes as leader, or that waits in its queue.
struct MembershipChange {
    enum Source {
        /// An operator sent the request to this node.
        case own(id: UInt64)
        /// Another node forwarded the request.
        case peer(header: PeerHeader, token: UInt64)
        case healer
    }

    enum Step: Equatable {
        /// The change has not begun.
        case waiting
        /// The request with this number asks the node at the address for its identity.
        case dialling(UInt64)
        /// The change is retried at this time.
        case pausing(until: Instant)
        /// The node has responded with this identity. It is `nil` if the node did not respond.
        case dialled(Identity?)
        /// The node was asked for its release.
        case checking(Identity)
        /// The engine waits for a majority of the next voters to show that they are alive.
        case proving
        /// The entry at this position is not committed yet.
        case committing(LogPosition)
        /// The member is to become leader after this term.
        case transferring(Member, Term)
    }

    let source: Source
    let request: AdminRequest
    let deadline: Instant
    var step = Step.waiting
    /// Set while the remaining voters are asked whether they have all heap contents.
    var copyCheck: CopyCheck?
    /// Set once a join has begun its exchange with the new node.
    var enrollment: Enrollment?

    /// True if an operator has requested it, and it has reached neither the log nor the engine's transfer.
    var isRevocable: Bool {
        switch (source, step) {
        case (.healer, _), (_, .committing), (_, .transferring): false
        default: true
        }
    }

    var isTransferring: Bool { if case .transferring = step { true } else { false } }

    /// True if the change waits only for the engine, and the engine is free.
    func isReadyToAdvance(in raft: borrowing Raft) -> Bool {
        switch step {
        case .waiting: if case .transfer = request { raft.transferTarget == nil } else { raft.canReconfigure }
        case .dialled: raft.canReconfigure
        case .dialling, .pausing, .checking, .proving, .committing, .transferring: false
        }
    }

    /// The comparison ignores the member number that this leader has added to a leave, which the sender may not know.
    func isForwarded(_ forwarded: AdminRequest, by sender: Identity) -> Bool {
        guard case .peer(let header, _) = source else { return false }
        return header.sender == sender && request.unnumbered == forwarded.unnumbered
    }
}

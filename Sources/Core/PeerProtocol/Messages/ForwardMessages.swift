public import Raft

/// Commands that a follower passes on for its clients. The leader answers when each is applied or refused.
public struct Propose: Sendable, Equatable {
    /// Encoded commands, each with its request id; the leader stamps the time.
    public let commands: [[UInt8]]

    public init(commands: [[UInt8]]) { self.commands = commands }
}

public struct ProposeResponse: Sendable, Equatable {
    /// One for each command, in order.
    public let results: [Result]

    public init(results: [Result]) { self.results = results }

    public enum Result: Sendable, Equatable {
        /// Committed and applied; the outcome as the state machine encodes it.
        case applied(outcome: [UInt8])
        /// Never appended, and never will be: this node does not lead, or it is full.
        case notLeader
        case overloaded
        /// Never appended, and never will be: no majority has space for it.
        case noSpace(reason: String)
        /// Never appended, and never will be: the state has reached its limit.
        case quotaExceeded(reason: String)
        /// Never appended, and never will be: a member runs a release that does not know the command.
        case unavailable(reason: String)
        /// Appended, but whether it will be committed is not known.
        case unknown
    }
}

/// The answer to ReadIndex: the index at which a linearizable read may be served (thesis 6.4).
public enum ReadIndexResponse: Sendable, Equatable {
    /// Reads that arrived before the request may be answered once this index is applied.
    /// - Parameter ending: of the leases to be renewed those whose end is in the log already.
    case index(LogIndex, ending: [UInt64] = [])
    /// This node does not lead, or could not confirm that it does.
    case notLeader
}

/// An operator's request to the cluster, passed on to its leader.
public enum AdminRequest: Sendable, Equatable {
    case join(nodeID: String, address: String, asLearner: Bool)
    /// - Parameter member: the one that is meant, so that a late copy of the request never removes a later member with
    ///   that ID. `nil` means the present one, and is all that releases before 0.11 read.
    case leave(nodeID: String, member: Member.Number? = nil, losesCopies: Bool = false)
    /// Replaces a member whose disk is lost by an empty node with the same id.
    /// - Parameter instance: the lost disk, as the node that was asked knows it; `.none` if it was removed already. So a late duplicate of
    ///   the request never removes the new node.
    case replace(nodeID: String, instance: InstanceID, losesCopies: Bool = false)
    /// Transfers leadership to the voter with that id.
    case transfer(to: String)

    /// True if a disk is to go although no majority of the others has the contents of all heaps.
    public var losesCopies: Bool {
        switch self {
        case .leave(_, _, let losesCopies), .replace(_, _, let losesCopies): losesCopies
        case .join, .transfer: false
        }
    }
}

public enum AdminResponse: Sendable, Equatable {
    /// The change is committed; for a transfer: another node leads.
    case done
    case refused(AdminRefusal)
}

/// The reason why an operator's request was not carried out.
public struct AdminRefusal: Sendable, Equatable {
    public let code: Code
    /// The error and its cure, for the operator.
    public let message: String

    public init(code: Code, message: String) {
        self.code = code
        self.message = message
    }

    public enum Code: UInt8, Sendable {
        /// No leader, or none that could be reached.
        case unavailable = 1
        /// The request contradicts the present members.
        case conflict = 2
        case invalid = 3
        /// The change was begun, but its outcome is not known.
        case timeout = 4
        /// Between nodes only: the sender asks the next leader.
        case notLeader = 5
        /// The leader knows no such member.
        case notFound = 6
    }
}

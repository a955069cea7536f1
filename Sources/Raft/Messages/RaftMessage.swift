/// A request from the engine of one node to that of another.
public struct RaftRequest: Sendable, Equatable {
    public enum Body: Sendable, Equatable {
        case requestVote(RequestVote)
        case appendEntries(AppendEntries)
        case heartbeat(Heartbeat)
        /// Tells the recipient to start an election at once (thesis 3.10).
        case timeoutNow
    }

    public let header: PeerHeader
    public let body: Body

    public init(header: PeerHeader, body: Body) {
        self.header = header
        self.body = body
    }
}

/// The response to a ``RaftRequest``.
public struct RaftResponse: Sendable, Equatable {
    public enum Body: Sendable, Equatable {
        case requestVote(RequestVoteResponse)
        case appendEntries(AppendEntriesResponse)
        case heartbeat(HeartbeatResponse)
        /// TimeoutNow has arrived. The response says nothing about the election.
        case timeoutNow
        /// The recipient rejected the request because of its header, and changed nothing.
        case refused(Refusal)
    }

    public let header: PeerHeader
    public let body: Body

    public init(header: PeerHeader, body: Body) {
        self.header = header
        self.body = body
    }
}

/// The fields with which every message between nodes begins.
public struct PeerHeader: Sendable, Equatable {
    /// `.none` while the sender belongs to no cluster.
    public var clusterID: ClusterID
    public var sender: Identity
    /// The instance that the message is for; `.none` when the sender does not know it yet.
    public var recipient: InstanceID
    public var term: Term

    public init(clusterID: ClusterID, sender: Identity, recipient: InstanceID, term: Term) {
        self.clusterID = clusterID
        self.sender = sender
        self.recipient = recipient
        self.term = term
    }
}

/// The reason why a node has refused a message, whatever it asked.
public enum Refusal: UInt8, Sendable, Equatable {
    /// The sender belongs to another cluster.
    case otherCluster = 1
    /// The message is for another instance than the one that holds this address now.
    case otherInstance = 2
    /// The sender or the recipient is not bound to its place in the configuration yet: the leader must do that first.
    case unbound = 3
    /// The sender's id is bound to another instance: its directory was wiped.
    case wiped = 4
    /// The removal of the sender is committed. Only a ping gets this response: releases before 0.7 cannot read it.
    case removed = 5
}

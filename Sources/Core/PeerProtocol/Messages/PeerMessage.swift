public import Raft

/// A request from one node to another: the body of one HTTP POST to `/raft/*`, answered by one `PeerResponse`.
public struct PeerRequest: Sendable, Equatable {
    public let header: PeerHeader
    public let body: Body

    public init(header: PeerHeader, body: Body) {
        self.header = header
        self.body = body
    }

    public enum Body: Sendable, Equatable {
        case hello(Hello)
        case requestVote(RequestVote)
        case appendEntries(AppendEntries)
        case heartbeat(Heartbeat)
        case readIndex
        /// As ``readIndex``, and these leases, by token, last their time anew.
        case renewLeases([UInt64])
        /// Asks the leader for the time that the lease with this token has left.
        case leaseTime(UInt64)
        case propose(Propose)
        case installSnapshot(InstallSnapshot)
        /// TimeoutNow: the recipient is to start an election at once (thesis 3.10).
        case timeoutNow
        case administer(AdminRequest)
        /// The sender no longer waits for this request, so the recipient must not begin it. Needs release 0.11.
        indirect case withdraw(AdminRequest)
        indirect case chunks(ChunkRequest)
        case invite(Invitation)
        case ping(Ping)
        indirect case suspend(SuspensionRequest)
        indirect case joinCheck(JoinCheck)
    }
}

/// The answer to a `PeerRequest`.
public struct PeerResponse: Sendable, Equatable {
    public let header: PeerHeader
    public let body: Body

    public init(header: PeerHeader, body: Body) {
        self.header = header
        self.body = body
    }

    public enum Body: Sendable, Equatable {
        case hello(HelloResponse)
        case requestVote(RequestVoteResponse)
        case appendEntries(AppendEntriesResponse)
        case heartbeat(HeartbeatResponse)
        case readIndex(ReadIndexResponse)
        /// In milliseconds; `UInt64.max` if its countdown has not begun.
        case leaseTime(UInt64)
        case propose(ProposeResponse)
        case installSnapshot(InstallSnapshotResponse)
        /// TimeoutNow has arrived. The response says nothing about the election.
        case timeoutNow
        case administer(AdminResponse)
        case chunks(ChunkResponse)
        case invite(InvitationResponse)
        case ping(MemberCondition)
        /// See ``JoinCheck``.
        indirect case joinCheck(String?)
        indirect case affiliation(Affiliation)
        /// The recipient refused the message because of its header, and changed nothing.
        case refused(Refusal)
    }
}

public import DataFiles
public import Diagnostics
public import Formation
public import PeerProtocol
public import Raft

extension Discovery {
    /// `ReplicaSettings` describes these.
    public struct Settings: Sendable {
        public var join: JoinSettings?
        public var predecessors: [Predecessor] = []
        public var healing = HealingSettings()
        public var helloIntervalMilliseconds: UInt64 = 100
        public var loneStartMilliseconds: UInt64 = 0
        public var electionMilliseconds = RaftSettings().electionTimeoutMaxMilliseconds
        public var acceptsInvitations = true
        public var hasClusterTLS = false

        public init() {}
    }

    /// The node's peers, and the facts in its directory. `ReplicaStart` describes them.
    public struct Start: Sendable {
        let formation: Formation
        public var formerCluster = ClusterID.none
        public var inviter: String?
        public var hasData = false
        public var isSuspended = false
        public var wasRemoved = false
        public var mayJoin = true
        public var conflicts: [PeerConflict] = []

        public init(_ formation: Formation) { self.formation = formation }
    }

    /// The node's present state.
    public struct View: Sendable {
        var clusterID = ClusterID.none
        var term: Term = 0
        var configuration = Configuration.none
        var configurationIndex: LogIndex = 0
        var hasEntries = false
        var hasApplied = false
        var hasLeader = false
        var isCommittedMember = false
        var isRemoved = false
        var isStopping = false
        /// True while it executes an operator's request.
        var isAdministering = false
        /// True if its state is current, and has no data of clients.
        public var isUnused = false

        var isFormed: Bool { clusterID != .none }
        /// True if the cluster has never had a second member. Member numbers begin at 1, and are never reused.
        var hasNeverGrown: Bool { configuration.nextNumber <= 2 }
    }

    /// The reason for a hello.
    public enum Purpose: Sendable, Equatable {
        /// To form a cluster with an address in `--peers`.
        case hello(address: String)
        /// To the node that a join request would go to.
        case knock
        /// To learn the cluster at a listed address.
        case greeting(address: String)
        /// To the member that has this node's ID.
        case namesake(address: String)
    }

    /// The reason for a request whose recipient may belong to any cluster.
    public enum Query: Sendable, Equatable {
        /// To a leader that has asked for a callback, and waits for the result.
        case callback(to: PeerHeader, token: UInt64, remaining: [String], firstFailure: String?)
        /// To the next node of the ``JoinChain``.
        case chain
        /// To the address of a ``Predecessor``, or of one of its peers.
        case predecessor(nodeID: String, address: String)
        /// To a listed address, for the ``PeerSurvey``.
        case affiliation(address: String)
        /// To a listed address that has a conflicting cluster.
        case data(address: String)
    }

    public enum QueryResult: Sendable {
        case response(PeerResponse)
        case failure(String)
        /// The recipient is still reading its directory.
        case starting(String)
    }

    public enum Output: Sendable {
        case report(Report)
        case engine(Event)
        case send(Hello, Purpose)
        /// Its result goes to ``Discovery/joinAnswered(_:now:)``.
        case requestJoin(to: String, asLearner: Bool)
        /// Its result goes to ``Discovery/ended(_:_:_:now:)``.
        case query(PeerRequest.Body, to: String, Query)
        case reply(PeerResponse.Body, to: PeerHeader, token: UInt64)
        case record(FormatFile)
        case write([DiskOperation])
        /// The node restarts once these are durable.
        case restart(after: [DiskOperation])
        case stop(message: String)
    }
}

extension Discovery.View {
    public init(_ raft: borrowing Raft, lastApplied: LogIndex, isStopping: Bool = false, isAdministering: Bool = false)
    {
        self.init(
            clusterID: raft.clusterID, term: raft.currentTerm, configuration: raft.configuration,
            configurationIndex: raft.configurationIndex, hasEntries: raft.log.lastIndex > 0,
            hasApplied: lastApplied > 0, hasLeader: raft.leader != nil,
            isCommittedMember: raft.committedConfiguration.configuration.isMember(raft.identity.instance),
            isRemoved: raft.isRemoved, isStopping: isStopping, isAdministering: isAdministering)
    }
}

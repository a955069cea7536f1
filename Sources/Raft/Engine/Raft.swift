import Bytes

/// One member's part in the Raft consensus algorithm (Ongaro, "Consensus: Bridging Theory and Practice", 2014; "thesis" below).
///
/// A deterministic value: no clock, no I/O, no random numbers but from its seed, no iteration over hashed collections. Events go in by
/// `step`; `takeReady` hands out the work that follows. Any number of events may be stepped in between: what arrives in one turn of the
/// event loop becomes one log batch, and one append for each follower.
public struct Raft: Sendable {
    public enum Role: Sendable, Equatable {
        case follower
        /// Asks the others whether they would vote for it, without raising its term (thesis 9.6).
        case preCandidate
        case candidate
        case leader
    }

    public let identity: Identity
    public let settings: RaftSettings

    // Persistent state (thesis figure 3.1).
    public internal(set) var hardState: HardState
    public internal(set) var log: RaftLog

    // Volatile state.
    public internal(set) var role = Role.follower
    public internal(set) var leader: Identity?
    /// - Invariant: commitIndex <= log.lastIndex, and it never falls.
    public internal(set) var commitIndex: LogIndex
    /// The last index that is durable on this node's own disk.
    /// - Invariant: persistedIndex <= log.lastIndex
    public internal(set) var persistedIndex: LogIndex
    /// The last index given to `Ready.committed`.
    /// - Invariant: handedOutIndex <= commitIndex
    var handedOutIndex: LogIndex
    /// The configurations with the indexes of their entries, the last one in force. Index 0 is a provisional one.
    var configurations: [(index: LogIndex, configuration: Configuration)]
    /// True if a committed configuration that was compacted held this instance.
    var wasMember = false
    /// True once a formed cluster has said that it knows this instance: only then a node without a configuration votes.
    var isAdmitted = false
    /// This node's member number, if another member has reported its removal. A node that is added again gets a new one.
    var dismissedNumber: Member.Number?

    var electionDeadline: Instant
    var heartbeatDeadline = Instant.never
    /// The time at which an append, a commit notice or a read round is sent that waits for a pause to end.
    var appendDeadline = Instant.never
    public internal(set) var roundTrips: RoundTrips = RoundTrips()
    /// The time until which congestion excuses the leader's silence.
    var leaderGraceEnd: Instant = .zero
    /// The time at which a leader of the current term was last heard.
    var leaderContact: Instant?
    var random: SeededRandom
    public internal(set) var storage = StorageState.healthy
    /// The instances whose state machines are known to be corrupt.
    public internal(set) var corrupt: [InstanceID] = []
    /// The members that lack much of the log, as this leader has found.
    public internal(set) var lagging: [Member.Number] = []
    var unpromotable: [Member.Number] = []
    /// The last entry that a leader has called committed since this node started.
    var committedHeard = LogPosition.zero
    /// The last read index from a leader; see ``commitReadIndex()``.
    var readIndexHeard: LogPosition = .zero
    /// If the disk has lost entries, this is the commit index that the node must reach to have them all again.
    /// It is `nil` if no entry is missing.
    var catchUpIndex: LogIndex?
    /// The fault tolerance that the leader last gave.
    var faultToleranceHeard = 0
    /// The number of elections that this node may still start without waiting for an election timeout, after its leader's port has
    /// refused a connection.
    var fastElectionAttempts = 0
    /// The time until which this node leaves elections to the others, after it has resigned.
    var abstentionEnd = Instant.zero

    // Candidate state: the instances that have answered, each once.
    var votesGranted: [InstanceID] = []
    var votesRefused: [InstanceID] = []

    // Leader state.
    public internal(set) var progress: [Progress] = []
    /// The index of the first entry of this leader's term: reads wait until it is committed (thesis 6.4).
    var termStartIndex: LogIndex = 0
    /// The time at which this leader last advanced the commit index.
    var lastCommit: Instant = .zero
    /// The time since which the followers have been committing entries that this leader's own disk has not synced.
    /// It is `nil` while the disk keeps up.
    var diskLaggingSince: Instant?
    var readRounds = ReadRounds()
    var transfer: Transfer?
    /// The last term in which this node has told a transfer's target to start an election. It can do so at any time in
    /// that term, also after the transfer has failed here.
    public internal(set) var handoverTerm: Term = 0
    var quorumProof: QuorumProof?
    /// Bytes of commands that were appended here and are not committed yet.
    public internal(set) var uncommittedBytes = 0

    /// The work that has followed from events since the last `takeReady`.
    var ready = Ready()

    /// - Parameters:
    ///   - log: the log with every entry that recovery kept; entries above `commitIndex` must be in memory.
    ///   - configurations: the one at the log's base, then those found in the log, ascending, with their indexes.
    ///   - commitIndex: the highest index known to be committed; entries up to it are applied already.
    public init(
        identity: Identity,
        settings: RaftSettings,
        hardState: HardState,
        log: RaftLog,
        configurations: [(index: LogIndex, configuration: Configuration)],
        commitIndex: LogIndex,
        wasMember: Bool = false,
        seed: UInt64,
        now: Instant
    ) {
        invariant(commitIndex <= log.lastIndex, "commit index \(commitIndex) beyond the log's end \(log.lastIndex)")
        invariant(commitIndex >= log.base.index, "commit index \(commitIndex) below the log's base \(log.base)")
        invariant(log.lastPosition.term <= hardState.currentTerm, "the log's last term is beyond the current one")
        self.identity = identity
        self.settings = settings
        self.hardState = hardState
        self.log = log
        self.commitIndex = commitIndex
        self.configurations = configurations
        self.wasMember = wasMember
        persistedIndex = log.lastIndex
        handedOutIndex = commitIndex
        random = SeededRandom(seed: seed)
        electionDeadline = now
        resetElectionDeadline(now: now)
        if isOnlyVoter { electionDeadline = now }
    }

    public var currentTerm: Term { hardState.currentTerm }
    public var isLeader: Bool { role == .leader }

    /// The configuration in force: the latest in the log, committed or not (thesis 4.1).
    @inline(__always)
    public var configuration: Configuration { configurations.last?.configuration ?? .none }

    /// The cluster that this node belongs to; `.none` until the entry that made it is known to be committed.
    @inline(__always)
    public var clusterID: ClusterID {
        configurations.last(where: { $0.index > 0 && $0.index <= commitIndex })?.configuration.clusterID ?? .none
    }

    /// True once this node belongs to a cluster.
    @inline(__always)
    public var isFormed: Bool { clusterID != .none }

    /// True if this node leads and an entry of its own term is committed: only then it may answer reads (thesis 6.4).
    @inline(__always)
    public var hasCommittedInTerm: Bool { isLeader && commitIndex >= termStartIndex }

    @inline(__always)
    var isVoter: Bool { configuration.isVoter(identity.instance) }
    var isOnlyVoter: Bool { isVoter && configuration.voters.count == 1 }

    /// Takes an event. The work that follows is collected until `takeReady`.
    public mutating func step(_ event: Event, now: Instant) {
        switch event {
        case .tick: tick(now: now)
        case .request(let request, let token): handleRequest(request, token: token, now: now)
        case .response(let response, let member): handleResponse(response, from: member, now: now)
        case .unreachable(let member): markUnreachable(member)
        case .requestFailed(let member): if transferTarget == member { giveUpTransfer() }
        case .congested(let instance): noteCongestion(with: instance, now: now)
        case .roundTrips(let measured): roundTrips = measured
        case .propose(let payloads): propose(payloads)
        case .hardStatePersisted: countOwnVote(now: now)
        case .persisted(let position): markPersisted(position)
        case .read(let id, let asksAll): addRead(id, asksAll: asksAll)
        case .commitAwaited(let instance): noteAwaitedCommit(by: instance)
        case .readIndexHeard(let position): readIndexHeard = position
        case .entriesRead(let entries, let member): sendEntriesRead(entries, to: member, now: now)
        case .bootstrap(let configuration): bootstrap(configuration, now: now)
        case .admitted: isAdmitted = true
        case .dismissed(let number): dismissedNumber = number
        case .reconfigure(let configuration): reconfigure(configuration, now: now)
        case .transfer(let member): transfer(to: member, now: now)
        case .cancelChange: cancelChange()
        case .resign(let member): resign(to: member, now: now)
        case .leaderRefused(let leader, let term): leaderRefused(leader, term: term, now: now)
        // discarded: the replica has looked at the term before
        case .leaderHeard(let header): _ = follow(header, now: now)
        case .storage(let state): noteStorage(state)
        case .corrupt(let instances): noteCorruptMembers(instances)
        case .lagging(let members): lagging = members
        case .unpromotable(let members): unpromotable = members
        case .snapshotInstalled(let position, let configuration, let index):
            installSnapshot(position, configuration: configuration, configurationIndex: index)
        case .compacted(let position): compact(through: position)
        case .snapshotSent(let member, let position): snapshotSent(to: member, position, now: now)
        case .snapshotFailed(let member): snapshotFailed(to: member)
        }
    }

    /// Hands out the work that has followed from events since the last call.
    public mutating func takeReady(now: Instant) -> Ready {
        if isLeader {
            appendDeadline = .never
            advanceCommit(now: now)
            settleQuorumProof(now: now)
            startReadRound(now: now)
            widenReadRound(now: now)
            replicate(now: now)
            announceCommit(now: now)
            continueTransfer(now: now)
            stepDownIfRemoved(now: now)
        } else {
            commitReadIndex()
        }
        handOutCommitted()
        trimLog(now: now)
        checkInvariants()
        ready.deadline = isLeader ? leaderDeadline : followerDeadline
        var work = Ready()
        swap(&work, &ready)
        return work
    }

    private var leaderDeadline: Instant {
        // `min` of four values allocates an array.
        min(min(heartbeatDeadline, appendDeadline), min(transfer?.deadline ?? .never, quorumProof?.deadline ?? .never))
    }

    private var followerDeadline: Instant { leader == nil ? electionDeadline : max(electionDeadline, leaderGraceEnd) }

    private mutating func tick(now: Instant) {
        if isLeader {
            if let transfer, now >= transfer.deadline { giveUpTransfer() }
            if now >= heartbeatDeadline { sendHeartbeats(now: now) }
        } else if now >= followerDeadline {
            electionTimedOut(now: now)
        }
    }

    private mutating func handleRequest(_ request: RaftRequest, token: UInt64, now: Instant) {
        switch request.body {
        case .requestVote(let vote): handleRequestVote(vote, header: request.header, token: token, now: now)
        case .appendEntries(let append): handleAppendEntries(append, header: request.header, token: token, now: now)
        case .heartbeat(let heartbeat): handleHeartbeat(heartbeat, header: request.header, token: token, now: now)
        case .timeoutNow: handleTimeoutNow(header: request.header, token: token, now: now)
        }
    }

    private mutating func handleResponse(_ response: RaftResponse, from member: Member.Number, now: Instant) {
        if case .refused(let refusal) = response.body {
            if refusal == .unbound { bindIfNew(member, response.header, now: now) }
            return
        }
        guard response.header.term <= currentTerm else {
            // A removed member may have reached any term: it deposes no leader.
            guard configuration.isMember(response.header.sender.instance) else { return }
            return becomeFollower(term: response.header.term, leader: nil, now: now)
        }
        bindIfNew(member, response.header, now: now)
        switch response.body {
        case .requestVote(let vote): handleRequestVoteResponse(vote, header: response.header, now: now)
        case .appendEntries(let append): handleAppendEntriesResponse(append, header: response.header, now: now)
        case .heartbeat(let heartbeat): handleHeartbeatResponse(heartbeat, header: response.header, now: now)
        case .refused, .timeoutNow: break
        }
    }

    private mutating func handOutCommitted() {
        guard handedOutIndex < commitIndex else { return }
        guard let entries = log.slice(from: handedOutIndex + 1, through: commitIndex, maxBytes: .max) else {
            invariantFailure("entry \(handedOutIndex + 1) left memory before it was handed out")
        }
        ready.committed = entries
        handedOutIndex = commitIndex
    }

    private mutating func trimLog(now: Instant) {
        guard log.windowByteCount > min(settings.windowBytes, settings.replicatedWindowBytes) else { return }
        var index = min(commitIndex, persistedIndex)
        log.trim(through: index, toByteCount: settings.windowBytes)
        for slot in progress.indices where progress[slot].isHeard(withinMilliseconds: silenceMilliseconds, now: now) {
            index = min(index, progress[slot].matchIndex)
        }
        log.trim(through: index, toByteCount: settings.replicatedWindowBytes)
    }

    // MARK: Messages

    public func header(for recipient: InstanceID) -> PeerHeader {
        PeerHeader(clusterID: clusterID, sender: identity, recipient: recipient, term: currentTerm)
    }

    mutating func reply(_ body: RaftResponse.Body, to header: PeerHeader, token: UInt64) {
        ready.messages.append(.reply(response(body, to: header), token: token))
    }

    func response(_ body: RaftResponse.Body, to header: PeerHeader) -> RaftResponse {
        RaftResponse(header: self.header(for: header.sender.instance), body: body)
    }

    mutating func send(_ body: RaftRequest.Body, to member: Member) {
        let request = RaftRequest(header: header(for: member.instance ?? .none), body: body)
        ready.messages.append(.request(request, to: member.number))
    }

    /// The reply to send now for one that waited for the disk: `staleTerm` instead of an AppendEntries response whose term is over.
    @inline(__always)
    public func current(_ reply: RaftResponse) -> RaftResponse {
        guard reply.header.term < currentTerm, case .appendEntries = reply.body else { return reply }
        return RaftResponse(header: header(for: reply.header.recipient), body: .appendEntries(.staleTerm))
    }
}

extension Raft {
    /// Checks what must hold after every step, in release builds too. O(members).
    @inline(__always)
    func checkInvariants() {
        invariant(commitIndex <= log.lastIndex, "commitIndex \(commitIndex) > last index \(log.lastIndex)")
        invariant(handedOutIndex <= commitIndex, "handed out \(handedOutIndex) > commitIndex \(commitIndex)")
        invariant(persistedIndex <= log.lastIndex, "persisted \(persistedIndex) > last index \(log.lastIndex)")
        invariant(
            log.lastPosition.term <= currentTerm, "last term \(log.lastPosition.term) > current \(currentTerm)")
        invariant(log.windowFirst <= handedOutIndex + 1, "an entry left memory before it was handed out")
        invariant(isLeader == (leader == identity), "leader is \(String(describing: leader)), role is \(role)")
        guard isLeader else { return }
        invariant(termStartIndex <= log.lastIndex, "a leader without an entry of its own term")
        for progress in progress {
            invariant(progress.matchIndex < progress.nextIndex, "member \(progress.number): match >= next")
            invariant(progress.matchIndex <= log.lastIndex, "member \(progress.number): match beyond the log")
            invariant(progress.nextIndex <= log.lastIndex + 1, "member \(progress.number): next beyond the log")
        }
    }
}

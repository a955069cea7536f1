import Bytes
public import Chunks
import Compaction
import Diagnostics
import Links
import Members
import PeerProtocol
public import Raft
public import StateMachine

/// A node of the cluster without I/O: the Raft engine, the log, the state machine, and the requests that wait for them.
///
/// Inputs go in by `receive`; `flush` returns the work that follows as effects. The owner flushes once a turn of its event loop, so that
/// requests which arrive together are written, sent and answered together. Deterministic: two replicas with the same seed, inputs and times
/// return the same effects. All policy outside of consensus is here, and none in the owner.
public final class Replica {
    public let settings: ReplicaSettings
    public let identity: Identity

    public internal(set) var raft: Raft
    public internal(set) var log: SegmentedLog
    public let state: SharedState
    @inline(__always)
    public internal(set) var stateMachine: StateMachine {
        _read { yield state.value }
        _modify { yield &state.value }
    }
    /// `nil` does all work at once.
    public var budget: (any TurnBudget)?
    var unapplied: ApplyQueue = ApplyQueue()
    var disk = DiskQueue()
    var storage = Storage()
    var snapshots: Snapshots
    var sender: SnapshotSender
    var receiver = SnapshotReceiver()
    public let chunks: ChunkStore
    let discovery: Discovery
    let membership: MembershipCoordinator
    public internal(set) var statistics = ReplicaStatistics()

    /// The requests of clients and operators that wait for the end of ``Members/Standing/checking``.
    var heldRequests = Deque<Input>()
    var writes = PendingWrites()
    var forwards: Forwards
    var proposals = Proposals()
    var reads = PendingReads()
    var flowControl: FlowControl
    var freshness = Freshness()
    var tokenKnowledge = TokenKnowledge()
    var leases = LeaseManager()
    var reachability = Reachability()
    var links: LinkMonitor = LinkMonitor()

    var addressBook: AddressBook
    /// The time at which this node last knew a leader.
    var leaderSeen: Instant
    var publication = AttributePublication()
    var corruptionCheck = CorruptionCheckSchedule()
    var leadershipTransfer: LeadershipTransfer
    /// The check of a leader's port that is under way.
    var leaderProbe: ProbeContext?

    var effects: [Effect] = []
    var nextJob: DiskJob.ID = 1
    /// The time at which the last batch is sealed.
    var sealDeadline = Instant.never
    var wantsSeal = false
    /// The contents of `raft_peers` and `FORMAT`, which are rewritten only when these change.
    var recordedConfiguration: Configuration
    /// The position of the configuration entry that `recordedConfiguration` was last compared with.
    var recordedPosition = LogPosition.zero
    var recordedCluster: ClusterID
    /// The format in `FORMAT`, once that is written.
    var recordedFormat: DiskFormat
    var reported = Reported()
    var confirmation = Confirmation()
    var audit: VoterAudit = VoterAudit()
    /// The format of the last upgrade entry that this node has proposed.
    var proposedFormat = DiskFormat.v2
    var history: HistoryUpkeep = HistoryUpkeep()
    var sessionExpiry: SessionExpiry = SessionExpiry()
    var purges: PurgeCoordinator
    var shippingHold = ShippingHold()
    var archiver: Archiver
    /// The limits that requests are checked against. It is `nil` only until the next `updateLimits`.
    var limits: CachedLimits!
    /// The limit of the state that this node sets; `nil` until it is known.
    var stateLimit: UInt64?
    /// True if an input since the last flush has work to follow; false if all were answered at once, or wait with others.
    public internal(set) var needsFlush = true
    /// The time at which `Input.tick` is due.
    public internal(set) var deadline = Instant.zero
    /// True once the node is about to end.
    public internal(set) var isStopping = false
    /// True once it takes no more requests of clients.
    var refusesClients = false

    public init(_ start: ReplicaStart, settings: ReplicaSettings, boot: UInt64, seed: UInt64, now: Instant) {
        self.settings = settings
        identity = start.identity
        log = start.log
        state = SharedState(start.stateMachine)
        chunks = ChunkStore(start.chunks, identity: start.identity, settings: settings.chunks)
        archiver = Archiver(store: chunks)
        purges = PurgeCoordinator(chunks: chunks)
        snapshots = Snapshots(start.snapshot)
        sender = SnapshotSender(settings)
        raft = Raft(
            identity: start.identity, settings: settings.raft, hardState: start.hardState, log: start.engineLog,
            configurations: start.configurations, commitIndex: start.commitIndex, wasMember: start.wasRemoved,
            seed: seed, now: now)
        let view = Discovery.View(raft, lastApplied: start.stateMachine.lastApplied)
        discovery = Discovery(start.discovery, settings.discovery, view, seed: seed, now: now)
        membership = MembershipCoordinator(settings: settings.membership, discovery: discovery)
        addressBook = AddressBook(places: discovery.listedAddresses)
        leaderSeen = now
        if let address = discovery.explicitAddress, let own = raft.configuration.member(of: identity.instance),
            own.address != address
        {
            addressBook.note(identity.instance, at: address)
        }
        forwards = Forwards(instance: start.identity.instance, boot: boot)
        flowControl = FlowControl(window: WriteWindow(maximum: settings.maxBacklogBytes))
        leadershipTransfer = LeadershipTransfer(
            placement: Placement(settings.placement), succession: Succession(settings.timeouts))
        recordedFormat = start.diskFormat
        recordedConfiguration = .none
        recordedCluster = start.recordedCluster
        reported.term = start.hardState.currentTerm
        updateLimits(now: now)
        reportExceededMaxFormat()
        if let warning = settings.purge.warning { report(.warning, warning) }
    }

    /// Takes an input. The work that follows is collected until `flush`.
    public func receive(_ input: Input, now: Instant) {
        if case .client(let request) = input, request.isStaleRead {
            noteReader(now: now)
            return handleClientRequest(request, now: now)
        }
        let renewals = reads.renewals.count
        // Lease renewals are batched, so one that joins a waiting batch needs no flush.
        defer {
            if renewals == 0 || reads.renewals.count == renewals || now >= reads.nextRenewals { needsFlush = true }
        }
        switch input {
        case .tick: tick(now: now)
        case .client(let request): handleClientRequest(request, now: now)
        case .peerRequest(let request, let token): handlePeerRequest(request, token: token, now: now)
        case .peerResponse(let response, let context): handlePeerResponse(response, context: context, now: now)
        case .sendFailed(let context, let failure): sendFailed(context, failure, now: now)
        case .slowTransfer(let instance, let channel, let isCongested):
            noteSlowTransfer(with: instance, on: channel, isCongested: isCongested, now: now)
        case .entryApplied(let result): entryApplied(result)
        case .diskCompleted(let id): diskCompleted(id, now: now)
        case .segmentWithheld(let id):
            storage.preparationWithheld(id, now: now)
            // discarded: there is no file to remove
            _ = log.preparationFailed()
        case .diskStalled(let id, let completed, let reason, let freeBytes):
            if storage.running[id]?.jobClass != .contents { noteLackOfSpace(reportedFreeBytes: freeBytes) }
            diskStalled(id, completed, reason: reason, now: now)
        case .logRead(let read, let bytes, let member): finishLogRead(read, bytes: bytes, member: member, now: now)
        case .chunkJobDone(let id, let result): stepChunks(.jobDone(result, id: id), now: now)
        case .leftoversFound(let paths): purges.leftoversFound(paths)
        case .snapshotWritten(let result): snapshotWritten(result, now: now)
        case .snapshotNotWritten(let id, let reason, let freeBytes):
            noteLackOfSpace(reportedFreeBytes: freeBytes)
            snapshotNotWritten(id, reason: reason, now: now)
        case .snapshotLoaded(let id, let result):
            updateReceiver(now: now) {
                $0.loaded(id, result, cluster: raft.clusterID, lastApplied: stateMachine.lastApplied)
            }
        case .snapshotRead(let read, let bytes): snapshotRead(read, bytes, now: now)
        case .administer where discovery.standing == .checking && !isStopping,
            .adminDisconnected where discovery.standing == .checking && !isStopping:
            heldRequests.append(input)
        case .administer(let request, let id, let arrival):
            coordinate(now: now) {
                membership.accept(request, id: id, arrival: arrival, known: recordedConfiguration, $0)
            }
        case .adminDisconnected(let id): coordinate(now: now) { membership.abandonRequest(id, $0) }
        case .resumed: coordinate(now: now, membership.resume)
        case .joinAnswered(let answer): discover(now: now) { _ in discovery.joinAnswered(answer, now: now) }
        case .probed(let context, let result): probed(context, result, now: now)
        case .releaseTold(let instance, let version):
            coordinate(now: now) { membership.releaseReported(version, by: instance, $0) }
        case .connectionClosed(let instance): connectionClosed(instance)
        }
    }

    /// False if `flush` would do nothing.
    public var hasWork: Bool { needsFlush || !effects.isEmpty }

    /// Returns the work of this turn.
    /// - Parameter wallClock: Unix time in milliseconds; a leader stamps entries with it.
    public func flush(now: Instant, wallClock: UInt64) -> [Effect] {
        defer { effects = [] }
        guard needsFlush else { return effects }
        needsFlush = false
        budget?.begin("replication")
        updateConditions(now: now, wallClock: wallClock)
        driveMaintenance(now: now, wallClock: wallClock)
        routeRequests(now: now, wallClock: wallClock)
        let ready = raft.takeReady(now: now)
        process(ready, now: now)
        concludeTurn(now: now)
        deadline = nextDeadline(of: ready, now: now)
        return effects
    }

    /// Tells the engine the condition of the disk, the links and the members. First, since that decides who may lead.
    private func updateConditions(now: Instant, wallClock: UInt64) {
        watchStorage(now: now)
        driveLinks(now: now, wallClock: wallClock)
        noteCorruptMembers(now: now)
        noteLaggingMembers(now: now)
    }

    /// Runs the node's own work. Before the requests: it queues writes that are routed with them, and a leadership
    /// transfer that it starts holds them back.
    private func driveMaintenance(now: Instant, wallClock: UInt64) {
        assert(raft.corrupt == stateMachine.comparison.corruptMembers, "the engine may choose a corrupt successor")
        driveLeadershipTransfer(now: now)
        driveSnapshotTransfers(now: now)
        if discovery.isDue(now: now) { discover(now: now) { discovery.drive($0, now: now) } }
        if !limits.isRemoved, !isStopping { driveSearch(now: now) }
        publishAttributes(now: now)
        driveMembership(now: now)
        driveCorruptionCheck(now: now)
        let wasLeader: Bool = raft.isLeader
        if wasLeader { driveUpgrade(now: now) }
        driveLeases(now: now, wallClock: wallClock)
        if wasLeader { expireSessions(now: now, wallClock: wallClock) }
        drivePurges(now: now, wallClock: wallClock)
        driveChunks(now: now, wallClock: wallClock)
    }

    /// Passes the waiting requests to the engine or the leader. Last before `takeReady`, so that all share one batch.
    private func routeRequests(now: Instant, wallClock: UInt64) {
        flowControl.beginTurn(leading: raft.isLeader ? raft.currentTerm : 0)
        proposeForwarded(now: now, wallClock: wallClock)
        reclaimForwards()
        routeWrites(now: now, wallClock: wallClock)
        routeReads(now: now)
    }

    /// Executes the engine's work. Messages go before `apply`, so that peers get them first; responses come after it,
    /// since they read the state.
    private func process(_ ready: Ready, now: Instant) {
        assert(ready.proposed.count == proposals.proposed.count, "a proposal would get the index of another")
        noteProposed(ready.proposed, now: now)
        emit(disk.add(ready))
        apply(ready.committed, now: now)
        if !unapplied.heldAcknowledgements.isEmpty { releaseAcknowledgements() }
        if !forwards.unapplied.isEmpty { answerAppliedForwards(now: now) }
        settleMembership(ready.reconfiguration, now: now)
        reportLostEntries(ready.lostEntries)
        finishReads(ready, now: now)
        settleTokens(now: now)
        for read in ready.logReads { startLogRead(read, now: now) }
        startSnapshotTransfers(to: ready.snapshotsNeeded, now: now)
    }

    /// Updates what follows from the applied state, and starts the disk. Last, so that one log job takes the whole turn.
    private func concludeTurn(now: Instant) {
        assert(proposals.proposed.isEmpty, "a command was proposed too late for this turn's batch")
        makeSnapshot(now: now)
        settleStateLimit()
        auditVoters(now: now)
        updateLimits(now: now)
        if limits.isRemoved { expireRequests(now: now) }
        driveHistory(now: now)
        if raft.isLeader { scheduleSessionExpiry(now: now) }
        recordConfiguration()
        startDiskJobs(now: now)
        reportChanges(now: now)
    }

    private func nextDeadline(of ready: Ready, now: Instant) -> Instant {
        let own = min(
            requestDeadline(now: now), sealDeadline, snapshots.deadline(now: now), sender.deadline)
        let retried = min(
            storageDeadline, transferAttemptDeadline, publicationDeadline,
            membership.isIdle ? .never : membership.deadline(raft),
            corruptionCheckDeadline, tokenKnowledge.deadline, flowControl.deadline, chunks.deadline, history.deadline,
            purges.deadline, archiver.deadline,
            isStopping ? .never : discovery.deadline(hasEntries: raft.log.lastIndex > 0, now: now),
            raft.isLeader ? min(leaseDeadline, upgradeDeadline, sessionExpiry.deadline) : .never)
        // A step that is due and could not be taken waits for another input.
        return min(ready.deadline, own, max(retried, now.advanced(byMilliseconds: 1)))
    }

    private func tick(now: Instant) {
        checkPromotions(now: now)
        raft.step(.tick, now: now)
        expireRequests(now: now)
        if now >= sealDeadline {
            sealDeadline = .never
            wantsSeal = true
        }
    }

    /// Hands leadership over and seals the log. The node is quiet once `isQuiet`.
    /// - Parameter servesClients: true to serve further requests of clients, false to refuse them
    public func prepareToStop(now: Instant, servesClients: Bool = false) {
        needsFlush = true
        isStopping = true
        refusesClients = !servesClients
        wantsSeal = true
        abandonOwnWrites()
        coordinate(now: now, membership.endRequests)
        prepareTransfer(now: now)
    }

    /// True when nothing waits for the disk, no client waits for an answer, and leadership is with another node or could not be transferred.
    public var isQuiet: Bool {
        disk.isIdle && !wantsSeal && writes.isEmpty && reads.isEmpty && leadershipTransfer.stopDeadline == nil
            && !chunks.isReadingBlocks && forwards.unapplied.isEmpty
    }

    // MARK: Messages

    func emit(_ messages: [Outbound]) {
        // A leader's appends are followed by its own disk job.
        if effects.isEmpty, messages.count > 1 { effects.reserveCapacity(messages.count + 1) }
        for message in messages {
            switch message {
            case .request(let request, let number): emit(PeerRequest(request), to: number)
            case .reply(let response, let token):
                if isApplyQueueFull, case .appendEntries = response.body {
                    unapplied.heldAcknowledgements.append(message)
                } else {
                    effects.append(.reply(PeerResponse(raft.current(response)), token: token))
                }
            }
        }
    }

    private func emit(_ request: PeerRequest, to number: Member.Number) {
        guard let member = member(number) else { return }
        let isAppend = if case .appendEntries = request.body { true } else { false }
        effects.append(
            .send(
                completed(request), to: address(of: member), isAppend ? .log : .control,
                isAppend ? .append(number) : .consensus(number)))
    }

    func report(_ level: Report.Level, _ message: String) {
        effects.append(.report(Report(level: level, message: message)))
    }
}

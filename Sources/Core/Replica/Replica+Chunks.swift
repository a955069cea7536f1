import Chunks
public import Diagnostics
import Links
import PeerProtocol
public import Raft
import ReplicaTypes
import StateMachine

// The chunk store and the archiver know nothing of the replica. This file builds their view, and executes their outputs.
extension Replica {
    private func clusterView(now: Instant) -> ClusterView {
        let obstacle = acceptsWrites ? nil : unavailability(now: now)
        return ClusterView(
            now: now, state: state, configuration: raft.configuration, leader: raft.leader?.instance,
            hasCaughtUp: freshness.hasCaughtUp
                || raft.isLeader && raft.hasCommittedInTerm && stateMachine.lastApplied >= raft.commitIndex,
            isLagging: raft.leader != nil && staleness(now: now) != nil, isStopping: isStopping,
            isRemoved: limits.isRemoved, contentsObstacle: obstacle)
    }

    func stepChunks(_ input: ChunkInput, now: Instant) {
        chunks.step(input, view: clusterView(now: now))
        executeChunkOutputs(now: now)
    }

    /// Once a turn, before writes are routed.
    func driveChunks(now: Instant, wallClock: UInt64) {
        if now >= chunks.deadline {
            budget?.begin("maintenance of heap contents")
            if !receiver.isLoading, !receiver.isReady { chunks.cancelRebase() }
            stepChunks(.tick, now: now)
            budget?.begin("replication")
        }
        followLeadership(now: now)
        guard archiver.isDue(now: now, contentBytes: limits.contentBytes) else { return }
        budget?.begin("archiving")
        let leadership = Leadership(
            unreachable: raft.progress.map(\.number).filter { raft.isSilent($0, now: now) },
            isFencingUploads: isFencingUploads, stateLimit: limits.stateLimit, wallClock: wallClock)
        archiver.step(view: clusterView(now: now), leadership: leadership)
        executeChunkOutputs(now: now)
        for output in archiver.takeOutputs() {
            switch output {
            case .report(let report): effects.append(.report(report))
            case .propose(let operation):
                if let index = propose(operation, now: now, wallClock: wallClock) {
                    archiver.proposed(at: index, now: now)
                }
            }
        }
        if chunks.hasNewReads { needsFlush = true }
        budget?.begin("replication")
    }

    func followLeadership(now: Instant) {
        archiver.follow(term: raft.isLeader ? raft.currentTerm : 0, lastLogIndex: raft.log.lastIndex, now: now)
    }

    func executeChunkOutputs(now: Instant) {
        for output in chunks.takeOutputs() {
            switch output {
            case .send(let request, let member, let id):
                let channel: Channel = if case .hold = request { .hold } else { .fetch }
                let message = PeerRequest(header: raft.header(for: member.instance ?? .none), body: .chunks(request))
                effects.append(.send(message, to: address(of: member), channel, .chunks(id)))
            case .reply(let response, let header, let token): reply(.chunks(response), to: header, token: token)
            case .job(let job, let id): effects.append(.chunkJob(job, id: id))
            case .disk(let operations, let usesReserve): emitJob(.contents, operations, usesReserve: usesReserve)
            case .write(let operation, let key, let request):
                if startWrite(operation, key: key, for: request, now: now) == nil { chunks.writeEnded(of: request) }
            case .maintain(let operation):
                attempt(operation.contentsCommand == nil ? .pinExpiry : .sweep, operation, now: now)
            case .answer(let result, let request): answer(result, to: request)
            case .retryQuery(let query, let request): effects.append(.answerLater(query, to: request))
            case .report(let report): effects.append(.report(report))
            }
        }
    }

    func requestInventory(of member: Member, everyMilliseconds interval: UInt64, now: Instant) {
        chunks.requestInventory(of: member, everyMilliseconds: interval, now: now)
        executeChunkOutputs(now: now)
    }

    /// The chunks that a member lacks; `nil` if it has not responded to a request since `start`.
    func inventory(of member: Member, requestedSince start: Instant) -> ChunkResponse? {
        guard member.instance != identity.instance else { return ownInventory }
        return member.instance.flatMap { chunks.inventory(of: $0, requestedSince: start)?.response }
    }

    var ownInventory: ChunkResponse { chunks.inventory(applied: stateMachine.lastApplied, isCorrupt: isCorrupt) }

    /// Follows the entry just applied, which was about contents.
    func contentsApplied(_ outcome: ContentsOutcome) {
        state.read { chunks.apply(outcome, in: $0) }
        archiver.apply(outcome)
    }

    /// The answer to a query of session logs; `nil` if it needs archived blocks, and `Effect.answerLater` will follow.
    func sessionResult(of query: Query, for id: ClientRequest.ID) -> Answer? {
        let (loaded, attempts) = chunks.takeBlocks(for: id)
        if let corruptionReason { return .failed(.unavailable(reason: corruptionReason)) }
        switch state.read({ $0.answer(query, loaded: loaded) }) {
        case .session(.archived(let blocks)), .withRevision(.session(.archived(let blocks)), _):
            needsFlush = true
            return chunks.loadBlocks(blocks, for: query, id: id, attempts: attempts)
        case let answer: return answer
        }
    }

    /// Has the archiver make space for a write that exceeds the state limit.
    /// - Returns: false if that cannot succeed.
    func requestSpace(for growth: Int) -> Bool {
        archiver.requestSpace(for: growth, in: stateMachine, limit: limits.stateLimit)
    }

    // MARK: Status

    /// The bytes of the state that archiving will free when they are needed.
    public var reclaimableBytes: Int { archiver.reclaimableBytes(of: stateMachine) }

    public var archiveTrouble: Trouble? { chunks.archiveTrouble(hasPacks: stateMachine.contents.packCount > 0) }

    /// The most serious problem of this node's contents; `nil` if there is none.
    public func contentsTrouble(now: Instant) -> Trouble? {
        limits.isRemoved ? nil : chunks.trouble(hasPacks: stateMachine.contents.packCount > 0, now: now)
    }
}

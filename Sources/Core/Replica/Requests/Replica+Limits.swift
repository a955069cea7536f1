import Chunks
import Compaction
import Diagnostics
import Members
import Raft
import ReplicaTypes
import StateMachine

// The limits that a leader checks before it logs a write: a majority must have disk space, and the state must not become too large.
// Afterwards it would be too late, since an entry in the log may be committed.

/// The limits that every request is checked against. They change only with the state and the configuration, so they
/// are computed once a turn: examining all members costs as much as the rest of accepting a request.
struct CachedLimits {
    /// The state and the configuration of these facts.
    struct Basis: Equatable {
        var lastApplied: LogIndex
        var commitIndex: LogIndex
        var configuration: LogPosition
    }

    /// `nil` if they are outdated for another reason.
    var basis: Basis?
    /// True once this node was taken out of its cluster.
    let isRemoved: Bool
    /// See ``StateMachine/StateMachine/contentBytes``.
    let contentBytes: Int
    /// The smallest limit of the state that a member has published, or this node's own.
    let stateLimit: UInt64

    /// `inout`, since a read of the property would copy the engine at every commit.
    @inline(never)
    fileprivate static func isRemoved(_ raft: inout Raft) -> Bool { raft.isRemoved }

    /// `inout`, or each call would copy the engine.
    @inline(never)
    static func defersProposals(_ raft: inout Raft) -> Bool { raft.defersProposals }
}

/// The reason why a write does not fit into the state.
enum QuotaRefusal: Equatable {
    case full(reason: String)
    /// The archiver is making space. The write waits for that, and is then rejected as overloaded.
    case archiving

    static let archivingReason: String = "writes arrive faster than conversations are archived to disk; retry later"
}

extension Operation {
    fileprivate var addsJobs: Bool {
        switch self {
        case .queue(let command): command.addsJobs
        case .session(let command): command.addsJobs
        case .underLease(_, _, let operation): operation.addsJobs
        default: false
        }
    }
}

extension Replica {
    /// Recomputes the limits for the next turn's requests, if they may have changed.
    func updateLimits(now: Instant) {
        let basis = CachedLimits.Basis(
            lastApplied: stateMachine.lastApplied, commitIndex: raft.commitIndex,
            configuration: raft.configurationPosition)
        guard limits?.basis != basis else { return }
        // The settings apply from the first write on, before this node has settled its limit and announced it.
        let own = stateLimit ?? max(settings.maxStateSize, settings.outgrownStateSize ?? 0)
        limits = CachedLimits(
            basis: basis, isRemoved: CachedLimits.isRemoved(&raft),
            contentBytes: stateMachine.contentBytes,
            stateLimit: stateMachine.memberAttributes.reduce(own) { [identity] in
                $1.instance == identity.instance ? $0 : min($0, $1.maxStateSize)
            })
        if discovery.standing != .member || limits.isRemoved { discover(now: now, discovery.noteLog) }
    }

    /// The voters that are known to have no space, this node among them.
    var votersWithoutSpace: [Member] {
        raft.configuration.voters.filter { voter in
            if voter.instance == identity.instance { return isDiskFull }
            return raft.progress.first { $0.number == voter.number }.map { !$0.hasSpace } ?? false
        }
    }

    /// The number of voters that may lack space while the others still commit.
    var voterSurplus: Int { raft.configuration.voters.count - raft.configuration.quorum }

    /// The reason why nothing can be written now; `nil` if a majority of voters may have space.
    var spaceRefusal: String? {
        guard isDiskFull || raft.progress.contains(where: { !$0.hasSpace }) else { return nil }
        let full = votersWithoutSpace
        guard full.count > voterSurplus else {
            guard isDiskFull, storage.protectsSnapshot else { return nil }
            return "\(identity.nodeID) keeps its remaining disk space for a snapshot; writes resume after that"
        }
        let reason: String =
            "no majority has disk space: the disks of \(full.map(\.name).joined(separator: ", ")) are full; writes resume when space is freed"
        if let free = storage.unusableBytes {
            return "\(reason); \(Trouble.diskQuota(identity.nodeID, freeBytes: free))"
        }
        guard !isDiskFull else { return reason }
        // Followers do not send their free space to the leader.
        return """
            \(reason). If df shows free space there, a quota or thin volume is the likely cause: raftctl status \
            has the figures and the remedy
            """
    }

    /// The part of the state's limit that new jobs leave free, in bytes, so that their handlers can still write.
    private var jobReserve: Int { Int(clamping: min(limits.stateLimit, 1 << 60) / 10) }

    /// The bytes of the state's limit that must be free for an operation.
    private func requiredSpace(for operation: Operation) -> Int {
        operation.byteCount + (operation.addsJobs ? jobReserve : 0)
    }

    /// The reason why an operation may not enlarge the state; `nil` if it may.
    func quotaRefusal(of operation: Operation) -> QuotaRefusal? {
        let growth =
            requiredSpace(for: operation)
            + (operation.contentsCommand.map { stateMachine.contents.growth(by: $0) } ?? 0)
        let size: UInt64 = UInt64(limits.contentBytes + backlog + growth)
        guard size > limits.stateLimit, stateMachine.mayGrow(by: operation) else { return nil }
        return requestSpace(for: growth) ? .archiving : quotaRefusal(of: operation, growingTo: size)
    }

    /// The answer to ``Query/dryRun(_:)``. Only the leader knows the members' disk space, so that is not checked.
    func dryRun(_ operation: Operation) -> Answer {
        let growth: Int = requiredSpace(for: operation)
        // `limits` lacks the entries that were applied in this turn.
        let size: UInt64 = UInt64(stateMachine.contentBytes + growth)
        if size > limits.stateLimit, stateMachine.mayGrow(by: operation),
            !archiver.canMakeSpace(for: growth, in: stateMachine, limit: limits.stateLimit),
            case .full(let reason) = quotaRefusal(of: operation, growingTo: size)
        {
            return .failed(.quotaExceeded(reason: reason))
        }
        let limit: UInt64? = settings.maxSessionSize
        let rejection: Outcome? = stateMachine.rejection(
            ofSessionWrite: limit.map(operation.limitingSessionSize) ?? operation)
        return rejection.map(Answer.outcome) ?? .dryRunPassed(sessionSizeLimit: limit)
    }

    /// - Parameter size: of the state with the operation, in bytes. It exceeds the limit.
    private func quotaRefusal(of operation: Operation, growingTo size: UInt64) -> QuotaRefusal? {
        // The old entries of a log stay until its smaller replacement is complete.
        let excess: UInt64 = size - limits.stateLimit
        if excess <= limits.stateLimit / 2, stateMachine.shrinksLog(by: operation) { return nil }
        let cause =
            operation.addsJobs
            ? "; new jobs leave a tenth of it free" : archiver.reasonForFullState(stateMachine).map { "; \($0)" } ?? ""
        return .full(
            reason: """
                the state has \(limits.contentBytes) bytes, and the smallest --max-state-size of the members is \
                \(limits.stateLimit)\(cause); deletes always work
                """)
    }

    /// True if writes should wait for a snapshot that is about to free space, instead of being rejected.
    var awaitsSnapshot: Bool { storage.protectsSnapshot && snapshots.trouble == nil && spaceRefusal != nil }

    /// True while a write may wait for the archiver or a snapshot. Half of its time is left for its commitment.
    func mayAwaitSpace(since start: Instant, now: Instant) -> Bool {
        hold(until: start.advanced(byMilliseconds: settings.requestTimeoutMilliseconds / 2), now: now) != nil
    }

    /// The same for a command as it travels.
    func quotaRefusal(ofCommand bytes: [UInt8]) -> QuotaRefusal? {
        // Only commands that arrive while the state is nearly full are decoded. A short one may copy the longest list of chunks.
        let growth = bytes.count + jobReserve + Manifest.maximumChunks * Manifest.chunkOverhead
        guard UInt64(limits.contentBytes + backlog + growth) > limits.stateLimit,
            // discarded: what cannot be read is invalid when it is applied, and adds nothing
            let command = try? Command.decode(bytes)
        else { return nil }
        return quotaRefusal(of: command.operation)
    }
}

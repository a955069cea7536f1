import Bytes
import Chunks
import Links
import Raft
import ReplicaTypes
import StateMachine

/// Committed entries that did not fit into their turn.
struct ApplyQueue {
    /// The progress of the first entry on a worker.
    enum Worker {
        case idle
        case applying(since: Instant)
        /// Indirect, so that a turn does not copy the size of a state to learn that there is none.
        indirect case done(ApplyJob.Result, since: Instant)
    }

    private var entries: Deque<LogEntry> = Deque()
    private(set) var byteCount: Int = 0
    /// The index of the last queued entry that changes the access tokens.
    private var lastTokenIndex: LogIndex = 0

    var worker: Worker = .idle
    /// No request expires before this time: the leader's worker may take longer than this node's.
    var graceEnd: Instant = .zero
    /// True if a session log has changed in this turn. Followers with readers learn of that at once.
    var hasChangedSession: Bool = false
    /// Responses to AppendEntries that wait while the queue is full, so that the leader sends no more than its window.
    var heldAcknowledgements: [Outbound] = []

    /// True while a worker applies the first entry, and until its result is taken.
    var isOnWorker: Bool { if case .idle = worker { false } else { true } }
    var isEmpty: Bool { entries.isEmpty }
    var first: LogEntry? { entries.first }

    /// True if a change of the tokens waits here. The leader may have acknowledged it already.
    var changesTokens: Bool { entries.first.map { $0.index <= lastTokenIndex } ?? false }

    mutating func append(_ entry: LogEntry) {
        entries.append(entry)
        byteCount += entry.payload.count
        if entry.kind == .command, Command.mayChangeTokens(payload: entry.payload) { lastTokenIndex = entry.index }
    }

    @discardableResult
    mutating func removeFirst() -> LogEntry {
        let entry: LogEntry = entries.removeFirst()
        byteCount -= entry.payload.count
        return entry
    }

    /// Drops the entries, since a snapshot replaces them. The leader still waits for the held responses.
    mutating func removeAll() {
        let held: [Outbound] = heldAcknowledgements
        self = ApplyQueue()
        heldAcknowledgements = held
    }
}

extension Replica {
    /// Applies committed entries as far as the turn allows, and answers the requests that wait for them.
    func apply(_ committed: [LogEntry], now: Instant) {
        guard !committed.isEmpty || !unapplied.isEmpty else { return }
        // They wait for a second flush, so that the disk and the peers work while they are applied.
        if unapplied.isEmpty, !effects.isEmpty || !disk.entries.isEmpty {
            for entry in committed { unapplied.append(entry) }
            needsFlush = true
            return
        }
        if case .done(let result, let start) = unapplied.worker {
            unapplied.worker = .idle
            unapplied.graceEnd = now.advanced(
                byMilliseconds: min(2 * now.milliseconds(since: start), settings.applyGraceMilliseconds))
            effects.append(.free(stateMachine))
            stateMachine = result.state
            finishApplying(unapplied.removeFirst(), result.outcome, now: now)
        }
        while !unapplied.isOnWorker, let entry = unapplied.first, allows(.applying) {
            guard apply(entry, now: now) else { return }
            if !unapplied.isOnWorker { unapplied.removeFirst() }
        }
        for entry in committed {
            let isNext: Bool = unapplied.isEmpty && allows(.applying)
            if isNext, !apply(entry, now: now) { return }
            if !isNext || unapplied.isOnWorker { unapplied.append(entry) }
        }
        if !unapplied.isEmpty && !unapplied.isOnWorker || !writes.gated.isEmpty { needsFlush = true }
        if unapplied.hasChangedSession {
            for place in raft.progress.indices {
                guard let instance = raft.progress[place].instance, links.readers.mayExist(at: instance) else {
                    continue
                }
                announceCommit(to: instance, now: now)
            }
        }
        unapplied.hasChangedSession = false
        if !flowControl.window.isEmpty { flowControl.window.advance(to: stateMachine.lastApplied, links, now: now) }
        freshness.applied(stateMachine.lastApplied)
        answerReads(now: now)
    }

    var isApplyQueueFull: Bool { unapplied.byteCount > settings.maxPendingBytes }

    func releaseAcknowledgements() {
        guard !isApplyQueueFull else { return }
        emit(unapplied.heldAcknowledgements)
        unapplied.heldAcknowledgements = []
    }

    func announceCommit(to instance: InstanceID, now: Instant) {
        guard raft.isLeader, !raft.progress.isEmpty else { return }
        raft.step(.commitAwaited(by: instance), now: now)
        needsFlush = true
    }

    /// Takes the result of an ``ApplyJob``, unless a snapshot has replaced the state meanwhile.
    func entryApplied(_ result: ApplyJob.Result) {
        guard case .applying(let start) = unapplied.worker, unapplied.first?.index == result.state.lastApplied else {
            return effects.append(.free(result))
        }
        unapplied.worker = .done(result, since: start)
    }

    /// Applies an entry, or hands it to a worker. Reads see the state before it until the worker is done.
    /// - Returns: false if the node must stop.
    private func apply(_ entry: LogEntry, now: Instant) -> Bool {
        budget?.begin("applying a log entry")
        let outcome: Outcome?
        do throws(LongEntry) {
            outcome = try stateMachine.apply(entry, changingAtMost: settings.maxInlineChanges)
        } catch {
            unapplied.worker = .applying(since: now)
            effects.append(.apply(ApplyJob(state: stateMachine, entry: entry)))
            return true
        }
        if let unknown = stateMachine.unknownEntry {
            stop("\(unknown)")
            return false
        }
        if let activity = outcome?.activity { budget?.rename(activity) }
        finishApplying(entry, outcome, now: now)
        return true
    }

    @inline(__always)
    private func finishApplying(_ entry: LogEntry, _ outcome: Outcome?, now: Instant) {
        noteGrants(now: now)
        statistics.appliedWrites.record(outcome, at: entry.index, timestamp: stateMachine.lastTimestamp)
        if case .contents(let change) = outcome { contentsApplied(change) }
        if case .session = outcome { unapplied.hasChangedSession = true }
        if case .backup = outcome {
            updateShippingHold(now: now)
            chunks.wake()
        }
        while let proposal = proposals.take(at: entry.index) {
            if proposal.index == entry.index, proposal.term == entry.term, let outcome {
                if case .token = outcome {
                    hold(outcome, for: proposal.source, now: now)
                } else {
                    finish(proposal.source, outcome, now: now)
                }
            } else {
                // Another term's entry stands at that index for good: this command will never be committed.
                neverAppended(proposal.source, now: now)
            }
        }
    }

    func allows(_ task: ReplicaTask) -> Bool { budget?.allows(task) ?? true }
}

extension Outcome {
    fileprivate var activity: String? {
        switch self {
        case .etcd: "applying an etcd write"
        case .contents(.archived): "applying a batch of archived entries"
        case .contents, .heap: "applying a change of a heap"
        case .session: "applying a change of a session log"
        case .lease: "applying a change of leases"
        case .queue: "applying a change of a job queue"
        case .deletedAll: "applying a prefix delete"
        default: nil
        }
    }
}

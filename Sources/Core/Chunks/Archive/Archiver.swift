import Bytes
import DataFiles
public import Diagnostics
public import Raft
import ReplicaTypes
public import StateMachine

/// The leader's work of moving entries into packs, and of rewriting packs, one batch at a time
/// (docs/internals/heaps.md#archiving).
///
/// It has the ``ChunkStore`` run its jobs, reads and uploads, and collects their results in its own turn.
public struct Archiver {
    public enum Output {
        /// Logs a batch, if the owner permits it. ``Archiver/proposed(at:now:)`` follows on success.
        case propose(Operation)
        case report(Report)
    }

    /// The rewriting of every pack that has deleted entries, before the purge of a mark.
    public struct PurgePass {
        let mark: LogIndex
        var hasBegun: Bool = false
        /// The reason why some pack still has deleted entries.
        public internal(set) var failure: String?
    }

    /// The logs that are to be archived, and when to look for more.
    struct LogScan {
        var queue: ArraySlice<[UInt8]> = []
        var next: Instant = .zero
        /// The same for `--archive-after`, which may wait longer.
        var nextIdle: Instant = .zero
    }

    /// The packs that are to be rewritten, the blocks that are to be merged, and when to look for more.
    struct PackScan {
        var queue: ArraySlice<Chunk.ID> = []
        var runs: ArraySlice<SpanRun> = []
        var isRunning: Bool = false
        var next: Instant = .zero
        /// The figures at the last scan that found nothing. While they stay the same, no scan runs.
        var figures: [Int] = []
        /// True if a rewrite has released packs since the last one that found no space.
        var hasReleased: Bool = false
        /// The time until which rewriting waits for the garbage to be collected.
        var awaitsCollectionUntil: Instant = .zero
    }

    /// The step that is in progress: a scan, or a part of a batch.
    struct Batch {
        enum Phase {
            case idle
            /// A worker or a read has it.
            case working(Tickets.Ticket)
            case uploading(ArchiveCommand, Upload)
            case committing(ArchiveCommand, Upload)
        }

        enum Work: Equatable {
            case archiving
            case rewriting([Chunk.ID])
            case merging([SpanRun])
        }

        var phase: Phase = .idle
        var phaseStart: Instant = .zero
        /// Of the running batch, or else the last one.
        var work: Work = .archiving
        /// The blocks that the state machine rejected in the last batch; `nil` if it rejected the holds.
        var rejectedBlocks: UInt64?
        /// The earliest start of the next batch, unless that is urgent.
        var next: Instant = .zero
        /// The batches in a row whose packs were written in vain, and the end of the pause after them.
        var waste: (count: Int, pauseEnd: Instant) = (0, .zero)

        var isRewriting: Bool { if case .rewriting = work { true } else { false } }

        var upload: Upload? {
            switch phase {
            case .uploading(_, let upload), .committing(_, let upload): upload
            case .idle, .working: nil
            }
        }
    }

    /// Percentages of the state limit: archiving starts above the first and stops at the second. Above the third it no
    /// longer waits for every voter.
    static let startPercent: Int = 80
    static let stopPercent: Int = 70
    static let urgentPercent: Int = 90

    /// The most bytes written to packs for each appended byte, apart from purges, failures and a lack of space: 1 to
    /// archive it, 6 doublings of its block, as much again for the packs that those leave sparse, 6 doublings of its
    /// pack, and 1 after deletions.
    public static let writeAmplification: Int = 20

    let store: ChunkStore
    /// The term of this node's leadership; 0 if it does not lead.
    private var term: Term = 0
    /// No later entry of the log adds packs, and the time since which that holds.
    public private(set) var lastEntry: (index: LogIndex, at: Instant) = (0, .zero)
    var logs: LogScan = LogScan()
    var packs: PackScan = PackScan()
    var batch: Batch = Batch()
    var purgePass: PurgePass?
    /// True from the start threshold down to the stop threshold.
    var isUnderPressure: Bool = false
    /// The free bytes that a waiting write needs.
    var demand: Int = 0
    /// The reason why the last attempt to archive logs failed.
    public internal(set) var obstacle: String?
    var outputs: [Output] = []

    /// The time at which the next step is due.
    public private(set) var deadline: Instant = .never
    /// The size of the state above which it is due earlier, in bytes.
    private var wakeBytes: Int = .max

    public init(store: ChunkStore) { self.store = store }

    var settings: ChunkSettings { store.settings }
    var isIdle: Bool { if case .idle = batch.phase { true } else { false } }

    /// - Parameter contentBytes: ``StateMachine/StateMachine/contentBytes``.
    public func isDue(now: Instant, contentBytes: Int) -> Bool {
        now >= deadline || contentBytes > wakeBytes || store.tickets.hasNews
    }

    mutating func wake(at time: Instant = .zero) { deadline = min(deadline, time) }

    public mutating func takeOutputs() -> [Output] {
        defer { outputs = [] }
        return outputs
    }

    /// Abandons the work of an earlier term. Its packs become garbage.
    /// - Parameter term: 0 unless this node leads.
    public mutating func follow(term: Term, lastLogIndex: LogIndex, now: Instant) {
        if term != self.term { restart(in: term, lastLogIndex: lastLogIndex, now: now) }
    }

    private mutating func restart(in term: Term, lastLogIndex: LogIndex, now: Instant) {
        if let upload = batch.upload { store.endUpload(upload, .done) }
        if case .working(let ticket) = batch.phase { store.tickets.cancel(ticket) }
        self = Archiver(store: store)
        self.term = term
        lastEntry = (lastLogIndex, now)
        wake()
    }

    /// - Parameter leadership: is ignored unless this node leads.
    public mutating func step(view: ClusterView, leadership: Leadership) {
        deadline = .never
        wakeBytes = .max
        store.tickets.hasNews = false
        guard term > 0, !view.isStopping else { return }
        // It polls for new and deleted entries, so that writes cost it nothing.
        wake(at: view.now.advanced(byMilliseconds: settings.packScanMilliseconds / 5))
        guard !view.isCorrupt(store.identity.instance), view.contentsObstacle == nil else { return }
        let turn: Turn = Turn(view: view, leadership: leadership)
        advanceBatch(turn)
        guard isIdle, view.state.lastApplied >= lastEntry.index else { return }
        followPressure(turn)
        guard !scanPacks(turn), !scanLogs(turn) else { return }
        let hasUpkeep: Bool = !packs.queue.isEmpty || !packs.runs.isEmpty
        guard !logs.queue.isEmpty || hasUpkeep else { return }
        let isPurging: Bool = purgePass != nil && !packs.queue.isEmpty
        let start: Instant = isPurging ? .zero : max(batch.waste.pauseEnd, isUrgent(turn) ? .zero : batch.next)
        guard view.now >= start else { return wake(at: start) }
        // Archiving and upkeep take turns.
        if !logs.queue.isEmpty, !hasUpkeep || batch.work != .archiving {
            beginArchiving(turn)
        } else if packs.queue.isEmpty {
            beginMerging(turn)
        } else {
            beginRewriting(turn)
        }
    }

    /// Takes the index of the entry of an ``Output/propose(_:)``.
    public mutating func proposed(at index: LogIndex, now: Instant) {
        guard case .uploading(let command, let upload) = batch.phase else {
            invariantFailure("entry \(index) has a batch that the archiver did not propose")
        }
        lastEntry = (index, now)
        batch.rejectedBlocks = nil
        batch.phase = .committing(command, upload)
    }

    /// Follows an applied entry about contents.
    public mutating func apply(_ outcome: ContentsOutcome) {
        if !isIdle { wake() }
        if case .archived(let rejected) = outcome { batch.rejectedBlocks = rejected }
    }

    /// As leader: true if the state has packs, or may have once the whole log is applied.
    public func mayHavePacks(in state: borrowing StateMachine) -> Bool {
        state.contents.packCount > 0 || state.lastApplied < lastEntry.index
    }

    // MARK: Memory

    /// The bytes of the state that archiving will free when they are needed.
    public func reclaimableBytes(of state: borrowing StateMachine) -> Int {
        settings.archive.isEnabled && obstacle == nil ? state.archivableBytes : 0
    }

    /// True if archiving can make space for a write that exceeds the state limit.
    public func canMakeSpace(for growth: Int, in state: borrowing StateMachine, limit: UInt64) -> Bool {
        let reclaimable: Int = reclaimableBytes(of: state)
        return reclaimable > 0 && state.contentBytes - reclaimable + growth <= limit
    }

    /// Makes space for a write that exceeds the state limit.
    /// - Returns: false if that cannot succeed.
    public mutating func requestSpace(for growth: Int, in state: borrowing StateMachine, limit: UInt64) -> Bool {
        guard canMakeSpace(for: growth, in: state, limit: limit) else { return false }
        demand = max(demand, growth)
        wake()
        return true
    }

    /// The reason why archiving cannot make space in a full state; `nil` if there are no session logs.
    public func reasonForFullState(_ state: borrowing StateMachine) -> String? {
        if let obstacle { return "archiving has stopped, since \(obstacle)" }
        guard state.residentSessionBytes > 0 else { return nil }
        guard settings.archive.isEnabled else { return "--archive-after never keeps conversations in memory" }
        return """
            archiving can free only \(state.archivableBytes) bytes, since keys, the \(state.sessionLogCount) session \
            logs' states and indexes, and their newest entries below 1 KiB stay in memory
            """
    }

    private mutating func followPressure(_ turn: Turn) {
        let threshold: Int = turn.stateBytes(percent: Self.startPercent)
        if turn.view.state.contentBytes > threshold || demand > 0 { isUnderPressure = true }
        if isUnderPressure, excessBytes(turn) <= 0 {
            isUnderPressure = false
            demand = 0
            logs.queue = []
            obstacle = nil
        }
        if !isUnderPressure { wakeBytes = threshold }
    }

    func excessBytes(_ turn: Turn) -> Int {
        let target: Int = min(turn.stateBytes(percent: Self.stopPercent), turn.stateBytes(percent: 100) - demand)
        return turn.view.state.contentBytes - target
    }

    func isUrgent(_ turn: Turn) -> Bool {
        turn.view.state.contentBytes > turn.stateBytes(percent: Self.urgentPercent) || demand > 0
    }

    // MARK: Purges

    /// Has all packs with deleted entries rewritten.
    /// - Returns: the pass, once it is over; the next call begins another.
    public mutating func rewritePacks(before mark: LogIndex, in state: borrowing StateMachine) -> PurgePass? {
        if purgePass?.mark != mark {
            purgePass = PurgePass(mark: mark)
            wake()
        }
        guard purgePass?.hasBegun == true else { return isIdle && !mayHavePacks(in: state) ? purgePass.take() : nil }
        let isRewriting: Bool = packs.isRunning || !packs.queue.isEmpty || !isIdle && batch.isRewriting
        return isRewriting ? nil : purgePass.take()
    }

    public mutating func cancelPurgePass() { purgePass = nil }
}

extension Archiver {
    /// The inputs of one step.
    struct Turn {
        let view: ClusterView
        let leadership: Leadership

        var now: Instant { view.now }

        /// True if a batch that needs all voters would wait in vain.
        var lacksVoter: Bool { view.configuration.voters.contains { leadership.unreachable.contains($0.number) } }

        func stateBytes(percent: Int) -> Int { Int(clamping: leadership.stateLimit) / 100 * percent }
    }
}

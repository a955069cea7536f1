import Raft
import StateMachine

/// The leader's work of moving entries into packs, and of rewriting packs, one batch at a time (decision 0047).
struct Archiver {
    /// Percentages of the state limit: archiving starts above the first and stops at the second. Above the third it no
    /// longer waits for every voter.
    static let startPercent: Int = 80
    static let stopPercent: Int = 70
    static let urgentPercent: Int = 90

    enum Phase {
        case idle
        /// A worker or a read has the step with this number.
        case working(step: UInt64)
        case done(ArchiveJob.Result)
        case uploading(ArchiveCommand, Upload)
        case committing(ArchiveCommand, Upload)
    }

    /// The rewriting of every pack that has deleted entries, before the purge of a mark.
    struct PurgePass {
        let mark: LogIndex
        var hasBegun: Bool = false
        /// The reason why some pack still has deleted entries.
        var failure: String?
    }

    /// The term of this node's leadership; 0 if it does not lead.
    var term: Term = 0
    /// No later entry of the log adds packs, and the time since which that holds.
    var lastEntry: (index: LogIndex, at: Instant) = (0, .zero)
    var phase: Phase = .idle
    var phaseStart: Instant = .zero
    /// The logs to archive, and the packs to rewrite. They take turns.
    var logs: ArraySlice<[UInt8]> = []
    var packs: ArraySlice<Chunk.ID> = []
    var isScanningPacks: Bool = false
    /// The packs of the running or last batch; empty if that archives logs.
    var sources: [Chunk.ID] = []
    /// True from the start threshold down to the stop threshold.
    var isUnderPressure: Bool = false
    /// The free bytes that a waiting write needs.
    var demand: Int = 0
    var purgePass: PurgePass?
    /// The reason why the last attempt to archive logs failed.
    var obstacle: String?
    /// The blocks that apply rejected in the last batch; `nil` if it rejected the promise.
    var rejectedBlocks: UInt64?

    var nextBatch: Instant = .zero
    var nextLogScan: Instant = .zero
    var nextIdleScan: Instant = .zero
    var nextPackScan: Instant = .zero
    /// The figures at the last scan that found no pack to rewrite.
    var scannedPacks: [Int] = []

    /// Until this time, and up to this size of the state, a turn costs two comparisons.
    var deadline: Instant = .never
    var wakeBytes: Int = .max

    var isIdle: Bool { if case .idle = phase { true } else { false } }

    var isRewriting: Bool { isScanningPacks || !packs.isEmpty || !isIdle && !sources.isEmpty }

    var upload: Upload? {
        switch phase {
        case .uploading(_, let upload), .committing(_, let upload): upload
        case .idle, .working, .done: nil
        }
    }

    mutating func wake(at time: Instant = .zero) { deadline = min(deadline, time) }

    /// Ignores the result of a step of an earlier term.
    mutating func receive(_ result: ArchiveJob.Result, step: UInt64) {
        guard case .working(step) = phase else { return }
        phase = .done(result)
        wake()
    }
}

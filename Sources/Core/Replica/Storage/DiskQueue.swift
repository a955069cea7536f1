import Bytes
import Raft

/// The work that waits for the disk, and the messages that wait for that work. One job of the log class is in flight. Hard state goes
/// first, and all entries that arrive meanwhile become the next batch (group commit).
struct DiskQueue {
    enum Work: Equatable {
        case hardState
        case entries(through: LogPosition)
        case seal
        /// A received snapshot gets its name, and the log continues behind it.
        case install

        /// True if acknowledgements wait for it.
        var isOfLog: Bool {
            switch self {
            case .entries, .install: true
            case .hardState, .seal: false
            }
        }
    }

    struct Job {
        let id: DiskJob.ID
        let work: Work
        /// The time at which the disk got it, or got it again.
        var since: Instant
    }

    private(set) var inFlight: Job?

    private var hardState: HardState?
    /// Messages that are sent once no hard state waits.
    private var behindHardState: [Outbound] = []

    private(set) var truncateAfter: LogPosition?
    private(set) var entries: [LogEntry] = []
    /// The size of `entries` in bytes.
    private(set) var byteCount = 0
    /// Messages that are sent once `entries` are durable, and messages that are sent once the job in flight is done.
    private var behindNext: [Outbound] = []
    private var behindCurrent: [Outbound] = []

    var isIdle: Bool { inFlight == nil && hardState == nil && entries.isEmpty && truncateAfter == nil }

    /// True while some hard state is not durable.
    var holdsHardState: Bool { hardState != nil || inFlight?.work == .hardState }

    /// Takes the disk's share of a `Ready`.
    /// - Returns: the messages that need not wait
    mutating func add(_ ready: Ready) -> [Outbound] {
        if let state = ready.hardState { hardState = state }
        if let position = ready.truncateAfter { truncate(after: position) }
        entries.appendOrShare(ready.entries)
        byteCount += ready.entries.reduce(0) { $0 + $1.byteCount }
        var free: [Outbound] = []
        if holdsHardState { behindHardState += ready.messages } else { free = ready.messages }
        guard !ready.messagesAfterEntries.isEmpty else { return free }
        if !entries.isEmpty || truncateAfter != nil {
            behindNext.appendOrShare(ready.messagesAfterEntries)
        } else if inFlight?.work.isOfLog == true {
            behindCurrent += ready.messagesAfterEntries
        } else if holdsHardState {
            behindHardState += ready.messagesAfterEntries
        } else {
            free.appendOrShare(ready.messagesAfterEntries)
        }
        return free
    }

    private mutating func truncate(after position: LogPosition) {
        // Entries that never reached the log need no truncation there.
        let logEnd = truncateAfter?.index ?? entries.first.map { $0.index - 1 }
        entries.removeAll { $0.index > position.index }
        byteCount = entries.reduce(0) { $0 + $1.byteCount }
        if logEnd.map({ position.index < $0 }) ?? true { truncateAfter = position }
    }

    mutating func takeHardState() -> HardState? {
        defer { hardState = nil }
        return hardState
    }

    /// Removes the next batch. The messages behind it are sent when it is done.
    mutating func takeEntries() -> (truncateAfter: LogPosition?, entries: [LogEntry]) {
        defer { (truncateAfter, entries, byteCount) = (nil, [], 0) }
        behindCurrent.appendOrShare(behindNext)
        behindNext = []
        return (truncateAfter, entries)
    }

    /// Drops the entries that wait, since a snapshot replaces their log.
    /// - Returns: the messages that waited for them, none of which is true any more
    mutating func abandonEntries() -> [Outbound] {
        invariant(inFlight == nil && hardState == nil, "a log is abandoned between two jobs")
        defer { (truncateAfter, entries, byteCount, behindNext) = (nil, [], 0, []) }
        return behindNext
    }

    mutating func started(_ id: DiskJob.ID, _ work: Work, now: Instant) {
        invariant(inFlight == nil, "one log job at a time")
        inFlight = Job(id: id, work: work, since: now)
    }

    /// The disk gets the rest of the job in flight again.
    mutating func restarted(now: Instant) { inFlight?.since = now }

    /// Ends the job in flight.
    /// - Returns: its work, and the messages that waited for it
    mutating func completed(_ id: DiskJob.ID) -> (work: Work, released: [Outbound]) {
        guard let job = inFlight, job.id == id else {
            invariantFailure("disk job \(id) is not in flight")
        }
        inFlight = nil
        switch job.work {
        case .hardState:
            guard hardState == nil else { return (job.work, []) }
            defer { behindHardState = [] }
            return (job.work, behindHardState)
        case .entries, .install:
            defer { behindCurrent = [] }
            guard hardState == nil else {
                // No message of a new term is sent before the term is on disk.
                behindHardState += behindCurrent
                return (job.work, [])
            }
            return (job.work, behindCurrent)
        case .seal:
            return (job.work, [])
        }
    }
}

extension Array {
    /// The same as `+=`, but an empty array takes over the storage of `more` instead of allocating.
    fileprivate mutating func appendOrShare(_ more: [Element]) {
        if isEmpty { self = more } else if !more.isEmpty { self += more }
    }
}

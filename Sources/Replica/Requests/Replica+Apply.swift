import Bytes
import Raft
import StateMachine

/// Committed entries that did not fit into their turn.
struct ApplyQueue {
    private var entries: FIFO<LogEntry> = FIFO()
    private(set) var byteCount: Int = 0
    /// The index of the last queued entry that changes the access tokens.
    private var lastTokenIndex: LogIndex = 0

    var isEmpty: Bool { entries.isEmpty }

    /// True if a change of the tokens waits here. The leader may have acknowledged it already.
    var changesTokens: Bool { entries.first.map { $0.index <= lastTokenIndex } ?? false }

    mutating func append(_ entry: LogEntry) {
        entries.append(entry)
        byteCount += entry.payload.count
        if entry.kind == .command, Command.mayChangeTokens(payload: entry.payload) { lastTokenIndex = entry.index }
    }

    mutating func removeFirst() -> LogEntry {
        let entry: LogEntry = entries.removeFirst()
        byteCount -= entry.payload.count
        return entry
    }
}

extension Replica {
    /// Applies committed entries as far as the turn allows, and answers the requests that wait for them.
    func apply(_ committed: [LogEntry], now: Instant) {
        guard !committed.isEmpty || !unapplied.isEmpty else { return }
        // A queue that outgrows its limit takes precedence over the turn's.
        while !unapplied.isEmpty, allows(.applying) || unapplied.byteCount > settings.maxPendingBytes {
            guard apply(unapplied.removeFirst(), now: now) else { return }
        }
        for entry in committed {
            if unapplied.isEmpty, allows(.applying) {
                guard apply(entry, now: now) else { return }
            } else {
                unapplied.append(entry)
            }
        }
        if !unapplied.isEmpty { needsFlush = true }
        freshness.applied(stateMachine.lastApplied)
        answerReads()
    }

    /// - Returns: false if the node must stop.
    private func apply(_ entry: LogEntry, now: Instant) -> Bool {
        budget?.begin("applying a log entry")
        let outcome = stateMachine.apply(entry)
        if let unknown = stateMachine.unknownEntry {
            stop("\(unknown)")
            return false
        }
        if let activity = outcome?.activity { budget?.rename(activity) }
        noteGrants(now: now)
        if case .contents = outcome { contentsApplied() }
        if case .backup = outcome { contents.wake() }
        while let proposal = proposals.take(at: entry.index) {
            if proposal.index == entry.index, proposal.term == entry.term, let outcome {
                if case .token = outcome {
                    hold(outcome, for: proposal.source, now: now)
                } else {
                    finish(proposal.source, outcome, now: now)
                }
            } else {
                // Another term's entry stands at that index for good: this command will never be committed.
                neverAppended(proposal.source)
            }
        }
        return true
    }

    func allows(_ task: ReplicaTask) -> Bool { budget?.allows(task) ?? true }
}

extension Outcome {
    fileprivate var activity: String? {
        switch self {
        case .etcd: "applying an etcd write"
        case .contents, .heap: "applying a change of a heap"
        case .session: "applying a change of a session log"
        case .lease: "applying a change of leases"
        case .deletedAll: "applying a prefix delete"
        default: nil
        }
    }
}

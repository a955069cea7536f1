import ReplicaTypes
import StateMachine

/// The rare events of a cluster under faults: a run without one of them shows nothing about it.
public enum Counter: String, CaseIterable, Sendable {
    // Elections and the log.
    case leaderElected = "leaders elected"
    case leaderSteppedDown = "leaders that stepped down"
    case leaderRemovedItself = "leaders that removed themselves"
    case leaderPortRefused = "refused ports of dead leaders"
    case preVoteRefused = "pre-votes refused"
    case voteRefused = "votes refused"
    case appendConflict = "appends that conflicted"
    case appendOfOldTerm = "appends of an older term"
    case logTruncated = "logs truncated"
    case diskLogRead = "entries read from disk for a follower"

    // Snapshots.
    case snapshotMade = "snapshots made"
    case snapshotChunk = "chunks of snapshots answered"
    case snapshotInstalled = "snapshots installed"
    case logCompacted = "logs compacted"

    // Messages.
    case messageLost = "messages lost by chance"
    case messageCut = "messages cut off both ways"
    case messageCutOneWay = "messages cut off one way"
    case duplicate = "messages that came twice"
    case overtaking = "messages that overtook others"

    // Disks and starts.
    case tornTailCut = "torn tails cut"
    case segmentForced = "segments begun after a truncation"
    case interruptedRecovery = "recoveries interrupted"
    case syncFailed = "syncs that failed"
    case diskStall = "jobs that met a full disk"
    case rotFound = "rot found at a start"
    case wipedNodeRefused = "wiped nodes refused"
    case removedNodeRefused = "nodes told of their removal"
    case strangerRefused = "messages of strangers refused"
    case longPause = "pauses longer than an election time-out"

    // Operators.
    case nodeJoined = "nodes let in"
    case memberPromoted = "learners promoted"
    case diskReplaced = "disks replaced automatically"
    case learnerExpired = "read replicas that expired"
    case leaveDone = "leaves done"
    case transferDone = "transfers done"
    case operatorRefused = "operators' requests refused"

    // Clients.
    case forwardRepeated = "forwarded writes logged again"
    case namedWriteRepeated = "named writes logged again"
    case outcomeUnknown = "outcomes unknown"
    case unavailable = "requests refused for want of a leader"
    case overloaded = "requests refused as too many"
    case noSpaceAnswer = "writes refused for want of space"

    // Session logs and heaps.
    case entryAppended = "entries appended"
    case headMismatch = "appends refused for their expected head"
    case logForked = "session logs forked"
    case tagsChanged = "changes of tags"
    case etcdAnswer = "answers of etcd's API"
    case entryOnWorker = "entries applied on a worker"
    case historyEvicted = "evictions from etcd's history"
    case lockAcquired = "locks acquired"
    case lockCallCancelled = "lock calls cancelled"
    case heapWritten = "contents of heaps written"
    case putNotHeld = "puts of contents that came too late"
    case chunkRead = "chunks read"
    case chunkSwept = "chunks swept"
    case conversationWritten = "writes of conversations"
    case conversationExpired = "conversations that expired"
    case packAdded = "packs added"
    case packRemoved = "packs removed"
    case blocksRead = "reads of archived blocks"
    case tokenRead = "tokens received by readers"
    case replyCompleted = "readers that saw a complete reply"
    case replyStopped = "readers that saw a stopped reply"
    case writerLost = "readers that saw a lost writer"
    case logReset = "readers whose log was reset"
    case purgeCompleted = "purges completed by a member"
    case jobDone = "jobs done"
    case jobRecovered = "jobs taken after a death"
    case keyRenewed = "TTLs of keys renewed"
    case leaseGranted = "leases granted"
    case leaseLost = "owners that had lost their lease"
}

/// The number of times that each rare event happened. Can be added up over runs.
public struct Counters: Sendable {
    private var events: [Counter: Int] = [:]

    public subscript(counter: Counter) -> Int { events[counter] ?? 0 }

    mutating func add(_ counter: Counter, _ count: Int = 1) { events[counter, default: 0] += count }

    static func += (total: inout Counters, part: Counters) {
        for counter in Counter.allCases { total.add(counter, part[counter]) }
    }

    mutating func note(_ answer: Answer) {
        switch answer {
        case .failed(.outcomeUnknown): add(.outcomeUnknown)
        case .failed(.unavailable), .failed(.upgradePending): add(.unavailable)
        case .failed(.overloaded): add(.overloaded)
        case .failed(.noSpace): add(.noSpaceAnswer)
        case .outcome(.session(.appended)): add(.entryAppended)
        case .outcome(.session(.headMismatch)): add(.headMismatch)
        case .outcome(.session(.forked)): add(.logForked)
        case .outcome(.heap): add(.tagsChanged)
        case .outcome, .value, .page, .level, .changes, .session, .heap, .lease, .renewed, .revision, .snapshot,
            .tokens, .queue, .dryRunPassed,
            .excerpt, .leaseTime, .keyspace, .etcdKey, .bytes, .blocks, .done, .withRevision, .failed:
            break
        }
    }

    /// Names and counts, always all of them in the same order.
    public var rows: [(name: String, count: Int)] { Counter.allCases.map { ($0.rawValue, self[$0]) } }
}

extension Answer {
    /// The revision that a write was acknowledged with.
    var acknowledgedRevision: UInt64? {
        switch self {
        case .outcome(.put(let revision, _)), .outcome(.delete(let revision, _)),
            .outcome(.transaction(let revision, _, _)), .outcome(.session(.appended(_, let revision))),
            .outcome(.session(.forked(let revision))), .outcome(.session(.trimmed(let revision, _))),
            .outcome(.session(.deleted(let revision, _))), .outcome(.heap(.tags(_, let revision))),
            .outcome(.heap(.cleared(let revision, _))), .outcome(.contents(.written(let revision, _, _, _))),
            .outcome(.contents(.deleted(let revision, _))):
            revision
        default: nil
        }
    }
}

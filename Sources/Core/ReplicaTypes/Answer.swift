public import Etcd
public import Raft
public import StateMachine

/// The answer to a client's request. What is large and rare is `indirect`, since the others are moved a lot.
public enum Answer: Sendable {
    case outcome(Outcome)
    case value(Versioned?)
    case page(Page)
    case level(KeyLevel)
    /// With the cluster and the revision of the state that was read.
    indirect case changes(EventPage, cluster: ClusterID, revision: UInt64)
    case session(SessionAnswer)
    case heap(HeapAnswer)
    case lease(LeaseAnswer)
    indirect case queue(QueueAnswer)
    /// Some of the contents of a heap.
    indirect case excerpt([UInt8], of: HeapAnswer.Heap)
    /// The bytes of a chunk.
    case bytes([UInt8])
    /// Archived blocks, except those that have moved or gone since they were asked for.
    case blocks(LoadedBlocks)
    /// A step of an upload or a download is done.
    case done
    /// The write would succeed. The limit is `--max-session-size`, in bytes.
    case dryRunPassed(sessionSizeLimit: UInt64?)
    /// The time that each lease lasts from now on, in milliseconds; `nil` for one that is lost.
    case renewed([UInt64?])
    /// In milliseconds; `UInt64.max` if the countdown has not begun.
    case leaseTime(UInt64)
    /// To a read of etcd's API that takes long: whoever has asked is to carry it out on these keys, on another thread.
    indirect case keyspace(Keyspace)
    /// - Parameter revision: etcd's revision of the state that was read.
    case etcdKey(KeyValue?, revision: Int64)
    case revision(UInt64)
    indirect case withRevision(Answer, UInt64)
    indirect case snapshot(StateMachine)
    /// - Parameter isClosed: true if whoever has none is refused.
    case tokens([AccessToken], isClosed: Bool)
    case failed(RequestFailure)
}

extension Answer {
    /// About the bytes that it takes in a response, without escapes.
    public var byteCount: Int {
        let item: Int = 160
        return switch self {
        case .outcome(.transaction(_, _, let results)):
            results.reduce(0) { sum, result in
                if case .get(let found?) = result { sum + item + found.value.count } else { sum + item }
            }
        case .outcome(.heap(.tags(let tags, _))), .heap(.tags(let tags)): tags.reduce(0) { $0 + $1.byteCount }
        case .value(let found): found?.value.count ?? 0
        case .etcdKey(let found, _): found?.byteCount ?? 0
        case .page(let page): page.entries.reduce(0) { $0 + item + $1.key.count + $1.value.count }
        case .changes(.page(let events, _), _, _):
            events.reduce(0) { sum, event in
                if case .put(let value) = event.kind { sum + item + event.key.count + value.count } else { sum + item }
            }
        case .session(.names(let names, _)): names.reduce(0) { $0 + $1.count }
        case .session(.summaries(let logs, _)):
            logs.reduce(0) { $0 + 2 * item + $1.name.count + $1.summary.byteCount }
        case .session(.summary(let summary?)): summary.byteCount
        case .session(.summarized(let answer, let summary)):
            Answer.session(answer).byteCount + (summary?.byteCount ?? 0)
        case .session(.entries(let entries, _)), .session(.tail(let entries?)):
            entries.reduce(0) { $0 + item + $1.byteCount }
        case .session(.matches(let matches, _)): matches.reduce(0) { $0 + item + $1.session.count + $1.excerpt.count }
        case .session(.latest(let entry?)): entry.entry.byteCount
        case .heap(.heaps(let heaps, _)):
            heaps.reduce(0) { $1.tags.reduce($0 + item + $1.name.count) { $0 + $1.byteCount } }
        case .lease(.page(let leases, _)):
            leases.reduce(0) { $0 + item + $1.name.count + $1.lease.owner.count + $1.lease.value.count }
        case .excerpt(let bytes, _): bytes.count
        case .queue(let answer): answer.byteCount
        case .withRevision(let answer, _): answer.byteCount
        default: 0
        }
    }
}

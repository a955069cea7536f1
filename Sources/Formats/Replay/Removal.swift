import Bytes
import Etcd
import Raft
import StateMachine

/// A key, session log or heap.
public struct ItemName: Sendable, Hashable {
    public enum Kind: String, Sendable { case session, key, heap }

    public let kind: Kind
    public let name: [UInt8]

    public init(_ kind: Kind, _ name: [UInt8]) {
        self.kind = kind
        self.name = name
    }
}

/// A way in which a command destroys data, if the data exists and the command's conditions hold.
public struct Removal: Sendable, Equatable {
    public enum Action: Sendable, Equatable {
        case delete, deletePrefix
        /// Of etcd's API; `end` is its `range_end`.
        case deleteRange(end: [UInt8])
        /// - Parameter isRewrite: true if the command also appends entries.
        case truncate(from: UInt64, isRewrite: Bool)
        case trim(before: UInt64)
        /// Replaces a value, a log's state or TTL, or a heap's contents or tags.
        case overwrite
    }

    /// The item, the prefix or the start of the range.
    public let target: ItemName
    public let action: Action

    init(_ kind: ItemName.Kind, _ name: [UInt8], _ action: Action) {
        target = ItemName(kind, name)
        self.action = action
    }

    var range: KeyRange {
        switch action {
        case .deletePrefix: KeyRange(prefix: target.name)
        case .deleteRange(let end): KeyRange(target.name, end)
        case .delete, .truncate, .trim, .overwrite: KeyRange(target.name)
        }
    }

    /// True if it can affect a name with this prefix.
    func overlaps(prefix: [UInt8]) -> Bool { target.name.starts(with: prefix) || range.contains(prefix) }
}

extension Operation {
    /// The session log that it adds entries to, unless it replaces all of them.
    var extendedLog: ItemName? {
        switch self {
        case .session(let command): command.extendsLog ? ItemName(.session, command.session) : nil
        case .underLease(_, _, let operation), .expiring(_, let operation): operation.extendedLog
        default: nil
        }
    }

    /// Of a transaction, those of both branches.
    var removals: [Removal] {
        switch self {
        case .put(let key, _, _): [Removal(.key, key, .overwrite)]
        case .delete(let key, _): [Removal(.key, key, .delete)]
        case .transaction(let transaction): (transaction.then + transaction.otherwise).compactMap(\.removal)
        case .deleteAll(let prefix): [Removal(.key, prefix, .deletePrefix)]
        case .deleteSessions(let prefix): [Removal(.session, prefix, .deletePrefix)]
        case .session(let command): command.removals
        case .etcd(let command): command.operation?.removals ?? []
        case .heap(let command): [Removal(.heap, command.heap, .overwrite)]
        case .contents(.put(let heap, _, _, _)), .contents(.compose(let heap, _, _, _)):
            [Removal(.heap, heap, .overwrite)]
        case .contents(.delete(let heap, _)): [Removal(.heap, heap, .delete)]
        case .underLease(_, _, let operation), .expiring(_, let operation): operation.removals
        case .queue(let command):
            switch command.action {
            case .cancel(let id, _): [Removal(.key, command.queue.record(id), .delete)]
            case .cancelAll(let prefix): [Removal(.key, command.queue.record(prefix), .deletePrefix)]
            case .add, .claim, .retry: []
            }
        // Expiry is not a removal: the client has asked for it in advance.
        case .contents(.sweep), .contents(.archive), .expireSessions, .lease, .mcpSession, .token, .backup, .purge,
            .announce, .publishSettings, .compareHashes, .reportHash, .upgrade, .keyClock:
            []
        }
    }
}

extension TransactionOperation {
    fileprivate var removal: Removal? { isRead ? nil : Removal(.key, key, value == nil ? .delete : .overwrite) }
}

extension SessionCommand {
    fileprivate var extendsLog: Bool {
        switch action {
        case .append: true
        case .write(let write): write.truncation != 0 && (!write.messages.isEmpty || write.staged != nil)
        default: false
        }
    }

    fileprivate var removals: [Removal] {
        switch action {
        case .delete, .deleteIf: return [Removal(.session, session, .delete)]
        case .trim(let index): return [Removal(.session, session, .trim(before: index))]
        case .write(let write):
            let isRewrite: Bool = !write.messages.isEmpty || write.staged != nil
            let overwrites: Bool = !write.stateChanges.isEmpty || write.ttl != nil
            let action: Removal.Action? =
                write.truncation.map { .truncate(from: $0, isRewrite: isRewrite) } ?? (overwrites ? .overwrite : nil)
            return (action.map { [Removal(.session, session, $0)] } ?? []) + write.keys.compactMap(\.removal)
        case .append, .fork, .copy, .stage, .discardStage: return []
        }
    }
}

extension RequestOp {
    fileprivate var removals: [Removal] {
        switch self {
        case .put(let put): return [Removal(.key, put.key, .overwrite)]
        case .deleteRange(let delete) where delete.keys.isSingle: return [Removal(.key, delete.key, .delete)]
        case .deleteRange(let delete):
            let isPrefix: Bool = delete.keys == KeyRange(prefix: delete.key)
            return [Removal(.key, delete.key, isPrefix ? .deletePrefix : .deleteRange(end: delete.rangeEnd))]
        case .txn(let txn): return (txn.success + txn.failure).flatMap(\.removals)
        case .range, .empty, .ambiguous: return []
        }
    }
}

/// A prefix delete whose next batch is still to come.
struct OpenBatches {
    /// A client sends the next batch at once, or after a failover.
    private static let maximumPauseMilliseconds: UInt64 = 60_000

    /// The revision of the first batch, and the time of the last, by prefix.
    private var open: [ItemName: (first: LogIndex, time: UInt64)] = [:]

    /// The first batches of those that can still continue.
    func firstRevisions(at time: UInt64) -> [LogIndex] {
        open.values.filter { time <= $0.time + Self.maximumPauseMilliseconds }.map(\.first)
    }

    /// The first batch of the prefix delete that these removals continue.
    func first(of removals: [Removal], at time: UInt64) -> LogIndex? {
        guard let removal = removals.first, removal.action == .deletePrefix, let found = open[removal.target],
            time <= found.time + Self.maximumPauseMilliseconds
        else { return nil }
        return found.first
    }

    /// Follows an entry that was applied.
    mutating func note(_ removals: [Removal], _ outcome: Outcome?, at point: RestorePoint) {
        guard case .deletedAll(point.revision, _, let next) = outcome, let prefix = removals.first?.target else {
            return
        }
        open[prefix] = next.map { _ in (first(of: removals, at: point.time) ?? point.revision, point.time) }
    }
}

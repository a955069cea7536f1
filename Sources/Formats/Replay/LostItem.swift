import Etcd
public import Raft
public import StateMachine

/// A key or session log as it was before an accident.
public struct LostItem {
    public enum Contents {
        /// - Parameter ttl: in milliseconds.
        case key(value: [UInt8], ttl: UInt64?)
        /// A key of a lease that a client held, such as a lock.
        case leasedKey
        /// - Parameter hasLostEntries: false if only its state or TTL was overwritten.
        case session(SessionSummary, SessionView, hasLostEntries: Bool)
    }

    /// The version of an item. A session log has an empty value.
    public struct Version: Equatable {
        public let revision: UInt64
        public let value: [UInt8]
    }

    public let name: ItemName
    /// The entry that destroyed it.
    public let point: RestorePoint
    public let contents: Contents
    /// The version that the accident left; `nil` if it deleted the item.
    public internal(set) var remains: Version?
    /// True if the item was written again before a later entry of the accident, which makes another ``LostItem``.
    public internal(set) var isSuperseded: Bool = false
    /// A later entry that deletes it on purpose, even if it found nothing.
    public internal(set) var deletedAgainAt: LogIndex?
    /// The same for each name that a copy of it may have.
    public internal(set) var copyDeletedAt: [[UInt8]: LogIndex] = [:]
    /// The index from which the accident has left none of a log's entries, and whether new ones have come since.
    var survivorsEnd: UInt64 = .max
    var hasNewEntries: Bool = false

    /// The Unix time in milliseconds at which it would have expired.
    public var deadline: UInt64? {
        switch contents {
        case .key(_, let ttl): ttl.map { point.time + $0 }
        case .leasedKey: nil
        case .session(let summary, _, _): summary.remaining.map { point.time + $0 }
        }
    }

    public var archivedBlocks: [ArchivedBlock] {
        if case .session(_, let view, _) = contents { view.blocksToLoad(for: view.indexes) ?? [] } else { [] }
    }

    /// Follows an entry of the accident that has destroyed a part of it.
    mutating func noteLoss(by removals: [Removal], leaving log: SessionView?) {
        guard let end = log?.indexes.upperBound else { return }
        survivorsEnd = min(survivorsEnd, end)
        for case .truncate(let index, _) in removals.map(\.action) { survivorsEnd = min(survivorsEnd, index) }
        hasNewEntries = end > survivorsEnd
    }

    /// True if a client that sends this removal wants some of the lost data gone.
    func isRemoved(by action: Removal.Action, ofCopy: Bool) -> Bool {
        guard case .session(let summary, _, _) = contents else { return action != .overwrite }
        return switch action {
        case .delete, .deletePrefix, .deleteRange: true
        // After a delete, any other index is one of a new log. Otherwise only new entries may go, as by a pop.
        case .truncate(let index, let isRewrite):
            !isRewrite
                && (index <= summary.indexes.lowerBound
                    || !ofCopy && remains != nil && !(hasNewEntries && index >= survivorsEnd))
        case .trim(let index): index > summary.indexes.lowerBound
        case .overwrite: false
        }
    }
}

extension StateMachine {
    /// `nil` if the item does not exist.
    func version(of item: ItemName) -> LostItem.Version? {
        guard item.kind == .key else { return summary(of: item.name).map { .init(revision: $0.revision, value: []) } }
        return get(item.name).map { LostItem.Version(revision: $0.revision, value: $0.value) }
    }

    /// `nil` for a heap.
    /// - Parameter attached: ``attachedKeys``.
    func contents(before loss: Loss, attached: () -> Set<[UInt8]>) -> LostItem.Contents? {
        let name: [UInt8] = loss.item.name
        switch loss.item.kind {
        case .heap: return nil
        case .session:
            guard let summary = summary(of: name), let view = sessionView(name) else { return nil }
            return .session(summary, view, hasLostEntries: !loss.isOverwrite)
        case .key:
            guard let found = get(name) else { return nil }
            guard etcdKey(name)?.lease == 0, !attached().contains(name) else { return .leasedKey }
            let own: Lease? = lease(Lease.name(ofKey: name))
            return .key(value: found.value, ttl: own?.token == found.revision ? own?.milliseconds : nil)
        }
    }

    private func summary(of name: [UInt8]) -> SessionSummary? {
        if case .summary(let summary) = answer(SessionQuery.summary(session: name)) { summary } else { nil }
    }
}

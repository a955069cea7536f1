import Bytes
public import DataFiles
import Etcd
public import Raft
public import StateMachine

/// Finds the data that some entries have destroyed, and what clients have deleted on purpose since
/// (docs/internals/backups.md#undo).
///
/// A replay feeds it the entries up to the accident's end, and ``scan(_:)`` the rest of the log.
public final class Accident: ReplayTask {
    /// The keys of the clients' job queues.
    private static let queues: [UInt8] = Array("queues/".utf8)

    /// In the order of their loss.
    public private(set) var items: [LostItem] = []
    /// The heaps whose contents or tags it has destroyed.
    public private(set) var heaps: [[UInt8]] = []
    /// The keys of job queues that are not among `items`, since restoring them would run finished jobs again.
    public private(set) var skippedQueueKeys: Set<[UInt8]> = []
    /// The packs that have the archived entries of `items`.
    public private(set) var packs: Set<Chunk> = []
    /// The last request for a purge after its beginning.
    public private(set) var purgeRequest: LogIndex?
    /// The first batch of a prefix delete of which only later ones were selected.
    public private(set) var omittedBatch: LogIndex?

    private let revisions: [ClosedRange<LogIndex>]
    private let lastRevision: LogIndex
    private let filter: ChangeFilter
    private let copyPrefix: [UInt8]?
    private var batches: OpenBatches = OpenBatches()
    /// The first batches of its prefix deletes.
    private var ownBatches: Set<LogIndex> = []
    /// The places in `items`, also under the names of their copies.
    private var places: [ItemName: [Int]] = [:]
    /// The keys of `places` by name, unless some were added since.
    private var sortedNames: [ItemName] = []
    /// The identities of its commands. A retry is logged again, but has no effect.
    private var requests: Set<RequestID> = []
    private var idempotencyKeys: Set<[UInt8]> = []

    /// - Parameters:
    ///   - revisions: a single one is included whole. A range includes what `filter` matches.
    ///   - copyPrefix: replaces the filter's prefix in the names of copies.
    public init(_ revisions: [ClosedRange<LogIndex>], _ filter: ChangeFilter, copyPrefix: [UInt8]? = nil) {
        self.copyPrefix = copyPrefix
        self.revisions = revisions
        self.filter = filter
        lastRevision = revisions.map(\.upperBound).max() ?? 0
    }

    public func apply(_ entry: LogEntry, to state: inout StateMachine) {
        let command: Command? = entry.command
        let removals: [Removal] = command?.operation.removals ?? []
        let firstBatch: LogIndex? = batches.first(of: removals, at: entry.timestamp ?? 0)
        var filter: ChangeFilter = filter
        if revisions.contains(entry.index...entry.index) { filter.includesOverwrites = true }
        let isSelected: Bool =
            revisions.contains { $0.contains(entry.index) } && removals.contains(where: filter.matches)
        let before: StateMachine? = isSelected || firstBatch.map(ownBatches.contains) == true ? state : nil
        let outcome: Outcome? = state.apply(entry, command)
        batches.note(removals, outcome, at: RestorePoint(revision: entry.index, time: entry.timestamp ?? 0))
        guard let before, let command else { return scan(command, at: entry.index) }
        if let firstBatch, !ownBatches.contains(firstBatch) { omittedBatch = omittedBatch ?? firstBatch }
        if removals.first?.action == .deletePrefix { ownBatches.insert(firstBatch ?? entry.index) }
        if let id = command.requestID { requests.insert(id) }
        if let key = command.idempotencyKey { idempotencyKeys.insert(key.scope) }
        var losses: [Loss] = state.losses(since: before).filter(filter.matches)
        for work in removals where isQueueWork(work) {
            func isSkipped(_ item: ItemName) -> Bool {
                Self.isInQueue(item) && QueueLayout(of: item.name) == QueueLayout(of: work.target.name)
            }
            skippedQueueKeys.formUnion(losses.map(\.item).filter(isSkipped).map(\.name))
            losses.removeAll { isSkipped($0.item) }
            for name in names(in: work) where isSkipped(name) { note(work.action, of: name, at: entry.index) }
        }
        add(losses, by: removals, from: before, to: state)
    }

    private static func isInQueue(_ item: ItemName) -> Bool { item.kind == .key && item.name.starts(with: queues) }

    /// True for a change within one queue, unless the filter's prefix selects queues. No worker deletes a whole queue.
    private func isQueueWork(_ removal: Removal) -> Bool {
        guard Self.isInQueue(removal.target), !filter.prefix.starts(with: Self.queues.dropLast()) else { return false }
        return removal.range.isSingle
            || removal.target.name.dropFirst(Self.queues.count).dropLast().contains(UInt8(ascii: "/"))
    }

    public func isDone(at state: StateMachine) -> Bool {
        state.lastApplied >= lastRevision
            && ownBatches.isDisjoint(with: batches.firstRevisions(at: state.lastTimestamp))
    }

    /// Takes an entry after the accident.
    public func scan(_ entry: LogEntry) { scan(entry.command, at: entry.index) }

    /// The names for a copy of an item that was written again. A second version has its revision as a suffix.
    public func copyNames(of item: LostItem) -> [ItemName] {
        guard let copyPrefix else { return [] }
        let name: [UInt8] = copyPrefix + item.name.name.dropFirst(filter.prefix.count)
        return [name, name + "@\(item.point.revision)".utf8].map { ItemName(item.name.kind, $0) }
    }

    private func add(_ losses: [Loss], by removals: [Removal], from before: StateMachine, to after: StateMachine) {
        lazy var attached: Set<[UInt8]> = before.attachedKeys
        for loss in losses {
            guard let contents = before.contents(before: loss, attached: { attached }) else {
                heaps.append(loss.item.name)
                continue
            }
            let remains: LostItem.Version? = after.version(of: loss.item)
            let log: SessionView? = loss.item.kind == .session ? after.sessionView(loss.item.name) : nil
            if let last = places[loss.item]?.last(where: { items[$0].name == loss.item }) {
                guard items[last].remains != before.version(of: loss.item) else {
                    items[last].remains = remains
                    items[last].noteLoss(by: removals, leaving: log)
                    continue
                }
                items[last].isSuperseded = true
            }
            var item = LostItem(name: loss.item, point: RestorePoint(after), contents: contents, remains: remains)
            item.noteLoss(by: removals, leaving: log)
            for name in [item.name] + copyNames(of: item) { places[name, default: []].append(items.count) }
            items.append(item)
            let extents: [ArchivedBlock.Extent] = item.archivedBlocks.flatMap(\.extents)
            packs.formUnion(extents.compactMap { before.contents.pack($0.pack) })
        }
    }

    private func scan(_ command: Command?, at index: LogIndex) {
        guard let command, !items.isEmpty, command.requestID.map(requests.contains) != true,
            command.idempotencyKey.map({ idempotencyKeys.contains($0.scope) }) != true
        else { return }
        if command.operation == .purge(.request) { purgeRequest = index }
        for removal in command.operation.removals where removal.action != .overwrite {
            for name in names(in: removal) { note(removal.action, of: name, at: index) }
        }
        guard let log = command.operation.extendedLog else { return }
        for place in places[log] ?? [] where items[place].name == log && items[place].point.revision < index {
            items[place].hasNewEntries = true
        }
    }

    private func note(_ action: Removal.Action, of name: ItemName, at index: LogIndex) {
        for place in places[name] ?? [] {
            let item: LostItem = items[place]
            guard item.point.revision < index, item.isRemoved(by: action, ofCopy: item.name != name) else { continue }
            if item.name == name {
                items[place].deletedAgainAt = item.deletedAgainAt ?? index
            } else {
                items[place].copyDeletedAt[name.name] = item.copyDeletedAt[name.name] ?? index
            }
        }
    }

    /// Includes the lost items that it names.
    private func names(in removal: Removal) -> [ItemName] {
        let range: KeyRange = removal.range
        guard !range.isSingle else { return [removal.target] }
        if sortedNames.count != places.count {
            sortedNames = places.keys.sorted { KeyOrder.precedes($0.name, $1.name) }
        }
        let start: Int = sortedNames.partitionPoint { !KeyOrder.precedes($0.name, range.key) }
        return sortedNames[start...].prefix { range.contains($0.name) }.filter { $0.kind == removal.target.kind }
    }
}

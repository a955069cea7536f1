import Etcd
public import Raft
public import StateMachine

/// The commands that `changes` lists, and that a range of `undo` includes.
public struct ChangeFilter: Sendable {
    public var prefix: [UInt8] = []
    public var includesOverwrites: Bool = false

    public init() {}

    func matches(_ removal: Removal) -> Bool {
        (includesOverwrites || removal.action != .overwrite) && removal.overlaps(prefix: prefix)
    }

    func matches(_ loss: Loss) -> Bool {
        (includesOverwrites || !loss.isOverwrite) && loss.item.name.starts(with: prefix)
    }
}

/// Finds the commands that have destroyed data.
public final class ChangeList: ReplayTask {
    /// One command, or all batches of a prefix delete.
    public struct Row: Sendable, Equatable {
        /// Of the first batch.
        public let point: RestorePoint
        /// The first of its removals.
        public let removal: Removal
        /// The number of affected items; `nil` without a replay, and then the command may have had no effect.
        public internal(set) var count: Int?
    }

    /// In the order of the log.
    public private(set) var rows: [Row] = []
    private let filter: ChangeFilter
    private let since: UInt64
    private var batches: OpenBatches = OpenBatches()

    /// - Parameter since: Unix time in milliseconds.
    public init(_ filter: ChangeFilter, since: UInt64) {
        self.filter = filter
        self.since = since
    }

    public func apply(_ entry: LogEntry, to state: inout StateMachine) {
        let command: Command? = entry.command
        let removals: [Removal] = removals(of: command, in: entry)
        let before: StateMachine? = removals.isEmpty ? nil : state
        let outcome: Outcome? = state.apply(entry, command)
        guard let before else { return }
        let point = RestorePoint(state)
        let first: LogIndex? = batches.first(of: removals, at: point.time)
        batches.note(removals, outcome, at: point)
        let losses: [Loss] = state.losses(since: before).filter(filter.matches)
        guard let item = losses.first?.item else { return }
        if let first, let place = rows.lastIndex(where: { $0.point.revision >= first && $0.removal == removals[0] }) {
            rows[place].count? += losses.count
        } else {
            let removal: Removal? = removals.first { $0.target.kind == item.kind && $0.range.contains(item.name) }
            rows.append(Row(point: point, removal: removal ?? removals[0], count: losses.count))
        }
    }

    public func isDone(at _: StateMachine) -> Bool { false }

    /// Takes an entry for which there is no state.
    public func scan(_ entry: LogEntry) {
        guard let removal = removals(of: entry.command, in: entry).first else { return }
        rows.append(Row(point: RestorePoint(revision: entry.index, time: entry.timestamp ?? 0), removal: removal))
    }

    private func removals(of command: Command?, in entry: LogEntry) -> [Removal] {
        entry.timestamp ?? 0 < since ? [] : command?.operation.removals.filter(filter.matches) ?? []
    }
}

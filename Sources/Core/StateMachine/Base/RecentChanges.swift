import Raft

/// The subjects of the latest changes, for waking the streams that follow them. Neither hashed nor in snapshots.
struct RecentChanges<Subject: Sendable>: Sendable {
    private static var maximumCount: Int { 4096 }

    private var changes: [(index: LogIndex, subject: Subject)] = []
    /// All changes after this entry are here.
    private var floor: LogIndex

    /// - Parameter index: the last entry applied.
    init(after index: LogIndex = 0) { floor = index }

    mutating func note(_ subject: Subject, at index: LogIndex) {
        changes.append((index, subject))
        guard changes.count > Self.maximumCount else { return }
        let dropped = changes.count / 2
        floor = changes[dropped - 1].index
        changes.removeFirst(dropped)
    }

    /// The subjects that changed after an entry; `nil` if some of them were evicted.
    /// - Complexity: O(changes after it).
    func subjects(changedAfter index: LogIndex) -> [Subject]? {
        guard index >= floor else { return nil }
        return changes.reversed().prefix { $0.index > index }.map(\.subject)
    }
}

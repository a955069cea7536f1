import Raft
public import Replay
import StateMachine

/// Follows the log after an accident, and finds what could hide a deliberate deletion from an undo.
public struct AccidentScan {
    private let accident: Accident
    private let cluster: any LiveLog
    /// The cluster when the undo began, and the checksum of its last entry.
    private let start: LogHead
    private let checksum: UInt32?
    private var gap: String?
    private var hasReachedPresent: Bool = false

    public init(_ accident: Accident, in cluster: any LiveLog) throws {
        self.accident = accident
        self.cluster = cluster
        start = try cluster.head()
        checksum = try cluster.page(from: start.lastApplied + 1)?.page.previous
    }

    /// Reads the log up to the present.
    /// - Throws: if the cluster was replaced or rolled back since the undo began, or has lost entries of that time.
    public mutating func catchUp(with reader: LogReader) throws {
        let page: LogPage? = hasReachedPresent ? nil : try cluster.page(from: start.lastApplied + 1)?.page
        let head: LogHead = try page?.head ?? cluster.head()
        guard head.cluster == start.cluster, head.lastApplied >= start.lastApplied,
            checksum == nil || page?.previous ?? checksum == checksum
        else { throw Self.change("it was restored or rolled back") }
        while case .gap(let reason) = try reader.read(scan) {
            guard !hasReachedPresent, try reader.skipGap(), reader.next <= start.lastApplied + 1 else {
                throw Self.change(reason)
            }
            gap = gap ?? reason
        }
        hasReachedPresent = true
    }

    /// The reason not to restore anything. A user cannot delete a chat that is missing, so a purge may stand for that.
    /// - Parameter isForced: accepts what happened before the undo began.
    public func obstacle(isForced: Bool) -> String? {
        let reason: String? =
            accident.purgeRequest.map {
                "a purge was requested at revision \($0), so some of these items may have to stay erased"
            }
            ?? gap.map { "\($0), so some of these items may have been deleted on purpose since" }
        guard !accident.items.isEmpty, let reason else { return nil }
        guard isForced else {
            return "\(reason). Check the list, narrow it with --prefix if necessary, and add --force"
        }
        return accident.purgeRequest ?? 0 > start.lastApplied ? Self.change(reason).description : nil
    }

    private func scan(_ page: LogPage, from first: LogIndex) -> Bool {
        for entry in page.entries where entry.index >= first { accident.scan(entry) }
        return true
    }

    private static func change(_ reason: String) -> BackupFailure {
        BackupFailure("the cluster changed while undo ran: \(reason). Check raftctl changes, and run undo again")
    }
}

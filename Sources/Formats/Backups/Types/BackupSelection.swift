import Bytes
import Raft

/// The user's choice among the backups of a repository.
public struct BackupSelection: Sendable {
    private let cluster: String
    private let backup: String
    private let before: UInt64?

    /// - Parameters:
    ///   - cluster: a cluster id or its beginning.
    ///   - backup: a backup's id or its beginning.
    ///   - before: Unix time in milliseconds, exclusive.
    public init(cluster: String? = nil, backup: String? = nil, before: UInt64? = nil) {
        self.cluster = cluster?.lowercased() ?? ""
        self.backup = backup?.lowercased() ?? ""
        self.before = before
    }

    var namesBackup: Bool { !backup.isEmpty }
    /// False if it has all backups of a cluster.
    public var choosesBackup: Bool { namesBackup || before != nil }

    public func includes(_ id: BackupID) -> Bool { matchesNames(id) && id.time < before ?? .max }

    func includes(_ id: ClusterID) -> Bool { id.description.hasPrefix(cluster) }

    /// The selected backups, in the same order.
    /// - Throws: if there is none.
    public func all(of backups: [StoredBackup], in location: String) throws -> [StoredBackup] {
        guard !backups.isEmpty else { throw BackupFailure("\(location) has no backups: check the location") }
        let selected: [StoredBackup] = backups.filter { includes($0.id) }
        guard selected.isEmpty else { return selected }
        throw BackupFailure(
            "no backup in \(location) matches (\(backups.count) in total): list them with raftctl backups")
    }

    /// The newest selected backup. An unfinished one is selected only by its ID.
    /// - Throws: if there is none, or the choice is ambiguous.
    public func newest(of catalog: Catalog, in location: String) throws -> StoredBackup {
        let backups: [StoredBackup] = backup.isEmpty ? catalog.finished : catalog.all
        let selected: [StoredBackup] = try all(of: backups, in: location)
        // Before the time is applied, so that it never chooses the cluster.
        let newest: [BackupID] = Dictionary(backups.map(\.id).filter(matchesNames).map { ($0.cluster, $0) }) { $1 }
            .values.sorted { $0.time > $1.time }
        guard newest.count == 1 else {
            let clusters: [String] = newest.map { id in
                let members = catalog.members(of: id.cluster).joined(separator: " ")
                let time = UTCTime.text(milliseconds: id.time)
                return "\(id.cluster) (last backup \(time)\(members.isEmpty ? "" : "; members \(members)"))"
            }
            throw BackupFailure(
                "\(location) has backups of \(newest.count) clusters: choose one with --cluster: \(clusters.joined(separator: ", "))"
            )
        }
        guard backup.isEmpty || selected.count == 1 else {
            throw BackupFailure(
                "\(selected.count) backups in \(location) begin with \(backup): give a longer ID prefix")
        }
        return selected[selected.count - 1]
    }

    private func matchesNames(_ id: BackupID) -> Bool {
        includes(id.cluster) && id.short.hasPrefix(backup)
    }
}

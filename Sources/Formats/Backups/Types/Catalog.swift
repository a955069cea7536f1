public import Raft

/// A backup in a repository.
public struct StoredBackup: Sendable, Comparable {
    public enum Status: String, Sendable {
        case complete
        /// It lacks chunks that the cluster could not supply.
        case partial
        /// Its manifest is corrupt or unreadable.
        case damaged
        /// It is running, or was interrupted.
        case unfinished
    }

    public let id: BackupID
    public let status: Status
    public let manifest: BackupManifest?
    let timeline: UInt64

    /// False if it is damaged, or may be from a release that omits the record of continuous backup.
    var knowsChain: Bool { manifest?.chain != nil || manifest?.origin != nil }

    /// The order in which a cluster's backups were taken. A wrong clock does not affect it.
    public static func < (left: StoredBackup, right: StoredBackup) -> Bool {
        (left.id.cluster, left.timeline, left.id) < (right.id.cluster, right.timeline, right.id)
    }
}

/// The backups of a repository.
public struct Catalog: Sendable {
    static let empty: Catalog = Catalog(manifests: [:], unfinished: [])

    /// Oldest first within each cluster.
    public let all: [StoredBackup]

    /// - Parameter manifests: `nil` for a damaged one.
    init(manifests: [BackupID: BackupManifest?], unfinished: Set<BackupID>) {
        let intact: [BackupManifest] = manifests.values.compactMap(\.self)
        all = unfinished.union(manifests.keys).map { id in
            if case let manifest?? = manifests[id] {
                let status: StoredBackup.Status = manifest.missingChunks.isEmpty ? .complete : .partial
                return StoredBackup(id: id, status: status, manifest: manifest, timeline: manifest.timeline)
            }
            // The latest timeline on which it precedes all later backups, so that it never expires early.
            let later = intact.filter { $0.id.cluster == id.cluster && $0.id.time >= id.time }
            return StoredBackup(
                id: id, status: manifests[id] == nil ? .unfinished : .damaged, manifest: nil,
                timeline: later.map { $0.id < id ? max($0.timeline, 1) - 1 : $0.timeline }.min() ?? .max)
        }.sorted()
    }

    public var finished: [StoredBackup] { all.filter { $0.status != .unfinished } }
    public var unfinished: [BackupID] { all.filter { $0.status == .unfinished }.map(\.id) }

    /// The names of a cluster's members at its newest backup; empty if no backup records them.
    public func members(of cluster: ClusterID) -> [String] {
        all.last { $0.id.cluster == cluster && $0.manifest?.members.isEmpty == false }?.manifest?.members ?? []
    }

    /// The timeline of a new backup.
    /// - Parameter earlier: the backups that had finished before its snapshot was taken.
    func timeline(for id: BackupID, after earlier: Set<BackupID>) -> UInt64 {
        let own = finished.filter { $0.id.cluster == id.cluster }
        let current: UInt64 = own.compactMap(\.manifest?.timeline).max() ?? 0
        let newest: BackupID = own.last { earlier.contains($0.id) }?.id ?? id
        let follows = (id.revision, id.time) >= (newest.revision, newest.time)
        // The time also exceeds the timeline of a manifest that cannot be read now.
        return follows && !own.contains { $0.status == .damaged } ? current : max(current + 1, id.time)
    }
}

public import Raft

// A record is named `CLUSTER_MILLISECONDS`, so that one listing answers when a cluster's backups were last verified.

extension Repository {
    /// Records that these backups were found intact, and removes their clusters' earlier records.
    /// - Parameter time: Unix time in milliseconds.
    public func recordVerification(of backups: [BackupID], at time: UInt64) throws {
        for (cluster, own) in Dictionary(grouping: backups, by: \.cluster) {
            let earlier: [String] = try verifications(of: cluster).filter { $0.time != time }.map(\.name)
            let text: String = own.map { "\($0)\n" }.joined()
            try store.write(Array(text.utf8), as: "\(cluster)_\(time)", in: .verifications)
            try store.remove(earlier, in: .verifications)
        }
    }

    /// Removes the records of these clusters, since their backups are no longer intact.
    public func revokeVerification(of clusters: Set<ClusterID>) throws {
        for cluster in clusters { try store.remove(try verifications(of: cluster).map(\.name), in: .verifications) }
    }

    /// Unix time in milliseconds; `nil` if the cluster's backups were never verified, or have failed since.
    public func lastVerification(of cluster: ClusterID) throws -> UInt64? {
        try verifications(of: cluster).map(\.time).max()
    }

    private func verifications(of cluster: ClusterID) throws -> [(name: String, time: UInt64)] {
        let prefix: String = "\(cluster)_"
        return try store.list(.verifications).keys.compactMap { name in
            name.hasPrefix(prefix) ? UInt64(name.dropFirst(prefix.count)).map { (name, $0) } : nil
        }
    }
}

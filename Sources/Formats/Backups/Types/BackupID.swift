import Bytes
public import Raft

/// The identity of a backup. Its text, `TIME_REVISION_CLUSTER_NONCE`, names the manifest, the snapshot and the index.
public struct BackupID: Sendable, Hashable, Comparable, CustomStringConvertible {
    /// The time of the snapshot, in Unix milliseconds by the clock of the machine that ran the backup.
    public let time: UInt64
    public let revision: UInt64
    public let cluster: ClusterID
    /// Random, so that no name is used twice.
    public let nonce: UInt64

    public init(time: UInt64, revision: UInt64, cluster: ClusterID, nonce: UInt64) {
        self.time = time
        self.revision = revision
        self.cluster = cluster
        self.nonce = nonce
    }

    /// - Returns: `nil` for any other spelling than ``description``.
    public init?(_ name: String) {
        let parts: [String] = name.split(separator: "_").map(String.init)
        guard parts.count == 4, parts[0].count > 15 else { return nil }
        var stamp: [Character] = Array(parts[0])
        for place in [15, 13] { stamp.insert(":", at: place) }
        guard let time = UTCTime.milliseconds(String(stamp)), let revision = UInt64(parts[1]),
            let cluster = ClusterID(hex: parts[2]), let nonce = UInt64(parts[3], radix: 16)
        else { return nil }
        self.init(time: time, revision: revision, cluster: cluster, nonce: nonce)
        guard description == name else { return nil }
    }

    /// The id that users see.
    public var short: String { Hex.encode(nonce) }

    /// Without colons, which some file systems reject.
    public var description: String {
        "\(UTCTime.text(milliseconds: time).filter { $0 != ":" })_\(revision)_\(cluster)_\(short)"
    }

    /// Within a cluster, by revision. ``StoredBackup`` also allows for a revision that went back.
    public static func < (left: BackupID, right: BackupID) -> Bool {
        guard left.cluster == right.cluster else { return left.cluster < right.cluster }
        return (left.revision, left.time, left.nonce) < (right.revision, right.time, right.nonce)
    }
}

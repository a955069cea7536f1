import Bytes
public import Raft

/// The file `FORMAT`: the node and the cluster that a data directory belongs to, and its format version. One line of JSON,
/// `{"format_version":2,"node_id":"n1","instance_id":"<32 hex>","cluster_id":"<32 hex>","crc32c":"<8 hex>"}`; the cluster is
/// `null` until the first configuration entry is durable.
///
/// Format 3 is an empty directory that also has `"former_cluster_id"`, after `cluster_id`; an invited node adds `"invited_by"` and
/// `"discards_log"` (``AcceptedInvitation``). Formats from 4 on tell what the log may hold
/// (``DiskFormat``). The format of a member's directory never decreases.
public struct FormatFile: Sendable, Equatable {
    public static let path = "FORMAT"

    /// The format version of an empty directory whose node is known to a cluster with a disk that is lost. Older programs would form another cluster
    /// with it, and refuse it by this version.
    static let waitingVersion: UInt64 = 3
    /// The newest readable version.
    static let newestVersion = DiskFormat.newest.rawValue

    public let nodeID: String
    public let instance: InstanceID
    /// `.none` for a node that belongs to no cluster yet.
    public var clusterID: ClusterID
    /// The cluster in which this node was a member with a disk that is lost. The node must not form another cluster.
    /// - Invariant: `.none` if `clusterID` is known
    public var formerClusterID: ClusterID
    /// A binary that does not know this format must not open the directory.
    public var diskFormat: DiskFormat
    /// - Invariant: `nil` without `formerClusterID`
    public var invitation: AcceptedInvitation?

    public init(
        nodeID: String, instance: InstanceID, clusterID: ClusterID, formerClusterID: ClusterID = .none,
        diskFormat: DiskFormat = .oldestWritable
    ) {
        invariant(clusterID == .none || formerClusterID == .none, "a member that waits to become one")
        self.nodeID = nodeID
        self.instance = instance
        self.clusterID = clusterID
        self.formerClusterID = formerClusterID
        self.diskFormat = diskFormat
    }

    /// The reason why a directory cannot be used.
    public enum Failure: Error, Equatable, CustomStringConvertible {
        case corruption(CorruptionError)
        case newer(version: UInt64)

        public var description: String {
            switch self {
            case .corruption(let error): error.description
            case .newer(let version):
                "the data directory has format \(version), written by a newer raftd; this release supports formats "
                    + "up to \(FormatFile.newestVersion): run the newer raftd"
            }
        }
    }

    public func encode() -> [UInt8] {
        let isWaiting = formerClusterID != .none
        let version = isWaiting ? Self.waitingVersion : diskFormat.rawValue
        let former = JSONObject.Member(key: "former_cluster_id", value: .string(formerClusterID.description))
        let invited: [JSONObject.Member] =
            invitation.map {
                [
                    JSONObject.Member(key: "invited_by", value: .string($0.address)),
                    JSONObject.Member(key: "discards_log", value: .bool($0.discardsLog)),
                ]
            } ?? []
        return ChecksummedDocument.encode(
            [
                JSONObject.Member(key: "format_version", value: JSONValue(version)),
                JSONObject.Member(key: "node_id", value: .string(nodeID)),
                JSONObject.Member(key: "instance_id", value: .string(instance.description)),
                JSONObject.Member(
                    key: "cluster_id", value: clusterID == .none ? .null : .string(clusterID.description)),
            ] + (isWaiting ? [former] + invited : []))
    }

    /// - Throws: `.newer` for a later version, whatever else the file holds; `.corruption` if `encode` has not written it.
    public static func decode(_ bytes: [UInt8]) throws(Failure) -> FormatFile {
        let newer: UInt64
        do throws(CorruptionError) {
            let version = try ChecksummedDocument.parse(bytes, path: path)["format_version"]?.uint64 ?? 0
            guard version > newestVersion else { return try decodeKnown(bytes) }
            newer = version
        } catch {
            throw .corruption(error)
        }
        throw .newer(version: newer)
    }

    private static func decodeKnown(_ bytes: [UInt8]) throws(CorruptionError) -> FormatFile {
        let object = try ChecksummedDocument.decode(bytes, path: path)
        let invitation: AcceptedInvitation? = object["invited_by"]?.string.flatMap { address in
            object["discards_log"]?.bool.map { AcceptedInvitation(address: address, discardsLog: $0) }
        }
        guard let version = object["format_version"]?.uint64, version >= DiskFormat.v2.rawValue,
            object.members.count == (version == waitingVersion ? (invitation == nil ? 5 : 7) : 4),
            let nodeID = object["node_id"]?.string,
            let instance = object["instance_id"]?.string.flatMap(RandomID.init(hex:)),
            let cluster = object["cluster_id"]
        else { throw corruption("it does not contain node_id, instance_id and cluster_id in a known format") }
        if version == waitingVersion {
            guard cluster.isNull, let former = object["former_cluster_id"]?.string.flatMap(RandomID.init(hex:)),
                former != .none
            else { throw corruption("former_cluster_id is not a valid ID, or appears together with cluster_id") }
            var format = FormatFile(nodeID: nodeID, instance: instance, clusterID: .none, formerClusterID: former)
            format.invitation = invitation
            return format
        }
        guard let clusterID = cluster.isNull ? ClusterID.none : cluster.string.flatMap(RandomID.init(hex:)) else {
            throw corruption("cluster_id is not a valid ID")
        }
        return FormatFile(
            nodeID: nodeID, instance: instance, clusterID: clusterID,
            diskFormat: DiskFormat(rawValue: version) ?? .v2)
    }

    /// Replaces the file, atomically.
    public func operations() -> [DiskOperation] {
        ReplacedFile.replace(Self.path, with: encode())
    }

    private static func corruption(_ reason: String) -> CorruptionError {
        CorruptionError(path: path, offset: 0, reason: reason)
    }
}

import Bytes
public import Raft

/// `conflicts`: a ``ChecksummedDocument`` whose list `peers` has the `kind`, `node_id`, `address` and `cluster_id` of
/// each ``PeerConflict``. It exists only while there is one. Releases before 0.11 ignore it.
public enum ConflictsFile {
    public static let path = "conflicts"

    public static func read(from image: some DirectoryImage) throws(RecoveryFailure) -> [PeerConflict] {
        let contents = Result { () throws(DiskReadFailure) in try ReplacedFile.contents(of: path, in: image) }
        guard let bytes = try contents.mapError(RecoveryFailure.disk).get() else { return [] }
        do throws(CorruptionError) {
            return try (ChecksummedDocument.decode(bytes, path: path)["peers"]?.array ?? []).map(conflict)
        } catch {
            throw .corruption(error)
        }
    }

    /// Replaces the file atomically, or removes it.
    public static func operations(for conflicts: [PeerConflict]) -> [DiskOperation] {
        let peers: [JSONValue] = conflicts.map {
            [
                "kind": .string($0.kind.rawValue), "node_id": .string($0.nodeID), "address": .string($0.address),
                "cluster_id": .string($0.cluster.description),
            ]
        }
        let bytes = ChecksummedDocument.encode([JSONObject.Member(key: "peers", value: .array(peers))])
        // It is written before its removal too, which would fail if an operator had deleted it.
        let removal: [DiskOperation] = conflicts.isEmpty ? [.remove(path: path), .syncDirectory(path: "")] : []
        return ReplacedFile.replace(path, with: bytes) + removal
    }

    private static func conflict(from value: JSONValue) throws(CorruptionError) -> PeerConflict {
        guard let fields = value.object, let kind = fields["kind"]?.string.flatMap(PeerConflict.Kind.init),
            let nodeID = fields["node_id"]?.string, let address = fields["address"]?.string,
            let cluster = fields["cluster_id"]?.string.flatMap(ClusterID.init(hex:))
        else { throw CorruptionError(path: path, offset: 0, reason: "a peer has a missing or invalid field") }
        return PeerConflict(kind, nodeID: nodeID, address: address, cluster: cluster)
    }
}

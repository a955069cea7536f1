import Bytes

/// The settings of a node that `raftctl health --production` judges: the field `setup` of a member in `/v1/cluster`.
public struct NodeSetup: Sendable {
    /// True if the cluster port accepts only nodes with a certificate.
    public var requiresClusterTLS: Bool = false
    /// True if there is a client port without TLS.
    public var hasPlainClientPort: Bool = false
    /// True if the node would not form a second cluster on an empty disk: it has `--join` or `--peers`.
    public var rejoins: Bool = false
    /// True with `--replace-after`.
    public var replacesDisks: Bool = false
    /// True if the data directory is in memory, or under `/tmp` or `/var/tmp`.
    public var hasTemporaryData: Bool = false
    /// True if the node would still require tokens without its data volume.
    public var keepsAuthentication: Bool = false
    /// The hosts whose `raftctl backup --follow` has recently polled this node.
    public var shippers: [String] = []
    /// The bytes of a large history of etcd's API that no client compacts, or 0.
    public var uncompactedHistory: UInt64 = 0
    /// The settings that should be equal on all members, by flag name, in bytes or milliseconds. Those that are unset
    /// and have no fixed default are absent.
    public var limits: [String: UInt64] = [:]

    public init() {}

    var document: JSONValue {
        var sorted: JSONObject = JSONObject()
        for (name, value) in limits.sorted(by: { $0.key < $1.key }) { sorted[name] = JSONValue(value) }
        return [
            "cluster_tls": .bool(requiresClusterTLS), "plain_client_port": .bool(hasPlainClientPort),
            "rejoins": .bool(rejoins), "replaces_disks": .bool(replacesDisks),
            "temporary_data": .bool(hasTemporaryData), "limits": .object(sorted),
            "keeps_authentication": .bool(keepsAuthentication), "shippers": .array(shippers.map(JSONValue.string)),
            "uncompacted_history": JSONValue(uncompactedHistory),
        ]
    }
}

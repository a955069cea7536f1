public import Raft

/// The reason why a node must not serve its cluster of one: a listed peer's response.
public struct PeerConflict: Sendable, Equatable {
    public enum Kind: String, Sendable {
        /// This node has data, and the peer's cluster has a member in its place.
        case member
        /// This node has data, and is configured as part of the peer's cluster.
        case divided
        /// This node is empty, and the peer's cluster may have data.
        case empty
        /// This node is empty, and the peer is not known to have data.
        case founder

        /// True if it applies to a node with data.
        public var needsData: Bool { self == .member || self == .divided }
    }

    public let kind: Kind
    public let nodeID: String
    /// As this node lists it.
    public let address: String
    /// `.none` if the peer is about to form one with this node.
    public let cluster: ClusterID

    public init(_ kind: Kind, nodeID: String, address: String, cluster: ClusterID) {
        self.kind = kind
        self.nodeID = nodeID
        self.address = address
        self.cluster = cluster
    }
}

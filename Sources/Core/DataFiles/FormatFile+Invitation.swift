public import Raft

extension FormatFile {
    /// The invitation that a node has accepted. `formerClusterID` is the inviting cluster, and the only one that the
    /// node may join.
    public struct AcceptedInvitation: Sendable, Equatable {
        /// The cluster address of the inviting node.
        public let address: String
        /// True until the log and the term of the node's own empty cluster are deleted.
        public let discardsLog: Bool

        public init(address: String, discardsLog: Bool) {
            self.address = address
            self.discardsLog = discardsLog
        }

        /// The node discards its empty cluster without an inviter, and starts like a new directory.
        public static let freshStart = AcceptedInvitation(address: "", discardsLog: true)
    }

    /// Completes an accepted invitation at startup. `FORMAT` changes last, so an interrupted attempt is repeated.
    /// - Parameter instance: the node's new instance ID. The old one has voted in terms that are now forgotten.
    /// - Returns: the operations, and `FORMAT` after them; `nil` if there is nothing to discard.
    public func discardingLog(
        in image: some DirectoryImage, instance: @autoclosure () -> InstanceID
    ) throws(DiskReadFailure) -> (format: FormatFile, operations: [DiskOperation])? {
        guard let invitation, invitation.discardsLog else { return nil }
        var operations: [DiskOperation] = []
        for directory in [SegmentedLog.directory, SnapshotFile.directory] {
            operations += try image.names(in: directory).map { .remove(path: "\(directory)/\($0)") }
            operations.append(.syncDirectory(path: directory))
        }
        let files = [MetaFile.path, MetaFile.sparePath, MetaFile.oldPath, PeersFile.path]
        operations += try image.names(in: "").filter(files.contains).map { .remove(path: $0) }
        operations.append(.syncDirectory(path: ""))
        if invitation == .freshStart {
            let fresh = FormatFile(nodeID: nodeID, instance: instance(), clusterID: .none)
            return (fresh, operations + fresh.operations())
        }
        var next = FormatFile(nodeID: nodeID, instance: instance(), clusterID: .none, formerClusterID: formerClusterID)
        next.invitation = AcceptedInvitation(address: invitation.address, discardsLog: false)
        return (next, operations + next.operations())
    }
}

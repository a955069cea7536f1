import Bytes
import Raft

/// The responses of a node's peers to `GET /raft/report`, in their order, without those that other nodes gave in their place.
struct Survey {
    let answers: [[UInt8]?]
    /// Also `nil` for a member of a release without reports.
    let reports: [MemberReport?]
    /// The members at whose addresses nodes of another cluster answer.
    let strangers: [Trouble]

    init(_ answers: [[UInt8]?], to status: ReplicaStatus, of clusterID: String?) {
        let found = answers.map { $0.flatMap(MemberReport.init(reading:)) }
        let otherClusters = found.map { $0?.clusterID.flatMap { $0 == clusterID ? nil : $0 } }
        strangers = zip(status.peers, zip(otherClusters, found)).compactMap { peer, other in
            guard let cluster = other.0 else { return nil }
            let isSuspended: Bool = other.1?.document["suspended"] == .bool(true)
            return isSuspended ? Trouble.suspended(peer.name).degraded : .foreign(peer.name, cluster: cluster)
        }
        // Another member, or a node that is no member, may respond at a peer's address.
        let isGenuine: [Bool] = found.indices.map { place in
            let name = status.peers[place].name
            let responder = found[place]?.document["node_id"]?.string ?? name
            // A peer without a known ID is named by its address, and may be any node but another member.
            let isNameless = status.configuration.member(named: name) == nil
            return otherClusters[place] == nil
                && (responder == name || isNameless && status.configuration.member(named: responder) == nil)
        }
        self.answers = zip(answers, isGenuine).map { $1 ? $0 : nil }
        reports = zip(found, isGenuine).map { $1 ? $0 : nil }
    }
}

import API
import Diagnostics
import Etcd
import PeerProtocol
import Raft
import ReplicaTypes
import StateMachine

// A node, its cluster and its refusals in etcd's terms. A member's id is its number, which is never used twice.

extension ResponseHeader {
    init(_ standing: ReplicaStanding, revision: Int64?) {
        // With its highest bit set it always has 16 digits, as etcd's mostly has.
        self = .at(revision ?? standing.revision)
        (clusterID, memberID, raftTerm) = (standing.clusterID.low | 1 << 63, UInt64(standing.member), standing.term)
    }
}

extension NodeState {
    /// - Parameters:
    ///   - peerScheme: `nil` to leave the cluster addresses out.
    ///   - advertised: the `--advertise-client-urls` of a member, as far as they are known.
    func etcdMembers(peerScheme: String?, advertised: (Member) -> [String]) -> [EtcdMember] {
        let addresses = clientAddresses
        return status.configuration.members.map { member in
            .with {
                ($0.id, $0.name, $0.isLearner) = (UInt64(member.number), member.nodeID ?? "", member.isLearner)
                $0.peerURLs = peerScheme.map { ["\($0)://\(member.address)"] } ?? []
                $0.clientURLs = addresses.filter { $0.nodeID == member.nodeID }.map {
                    $0.address.hasPrefix("https://") ? $0.address : "http://\($0.address)"
                }
                // Settings are published later than the address, and only if they add to it.
                if case let urls = advertised(member), urls.first == $0.clientURLs.first { $0.clientURLs = urls }
            }
        }
    }

    func member(withEtcdID id: UInt64) -> Member? { status.configuration.members.first { $0.number == id } }

    var etcdStatus: StatusResponse {
        .with {
            ($0.version, $0.isLearner) = (Gateway.etcdVersion, status.isLearner)
            // Tools divide by it.
            $0.dbSize = Int64(max(4096, status.contentBytes))
            $0.dbSizeInUse = $0.dbSize
            $0.leader = UInt64(status.leaderID.flatMap(status.configuration.member(named:))?.number ?? 0)
            ($0.raftIndex, $0.raftTerm, $0.raftAppliedIndex) = (status.commitIndex, status.term, status.lastApplied)
            $0.errors =
                (status.leaderID == nil ? [EtcdError.noLeader.message] : [])
                + figures.troubles.filter { $0.severity == .critical }.map(\.description) + alarmTexts
        }
    }

    /// As etcd prints them.
    private var alarmTexts: [String] {
        status.spaceAlarms.map { "memberID:\($0) alarm:NOSPACE " }
            + etcdAlarms.map { "memberID:\($0.memberID) alarm:\(AlarmMember.Kind.names[$0.alarm.rawValue]) " }
    }

    /// The alarms that this node's troubles stand for. They end by themselves.
    var etcdAlarms: [AlarmMember] {
        let kinds: [AlarmMember.Kind] =
            (isFull ? [.noSpace] : []) + (comparison.corruptionReason == nil ? [] : [.corrupt])
        let id = UInt64(status.configuration.member(named: status.nodeID)?.number ?? 0)
        return kinds.map { kind in .with { ($0.memberID, $0.alarm) = (id, kind) } }
    }
}

extension EtcdError {
    /// The error for an answer that is not the expected one. What may have happened is `Unavailable`, never a definite code.
    init(_ answer: Answer, _ standing: ReplicaStanding) {
        self =
            switch answer {
            case .failed(let failure): EtcdError(failure, standing)
            case .outcome(.superseded): .timedOut
            default: EtcdError(.internal, APIError(answer).reason?.message ?? "")
            }
    }

    init(_ failure: RequestFailure, _ standing: ReplicaStanding) {
        self =
            switch failure {
            case .outcomeUnknown: .timedOut
            case .unavailable(let reason):
                standing.hasLeader || !standing.mayRecover ? EtcdError(.unavailable, reason) : .noLeader
            case .chunkMissing(let reason), .upgradePending(let reason): EtcdError(.unavailable, reason)
            case .overloaded: .tooManyRequests
            case .noSpace, .quotaExceeded: .noSpace
            case .forbidden: .permissionDenied
            }
    }

    init(_ reason: OpenCalls.EndReason) {
        self =
            switch reason {
            case .tokenRevoked: .invalidToken
            case .stateCorrupt(let reason): EtcdError(.unavailable, reason)
            case .nodeWithdrawn, .nodeStopping: .stopped
            }
    }

    init(_ rejection: OpenCalls.Rejection) {
        switch rejection {
        case .limitReached: self = .tooManyRequests
        case .ended(let reason): self.init(reason)
        }
    }

    init(_ refusal: AdminRefusal) {
        self =
            switch refusal.code {
            case .notFound: .memberNotFound
            case .conflict, .invalid: EtcdError(.failedPrecondition, refusal.message)
            case .unavailable, .notLeader, .timeout: EtcdError(.unavailable, refusal.message)
            }
    }
}

import Bytes
import Diagnostics
import HTTP
import Raft
import ReplicaTypes
import Requests
import Testing

@testable import API
@testable import Replica

/// The verdict on a cluster, from what its members tell.
@Suite struct ClusterHealthTests {
    /// A member as it sees the cluster of three voters and a learner.
    private struct Seen {
        var role = Raft.Role.follower
        var leader: String? = "n1"
        /// The members that it hears not, by the seconds since it did.
        var silent: [String: UInt64] = [:]
        var applied: UInt64 = 50_000
        var faultTolerance = 1
        var troubles: [Trouble] = []
        var cluster: UInt64 = 1
        /// The bytes that others lack, as the leader tells.
        var lagging: [String: UInt64] = [:]
        /// The member whose place has no disk.
        var vacant: String?
        /// The members to which its links are saturated, and those that report to it that they have no leader.
        var saturated: [String] = []
        var leaderless: [String] = []
        /// Nil for a leader of 0.5.
        var redundancy: Redundancy?
        var commitObstacle: String?
        var leaderTroubles: [Trouble] = []
        var problemAges = ProblemAges()
        var tlsFailures: [String: String] = [:]
    }

    private static let names = ["n1", "n2", "n3"]

    private func node(_ name: String, _ seen: Seen, isRemoved: Bool = false) -> NodeState {
        let members = Self.names.enumerated().map { place, name in
            let instance = name == seen.vacant ? nil : InstanceID(high: 0, low: UInt64(place + 1))
            return Member(number: UInt32(place + 1), nodeID: name, address: "\(name):1", instance: instance)
        }
        var status = ReplicaStatus(
            nodeID: name, role: seen.role, term: 7, leaderID: seen.leader, commitIndex: 50_000,
            lastApplied: seen.applied, lastLogIndex: 50_000, firstLogIndex: 1,
            clusterID: ClusterID(high: seen.cluster, low: 1),
            configuration: Configuration(clusterID: .none, members: members), snapshotIndex: 0, isLearner: false,
            isRemoved: isRemoved, clientAddresses: [], faultTolerance: seen.faultTolerance, isReady: true, reason: "")
        status.leaderlessMilliseconds = seen.leader == nil ? 40_000 : 0
        status.peers = Self.names.filter { $0 != name }.map {
            PeerStatus(
                name: $0, address: "\($0):1", silentMilliseconds: (seen.silent[$0] ?? 0) * 1000,
                isSilent: seen.role == .leader ? seen.silent[$0] != nil : nil, lag: nil, lagBytes: seen.lagging[$0])
        }
        for place in status.peers.indices {
            status.peers[place].roundTripMicroseconds = 80_000
            status.peers[place].isSaturated = seen.saturated.contains(status.peers[place].name)
            status.peers[place].isLeaderless = seen.leaderless.contains(status.peers[place].name)
        }
        status.redundancy = seen.redundancy
        status.commitObstacle = seen.commitObstacle
        var figures = NodeFigures()
        figures.troubles = seen.troubles
        figures.leaderTroubles = seen.leaderTroubles
        figures.problemAges = seen.problemAges
        figures.tlsFailures = seen.tlsFailures
        return NodeState(status: status, clientAddress: nil, figures: figures)
    }

    /// What the first node answers when these others have told it how they see things; nil for one that does not answer.
    private func document(_ own: Seen, _ others: [Seen?]) throws -> JSONObject {
        let answers = zip(Self.names.dropFirst(), others).map { name, seen in
            seen.map { MemberReport.response(node(name, $0)).body }
        }
        return try #require(try ClusterHealth(node("n1", own), answers: answers).response.json().object)
    }

    private static let leader = Seen(role: .leader)

    @Test func aProblemKeepsItsAgeWhenAnotherMemberIsAskedOrItsExplanationChanges() throws {
        var leader = Self.leader
        leader.silent = ["n3": 1]
        var follower = Seen()
        follower.troubles = [.diskFull("n2")]
        let first = ClusterHealth(node("n1", leader), answers: [MemberReport.response(node("n2", follower)).body, nil])
        #expect(first.findings.map { "\($0.kind.rawValue) \($0.member)" } == ["unreachable n3", "disk_full n2"])

        follower.problemAges = ProblemAges(first.findings).advanced(bySeconds: 300)
        leader.tlsFailures = ["n3:1": "the certificate of n3 has expired"]
        let verdict = try #require(try document(leader, [follower, nil])["verdict"]?.string)
        #expect(
            verdict.hasPrefix("DEGRADED for 5 min: n3 is running, but the TLS connections from n1 to it fail: the c"))
        #expect(
            try document(Self.leader, [follower, Seen()])["verdict"]?.string?.hasPrefix("DEGRADED for 5 min") == true)
    }

    @Test func aFollowerThatReachesNobodyLearnsOfAnOutageFromTheHeartbeats() throws {
        var own = Seen(leader: "n2")
        #expect(try document(own, [nil, nil])["status"] != "critical")
        own.commitObstacle = "the disk of n3 is full"
        let verdict = try #require(try document(own, [nil, nil])["verdict"]?.string)
        #expect(verdict.hasPrefix("CRITICAL: n2 is the leader, but its entries are not acknowledged: the disk of n3"))
    }

    @Test func fullDisksAreAnOutageAlsoWithoutTheLeadersReport() throws {
        var (own, other) = (Seen(leader: "n2"), Seen(leader: "n2"))
        own.troubles = [.diskFull("n1")]
        #expect(try document(own, [nil, other])["status"] == "degraded")
        other.troubles = [.diskFull("n3")]
        #expect(
            try document(own, [nil, other])["verdict"]?.string == "CRITICAL: \(Trouble.noSpace(["n1", "n3"]).message)")
    }

    @Test func theLeadersOutageIsRelayedOnlyWhileItsReportIsMissing() throws {
        var other = Seen(leader: "n2")
        other.leaderTroubles = [.noSpace(["n2", "n3"])]
        #expect(try document(Seen(leader: "n2"), [nil, other])["status"] == "critical")
        #expect(try document(Seen(leader: "n2"), [Seen(role: .leader, leader: "n2"), other])["status"] == "healthy")
    }

    @Test func aMajorityThatFailsInTLSIsNotAdvisedToRestart() throws {
        var own = Seen(leader: nil, silent: ["n2": 40, "n3": 40])
        own.tlsFailures = ["n2:1": "expired", "n3:1": "expired"]
        let health = try document(own, [nil, nil])
        #expect(health["cure"]?.string?.contains("--cluster-ca") == true)
        let kinds = health["troubles"]?.array?.map { $0.object?["kind"]?.string }
        #expect(kinds == ["no_leader", "tls_failure", "tls_failure"])
    }

    @Test func aHealthyClusterSaysHowManyMayFail() throws {
        let document = try document(Self.leader, [Seen(), Seen()])
        #expect(document["status"] == "healthy" && document["cure"] == .null && document["troubles"] == [])
        #expect(document["verdict"] == "Healthy. Tolerates the loss of 1 node.")
        #expect(document["members"]?.array?.compactMap { $0.object?["role"] } == ["leader", "follower", "follower"])
    }

    @Test func aSaturatedLinkIsNamedAndChangesNoStatus() throws {
        let document = try document(Seen(role: .leader, saturated: ["n3"]), [Seen(), Seen(saturated: ["n1"])])
        #expect(document["status"] == "healthy" && document["saturated_links"] == [["n1", "n3"]])
        #expect(
            document["verdict"] == "Healthy. Tolerates the loss of 1 node. The link between n1 and n3 is saturated.")
        #expect(document["members"]?.array?.map { $0.object?["round_trip"]?.double } == [nil, 0.08, 0.08])
    }

    @Test func aFollowerThatReachesOthersButNotTheLeaderIsNamed() throws {
        let leader = Seen(role: .leader, silent: ["n3": 40], faultTolerance: 0)
        let atLeader = try document(leader, [Seen(leaderless: ["n3"]), nil])
        #expect(atLeader["verdict"]?.string?.contains("n3 reaches other members, but not the leader n1") == true)
        let atFollower = try document(Seen(leader: nil), [Seen(leader: "n3", leaderless: ["n1"]), nil])
        #expect(atFollower["verdict"]?.string?.contains("n1 reaches other members, but not the leader n3") == true)
        #expect(atLeader["status"] == "degraded" && atFollower["status"] == "degraded")
    }

    @Test func aSilentMemberIsNamedWithItsCure() throws {
        var own = Self.leader
        own.silent = ["n3": 251]
        own.faultTolerance = 0
        let document = try document(own, [Seen(silent: ["n3": 300]), nil])
        #expect(document["status"] == "degraded")
        #expect(
            document["verdict"]
                == "DEGRADED for 4 min: n3 is unreachable. Writes continue; one more failure will stop them.")
        #expect(document["cure"] == "Restart it; if its disk is lost, run raftctl replace n3")
        let member = document["members"]?.array?.last?.object
        #expect(member?["role"] == "silent" && member?["silent_for"]?.double == 251 && member?["lag"] == .null)
    }

    @Test func aMemberThatANewLeaderHasNotHeardIsNamedAtOnce() throws {
        let document = try document(Seen(role: .leader, faultTolerance: 0), [Seen(), nil])
        #expect(document["status"] == "degraded")
        #expect(document["cure"] == "Restart it; if its disk is lost, run raftctl replace n3")
    }

    @Test func whoseDiskWasReplacedIsToStartEmpty() throws {
        let own = Seen(role: .leader, silent: ["n3": 251], faultTolerance: 0, vacant: "n3")
        let document = try document(own, [Seen(), nil])
        #expect(
            document["verdict"]
                == "DEGRADED for 4 min: the slot of n3 is waiting for an empty node. Writes continue; one more failure will stop them."
        )
        #expect(document["cure"]?.string?.contains("move that away") == true)
    }

    /// As after a restore, when an old node was started again.
    @Test func aNodeOfAnotherClusterIsNoMember() throws {
        let own = Seen(role: .leader, silent: ["n3": 10], faultTolerance: 0)
        let document = try document(own, [Seen(), Seen(role: .leader, leader: "n3", applied: 900_000, cluster: 2)])
        #expect(document["leader_id"] == "n1")
        #expect(document["verdict"]?.string?.contains("at the address of n3 belongs to another cluster, 0000") == true)
        #expect(document["members"]?.array?.last?.object?["role"] == "silent")
        #expect(
            document["troubles"]?.array?.contains { $0.object?["message"]?.string?.contains("behind") == true } == false
        )
    }

    /// One answer may be late. The others tell whether it lives.
    @Test func whoWasJustHeardIsNotSilent() throws {
        let document = try document(Self.leader, [Seen(), nil])
        #expect(document["status"] == "healthy")
        #expect(document["members"]?.array?.last?.object?["role"] == "follower")
    }

    @Test func withoutAMajorityNobodyLeads() throws {
        let alone = Seen(role: .candidate, leader: nil, silent: ["n2": 40, "n3": 90])
        let document = try document(alone, [nil, nil])
        #expect(document["status"] == "critical" && document["leader_id"] == .null)
        #expect(
            document["verdict"]
                == "CRITICAL for 40 s: n1 has no leader: n2 and n3 are unreachable. Writes and linearizable reads fail."
        )
        #expect(document["fault_tolerance"] == 0)
    }

    /// A dead leader is known for a moment to those that followed it.
    @Test func aLeaderThatIsSilentDoesNotLead() throws {
        let own = Seen(leader: "n3", silent: ["n3": 2])
        #expect(try document(own, [own, nil])["leader_id"] == .null)
    }

    @Test func theWorstComesFirstAndNothingTwice() throws {
        var own = Self.leader
        own.troubles = [.diskFull("n1"), .statesDiffer]
        var other = Seen()
        other.troubles = [.statesDiffer]
        other.applied = 20_000
        let document = try document(own, [other, Seen()])
        #expect(document["status"] == "critical")
        let messages = document["troubles"]?.array?.compactMap { $0.object?["message"]?.string } ?? []
        #expect(
            messages == [
                Trouble.statesDiffer.message, "n2 is 30000 entries behind.", Trouble.diskFull("n1").message,
            ])
    }

    /// A few large entries are as much as many small ones.
    @Test func whoLacksMuchIsNotCalledWell() throws {
        var own = Self.leader
        (own.lagging, own.faultTolerance) = (["n2": 3 << 30], 0)
        var other = Seen()
        other.applied = 46_928
        let document = try document(own, [other, Seen()])
        #expect(document["status"] == "degraded" && document["fault_tolerance"] == 0)
        #expect(
            document["verdict"]
                == "DEGRADED: n2 is 3072 entries (3072 MiB) behind. Writes continue; one more failure will stop them."
        )
    }

    /// While a cluster is upgraded, some members know no such question, and answer 404.
    @Test func aMemberOfAnOlderReleaseIsThereAllTheSame() throws {
        let answers = [Array(#"{"error":"there is no /raft/report","code":"not_found"}"#.utf8), nil]
        var own = Self.leader
        own.silent = ["n3": 300]
        let response = ClusterHealth(node("n1", own), answers: answers).response
        let roles = try response.json().object?["members"]?.array?.compactMap { $0.object?["role"] }
        #expect(roles == ["leader", "follower", "silent"])
    }

    /// Else an operator would stop the next one.
    @Test func aMemberThatReadsItsLogIsNotWellYet() throws {
        var own = Self.leader
        own.silent = ["n2": 300]
        own.faultTolerance = 0
        let starting = MemberReport.starting("n2", "reading the log, 41 % done").body
        let answers = [starting, MemberReport.response(node("n3", Seen())).body]
        let document = try #require(try ClusterHealth(node("n1", own), answers: answers).response.json().object)
        #expect(document["verdict"] == "DEGRADED: n2 is starting: reading the log, 41 % done.")
        #expect(document["members"]?.array?[1].object?["role"] == "starting")
    }

    /// The asked node reaches it, and the leader does not: no majority can count on it.
    @Test func theLeaderSaysWhoIsSilent() throws {
        var leader = Self.leader
        leader.silent = ["n3": 30]
        leader.faultTolerance = 0
        let document = try document(leader, [Seen(), Seen()])
        #expect(
            document["verdict"]
                == "DEGRADED for 30 s: n3 is unreachable. Writes continue; one more failure will stop them.")
    }

    @Test func aLeaderWithoutAMajorityIsCritical() throws {
        let own = Seen(role: .leader, silent: ["n2": 1, "n3": 1], faultTolerance: 0)
        #expect(
            try document(own, [nil, nil])["verdict"]
                == "CRITICAL for 1 s: n2 and n3 are unreachable, so the leader n1 has no majority. Writes and linearizable reads fail."
        )
    }

    @Test func aVoterThatTheLeaderDoesNotRelyOnIsNamed() throws {
        var redundancy = Redundancy()
        redundancy.spareVoters = 1
        redundancy.shortfalls = ["n2": .contents]
        // The report of n3 is only late.
        let document = try document(Seen(role: .leader, faultTolerance: 0, redundancy: redundancy), [Seen(), nil])
        #expect(document["verdict"] == "DEGRADED: n2 has not confirmed that it has all heap contents.")
        #expect(document["fault_tolerance"] == 0)
    }

    @Test func writesAreNotPromisedWhenTheRemainingVoterHasNoSpace() throws {
        var redundancy = Redundancy()
        redundancy.spareVoters = -1
        redundancy.shortfalls = ["n2": .diskFull, "n3": .unresponsive]
        let own = Seen(role: .leader, silent: ["n3": 30], faultTolerance: 0, redundancy: redundancy)
        #expect(try document(own, [Seen(), nil])["verdict"] == "DEGRADED for 30 s: n3 is unreachable.")
    }

    @Test func aFollowerPromisesNoMoreThanItsLeaderDid() throws {
        let own = Seen(leader: "n2", faultTolerance: 0)
        let document = try document(own, [nil, own])
        #expect(document["status"] == "degraded" && document["fault_tolerance"] == 0)
    }

    @Test func aVoterThatHasJustRestartedDoesNotCount() throws {
        let answers = [
            MemberReport.starting("n2", "reading the log").body, MemberReport.response(node("n3", Seen())).body,
        ]
        let document = try ClusterHealth(node("n1", Self.leader), answers: answers).response.json().object
        #expect(document?["fault_tolerance"] == 0)
    }

    @Test func whoIsNoMemberLeavesTheJudgementToOthers() throws {
        let answers = [MemberReport.response(node("n2", Seen(leader: "n2"))).body, nil]
        let stranger = node("n1", Seen(leader: nil), isRemoved: true)
        let document = try #require(try ClusterHealth(stranger, answers: answers).response.json().object)
        #expect(document["leader_id"] == .null && document["cure"] == "Query another node")
    }
}

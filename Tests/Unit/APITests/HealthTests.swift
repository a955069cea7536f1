import Bytes
import Diagnostics
import HTTP
import Raft
import Requests
import StateMachine
import Testing

@testable import API
@testable import Replica

/// Status and health, as both ports answer them.
@Suite struct HealthTests {
    private static let voter = [Member(number: 1, nodeID: "n1", address: "h1:1", instance: nil)]

    private func node(
        isReady: Bool = true, reason: String = "", members: [Member] = HealthTests.voter,
        isRemoved: Bool = false, change: (inout NodeState) -> Void = { _ in }
    ) -> NodeState {
        let status = ReplicaStatus(
            nodeID: "n1", role: .follower, term: 7, leaderID: isReady ? "n2" : nil, commitIndex: 1, lastApplied: 1,
            lastLogIndex: 1, firstLogIndex: 1, clusterID: ClusterID(high: 1, low: 1),
            configuration: Configuration(clusterID: .none, members: members), snapshotIndex: 0, isLearner: false,
            isRemoved: isRemoved, clientAddresses: [], faultTolerance: 0, isReady: isReady, reason: reason)
        var state = NodeState(status: status, clientAddress: "h1:80")
        change(&state)
        return state
    }

    private func response(_ line: String, of node: NodeState? = nil, on ports: Route.Ports = .both) throws
        -> HTTPResponse
    {
        let routes = Routes.of(ports)
        let (route, admitted) = try routes.admit(try request(line, to: routes))
        switch route.action {
        case .tell(let response): return response(node ?? self.node())
        case .probe(let response): return response(admitted, node ?? self.node())
        default: throw NoRequest(text: line)
        }
    }

    @Test(arguments: [
        ("/health", 503), ("/health?serializable=true", 200), ("/health?serializable=false", 503),
        ("/livez/serializable_read", 200), ("/readyz/linearizable_read", 503),
        ("/readyz/serializable_read", 200), ("/readyz/data_corruption", 200), ("/readyz/non_learner", 200),
        ("/readyz?exclude=linearizable_read", 200), ("/readyz?exclude=disk", 503),
    ])
    func etcdsProbesWithoutALeader(path: String, status: Int) throws {
        #expect(
            try response("GET \(path)", of: node(isReady: false, reason: "no leader"), on: .client).status.code
                == status)
    }

    /// Probes and proxies add parameters of their own.
    @Test func aQueryDoesNotMatterToHealth() throws {
        for line in ["GET /livez?%", "GET /readyz?from=lb"] { #expect(try response(line).status == .ok) }
        #expect(try refusal { _ = try response("GET /raft/status?%") }.status == .badRequest)
    }

    @Test func statusIsTheDocumentOfTheReplica() throws {
        let response = try response("GET /raft/status")
        #expect(response.status == .ok)
        #expect(try response.json().object?["node_id"] == "n1")
        #expect(try response.json().object?["client_addrs"] == ["n1": "h1:80"])
    }

    @Test func aLiveNodeSaysSoEvenWithoutALeader() throws {
        let response = try response("GET /livez", of: node(isReady: false))
        #expect(response.status == .ok)
        #expect(response.contentType == "text/plain; charset=utf-8")
        #expect(response.text == "ok\n")
    }

    @Test func readinessNamesTheLeaderOrTheReason() throws {
        let ready = try response("GET /readyz")
        #expect(ready.status == .ok)
        #expect(ready.text == "leader: ok (n2)\nmembership: ok (voter)\ndisk: ok\ncompaction: ok\nreplica-hash: ok\n")
        let unready = try response("GET /readyz", of: node(isReady: false, reason: "no majority"))
        #expect(unready.status == .serviceUnavailable)
        #expect(unready.text == "leader: failed: no majority" + ready.text.dropFirst("leader: ok (n2)".count))
    }

    @Test(arguments: [
        (false, false, "ok (voter)"), (true, false, "ok (learner)"),
        (true, true, "failed: not a voter yet: it is promoted when it has caught up with the leader"),
    ])
    func whoIsToGetAVoteIsReadyOnceItHasOne(isLearner: Bool, isToBePromoted: Bool, expected: String) throws {
        let member = Member(
            number: 1, nodeID: "n1", address: "h1:1", instance: nil, isLearner: isLearner,
            isToBePromoted: isToBePromoted)
        let answer = try response("GET /readyz", of: node(members: [member]))
        #expect(answer.text.contains("membership: \(expected)\n"), "\(answer.text)")
        #expect(answer.status == (isToBePromoted ? .serviceUnavailable : .ok))
    }

    @Test func whoIsNoMemberIsNotReadyAndServesNoClients() throws {
        let stranger = try response("GET /readyz", of: node(members: []))
        #expect(stranger.status == .serviceUnavailable)
        #expect(stranger.text.contains("membership: failed: not a member of a cluster yet\n"))
        let removed = node(isRemoved: true)
        let answer = try response("GET /readyz", of: removed)
        #expect(answer.text.contains("membership: failed: removed from the cluster\n"))
        let status = try response("GET /raft/status", of: removed)
        #expect(try status.json().object?["client_addrs"]?.object?.members == [])
    }

    @Test func eachCheckThatFailsMakesANodeUnready() throws {
        let troubles: [((inout NodeState) -> Void, String)] = [
            ({ $0.diskTrouble = "no space" }, "disk: failed: no space"),
            ({ $0.compactionTrouble = "no room" }, "compaction: failed: no room"),
            ({ $0.comparison.corruptionReason = "it differs" }, "replica-hash: failed: it differs"),
            ({ $0.isStopping = true }, "leader: failed: shutting down"),
        ]
        for (trouble, failed) in troubles {
            let answer = try response("GET /readyz", of: node(change: trouble))
            #expect(answer.status == .serviceUnavailable)
            #expect(answer.text.split(separator: "\n").filter { $0.contains("failed") } == [failed[...]])
        }
    }

    @Test func aTieIsToldAndMakesNobodyUnready() throws {
        let tied = node {
            $0.comparison.isMismatch = true
        }
        let answer = try response("GET /readyz", of: tied)
        #expect(answer.status == .ok && answer.text.hasSuffix("replica-hash: ok (\(Trouble.statesDiffer))\n"))
    }

    @Test func statusTellsWhatTheLastComparisonFound() throws {
        let corrupt = node {
            $0.comparison.index = 12
            $0.comparison.hash = StateHash(high: 1, low: 0xAB)
            $0.comparison.isMismatch = true
            $0.comparison.corruptMembers = ["n3"]
        }
        let answer = try response("GET /raft/status", of: corrupt)
        #expect(
            try answer.json().object?["replica_hash"] == [
                "index": 12, "hash": "000000000000000100000000000000ab", "mismatch": true, "convicted": ["n3"],
            ])
    }

    @Test(arguments: ["/raft/status", "/livez", "/readyz", "/metrics"])
    func theyAreOnlyRead(path: String) throws {
        let routes = Routes.of([.client, .cluster])
        #expect(throws: Never.self) { _ = try routes.admit(try request("HEAD \(path)", to: routes)) }
        for method in ["POST", "PUT", "DELETE", "OPTIONS"] {
            let refused = try refusal { _ = try routes.admit(try request("\(method) \(path)", to: routes)) }
            #expect(refused.status == .methodNotAllowed)
            #expect(refused.values("Allow") == ["GET, HEAD"])
            #expect(try refused.errorCode() == "method_not_allowed")
        }
    }

    @Test(arguments: ["//", "/livez/", "/raft", "/raft/statusx", "/Metrics"])
    func anotherPathIsNotThere(path: String) throws {
        for method in ["GET", "POST"] {
            #expect(try refusal { _ = try response("\(method) \(path)") }.status == .notFound)
        }
    }
}

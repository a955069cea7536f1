import API
import Etcd
import ReplicaTypes
import StateMachine
import Testing

@testable import EtcdAPI

/// `Lock` and `Campaign` under every failure in every state.
@Suite struct LockTests {
    enum Disruption: CaseIterable {
        case rejection, unknownOutcome, cancellation, deadline, leaderChange, stop
    }

    /// The keys that exist before the call under test, which has lease 1 or its own.
    enum Situation: CaseIterable {
        case free, heldByItself, heldByAnother, waitingAlready, ownLease
    }

    private let store = Store()
    private let node: ServerWorld
    private let otherNode: ServerWorld

    init() {
        node = ServerWorld(store)
        otherNode = ServerWorld(store)
        for lease: Int64 in 1...3 { store.grant(lease) }
    }

    private func contend(_ lease: Int64, at node: ServerWorld, value: String? = nil) -> ServerWorld.Client {
        let request = CampaignRequest.with { ($0.name, $0.lease, $0.value) = (bytes("m"), lease, bytes(value ?? "")) }
        let method = value == nil ? "v3lockpb.Lock/Lock" : "v3electionpb.Election/Campaign"
        return node.call(method, request, timeout: 1000)
    }

    private var keys: [KeyValue] { store.state.keyspace.read(.all()).response?.range?.kvs ?? [] }
    /// The oldest first.
    private var leases: [Int64] { keys.sorted { $0.createRevision < $1.createRevision }.map(\.lease) }

    private func disrupt(_ client: ServerWorld.Client, by disruption: Disruption) {
        switch disruption {
        case .rejection: node.answerNext(with: .noSpace(reason: "full"))
        case .unknownOutcome: node.answerNext(with: .outcomeUnknown(reason: "no majority"))
        case .cancellation: client.cancel()
        case .deadline: node.pass(milliseconds: 1000)
        case .stop: node.openCalls.beginStopping()
        case .leaderChange:
            node.hasLeader = false
            node.answerNext(with: .unavailable(reason: "no leader"))
            node.hasLeader = true
            node.pass(milliseconds: 100)
        }
    }

    /// The disruption comes after 0 to 4 answers, which covers every state that the situation leads through.
    @Test(arguments: Situation.allCases, Disruption.allCases)
    func noFailureCostsAHolderItsLock(situation: Situation, disruption: Disruption) {
        for answers in 0...4 {
            for value in [nil, "new"] { LockTests().check(situation, disruption, after: answers, value) }
        }
    }

    private func check(_ situation: Situation, _ disruption: Disruption, after answers: Int, _ value: String?) {
        let before: [Int64] =
            switch situation {
            case .free: []
            case .heldByItself: [1]
            case .heldByAnother, .ownLease: [2]
            case .waitingAlready: [2, 1]
            }
        for lease in before { store.write(.set("m/\(lease)", lease: lease)) }
        let holder = keys.min { $0.createRevision < $1.createRevision }
        let client = contend(situation == .ownLease ? 0 : 1, at: node, value: value)
        for _ in 0..<answers { node.answerNext() }
        disrupt(client, by: disruption)
        node.settle()
        let context: Comment = "after \(answers) answers, value \(value ?? "none")"

        if let holder { #expect(keys.contains { $0.createRevision == holder.createRevision }, context) }
        if client.hasSucceeded { #expect(leases.first == 1, context) }
        if disruption == .leaderChange { #expect(client.error == nil, context) }
        if [.cancellation, .deadline, .stop].contains(disruption) { #expect(client.call?.isOpen == false, context) }
        if client.call?.isOpen == true {
            store.write(.remove("m/2"))
            node.settle()
            #expect(client.hasSucceeded, context)
        } else if situation == .heldByAnother || situation == .ownLease {
            #expect(leases == [2] && store.state.etcdLeases == [1, 2, 3], "nothing is left behind \(context)")
        }
        #expect(node.openCalls.count == 0 && node.server.hub.count == 0, context)
    }

    @Test func aRepeatedCallWritesOnlyANewValue() {
        var versions: [Int64?] = []
        for value in ["a", "a", nil, "b"] {
            let client = contend(1, at: node, value: value)
            node.settle()
            #expect(client.hasSucceeded)
            versions.append(keys.first?.version)
        }
        #expect(versions == [1, 1, 1, 2] && keys.map(\.text) == ["m/1=b@3"])
    }

    @Test func lateCleanupSparesTheKeyThatARetryHasWon() {
        store.write(.set("m/2", lease: 2))
        let first = contend(1, at: node)
        node.settle()
        first.cancel()
        let retry = contend(1, at: otherNode)
        otherNode.settle()
        store.write(.remove("m/2"))
        otherNode.settle()
        #expect(retry.hasSucceeded && node.pending.count == 1)
        node.settle()
        #expect(leases == [1])
    }

    @Test func aRetryWhoseKeyWasCleanedUpEnqueuesAgain() {
        store.write(.set("m/2", lease: 2))
        let first = contend(1, at: node)
        node.settle()
        let retry = contend(1, at: otherNode)
        otherNode.settle()
        first.cancel()
        node.settle()
        #expect(leases == [2])
        otherNode.settle()
        #expect(leases == [2, 1] && !retry.isFinished)
        store.write(.remove("m/2"))
        otherNode.settle()
        #expect(retry.hasSucceeded)
    }

    @Test func cleanupIsRetriedAcrossAnElection() {
        store.write(.set("m/2", lease: 2))
        let client = contend(1, at: node)
        node.settle()
        client.cancel()
        for failure in [RequestFailure.unavailable(reason: "no leader"), .overloaded(reason: "busy")] {
            node.answerNext(with: failure)
            node.pass(milliseconds: 100)
        }
        #expect(leases == [2, 1])
        node.settle()
        #expect(leases == [2])
    }

    @Test func contendersWinInTheOrderOfTheirArrival() {
        let clients = [3, 1, 2].map { (lease: Int64) -> ServerWorld.Client in
            defer { node.settle() }
            return contend(lease, at: node)
        }
        #expect(clients.map(\.isFinished) == [true, false, false])
        store.command(.revoke(.with { $0.id = 1 }))
        node.settle()
        #expect(clients[1].error == .sessionExpired && !clients[2].isFinished)
        store.write(.remove("m/3"))
        node.settle()
        #expect(clients[2].hasSucceeded)
    }

    @Test func aQueueTooLongForTheLoopIsReadOnTheWorker() {
        for place in 0..<1100 { store.write(.set("m/other\(place)")) }
        let client = contend(1, at: node)
        node.settle()
        #expect(!client.isFinished)
        store.write(.remove("m/other"))
        node.settle()
        #expect(client.hasSucceeded)
    }
}

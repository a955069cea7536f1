import API
import Etcd
import ReplicaTypes
import StateMachine
import Testing

@testable import EtcdAPI

/// Calls from their request to their status, without sockets.
@Suite struct ServerTests {
    private let node = ServerWorld()
    private let put = PutRequest.with { $0.key = bytes("a") }
    private let watch = WatchRequest.create(.with { $0.key = bytes("a") })

    private func createToken(writing prefix: String, expiresAt: UInt64? = nil) {
        var rules = AccessRules.nothing
        rules.write = [AccessRules.Scope(resource: .keys, name: bytes(prefix), isPrefix: true)]
        let secret = AccessToken.Secret(id: 1, digest: Array(repeating: 0, count: 32))
        node.store.apply(.token(.create(name: bytes("app"), secret, rules, expiresAt: expiresAt, by: [])))
        #expect(node.isClosed)
    }

    @Test func aWriteReachesItsWatch() throws {
        let watcher = node.call("Watch/Watch", watch)
        node.settle()
        let writer = node.call("KV/Put", put)
        node.settle()
        #expect(try writer.last(PutResponse.self).header?.revision == 2)
        #expect(try watcher.last(WatchResponse.self).events.map(\.kv?.text) == ["a=@2"])
    }

    @Test(arguments: [
        (RequestFailure.outcomeUnknown(reason: "r"), EtcdError.timedOut), (.noSpace(reason: "r"), .noSpace),
        (.quotaExceeded(reason: "r"), .noSpace), (.forbidden(reason: "r"), .permissionDenied),
    ])
    func aFinalFailureHasEtcdsErrorAndIsNotRetried(failure: RequestFailure, error: EtcdError) {
        let client = node.call("KV/Put", put)
        node.answerNext(with: failure)
        node.pass(milliseconds: 200)
        #expect(client.error == error && node.pending.isEmpty)
    }

    @Test func aWriteWaitsFiveSecondsForALeader() {
        node.hasLeader = false
        #expect(node.call("KV/Put", put, requiresLeader: true).error == .noLeader)
        let client = node.call("KV/Put", put)
        for _ in 0...50 {
            #expect(!client.isFinished)
            node.answerNext(with: .unavailable(reason: "no leader"))
            node.pass(milliseconds: 100)
        }
        #expect(client.error == .noLeader && node.openCalls.count == 0)
    }

    @Test func aRetriedWriteIsNotRejectedWhileItMayTakeEffect() {
        createToken(writing: "a")
        let client = node.call("KV/Put", put, as: "app")
        node.answerNext(with: .overloaded(reason: "busy"))
        node.pass(milliseconds: 100)
        node.store.apply(.token(.revoke(name: bytes("app"))))
        node.settle()
        #expect(client.hasSucceeded)
    }

    @Test func aCallerGetsOnlyWhatItsRulesAllow() {
        createToken(writing: "b")
        let nested = TxnRequest(if: [], then: [], else: [.together([.set("a")])])
        let denied = [
            node.call("KV/Put", put, as: "app"), node.call("KV/Txn", nested, as: "app"),
            node.call("KV/Compact", CompactionRequest(), as: "app"),
            node.call("Maintenance/Alarm", AlarmRequest.with { $0.action = .activate }, as: "app"),
            node.call("Maintenance/Snapshot", EmptyRequest(), as: "app"),
            node.call("v3lockpb.Lock/Lock", CampaignRequest.with { $0.name = bytes("a") }, as: "app"),
        ]
        #expect(denied.allSatisfy { $0.error == .permissionDenied } && node.pending.isEmpty)
        #expect(node.call("KV/Put", put).error == .userEmpty)
    }

    @Test func aWatchAtAJoiningNodeWaitsForTheTokens() {
        (node.tokenStanding, node.hasLeader) = (.leaderless, false)
        let client = node.call("Watch/Watch", watch, as: "app")
        createToken(writing: "a")
        (node.tokenStanding, node.hasLeader) = (.current, true)
        node.settle()
        node.pass(milliseconds: 100)
        #expect(!client.isFinished && node.server.hub.count == 1)
    }

    @Test func aWatchEndsWhenItsTokenExpires() {
        createToken(writing: "a", expiresAt: 2000)
        let client = node.call("Watch/Watch", watch, as: "app")
        node.settle()
        node.pass(milliseconds: 1900)
        #expect(!client.isFinished)
        node.pass(milliseconds: 100)
        #expect(client.error == .invalidToken && node.server.hub.count == 0)
    }

    @Test func snapshotsShareTheLimitOfBackups() throws {
        let backups = try (1..<OpenCalls.maximumBackups).map { _ in try node.openCalls.open(.backup, by: nil) { _ in } }
        let clients = (0..<2).map { _ in node.call("Maintenance/Snapshot", EmptyRequest()) }
        node.settle()
        #expect(clients[0].hasSucceeded && clients[1].error == .tooManyRequests)
        node.pass(milliseconds: 100)
        #expect(node.openCalls.count == backups.count && node.tick == nil)
    }

    @Test func streamsAndWaitsLeaveAQuarterOfTheConnections() {
        let open = { (kind: OpenCalls.Kind) in
            (0..<20).count { _ in (try? node.openCalls.open(kind, by: nil) { _ in }) != nil }
        }
        #expect([open(.stream), open(.wait), open(.transfer)] == [10, 5, 20])
    }

    @Test func manyWatchesAreRemovedInSlices() {
        let scheduler = ManualScheduler()
        let hub = WatchHub(keyspace: { node.store.state.keyspace }, scheduler: scheduler)
        let stream = WatchStream(fragmentBytes: 100, output: WatchListener(while: { true }) { _ in })
        for _ in 0..<2 * WatchHub.sliceRemovals { hub.create(.with { $0.key = [97] }, on: stream) }
        hub.close(stream)
        var counts: [Int] = []
        while let work = scheduler.planned.popLast() {
            work()
            counts.append(hub.count)
        }
        #expect(counts == [WatchHub.sliceRemovals, 0])
    }
}

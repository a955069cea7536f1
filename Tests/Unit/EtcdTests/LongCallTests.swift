import API
import Etcd
import HTTP
import StateMachine
import Testing

@testable import EtcdAPI

/// Calls that take many turns: long reads, large responses and streams of renewals.
@Suite struct LongCallTests {
    private let node = ServerWorld()
    private let all = RangeRequest.with { $0.keys = KeyRange([0], [0]) }

    init() {
        for start in stride(from: 0, to: 3000, by: 100) {
            node.store.write(.together((start..<start + 100).map { .set("k\($0)", "value") }))
        }
    }

    private func runJob() {
        node.jobs?.removeFirst().run()
        node.endTurn()
    }

    @Test func readsTakeTurnsAndAnAbandonedOneStops() {
        node.jobs = []
        let newest = RequestOp.range(
            .with { ($0.keys, $0.limit, $0.sortOrder, $0.sortTarget) = (all.keys, 64, .descend, .mod) })
        let long = node.call("KV/Txn", TxnRequest(if: [], then: Array(repeating: newest, count: 30)))
        let short = node.call("KV/Txn", TxnRequest(if: [], then: [newest]))
        node.settle()
        for _ in 0..<2 { runJob() }
        #expect(short.hasSucceeded && !long.isFinished && node.jobs?.count == 1)
        long.cancel()
        runJob()
        #expect(node.jobs?.count == 0 && node.server.longReadCount == 0)
    }

    @Test func aResponseWaitsForRoomAndIsThenReadAgain() throws {
        node.budget = ResponseBudget(poolBytes: 1000)
        let clients = (0..<3).map { _ in node.call("KV/Range", all) }
        node.settle()
        #expect(clients.map(\.isFinished) == [true, false, false])
        node.store.write(.set("later"))
        clients[1].cancel()
        clients[0].permits = []
        node.settle()
        #expect(clients[1].messages.isEmpty && clients[2].hasSucceeded)
        #expect(try clients[2].last(RangeResponse.self).kvs.count == 3001)
        clients[2].permits = []
        #expect(node.budget?.usedBytes == 0)
    }

    @Test func aWriteThatWaitsForRoomIsNotRepeated() throws {
        node.budget = ResponseBudget(poolBytes: 1000)
        let reader = node.call("KV/Range", all)
        node.settle()
        let writer = node.call("KV/DeleteRange", DeleteRangeRequest.with { ($0.keys, $0.prevKV) = (all.keys, true) })
        node.settle()
        #expect(!writer.isFinished)
        reader.permits = []
        node.settle()
        #expect(try writer.last(DeleteRangeResponse.self).prevKVs.count == 3000)
    }

    @Test func watchersOfALargeRevisionWaitForEachOther() throws {
        node.budget = ResponseBudget(poolBytes: 1000)
        let watch = WatchRequest.create(.with { ($0.keys, $0.prevKV) = (all.keys, true) })
        let watchers = (0..<3).map { _ in node.call("Watch/Watch", watch) }
        node.store.write(.remove("k"))
        for (place, watcher) in watchers.enumerated() {
            node.settle()
            #expect(watchers.count { $0.messages.count == 2 } == place + 1)
            #expect(try watcher.last(WatchResponse.self).events.count == 3000 && !watcher.isFinished)
            watcher.permits = []
        }
    }

    @Test(arguments: [false, true]) func renewalsOfAStreamShareRoundsAndKeepTheirOrder(yields: Bool) throws {
        node.shouldYield = yields
        node.store.grant(1)
        node.store.grant(2)
        let ids = (0..<2500).map { Int64($0 == 1200 ? 3 : 1 + $0 % 2) }
        let client = node.call("Lease/LeaseKeepAlive", LeaseRequest.with { $0.id = ids[0] })
        for id in ids.dropFirst() {
            client.call?.receive(Encoding.protobuf.encode(LeaseRequest.with { $0.id = id })[...])
        }
        client.call?.receiveEnd()
        node.endTurn()
        var rounds = 0
        while !node.pending.isEmpty, rounds < 100 {
            node.answerNext()
            rounds += 1
        }
        let responses: [LeaseResponse] = try client.messages.map { try Encoding.protobuf.decode($0[...]) }
        #expect(responses.map(\.id) == ids && responses.allSatisfy { $0.ttl == ($0.id == 3 ? 0 : 5) })
        #expect(rounds <= 6 && client.hasSucceeded)
    }

    @Test func callsThatWaitForTheirEndSendNothingMore() {
        let watch = WatchRequest.create(.with { $0.keys = all.keys })
        let watchers = (0..<3 * OpenCalls.endedAtOnce).map { _ in node.call("Watch/Watch", watch) }
        node.store.write(.set("a"))
        node.openCalls.beginStopping()
        #expect(watchers.count(where: \.isFinished) == OpenCalls.endedAtOnce)
        node.endTurn()
        #expect(watchers.allSatisfy { $0.error == .stopped && $0.messages.count == 1 })
    }
}

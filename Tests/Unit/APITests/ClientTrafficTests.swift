import Bytes
import HTTP
import Requests
import StateMachine
import Testing

@testable import API

@Suite struct ClientTrafficTests {
    private static let interval = ClientTraffic.intervalMilliseconds * 1_000_000
    private let traffic = ClientTraffic(now: 0)

    private func count(_ token: String = "", from origin: ClientOrigin) {
        let caller = origin.locate(token.isEmpty ? .anybody : Caller(name: token, .certificate, .nothing))
        traffic.begin(.keys, by: caller, from: origin).finish(.served, nanoseconds: 1_000)
    }

    private func listed(now: UInt64) throws -> [JSONObject] {
        let response = BusiestClients(traffic, now: now, nodeID: "n1", clusterID: "c").clusterResponse
        return try #require(try response.json().object?["clients"]?.array?.compactMap(\.object))
    }

    @Test func aRequestCountsForOneMinuteAndAnIdleConnectionCountsAgain() throws {
        let origin = ClientOrigin(address: "10.0.0.1")
        count(from: origin)
        for step in 1...11 { traffic.rotate(now: UInt64(step) * Self.interval) }
        #expect(try listed(now: 11 * Self.interval).map { $0["requests"]?.uint64 } == [1])
        for step in 12...14 { traffic.rotate(now: UInt64(step) * Self.interval) }
        #expect(try listed(now: 14 * Self.interval).isEmpty)
        count(from: origin)
        #expect(try listed(now: 14 * Self.interval).map { $0["requests"]?.uint64 } == [1])
        #expect(traffic.series(now: 14 * Self.interval).map(\.counts.requests) == [2])
    }

    @Test func labelsAndRowsAreBoundedAndNoRequestIsLost() throws {
        let proxy = ClientOrigin(address: "10.0.0.1")
        for number in 0..<300 { count("token\(number)", from: proxy) }
        for _ in 0..<5 { count("token299", from: proxy) }
        let series = traffic.series(now: 1)
        #expect(series.count == 101 && series.contains { $0.label == ClientTraffic.otherTokens })
        #expect(series.reduce(0) { $0 + $1.counts.requests } == 305)
        let clients = try listed(now: 1)
        #expect(clients.count == 100 && clients.first?["token"]?.string == "token299")
        #expect(clients.last?["token"] == .null && clients.last?["address"] == .null)
        #expect(clients.compactMap { $0["requests"]?.uint64 }.reduce(0, +) == 305)
    }

    @Test func aStallDoesNotLengthenTheWindow() {
        for step in 1...11 { traffic.rotate(now: UInt64(step) * Self.interval) }
        traffic.rotate(now: 20 * Self.interval)
        #expect(traffic.recent(now: 20 * Self.interval).nanoseconds == 11 * Self.interval)
    }

    @Test func theLabelOfAnIdleTokenIsFreed() {
        count("old", from: ClientOrigin(address: "10.0.0.1"))
        traffic.rotate(now: Self.interval)
        traffic.rotate(now: 800 * Self.interval)
        #expect(traffic.series(now: 800 * Self.interval).isEmpty)
    }

    @Test func aNodeOfAnotherClusterIsNotCounted() throws {
        count(from: ClientOrigin(address: "10.0.0.1"))
        var clients = BusiestClients(traffic, now: 1, nodeID: "n1", clusterID: "c")
        for (name, cluster) in [("n2", "c"), ("n3", "other")] {
            clients.add(BusiestClients(traffic, now: 1, nodeID: name, clusterID: cluster).nodeResponse.body, of: name)
        }
        let document = try #require(try clients.clusterResponse.json().object)
        #expect(document["clients"]?.array?.first?.object?["requests"]?.uint64 == 2)
        #expect(document["members"]?.array?.map { $0.object?["responded"]?.bool } == [true, true, false])
    }
}

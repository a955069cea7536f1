import Bytes
import HTTP
import Raft
import ReplicaTypes
import Requests
import StateMachine
import Testing
import Tiers
import Transport

@testable import Node

/// Watches, backups and transactions through real sockets.
@Suite(.serialized) struct APIServerTests {
    private let lastID = { (id: String) in [HTTPHeader("Last-Event-ID", id)] }

    @Test func aWatchFromNowSaysFromWhereAndThenEveryChange() throws {
        let world = try PortWorld()
        world.put("a/0")
        let watch = world.get("/v1/watch?prefix=a/")
        world.when({ watch.text.contains("id: 1.") }) {
            world.put("a/1")
            world.put("b")
            world.state.perform(.delete(key: Array("a/1".utf8), condition: .none))
            world.put("a/2")
        }
        world.when({ watch.changes.count == 3 }) {}
        try world.run()
        #expect(watch.status == 200 && watch.head?.headers.first("content-type") == "text/event-stream")
        #expect(
            watch.text.hasPrefix("event: progress\nid: 1.4294967295\ndata: {\"revision\":1}\n\nevent: put\nid: 2.0\n"))
        #expect(watch.changes == ["2.0", "4.0", "5.0"])
    }

    @Test func aWatchFromThePastGoesOnIntoThePresentAndSoDoesOneFromTheFuture() throws {
        let world = try PortWorld()
        for number in 0..<1000 { world.put("\(number)") }
        let past = world.get("/v1/watch?from_revision=501")
        let resumed = world.get("/v1/watch?from_revision=1", lastID("999.0"))
        let future = world.get("/v1/watch?from_revision=1003")
        world.when({ past.changes.count == 500 && future.status == 200 && resumed.status == 200 }) {
            for number in 0..<5 { world.put("\(number)") }
        }
        world.when({ past.changes.count == 505 && resumed.changes.count == 6 && future.changes.count == 3 }) {}
        try world.run()
        #expect(past.changes == (501...1005).map { "\($0).0" })
        #expect(resumed.changes == (1000...1005).map { "\($0).0" })
        #expect(future.changes == (1003...1005).map { "\($0).0" })
    }

    /// As after a restore: the client must read anew, and not wait for what never comes.
    @Test func aWatchAfterAnEventThatTheStoreNeverHadIsGone() throws {
        let world = try PortWorld()
        world.put("a")
        let resumed = world.get("/v1/watch", lastID("900.0"))
        world.when({ resumed.isWhole }) {}
        try world.run()
        #expect(resumed.status == 410 && resumed.text.contains("never_reached"))
    }

    @Test(.slow) func aWatchBelowTheFloorIsGoneAndTheOneThatFallsBelowItEnds() throws {
        let world = try PortWorld()
        world.put("a")
        let value = [UInt8](repeating: 0x61, count: 1 << 20)
        let slow = world.get("/v1/watch?from_revision=1")
        var late: Reply?
        world.when({ !slow.changes.isEmpty }) {
            slow.client.pauseReading()
            // The history holds 64 MiB.
            for _ in 0..<80 { world.put("a", value) }
            late = world.get("/v1/watch?from_revision=1")
        }
        world.when({ late?.isWhole == true }) { slow.client.resumeReading() }
        world.when({ slow.isWhole }) {}
        try world.run()
        let answer = try JSONParser.parse(try #require(late).body).object
        #expect(late?.status == 410 && answer?["code"] == "below_floor" && answer?["revision"] == 81)
        let floor = try #require(answer?["floor"]?.uint64)
        #expect((10...30).contains(floor))
        // Everything up to some revision without a gap, then the reason.
        let changes = slow.changes
        #expect(changes == (1...UInt64(changes.count)).map { "\($0).0" } && changes.count < floor)
        #expect(slow.text.contains("event: error\ndata: {\"error\":"))
        #expect(slow.text.hasSuffix("\"code\":\"below_floor\",\"floor\":\(floor),\"revision\":81}\n\n"))
    }

    @Test func whoseStateIsWrongShowsNobodyItsChanges() throws {
        let world = try PortWorld()
        world.put("a")
        let open = world.get("/v1/watch?from_revision=1")
        var late: Reply?
        world.when({ open.changes == ["1.0"] }) {
            world.replica.corruptionReason = "the state differs"
            world.put("b")
            late = world.get("/v1/watch?from_revision=1")
        }
        world.when({ open.isWhole && late?.isWhole == true }) {}
        try world.run()
        #expect(open.changes == ["1.0"])
        #expect(
            open.text.hasSuffix("event: error\ndata: {\"error\":\"the state differs\",\"code\":\"unavailable\"}\n\n"))
        let answer = try JSONParser.parse(try #require(late).body).object
        #expect(late?.status == 503 && answer?["code"] == "unavailable" && answer?["error"] == "the state differs")
    }

    @Test func whoMissesTheLeaderIsToldSoBeforeTheStreamBegins() throws {
        let world = try PortWorld()
        world.replica.answer = .failed(.unavailable(reason: "no leader"))
        let replies = ["/v1/watch", "/v1/backup"].map { world.get($0) }
        world.when({ replies.allSatisfy(\.isWhole) }) {}
        try world.run()
        for reply in replies {
            #expect(reply.status == 503 && reply.head?.headers.first("retry-after") == "1")
            #expect(try JSONParser.parse(reply.body).object?["code"] == "unavailable")
        }
    }

    @Test func anIdleWatchTellsHowFarItIs() throws {
        var times = StreamTimes()
        times.idle = 30
        let world = try PortWorld(times: times)
        let watch = world.get("/v1/watch?prefix=a&from_revision=1")
        let future = world.get("/v1/watch?from_revision=100")
        world.when({ watch.text.contains("\"revision\":0}") && future.text.contains("\"revision\":0}") }) {
            world.put("b")
        }
        world.when({ watch.text.contains("\"revision\":1}") && future.text.contains("\"revision\":1}") }) {}
        try world.run()
        #expect(watch.text.contains("event: progress\nid: 1.4294967295\ndata: {\"revision\":1}\n\n"))
        #expect(future.text.contains("event: progress\ndata: {\"revision\":1}\n\n") && eventIDs(future.body) == [])
        #expect(watch.changes == [])
    }

    @Test func halfOfTheConnectionsMayWatch() throws {
        let world = try PortWorld(connections: 4)
        let watches = (0..<2).map { _ in world.get("/v1/watch?from_revision=1") }
        var refused: [Reply] = []
        var next: Reply?
        world.when({ watches.allSatisfy { $0.status == 200 } }) {
            #expect(world.server?.streams.count == 2)
            refused = [world.get("/v1/watch"), world.get("/v1/watch?from_revision=1")]
        }
        world.when({ refused.allSatisfy(\.isWhole) }) { for reply in refused + [watches[0]] { reply.client.close() } }
        world.when({
            // The node notices at the next word to it.
            world.put("a")
            return world.server?.streams.count == 1
        }) { next = world.get("/v1/watch?from_revision=1") }
        world.when({ next?.status == 200 }) {}
        try world.run()
        for reply in refused {
            #expect(reply.status == 503)
            #expect(try JSONParser.parse(reply.body).object?["code"] == "overloaded")
        }
    }

    @Test func aNodeThatStopsSendsItsWatchersToAnotherOne() throws {
        let world = try PortWorld()
        let watch = world.get("/v1/watch?from_revision=1")
        world.put("a")
        world.when({ !watch.changes.isEmpty }) {}
        try world.run()
        #expect(watch.isWhole && watch.text.hasSuffix("\n\nretry: 100\n: the server stops\n\n"))
    }

    @Test func theHeadOfAStreamIsThatOfItsGet() throws {
        let world = try PortWorld()
        let replies = ["/v1/watch", "/v1/watch?from_revision=1", "/v1/backup"].map { world.get($0, [], .head) }
        world.when({ replies.allSatisfy(\.isWhole) }) { #expect(world.server?.streams.count == 0) }
        try world.run()
        #expect(replies.map(\.status) == [200, 200, 200] && replies.allSatisfy { $0.body.isEmpty })
        #expect(replies[2].head?.headers.first("content-type") == "application/octet-stream")
    }

    @Test func whatNeedsNoLeaderWaitsOnlyUntilThereIsKnownToBeNone() throws {
        let world = try PortWorld()
        world.put("key")
        (world.replica.tokenStanding, world.replica.holdsAnswers) = (.outdated, true)
        let stale = world.get("/v1/kv/key?consistency=stale")
        world.when({ world.replica.held.count == 1 }) {
            world.replica.holdsAnswers = false
            world.applied()
            #expect(world.replica.asked.count == 1)
            world.replica.tokenStanding = .leaderless
            world.applied()
        }
        world.when({ stale.isWhole }) { world.replica.release() }
        try world.run()
        #expect(stale.status == 200 && world.replica.asked.count == 2)
    }

    @Test func aLaggingMemberReportsItsHealthAtOnceButServesNoDataByOldTokens() throws {
        let world = try PortWorld()
        world.put("key")
        world.replica.tokenStanding = .lagging
        let metrics = world.get("/metrics")
        try world.run()
        #expect(metrics.status == 200 && world.replica.asked.isEmpty)

        let other = try PortWorld()
        other.replica.tokenStanding = .lagging
        let stale = other.get("/v1/kv/key?consistency=stale")
        try other.run()
        #expect(stale.status == 404 && other.replica.asked.count == 2)
    }

    @Test func aBackupIsTheStateOfOneMoment() throws {
        let world = try PortWorld()
        for number in 0..<100 { world.put("\(number)", [UInt8](repeating: UInt8(number), count: 100_000)) }
        var encoder = SnapshotEncoder(world.state)
        var expected: [UInt8] = []
        while let frame = encoder.next() { expected += frame }
        let backup = world.get("/v1/backup")
        world.when({ !backup.body.isEmpty }) { for number in 0..<100 { world.put("\(number)", [1]) } }
        world.when({ backup.isWhole }) {}
        try world.run()
        #expect(backup.status == 200 && backup.body == expected)
        #expect(backup.head?.headers.first("content-disposition") == "attachment; filename=\"raftd-100.backup\"")
    }

    /// What pages of listed origins need, and what all others may not have.
    @Test func answersSayWhenTheyWereMadeAndWhoMayReadAndKeepThem() throws {
        let world = try PortWorld(flags: "--allowed-origins https://ui.example")
        let origin = HTTPHeader("Origin", "https://ui.example")
        world.put("a")
        let read = world.get("/v1/kv/a", [origin])
        let missing = world.get("/v1/kv/b", [origin])
        let other = world.get("/v1/kv/a")
        let preflight = world.get(
            "/v1/kv/a", [origin, HTTPHeader("Access-Control-Request-Method", "PUT")], .options)
        let all = [read, missing, other, preflight]
        world.when({ all.allSatisfy(\.isWhole) }) {}
        try world.run()
        #expect(all.map(\.status) == [200, 404, 200, 204])
        for reply in all { #expect(reply.head?.headers.first("date")?.hasSuffix(" GMT") == true) }
        for reply in [read, missing, preflight] {
            #expect(reply.head?.headers.first("access-control-allow-origin") == "https://ui.example")
        }
        #expect(other.head?.headers.contains("access-control-allow-origin") == false)
        #expect(read.head?.headers.first("cache-control") == "no-cache")
    }

    @Test func tagsHaveTheSameRoomOverRESTAsOverMCP() throws {
        let world = try PortWorld(flags: "--max-value-size 1KiB")
        let json = [HTTPHeader("Content-Type", "application/json")]
        let tags =
            "{" + (0..<40).map { #""k\#($0)":"\#(String(repeating: "v", count: 50))""# }.joined(separator: ",") + "}"
        let reply = world.get("/v1/heaps/h/tags", json, .put, body: Array(tags.utf8))
        world.when({ reply.isWhole }) {}
        try world.run()
        #expect(tags.utf8.count > 1024 && reply.status == 200)
    }

    @Test func aTransactionIsPosted() throws {
        let world = try PortWorld(flags: "--max-value-size 1KiB")
        let json = [HTTPHeader("Content-Type", "application/json")]
        let body =
            #"{"compare":[{"key":"a","exists":false}],"then":[{"put":{"key":"a","value":"1"}},{"get":{"key":"b"}}]}"#
        let done = world.get("/v1/txn", json, .post, body: Array(body.utf8))
        let large = world.get("/v1/txn", json, .post, body: [UInt8](repeating: 0x20, count: 1 << 20))
        world.when({ done.isWhole && large.isWhole }) {}
        try world.run()
        #expect(done.text == #"{"succeeded":true,"revision":1,"results":[{"put":{"created":true}},{"get":null}]}"#)
        #expect(large.status == 413)
    }
}

import API
import HTTP
import MCP
import Reactor
import StateMachine
import Requests
import TLS
import Storage
import Testing

@testable import Fixtures
@testable import Node

/// Who is served by a port, before a state machine that has tokens.
@Suite struct AuthenticationTests {
    private static let now = WallClock.milliseconds

    /// The text of a token with this id.
    private static func token(_ id: UInt64) -> String {
        let digits = String(id, radix: 16)
        return "raftd_" + String(repeating: "0", count: 16 - digits.count) + digits + "_"
            + String(repeating: "5", count: 32)
    }

    private static func bearer(_ id: UInt64) -> [HTTPHeader] { [HTTPHeader("Authorization", "Bearer \(token(id))")] }

    private static func secret(_ id: UInt64) -> AccessToken.Secret {
        AccessToken.Secret(id: id, digest: SHA256.digest(Array(token(id).utf8)))
    }

    private static func keys(_ prefix: String) -> AccessRules {
        var rules = AccessRules.nothing
        rules.write = [AccessRules.Scope(resource: .keys, name: Array(prefix.utf8), isPrefix: true)]
        return rules
    }

    private func create(
        _ name: String, _ id: UInt64?, _ rules: AccessRules, expiresAt: UInt64? = nil, in world: PortWorld
    ) {
        let command = TokenCommand.create(
            name: Array(name.utf8), id.map(Self.secret), rules, expiresAt: expiresAt, by: [])
        #expect(world.state.perform(.token(command)) != nil)
        world.applied()
    }

    private func run(_ world: PortWorld, _ replies: [Reply]) throws {
        world.when({ replies.allSatisfy(\.isWhole) }) {}
        try world.run()
    }

    @Test func onceThereIsATokenWhoeverHasNoneIsRefused() throws {
        let world = try PortWorld()
        create("ci", 1, Self.keys("a/"), in: world)
        create("old", 2, .everything, expiresAt: Self.now - 1, in: world)
        let none = world.get("/v1/kv/a/x")
        let own = world.get("/v1/kv/a/x", Self.bearer(1))
        let foreign = world.get("/v1/kv/b", Self.bearer(1))
        let expired = world.get("/v1/kv/a/x", Self.bearer(2))
        let unknown = world.get("/v1/kv/a/x", Self.bearer(3))
        let nowhere = world.get("/nowhere")
        try run(world, [none, own, foreign, expired, unknown, nowhere])
        #expect([none, own, foreign, expired, unknown, nowhere].map(\.status) == [401, 404, 403, 401, 401, 401])
        #expect(none.head?.headers.all("www-authenticate") == [#"Bearer realm="raftd""#])
        #expect(unknown.head?.headers.first("www-authenticate")?.contains("invalid_token") == true)
        #expect(foreign.text.contains("kv/a/*"), "it tells what the token may do")
    }

    /// The token may have been made at another node a moment ago.
    @Test func anUnknownTokenIsAskedForOnce() throws {
        let world = try PortWorld()
        create("ci", 1, Self.keys(""), in: world)
        world.replica.holdsAnswers = true
        let reply = world.get("/v1/kv/x", Self.bearer(2))
        world.when({ world.replica.asked.count == 1 }) { [self] in
            create("new", 2, Self.keys(""), in: world)
            world.replica.holdsAnswers = false
            world.replica.release()
        }
        try run(world, [reply])
        #expect(reply.status == 404 && reply.text.contains("not_found"))
    }

    @Test func theBodyOfAStrangerIsNotReceived() throws {
        let world = try PortWorld()
        create("ci", 1, Self.keys(""), in: world)
        let refused = world.get("/v1/kv/x", [], .put, body: [UInt8](repeating: 0, count: 1 << 20))
        let mcp = world.get(
            "/mcp", [HTTPHeader("Content-Type", "application/json")], .post,
            body: Array(#"{"jsonrpc":"2.0","id":7,"method":"ping"}"#.utf8))
        try run(world, [refused, mcp])
        #expect(refused.status == 401 && refused.text.contains(#""code":"unauthorized""#))
        #expect(refused.head?.headers.first("connection") == "close")
        #expect(mcp.status == 401 && mcp.text.contains(#""jsonrpc":"2.0""#))
        #expect(mcp.head?.headers.all("www-authenticate").count == 1)
    }

    /// Whoever invents a token may not fill the memory either, nor with a request that has no use for a body.
    @Test func aLargeBodyWaitsForItsTokenToBeKnown() throws {
        let world = try PortWorld()
        create("ci", 1, Self.keys(""), in: world)
        let large = [UInt8](repeating: 0, count: 1 << 20)
        let invented = world.get("/v1/kv/x", Self.bearer(2), .put, body: large)
        let small = world.get("/v1/kv/x", Self.bearer(2), .put, body: [1])
        let own = world.get("/v1/kv/x", Self.bearer(1), .put, body: large)
        let get = world.get("/v1/kv/x", Self.bearer(1), .get, body: large)
        let nowhere = world.get("/v1/nowhere", Self.bearer(1), .put, body: large)
        let wrong = world.get("/v1/kv/x", Self.bearer(1), .post, body: [1])
        let replies = [invented, small, own, get, nowhere, wrong]
        try run(world, replies)
        #expect(replies.map(\.status) == [401, 401, 201, 413, 404, 405])
        #expect(invented.text.contains("if it was just created, retry"))
    }

    @Test func whoeverWaitsForALeaseWithARevokedTokenGetsNone() throws {
        let world = try PortWorld()
        var rules = AccessRules.nothing
        rules.write = [AccessRules.Scope(resource: .leases, name: [], isPrefix: true)]
        create("ci", 1, rules, in: world)
        let grant = LeaseCommand.grant(name: [0x77], owner: [0x61], value: [], milliseconds: 60_000)
        guard case .lease(.granted(let token, _))? = world.state.perform(.lease(grant)) else {
            Issue.record("no lease")
            return
        }
        let json = [HTTPHeader("Content-Type", "application/json")]
        let waiting = world.get(
            "/v1/leases/w", Self.bearer(1) + json, .put, body: Array(#"{"owner":"b","ttl":60,"wait":20}"#.utf8))
        world.when({ world.replica.asked.count == 1 }) { [loop = world.loop] in
            // The answer to the first question is on its way.
            loop.defer {
                #expect(world.state.perform(.token(.revoke(name: Array("ci".utf8)))) != nil)
                #expect(world.state.perform(.lease(.release(LeaseClaim(name: [0x77], token: token)))) != nil)
                world.applied()
            }
        }
        try run(world, [waiting])
        #expect(waiting.status == 403 && waiting.text.contains("revoked"))
        #expect(world.state.lease([0x77]) == nil)
    }

    @Test func aStreamEndsWithItsToken() throws {
        let world = try PortWorld()
        create("ci", 1, Self.keys("a/"), in: world)
        create("other", 2, Self.keys("a/"), in: world)
        let watches = [1, 2].map { world.get("/v1/watch", Self.bearer($0)) }
        world.when({ watches.allSatisfy { $0.head != nil } }) {
            world.put("a/1")
            world.put("b")
            #expect(world.state.perform(.token(.revoke(name: Array("ci".utf8)))) != nil)
            world.put("a/2")
        }
        world.when({ watches[0].isWhole && watches[1].changes.count == 2 }) {}
        try world.run()
        #expect(watches.map(\.status) == [200, 200])
        #expect(watches[0].text.contains(#""code":"unauthorized""#) && !watches[0].text.contains("a/2"))
        #expect(watches.allSatisfy { !$0.text.contains(#""key":"b""#) })
    }

    @Test func anMCPSessionBelongsToItsToken() throws {
        let world = try PortWorld()
        create("ci", 1, Self.keys(""), in: world)
        create("other", 2, Self.keys(""), in: world)
        let headers = [
            HTTPHeader("Accept", "application/json, text/event-stream"), HTTPHeader("Content-Type", "application/json"),
        ]
        func body(_ method: String, _ params: String = "") -> [UInt8] {
            Array(#"{"jsonrpc":"2.0","id":1,"method":"\#(method)","params":{\#(params)}}"#.utf8)
        }
        let handshake = #""protocolVersion":"2025-11-25","capabilities":{},"clientInfo":{"name":"c","version":"1"}"#
        let begun = world.get("/mcp", headers + Self.bearer(1), .post, body: body("initialize", handshake))
        var pings: [Reply] = []
        world.when({ begun.isWhole }) {
            let session = HTTPHeader("Mcp-Session-Id", begun.head?.headers.first("mcp-session-id") ?? "")
            pings = [1, 2].map {
                world.get("/mcp", headers + [session] + Self.bearer($0), .post, body: body("ping"))
            }
        }
        world.when({ pings.count == 2 && pings.allSatisfy(\.isWhole) }) {}
        try world.run()
        #expect(begun.status == 200 && pings.map(\.status) == [200, 404])
    }

    @Test func theOperatorsTokenWorksHereAndIsWrittenForNobodyElse() throws {
        let folder = try TemporaryFolder()
        let token = try OperatorToken(directory: folder.path)
        let text = try folder.contents(NodeDirectory.operatorToken)
        #expect(text.last == UInt8(ascii: "\n"))
        #expect(try folder.mode(NodeDirectory.operatorToken) == 0o600)
        let written = try #require(BearerToken(text.dropLast()))
        #expect(token.matches(written))
        #expect(!token.matches(try #require(BearerToken(Array(Self.token(1).utf8)[...]))))
        // Made anew at each start.
        let next = try OperatorToken(directory: folder.path)
        #expect(!next.matches(written))
    }
}

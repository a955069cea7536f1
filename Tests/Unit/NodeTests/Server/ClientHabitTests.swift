import Bytes
import HTTP
import MCP
import Raft
import ReplicaTypes
import Requests
import Startup
import StateMachine
import Testing
import Tiers

@testable import Node

/// What clients send that the specification does not foresee, and how they learn which of their requests was refused.
@Suite struct ClientHabitTests {
    private static let json = HTTPHeader("Content-Type", "application/json")
    private static let initialize = """
        {"method":"initialize","params":{"protocolVersion":"2025-06-18","capabilities":{},\
        "clientInfo":{"name":"c","version":"1"}},"jsonrpc":"2.0","id":7}
        """

    private func id(_ reply: Reply) throws -> JSONValue? { try JSONParser.parse(reply.body).object?["id"] }

    @Test(arguments: ["/mcp", "/mcp/"])
    func anAnswerIsJSONForWhoeverTakesIt(path: String) throws {
        let world = try PortWorld()
        let accepts = [nil, "", "*/*", "application/json", "application/json;q=0.9, text/plain", "application/*"]
        let replies = accepts.map { accept in
            let headers = [Self.json] + (accept.map { [HTTPHeader("Accept", $0)] } ?? [])
            return world.get(path, headers, .post, body: Array(Self.initialize.utf8))
        }
        world.when({ replies.allSatisfy(\.isWhole) }) {}
        try world.run()
        for (accept, reply) in zip(accepts, replies) {
            #expect(reply.status == 200 && reply.text.contains(#""result""#), "\(accept ?? "none"): \(reply.text)")
        }
    }

    /// Requests that are refused before they are understood, each for a reason of its own.
    static let refused: [(headers: [String], text: String, status: UInt16)] = [
        (["Accept: text/html"], initialize, 406), (["Accept: text/event-stream"], initialize, 406),
        (["Content-Type: text/plain"], initialize, 415), (["Origin: http://evil.example"], initialize, 403),
        (["X-MCP-Session-Id: "], initialize, 400), (["Mcp-Session-Id: none"], request("tools/list"), 404),
        ([], request("tools/list"), 400), (["MCP-Protocol-Version: v9"], request("tools/list"), 400),
        (["Mcp-Session-Id: \(MCPSessionID(high: 1, low: 1))"], request("tools/list"), 404),
        ([], #"{"method":"tools/list","params":{"a":"\ud83d"},"jsonrpc":"2.0","id":7}"#, 400),
        (
            ["MCP-Protocol-Version: 2026-07-28"],
            #"{"method":"tools/list","params":{"a":"\#(String(repeating: "a", count: 5 << 20))"},"id":7}"#, 413
        ),
    ]

    private static func request(_ method: String) -> String {
        #"{"method":"\#(method)","params":{},"jsonrpc":"2.0","id":7}"#
    }

    @Test(.slow) func aRefusalNamesTheRequest() throws {
        let world = try PortWorld()
        let replies = Self.refused.map { refused in
            let fields = refused.headers.map { $0.split(separator: ":", maxSplits: 1).map(String.init) }
            let headers = fields.map { HTTPHeader($0[0], String($0[1].dropFirst())) }
            let usual = headers.contains { $0.name == "Content-Type" } ? [] : [Self.json]
            return world.get("/mcp/", usual + headers, .post, body: Array(refused.text.utf8))
        }
        world.when({ replies.allSatisfy(\.isWhole) }) {}
        try world.run()
        for (refused, reply) in zip(Self.refused, replies) {
            let comment: Comment = "\(refused.headers) \(refused.text.prefix(100)): \(reply.text)"
            #expect(reply.status == refused.status && reply.text.contains(#""error":{"code""#), comment)
            #expect(try id(reply) == 7, comment)
        }
    }

    @Test func aNodeWithoutALeaderNamesTheRequest() throws {
        let world = try PortWorld()
        world.replica.answer = .failed(.unavailable(reason: "no leader"))
        let reply = world.get("/mcp", [Self.json], .post, body: Array(Self.initialize.utf8))
        world.when({ reply.isWhole }) {}
        try world.run()
        // Another status would end clients of this revision.
        #expect(reply.status == 200 && reply.text.contains(#""error":{"code":-32010,"message":"no leader"#))
        #expect(try id(reply) == 7)
    }

    @Test(.slow) func aCallThatIsTooLargeFailsAndTheClientGoesOn() throws {
        let world = try PortWorld()
        let value = String(repeating: "a", count: 5 << 20)
        let call =
            #"{"method":"tools/call","params":{"name":"put_key","arguments":{"value":"\#(value)"}},"jsonrpc":"2.0","id":7}"#
        let reply = world.get("/mcp", [Self.json], .post, body: Array(call.utf8))
        world.when({ reply.isWhole }) {}
        try world.run()
        #expect(reply.status == 200 && reply.text.contains(#""isError":true"#))
        #expect(try id(reply) == 7)
    }

    @Test func parametersAgainstCachesAndBodiesOfReadsDoNotMatter() throws {
        let world = try PortWorld()
        world.put("a")
        let passing = world.get("/v1/kv/a?_=123")
        let withBody = world.get("/v1/kv/a", [], .get, body: Array("{}".utf8))
        let unknown = world.get("/v1/kv/a?consistensy=stale")
        world.when({ [passing, withBody, unknown].allSatisfy(\.isWhole) }) {}
        try world.run()
        #expect(passing.status == 200 && withBody.status == 200 && unknown.status == 400)
    }

    @Test(.slow) func whatIsNotTakenOverSSENamesTheRequest() throws {
        let world = try PortWorld(transport: .serverSentEvents)
        let stream = world.get("/sse/")
        var posts: [Reply] = []
        let session = RelayedMessage.Session(holder: PortWorld.instance, id: RandomID(high: 3, low: 4))
        world.when({ stream.text.contains("\n\n") }) {
            let address = String(stream.text.split(separator: "\n\n")[0].dropFirst(22))
            let large = #"{"jsonrpc":"2.0","method":"x","params":"\#(String(repeating: "a", count: 5 << 20))","id":7}"#
            posts = [
                world.get(address, [Self.json], .post, body: Array(large.utf8)),
                world.get("/message/?sessionId=\(session)", [Self.json], .post, body: Array(Self.initialize.utf8)),
                world.get("/message", [Self.json], .post, body: Array(Self.initialize.utf8)),
                world.get("/sse", [Self.json], .post, body: Array(Self.initialize.utf8)),
                world.get("/mcp", [Self.json], .post, body: Array(Self.initialize.utf8)),
                world.get(
                    address.replacing("?", with: "/?"), [], .post, body: Array(#"{"a":"\ud83d","id":8}"#.utf8)),
            ]
        }
        world.when({ posts.count == 6 && posts.allSatisfy(\.isWhole) && stream.text.contains("-32700") }) {}
        try world.run()
        #expect(posts.map(\.status) == [202, 404, 400, 405, 404, 202])
        for post in posts[1...4] { #expect(try id(post) == 7, "\(post.text)") }
        // Whose stream is open is told there.
        #expect(stream.text.contains(#""id":7,"error""#) && stream.text.contains(#""id":8,"error""#))
    }
}

import Bytes
import HTTP
import MCP
import Raft
import Requests
import Startup
import StateMachine
import Testing
import Tiers
import Transport

@testable import Node

/// HTTP+SSE: `/sse` and `/message`.
@Suite struct SSETransportTests {
    private static let initialize = """
        {"jsonrpc":"2.0","id":"i","method":"initialize","params":{"protocolVersion":"2024-11-05","capabilities":{},\
        "clientInfo":{"name":"c","version":"1"}}}
        """

    private static func rpc(_ method: String, _ params: String = "", id: Int = 1) -> String {
        #"{"jsonrpc":"2.0","id":\#(id),"method":"\#(method)","params":{\#(params)}}"#
    }

    private func world(connections: Int = 100) throws -> PortWorld {
        try PortWorld(connections: connections, transport: .serverSentEvents)
    }

    /// Where the client of this stream is to send its messages; `nil` before it was told.
    private func endpoint(_ stream: Reply) -> String? {
        let events = stream.text.split(separator: "\n\n", omittingEmptySubsequences: false).map(String.init)
        guard events.count > 1, events[0].hasPrefix("event: endpoint\ndata: ") else { return nil }
        return String(events[0].dropFirst(22))
    }

    private func post(_ world: PortWorld, _ stream: Reply, _ text: String, _ headers: [HTTPHeader] = []) -> Reply {
        world.get(endpoint(stream) ?? "/", headers, .post, body: Array(text.utf8))
    }

    private func messages(_ stream: Reply) -> [String] {
        stream.text.split(separator: "\n\n", omittingEmptySubsequences: false).map(String.init).filter {
            $0.hasPrefix("event: message\ndata: ")
        }.map {
            String($0.dropFirst(21))
        }
    }

    @Test func answersComeDownTheStreamAndEveryPostIsAccepted() throws {
        let world = try world()
        let stream = world.get("/sse")
        var posts: [Reply] = []
        world.when({ [self] in endpoint(stream) != nil }) { [self] in
            for text in [
                Self.initialize, #"{"jsonrpc":"2.0","method":"notifications/initialized"}"#, "{",
                Self.rpc("ping"), Self.rpc("nope", id: 2), "[]",
                Self.rpc("tools/call", #""name":"list_sessions""#, id: 3),
            ] {
                posts.append(post(world, stream, text))
            }
        }
        world.when({ [self] in posts.allSatisfy(\.isWhole) && messages(stream).count == 6 }) {}
        try world.run()
        #expect(posts.count == 7 && posts.allSatisfy { $0.status == 202 })
        let answers = messages(stream)
        for part in [
            #""protocolVersion":"2024-11-05""#, "-32700", #""id":1,"result":{}"#, #""id":2,"error":{"code":-32601"#,
            "-32600", #""id":3,"result":{"content""#,
        ] {
            #expect(answers.contains { $0.contains(part) }, "\(part) in \(answers)")
        }
        #expect(stream.isWhole && stream.text.hasSuffix("retry: 100\n\n"))
        let address = try #require(endpoint(stream))
        #expect(address.hasPrefix("/message?sessionId=\(PortWorld.instance)"), "relative, and it names its holder")
    }

    @Test(.slow) func changesComeDownTheStreamToo() throws {
        let world = try world()
        let stream = world.get("/sse")
        func tag(_ heap: String) {
            let key = Array("k\(world.state.lastApplied)".utf8)
            world.state.perform(.heap(HeapCommand(Array(heap.utf8), .merge([TagChange(key: key, value: [])]))))
            world.applied()
        }
        world.when({ [self] in endpoint(stream) != nil }) { [self] in
            // discarded: the stream tells
            _ = post(world, stream, Self.initialize)
            _ = post(world, stream, Self.rpc("resources/subscribe", #""uri":"heap:///h""#))
        }
        world.when({ [self] in messages(stream).count == 2 }) { tag("h") }
        world.when({ [self] in messages(stream).contains { $0.contains("resources/updated") } }) { [self] in
            // discarded: the stream tells
            _ = post(world, stream, Self.rpc("resources/unsubscribe", #""uri":"heap:///h""#, id: 2))
        }
        world.when({ [self] in messages(stream).contains { $0.contains(#""id":2"#) } }) {
            tag("h")
            tag("i")
        }
        world.when({ [self] in messages(stream).filter { $0.contains("list_changed") }.count == 2 }) {}
        try world.run()
        #expect(messages(stream).filter { $0.contains("resources/updated") }.count == 1)
    }

    @Test func whatWasAcceptedIsAnsweredBeforeAStoppingNodeEndsTheStream() throws {
        let world = try world()
        let stream = world.get("/sse")
        var held: [Reply] = []
        world.replica.holdsAnswers = true
        let append = #""name":"append_session_entry","arguments":{"code":"","output_heap":"h"}"#
        world.when({ [self] in endpoint(stream) != nil }) { [self] in
            held =
                [post(world, stream, Self.initialize)]
                + (1...3).map { post(world, stream, Self.rpc("tools/call", append, id: $0)) }
        }
        // Its answers come only when the server stops, at the end of the run.
        world.when({ world.replica.held.count == 3 && held.allSatisfy(\.isWhole) }) {
            world.replica.answersWhenStopping = true
        }
        try world.run()
        let answers = messages(stream)
        #expect(held.allSatisfy { $0.status == 202 } && stream.isWhole)
        for id in 1...3 { #expect(answers.contains { $0.contains(#""id":\#(id),"result""#) }, "\(answers)") }
        #expect(stream.text.hasSuffix("retry: 100\n\n"))
    }

    @Test func aClientMayAskOnlySoMuchWithoutAnAnswer() throws {
        let world = try world(connections: 400)
        let stream = world.get("/sse")
        world.replica.holdsAnswers = true
        var posts: [Reply] = []
        world.when({ [self] in endpoint(stream) != nil }) { [self] in
            posts = [post(world, stream, Self.initialize)]
        }
        world.when({ posts.first?.isWhole == true }) { [self] in
            posts += (1...80).map { post(world, stream, Self.rpc("tools/call", #""name":"list_sessions""#, id: $0)) }
        }
        world.when({ posts.count == 81 && posts.allSatisfy(\.isWhole) }) { world.replica.answersWhenStopping = true }
        try world.run()
        // Any other status would end the client.
        #expect(posts.allSatisfy { $0.status == 202 })
        #expect(messages(stream).count { $0.contains("are still in flight") && $0.contains(#""isError":true"#) } == 16)
    }

    @Test func theStreamIsTheSession() throws {
        let world = try world()
        let stream = world.get("/sse")
        var late: Reply?
        world.when({ [self] in endpoint(stream) != nil }) { stream.client.close() }
        world.when({ world.server?.streams.count == 0 }) { [self] in
            late = post(world, stream, #"{"jsonrpc":"2.0","method":"x"}"#)
        }
        world.when({ late?.isWhole == true }) {}
        try world.run()
        #expect(late?.status == 404)
        #expect(late?.text.contains("session_not_found") == true)
    }

    @Test func aMessageOfAnotherNodesStreamIsPassedOn() throws {
        let world = try world()
        let session = RelayedMessage.Session(holder: InstanceID(high: 9, low: 9), id: RandomID(high: 3, low: 4))
        let log = HTTPHeader("X-MCP-Session-Id", "=?base64?w6Q=?=")
        let post = world.get("/message?sessionId=\(session)", [log], .post, body: [0x7B, 0x7D])
        let unknown = world.get(
            "/message?sessionId=\(RelayedMessage.Session(holder: PortWorld.instance, id: session.id))", [], .post)
        let malformed = world.get("/message?sessionId=7", [], .post)
        let missing = world.get("/message", [], .post)
        let wrong = [
            world.get("/message?sessionId=\(session)"), world.get("/sse", [], .post), world.get("/mcp", [], .post),
        ]
        world.when({ (wrong + [post, unknown, malformed, missing]).allSatisfy(\.isWhole) }) {}
        try world.run()
        #expect(post.status == 202 && unknown.status == 404 && malformed.status == 404 && missing.status == 400)
        #expect(wrong.map(\.status) == [405, 405, 404])
        try #require(world.replica.relayed.count == 1)
        let message = world.replica.relayed[0]
        #expect(message.session == session && message.body == [0x7B, 0x7D])
        // What the other node reads is what this one got.
        let sent = message.request
        let fields = sent.headers.map { "\($0.name): \($0.value)" }
        let read = try RelayedMessage(try request("POST \(sent.target)", fields, body: sent.body))
        #expect(read.session == session && read.body == message.body && read.sessionLog == Array("ä".utf8))
    }

    @Test func whatIsTooLongForAnEventIsAnErrorInstead() throws {
        let world = try world()
        let code = [UInt8](repeating: 0x22, count: 600_000)
        let entry = SessionEntry(inputHeap: nil, outputHeap: [0x68], outputFS: nil, code: code)
        let command = SessionCommand(Array("s".utf8), .append(entry, expecting: .anything))
        #expect(world.state.perform(.session(command)) != nil)
        let stream = world.get("/sse")
        let call = #""name":"list_session_snapshots","arguments":{"session":"s"}"#
        world.when({ [self] in endpoint(stream) != nil }) { [self] in
            // discarded: the stream tells
            _ = post(world, stream, Self.initialize)
            _ = post(world, stream, Self.rpc("tools/call", call))
        }
        world.when({ [self] in messages(stream).count == 2 }) {}
        try world.run()
        let answer = try #require(messages(stream).first { $0.contains(#""id":1"#) })
        #expect(answer.contains("answer_too_long") && answer.utf8.count < 1000)
    }
}

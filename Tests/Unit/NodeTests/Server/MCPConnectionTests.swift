import API
import Bytes
import MCP
import ReplicaTypes
import Requests
import StateMachine
import Testing

@testable import Node

/// What is common to stdio and HTTP+SSE.
@Suite struct MCPConnectionTests {
    private final class World {
        let replica = StubReplica(on: nil)
        let connection: MCPConnection
        var sent: [String] = []
        /// In milliseconds.
        var now: UInt64 = 0

        init() {
            replica.holdsAnswers = true
            var clock: () -> UInt64 = { 0 }
            connection = MCPConnection(replica, by: .anybody, maxValueSize: 1000, sessionLog: nil, clock: { clock() })
            clock = { [unowned self] in now }
            connection.send = { [unowned self] in sent.append(String(decoding: $0, as: UTF8.self)) }
        }

        func say(_ text: String) { connection.receive(Array(text.utf8)) }

        func tag(_ heap: String) {
            let key = Array("k\(replica.stateMachine.lastApplied)".utf8)
            replica.stateMachine.perform(.heap(HeapCommand(Array(heap.utf8), .merge([TagChange(key: key, value: [])]))))
            connection.sendNotifications()
        }
    }

    private static func modern(_ method: String, _ params: String, id: String) -> String {
        """
        {"jsonrpc":"2.0","id":\(id),"method":"\(method)","params":{\(params),"_meta":{\
        "io.modelcontextprotocol/protocolVersion":"2026-07-28","io.modelcontextprotocol/clientCapabilities":{}}}}
        """
    }

    private static func listen(_ id: String, _ uri: String = "heap:///h") -> String {
        modern("subscriptions/listen", #""notifications":{"resourceSubscriptions":["\#(uri)"]}"#, id: id)
    }

    private static func cancel(_ id: String) -> String {
        #"{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":\#(id)}}"#
    }

    @Test func aRequestThatWasCancelledIsNotAnswered() {
        let world = World()
        var idle = 0
        world.connection.onIdle = { idle += 1 }
        for id in ["1", #""1""#] {
            world.say(Self.modern("tools/call", #""name":"list_sessions""#, id: id))
        }
        #expect(world.connection.inFlight == 2)
        world.say(Self.cancel("1"))
        world.say(Self.cancel("7"))
        for question in world.replica.held { question.complete(.session(.names([], next: nil))) }
        #expect(world.sent.count == 1 && world.sent[0].contains(#""id":"1""#))
        #expect(world.connection.inFlight == 0 && idle == 1)
    }

    @Test func subscriptionsLiveBesideEachOther() {
        let world = World()
        for id in ["1", "2", "3"] { world.say(Self.listen(id, id == "2" ? "heap:///i" : "heap:///h")) }
        for question in world.replica.held { question.complete(.revision(0)) }
        #expect(world.sent.count == 3 && world.sent.allSatisfy { $0.contains("acknowledged") })
        world.say(Self.cancel("3"))
        world.sent = []
        world.tag("h")
        #expect(
            world.sent.count == 1
                && world.sent[0].contains(
                    #""subscriptionId":1"#.replacing("subscriptionId", with: "io.modelcontextprotocol/subscriptionId"))
        )
        world.connection.isWritable = { false }
        world.tag("i")
        world.tag("i")
        #expect(world.sent.count == 1)
        world.connection.isWritable = { true }
        world.connection.sendNotifications()
        #expect(world.sent.count == 2, "what changed twice is told once")
        world.connection.end()
        #expect(world.sent.suffix(2).allSatisfy { $0.contains(#""resultType":"complete""#) } && world.sent.count == 4)
        world.tag("h")
        #expect(world.sent.count == 4)
    }

    @Test func aClientCannotSubscribeForEver() {
        let world = World()
        for id in 0..<65 { world.say(Self.listen("\(id)")) }
        for question in world.replica.held { question.complete(.revision(0)) }
        #expect(world.sent.count == 65 && world.sent.last?.contains("-32603") == true)
        world.say(
            #"{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2025-03-26","capabilities":{},"clientInfo":{}}}"#
        )
        for number in 0...1000 {
            world.say(#"{"jsonrpc":"2.0","id":1,"method":"resources/subscribe","params":{"uri":"heap:///\#(number)"}}"#)
        }
        #expect(world.sent.last?.contains("-32602") == true)
        #expect(world.sent.dropLast().last?.contains(#""result":{}"#) == true)
    }

    @Test func aBatchIsAnsweredWhenAllOfItIs() throws {
        let world = World()
        world.say(
            #"{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2025-03-26","capabilities":{},"clientInfo":{}}}"#
        )
        world.sent = []
        let calls = (1...3).map {
            #"{"jsonrpc":"2.0","id":\#($0),"method":"tools/call","params":{"name":"list_sessions"}}"#
        }
        world.say("[\(calls.joined(separator: ",")),\(#"{"jsonrpc":"2.0","id":4,"method":"nope"}"#)]")
        #expect(world.replica.held.count == 3 && world.sent.isEmpty)
        world.say(Self.cancel("2"))
        for question in world.replica.held.reversed() { question.complete(.session(.names([], next: nil))) }
        #expect(world.sent.count == 1)
        let answers = try #require(try JSONParser.parse(Array(world.sent[0].utf8)).array)
        #expect(
            answers.map { $0.object?["id"] } == [1, 3, 4] && world.sent[0].hasPrefix("[")
                && world.sent[0].hasSuffix("]"))
    }

    @Test func whatComesToNothingIsAnErrorOfTheRequest() {
        let world = World()
        world.say(Self.modern("tools/call", #""name":"list_sessions""#, id: "5"))
        world.replica.held[0].complete(.failed(.unavailable(reason: "no leader")))
        #expect(world.sent[0].contains(#""id":5,"error""#) && world.sent[0].contains(#""code":"unavailable""#))
        world.connection.receiveTooLong(limit: 77)
        #expect(world.sent[1].contains(#""id":null"#) && world.sent[1].contains("77 bytes"))
    }
}

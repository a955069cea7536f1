import Raft
import StateMachine
import Testing

@testable import API

/// The delete of a log takes along the logs that clients attach to a conversation, and no others.
@Suite struct AttachedLogTests {
    private static let reply = #"{"set": {"timeout": 5, "keep_partial": false}}"#
    private static let attached = [
        "paused": #"{"append": [{"data": {"after": 1, "calls": [], "is_encrypted": false}}]}"#,
        "replies": #"{"set": {"reply": "1"}, "ttl": 60}"#, "replies%2F1": reply, "replies%2F2": reply,
    ]
    private static let own = #"{"append": [{"data": {"after": 1}}], "set": {"timeout": 5}}"#

    private var world = APIWorld()

    init() throws {
        world.upgrade(to: .v10)
        _ = try world.ask("POST /v1/sessions/chat", Self.own)
    }

    private mutating func write(_ logs: [String: String]) throws {
        for (name, body) in logs {
            #expect(try world.text("POST /v1/sessions/chat%2F@raftd%2F\(name)", body).hasPrefix("200"))
        }
    }

    @Test mutating func attachedLogsGoAndAnApplicationsOwnStay() throws {
        try write(Self.attached.merging(["replies%2Fown": Self.own, "notes": Self.reply]) { $1 })
        _ = try world.ask("DELETE /v1/sessions/chat")
        #expect(try world.text("GET /v1/sessions").contains(#"["chat/@raftd/notes","chat/@raftd/replies/own"]"#))
    }

    @Test mutating func aNameAloneIsNotEnough() throws {
        try write(Self.attached.mapValues { _ in Self.own })
        _ = try world.ask("DELETE /v1/sessions/chat")
        #expect(world.state.sessionLogCount == 4)
    }

    @Test(arguments: [
        ("?attached=false", [], 4), ("", [#"If-Match: "2""#], 0), ("?attached=false", [#"If-Match: "2""#], 4),
        ("?attached=true", [#"If-Match: "2""#], 0),
        ("", ["If-Match: *"], 0), ("?attached=true", [#"If-Match: "1""#], 5),
    ])
    mutating func theRequestDecides(query: String, headers: [String], remaining: Int) throws {
        try write(Self.attached)
        _ = try world.ask("DELETE /v1/sessions/chat\(query)", nil, headers)
        #expect(world.state.sessionLogCount == remaining)
    }

    @Test mutating func aTokenDeletesOnlyWhatItMayWrite() throws {
        try write(Self.attached)
        let scopes = ["chat", "chat/@raftd/paused"].map {
            AccessRules.Scope(resource: .sessions, name: Array($0.utf8), isPrefix: false)
        }
        world.caller = Caller(name: "narrow", .anonymous, AccessRules(write: scopes))
        #expect(try world.text("DELETE /v1/sessions/chat").hasPrefix("200"))
        #expect(world.state.sessionLogCount == 3)
    }
}

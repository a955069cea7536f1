import Bytes
import Testing

@Suite struct ConversationToolTests {
    private var world = ToolWorld()

    @Test mutating func aConversationIsWrittenReadAndDeleted() throws {
        let message: JSONValue = [["id": "u", "data": ["role": "user"]]]
        let written = try world.call(
            "write_session",
            ["session": "a", "append": message, "set": ["t": 1], "ttl_seconds": 60, "expected_revision": 0])
        #expect(written.hasPrefix(#"{"revision":1,"epoch":1,"next_index":1,"created":true,"#))
        #expect(
            try world.call("write_session", ["session": "a", "truncate": 0, "expected_revision": 7])
                == "error: Nothing was changed: the session log is at revision 1: read it, then retry.")
        #expect(
            try world.call("list_session_snapshots", ["session": "a", "fields": ["id", "data"]])
                == #"{"entries":[{"id":"u","data":{"role":"user"}}]}"#)
        _ = try world.call("write_session", ["session": "ab"])
        #expect(try world.call("list_sessions", ["order": "changed"]) == #"{"sessions":["ab","a"]}"#)
        for arguments: JSONValue in [[:], ["prefix": ""], ["session": "a", "prefix": "a"]] {
            #expect(try world.call("delete_sessions", arguments).hasPrefix("error: "))
        }
        #expect(try world.call("delete_sessions", ["prefix": "a"]) == #"{"deleted":2,"more":false}"#)
        #expect(try world.call("get_session", ["session": "a"]).hasPrefix("error: There is no session log `a`"))
    }

    @Test mutating func aSearchIsPaged() throws {
        _ = try world.call("write_session", ["session": "a", "append": [["data": "Kettle"], ["data": "kettles"]]])
        let first = try JSONParser.parse(Array(try world.call("search_sessions", ["text": "KETTLE", "limit": 1]).utf8))
            .object
        #expect(first?["matches"]?.array?.map { $0.object?["excerpt"] } == ["kettles"])
        let second = try world.call("search_sessions", ["text": "KETTLE", "cursor": first?["next_cursor"] ?? nil])
        #expect(second.hasSuffix(#""excerpt":"Kettle"}]}"#) && !second.contains("kettles"))
        #expect(try world.call("search_sessions", ["text": ""]).hasPrefix("error: "))
        #expect(try world.call("search_sessions", ["text": " kéttles", "match": "words"]).contains("kettles"))
        #expect(try world.call("search_sessions", ["text": "a", "match": "regex"]).hasPrefix("error: "))
    }

    /// Clients send null for arguments that the model leaves out.
    @Test mutating func onlyZeroRemovesTheTTL() throws {
        for (ttl, expected) in [(60, "60"), (.null, "60"), (0, "null")] as [(JSONValue, String)] {
            _ = try world.call("write_session", ["session": "a", "ttl_seconds": ttl])
            #expect(try world.call("get_session", ["session": "a"]).contains(#""ttl":\#(expected),"#))
        }
    }
}

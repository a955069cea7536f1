import Bytes
import HTTP
import Requests
import StateMachine
import Testing

@testable import API

/// `POST /v1/sessions/NAME`, and the reads and deletes that came with it.
@Suite struct ConversationTests {
    private var world = APIWorld()

    init() { world.upgrade() }

    @discardableResult
    private mutating func write(_ body: String, to name: String = "c", _ fields: String...) throws -> JSONObject {
        try read("POST /v1/sessions/\(name)", body, fields)
    }

    private mutating func read(_ line: String, _ body: String? = nil, _ fields: [String] = []) throws -> JSONObject {
        try #require(try JSONParser.parse(try world.ask(line, body, fields).body).object)
    }

    private mutating func data(of name: String = "c") throws -> JSONValue {
        .array(try read("GET /v1/sessions/\(name)/entries")["entries"]?.array?.compactMap { $0.object?["data"] } ?? [])
    }

    @Test mutating func aMessageComesBackAsSentAndReadsAsAnEmptyStep() throws {
        let message = #"{"n":[1e400,123456789012345678901234567890,-0.0,1.10],"nul":"\u0000"}"#
        try write(#"{"append":[{"id":"u","data":\#(message)},{"data_text":"\"\\ud800\""},{"data":null}]}"#)
        #expect(
            try world.text("GET /v1/sessions/c/entries?fields=id,data,code,output_heap") == """
                200 {"entries":[{"output_heap":"","code":"","id":"u","data":\(message)},\
                {"output_heap":"","code":"","data_text":"\\"\\\\ud800\\""},{"output_heap":"","code":"","data":null}],\
                "next":null,"revision":2,"epoch":2,"next_index":3}
                """)
        #expect(try read("GET /v1/sessions/c/entries?contains=nul%22&fields=index")["entries"] == [["index": 0]])
        #expect(
            try world.text("GET /v1/sessions/c/entries?fields=code&limit=1")
                == #"200 {"entries":[{"code":""}],"next":"0"}"#)
        #expect(try read("GET /v1/sessions/c/entries/latest")["revision"] == 2)
    }

    /// Excluding a revision takes two commands, which Tests/System/conditions covers.
    @Test mutating func aDeleteHonorsTheWildcardOfIfNoneMatchAndIgnoresAMalformedOne() throws {
        try write(#"{"append":[{"data":1}]}"#)
        #expect(try read("DELETE /v1/sessions/c", nil, ["If-None-Match: *"])["code"] == "revision_mismatch")
        #expect(try data() == [1])
        #expect(try read("DELETE /v1/sessions/c", nil, ["If-None-Match: x"])["deleted"] == true)
    }

    @Test mutating func aFailedConditionChangesNothing() throws {
        let all =
            #"{"truncate":0,"append":[{"data":2}],"set":{"a":2},"ttl":9,"keys":[{"put":{"key":"k","value":"v"}}]}"#
        #expect(try write(all, "If-Match: *")["revision"] == .null)
        let revision = try #require(try write(#"{"append":[{"data":1}]}"#, "If-None-Match: *")["revision"]?.uint64)
        let before = try read("GET /v1/sessions/c")
        for condition in ["If-None-Match: *", "If-Match: \"\(revision + 1)\""] {
            let error = try write(all, condition)
            #expect(error["code"] == "revision_mismatch" && error["revision"]?.uint64 == revision)
        }
        #expect(try write(all, "If-Lease: l;1")["code"] == "lease_lost")
        #expect(try read("DELETE /v1/sessions/c", nil, ["If-Match: \"1\""])["code"] == "revision_mismatch")
        #expect(try read("GET /v1/sessions/c") == before && world.state.count == 0)

        let written = try write(all, "If-Match: \"\(revision)\"", "Idempotency-Key: a")
        #expect(try write(all, "If-Match: \"\(revision)\"", "Idempotency-Key: a") == written)
        #expect(try data() == [2] && world.state.get(Array("k".utf8))?.revision == written["revision"]?.uint64)
    }

    @Test mutating func onlyAChangeMovesTheRevisionAndOnlyATruncationTheEpoch() throws {
        func position(_ object: JSONObject) -> [UInt64?] {
            ["revision", "epoch", "next_index"].map { object[$0]?.uint64 }
        }
        #expect(position(try write(#"{"append":[{"data":1},{"data":2}],"set":{"a":1}}"#)) == [2, 2, 2])
        #expect(position(try write(#"{"truncate":2,"set":{"a":1},"unset":["b"],"ttl":null}"#)) == [2, 2, 2])
        #expect(position(try write(#"{"set":{"b":null,"":0},"unset":["a"]}"#)) == [4, 2, 2])
        #expect(position(try write(#"{"truncate":1}"#)) == [5, 5, 1])
        #expect(try read("GET /v1/sessions/c")["state"] == ["": 0, "b": .null])
        let step = #"{"code":"","output_heap":"h","expected_index":1}"#
        #expect(try read("POST /v1/sessions/c/entries", step)["code"] == "log_truncated")
        _ = try read("POST /v1/sessions/c/entries", #"{"code":"","output_heap":"h"}"#)
        #expect(position(try read("GET /v1/sessions/c")) == [7, 5, 2])
    }

    @Test mutating func aForkCopiesStateAndTTLAndIsTruncatedAlone() throws {
        try write(#"{"append":[{"data":1},{"data":2},{"data":3}],"set":{"a":1},"ttl":60}"#)
        _ = try read("POST /v1/sessions/c/fork", #"{"to":"f"}"#)
        try write(#"{"truncate":2}"#, to: "f")
        try write(#"{"truncate":0,"unset":["a"]}"#)
        let fork = try read("GET /v1/sessions/f")
        #expect(
            fork["state"] == ["a": 1] && fork["ttl"] == 60 && fork["forked_from"] == ["session": "c", "through": 1])
        #expect(try data(of: "f") == [1, 2] && data() == [])
    }

    @Test mutating func aLogExpiresByTheClockOfTheEntries() throws {
        for name in ["a", "b", "c"] { try write(#"{"ttl":100}"#, to: name) }
        try write(#"{"ttl":null}"#, to: "c")
        // A leader's clock that jumps by a day counts as a minute.
        world.time += 86_400_000
        world.expire()
        #expect(try read("GET /v1/sessions/a")["expires_in"] == 40)
        #expect(try write("{}", to: "b", "If-Match: *")["revision"] == 3)
        for (milliseconds, left) in [(39_999, ["a", "b", "c"]), (1, ["b", "c"]), (60_000, ["c"])]
            as [(UInt64, JSONValue)]
        {
            world.time += milliseconds
            world.expire()
            #expect(try read("GET /v1/sessions")["sessions"] == left)
        }
    }

    @Test(arguments: [1, 2, 50]) mutating func pagesByLastChangeHaveEveryLogOnce(limit: Int) throws {
        let names = (0..<30).map { "p\($0 * 7 % 30)" }
        for name in names + ["other"] { try write("{}", to: name) }
        var (found, cursor): ([String?], String?) = ([], nil)
        repeat {
            let after = cursor.map { "&start_after=\($0)" } ?? ""
            let page = try read("GET /v1/sessions?prefix=p&order=changed&limit=\(limit)\(after)")
            found += page["sessions"]?.array?.map(\.string) ?? []
            cursor = page["next"]?.string
        } while cursor != nil && found.count <= names.count
        #expect(found == names.reversed())
    }

    @Test mutating func aPrefixIsDeletedInBatchesAndNeverByAccident() throws {
        for name in (0..<1001).map({ "p\($0)" }) + ["p", "q"] { try write("{}", to: name) }
        for query in ["", "?prefix=", "?prefix=p&name=p", "?name=p&prefix="] {
            #expect(try world.ask("DELETE /v1/sessions\(query)").status == .badRequest, "\(query)")
        }
        #expect(try read("DELETE /v1/sessions?name=p")["deleted"] == true && world.state.sessionLogCount == 1002)
        let batches = try [read("DELETE /v1/sessions?prefix=p"), read("DELETE /v1/sessions?prefix=p")]
        #expect(batches.map { $0["deleted"] } == [1000, 1] && batches.map { $0["next"] } == ["p998", .null])
        #expect(try read("GET /v1/sessions")["sessions"] == ["q"])
    }

    private static func list(_ count: Int, _ item: (Int) -> String) -> String {
        "[\((0..<count).map(item).joined(separator: ","))]"
    }

    private static let invalid: [(body: String, reason: String)] = [
        (#"{"append":\#(list(1001) { _ in #"{"data":1}"# })}"#, "the limit is 1000"),
        (#"{"keys":\#(list(129) { #"{"delete":{"key":"\#($0)"}}"# })}"#, "the limit is 128"),
        (#"{"append":[{"data":"\#(String(repeating: "x", count: 20_000))"}]}"#, "--max-append-size allows 20000"),
        (#"{"keys":[{"put":{"key":"k","value":"\#(String(repeating: "x", count: 4097))"}}]}"#, "--max-value-size"),
        (#"{"append":[{"id":"\#(String(repeating: "x", count: 513))","data":1}]}"#, "at most 512"),
        (
            #"{"append":[{"data":\#(String(repeating: "[", count: 49) + String(repeating: "]", count: 49))}]}"#,
            "51 levels"
        ),
        (#"{"append":[{"role":"user"}]}"#, "append[0]"), (#"{"append":[{"data":1,"data_text":"1"}]}"#, "append[0]"),
        (#"{"append":[{"data":1,"more":1}]}"#, "append[0]"), (#"{"append":[{"data":"\ud800"}]}"#, "surrogate"),
        (#"{"set":{"a":1},"unset":["a"]}"#, "`set` has too"), (#"{"set":[]}"#, "`set`"), (#"{"ttl":0}"#, "`ttl`"),
        (#"{"keys":[{"get":{"key":"k"}}]}"#, "only put and delete"), (#"{"truncate":-1}"#, "`truncate`"),
        (#"{"keys":[{"delete":{"key":"k"}},{"delete":{"key":"k"}}]}"#, "twice"), (#"{"apend":[]}"#, "`apend`"),
    ]

    @Test(arguments: invalid.indices) mutating func anInvalidWriteIsNotLogged(number: Int) throws {
        let (body, reason) = Self.invalid[number]
        #expect(try write(body)["error"]?.string?.contains(reason) == true, "\(reason)")
        #expect(world.lastApplied == 1)
    }

    @Test mutating func aTokenNeedsTheRightToEachPart() throws {
        world.caller = Caller(
            name: "t", .secret(id: 1),
            try AccessRules(read: [], write: ["sessions/c*", "kv/a"], isAdministrator: false))
        let keys = { #"{"keys":[{"delete":{"key":"\#($0 as String)"}}]}"# }
        for (line, body, status) in [
            ("POST /v1/sessions/c", keys("a"), 200), ("POST /v1/sessions/c", keys("b"), 403),
            ("POST /v1/sessions/d", "{}", 403), ("DELETE /v1/sessions?prefix=c", nil, 200),
            ("DELETE /v1/sessions?prefix=d", nil, 403), ("GET /v1/sessions?prefix=d&order=changed", nil, 403),
        ] as [(String, String?, UInt16)] {
            #expect(try world.ask(line, body).status.code == status, "\(line)")
        }
    }
}

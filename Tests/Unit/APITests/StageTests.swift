import Bytes
import HTTP
import Requests
import StateMachine
import Testing

@testable import API

/// `/v1/sessions/NAME/stage`, and the writes that use a stage.
@Suite struct StageTests {
    private var world = APIWorld()
    private let replace = #"{"truncate":0,"staged":{"id":"s","count":2}}"#

    init() throws {
        world.upgrade()
        try post("c", #"{"append":[{"data":"old"}],"set":{"title":"Trip"},"ttl":3600}"#)
        try post("c/stage", #"{"id":"s","append":[{"data":1}]}"#)
        try post("c/stage", #"{"id":"s","offset":1,"append":[{"data":2}]}"#)
    }

    @discardableResult
    private mutating func post(_ path: String, _ body: String, _ fields: String...) throws -> JSONObject {
        try #require(try JSONParser.parse(try world.ask("POST /v1/sessions/\(path)", body, fields).body).object)
    }

    private mutating func get(_ path: String) throws -> JSONObject {
        try #require(try JSONParser.parse(try world.ask("GET /v1/sessions\(path)").body).object)
    }

    private mutating func data() throws -> JSONValue {
        .array(try get("/c/entries")["entries"]?.array?.compactMap { $0.object?["data"] } ?? [])
    }

    @Test mutating func aStageIsInvisibleUntilAWriteMovesIt() throws {
        #expect(try data() == ["old"])
        #expect(try get("")["sessions"] == ["c"])
        #expect(try post("c", replace, #"If-Match: "2""#)["epoch"] == 5)
        #expect(try data() == [1, 2])
        let summary = try get("/c")
        #expect(summary["state"] == ["title": "Trip"] && summary["ttl"] == 3600)
        #expect(try post("c", replace)["code"] == "stage_mismatch")

        let watch = Watch(
            [AccessRules.Scope(resource: .sessions, name: [], isPrefix: true)], after: .endOf(revision: 2))
        guard case .events(let text, _) = watch.next(world.state, now: 0) else { throw NoRequest(text: "no events") }
        let lines = String(decoding: text, as: UTF8.self).split(separator: "\n")
        #expect(lines.filter { $0.hasPrefix("event") } == ["event: session_truncate", "event: session_extend"])
        #expect(lines.contains { $0.contains(#""session":"c","first_index":0,"next_index":2"#) })
    }

    @Test(arguments: [
        (
            "c", #"{"truncate":0,"staged":{"id":"s","count":3},"keys":[{"put":{"key":"k","value":""}}]}"#,
            "stage_mismatch"
        ),
        ("other", #"{"staged":{"id":"s","count":2}}"#, "stage_mismatch"),
        ("c", #"{"staged":{"id":"s","count":2}}"#, "index_mismatch"),
        ("c", #"{"truncate":0,"staged":{"id":"s"}}"#, "invalid_body"),
        ("c/stage", #"{"id":"s","append":[{"data":1}]}"#, "stage_mismatch"),
        ("c/stage", #"{"id":"s","offset":2,"first_index":1}"#, "stage_mismatch"),
        ("c/stage", #"{"id":"t","offset":2}"#, "stage_mismatch"),
        ("c/stage", #"{"id":"t","first_index":18446744073709551615}"#, "invalid_body"),
        ("c/stage", #"{"id":"s","offset":2,"append":[{"data":1},{"data":1,"timestamp":"noon"}]}"#, "invalid_body"),
        ("c/stage", #"{"id":"s","offset":2,"append":[{"role":"user"}]}"#, "invalid_body"),
    ])
    mutating func aRejectionKeepsTheLogAndTheStage(path: String, body: String, code: String) throws {
        let size = world.state.contentBytes
        #expect(try post(path, body)["code"] == .string(code))
        #expect(try post("c", replace, #"If-Match: "1""#)["code"] == "revision_mismatch")
        #expect(try data() == ["old"] && world.state.contentBytes == size)
        try post("c", replace)
        #expect(try data() == [1, 2])
    }

    @Test mutating func aNewLogTakesTheStagesIndexesStepsAndTimestamps() throws {
        let step = #"{"code":"x","output_heap":"h","meta":{"a":1},"timestamp":"2020-01-02T03:04:05.678Z"}"#
        let message = #"{"id":"m","data_text":"NaN","timestamp":"2019-01-01T01:00:00+01:00"}"#
        try post("new/stage", #"{"id":"s","first_index":7,"append":[\#(step),\#(message)]}"#)
        #expect(try post("new", replace, "If-None-Match: *")["created"] == true)
        let expected: JSONValue = [
            ["index": 7, "code": "x", "timestamp": "2020-01-02T03:04:05.678Z", "meta": ["a": 1]],
            ["index": 8, "code": "", "timestamp": "2019-01-01T00:00:00.000Z", "id": "m", "data_text": "NaN"],
        ]
        #expect(try get("/new/entries?fields=index,code,timestamp,meta,id,data")["entries"] == expected)
    }

    @Test(arguments: ["/c", "?prefix=c", "/c/stage?id=s"]) mutating func aDeleteDropsTheStage(path: String) throws {
        #expect(try world.ask("DELETE /v1/sessions\(path)").status == .ok)
        #expect(try post("c", replace)["count"] == .null)
    }
}

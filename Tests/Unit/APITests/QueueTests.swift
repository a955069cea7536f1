import Bytes
import HTTP
import Raft
import StateMachine
import Testing

@testable import API

@Suite struct QueueTests {
    private var world = APIWorld()

    init() { world.upgrade(to: .v10) }

    @Test(arguments: [
        "null", #""half \ud83d""#, "123456789012345678901234567890", #"{"data": {"a": 1.50, "a": [ ]}}"#,
        String(repeating: "[", count: 200) + String(repeating: "]", count: 200),
    ])
    mutating func aWorkerGetsTheDataAsItWasWritten(data: String) throws {
        #expect(
            try world.text("POST /v1/queues/q/jobs", #"{"jobs": [{"id": "a/b", "data": \#(data)}]}"#).hasPrefix("200"))
        #expect(try world.text("POST /v1/queues/q/claim", #"{"worker": "w"}"#).contains(#""data":\#(data)}]"#))
        #expect(try world.text("GET /v1/queues/q/jobs/a%2Fb").hasSuffix(#""worker":"w","data":\#(data)}"#))
    }

    @Test(arguments: [
        ("jobs", #"{"jobs": []}"#), ("jobs", #"{"jobs": [{"id": "a"}]}"#), ("jobs", #"{"jobs": [{"data": 1}]}"#),
        ("jobs", #"{"jobs": [{"id": "a", "data": 1}, {"id": "\u0000", "data": 1}]}"#),
        ("jobs", #"{"jobs": [{"id": "a", "data": [1,]}]}"#), ("jobs", #"{"jobs": [{"id": "a", "data": {1: 1}}]}"#),
        ("jobs", #"{"jobs": [{"id": "\ud83d", "data": 1}]}"#),
        ("jobs", #"{"jobs": [{"id": "a", "data": 1, "delay": -1}]}"#),
        ("claim", "{}"), ("claim", #"{"worker": "a/b"}"#), ("claim", #"{"worker": "w", "count": 1001}"#),
        ("claim", #"{"worker": "w", "attempts": 0}"#),
        ("claim", #"{"worker": "w", "outcomes": [{"id": "a", "token": 1, "result": "ok"}]}"#),
        ("claim", #"{"worker": "w", "wait": 1, "outcomes": [{"id": "a", "token": 1, "result": "done"}]}"#),
    ])
    mutating func badInputChangesNothing(path: String, body: String) throws {
        let before = world.lastApplied
        #expect(try world.text("POST /v1/queues/q/\(path)", body).hasPrefix("400"))
        #expect(world.lastApplied == before)
    }

    @Test mutating func aRecordThatIsNoJSONHasNoData() throws {
        _ = try world.ask("PUT /v1/kv/queues/q/jobs/a", #"{"data": ], "x": "#)
        _ = try world.ask("PUT /v1/kv/queues/q/live/ready/0000000000000001/a", "{}")
        let response = try world.ask("POST /v1/queues/q/claim", #"{"worker": "w"}"#)
        let job = try JSONParser.parse(response.body).object?["jobs"]?.array?.first?.object
        #expect(job?["id"] == "a" && job?["data"] == nil)
    }

    @Test mutating func aTokenSeesAndChangesOnlyItsQueues() throws {
        for name in ["a", "b", "c"] {
            _ = try world.ask("POST /v1/queues/\(name)/jobs", #"{"jobs": [{"id": "1", "data": 1}]}"#)
        }
        let scope = AccessRules.Scope(resource: .keys, name: Array("queues/b/".utf8), isPrefix: true)
        world.caller = Caller(name: "producer", .anonymous, AccessRules(write: [scope]))
        let list = try world.text("GET /v1/queues?limit=1")
        #expect(list.hasPrefix(#"200 {"queues":[{"name":"b","waiting":1,"#) && list.hasSuffix(#""next":null}"#))
        for line in ["GET /v1/queues/a", "GET /v1/queues/a/jobs/1", "DELETE /v1/queues/a/jobs/1"] {
            #expect(try world.text(line).hasPrefix("403"), "\(line)")
        }
        #expect(try world.text("POST /v1/queues/b/claim", #"{"worker": "w"}"#).hasPrefix("403"))
        #expect(try world.text("DELETE /v1/queues/b/jobs/1") == #"200 {"cancelled":1,"more":false}"#)
        world.caller = Caller(name: "other", .anonymous, .nothing)
        #expect(try world.text("GET /v1/queues").hasPrefix("403"))
    }

    @Test mutating func metricsEscapeNamesAndAreBounded() throws {
        for name in ["%22%5C%0A"] + (0..<100).map({ "q\($0)" }) {
            _ = try world.ask("POST /v1/queues/\(name)/jobs", #"{"jobs": [{"id": "1", "data": 1}]}"#)
        }
        var document = MetricsDocument()
        document.addQueues(of: world.state, now: world.time + 2500)
        let lines = String(decoding: document.response.body, as: UTF8.self).split(separator: "\n")
        #expect(lines.contains(#"raftd_queue_oldest_wait_seconds{queue="\"\\\n"} 2.5"#))
        #expect(lines.count { $0.hasPrefix("raftd_queue_jobs{") } == 400 && lines.last == "raftd_queues_truncated 1")
    }
}

import HTTP
import StateMachine
import Requests
import Testing

@testable import API

/// `/v1/sessions`, from the request to the answer.
@Suite struct SessionTests {
    private let entry = #"{"output_heap":"h0","code":"1+1"}"#
    private let absent = #"200 {"entries":[],"next":null,"revision":null,"epoch":null,"next_index":0}"#
    /// Of every log before the upgrade to disk format 7.
    private let header =
        #""revision":0,"epoch":0,"changed_at":"2023-11-14T22:13:20.123Z","ttl":null,"expires_in":null,"closed":null,"writer":null"#

    @Test func anEntryComesBackAsItWasGiven() throws {
        var world = APIWorld()
        let full = #"{"input_heap":"h0","output_heap":"h1","output_fs":"f\u0000","code":"é\n","expected_head":"h0"}"#
        #expect(try world.text("POST /v1/sessions/s/entries", entry) == #"201 {"index":0,"revision":1}"#)
        #expect(try world.text("POST /v1/sessions/s/entries", full) == #"201 {"index":1,"revision":2}"#)
        #expect(
            try world.text("GET /v1/sessions/s/entries") == """
                200 {"entries":[{"index":0,"input_heap":null,"output_heap":"h0","output_fs":null,"code":"1+1",\
                "timestamp":"2023-11-14T22:13:20.123Z"},{"index":1,"input_heap":"h0","output_heap":"h1",\
                "output_fs":"f\\u0000","code":"é\\n","timestamp":"2023-11-14T22:13:20.123Z"}],"next":null\
                ,"revision":0,"epoch":0,"next_index":2}
                """)
        #expect(
            try world.text("GET /v1/sessions/s/entries/latest?fields=index,%20output_heap")
                == #"200 {"index":1,"output_heap":"h1"}"#)
    }

    @Test func namesAreOpaqueAndMayBeGivenInTheQuery() throws {
        var world = APIWorld()
        for line in [
            "POST /v1/sessions/a/entries", "POST /v1/sessions/a%3Ab/entries", "POST /v1/sessions/a%2Fb/entries",
            "POST /v1/sessions/entries?name=x/../y", "POST /v1/sessions/entries/entries",
            "POST /v1/sessions/a:b/entries",
        ] {
            #expect(try world.ask(line, entry).status == .created)
        }
        #expect(
            try world.text("GET /v1/sessions")
                == #"200 {"sessions":["a","a/b","a:b","entries","x/../y"],"next":null}"#)
        #expect(try world.text("GET /v1/sessions/entries/latest?name=a&fields=index") == #"200 {"index":0}"#)
        #expect(try world.text("GET /v1/sessions/entries/latest?name=a:b&fields=index") == #"200 {"index":1}"#)
        #expect(try world.text("DELETE /v1/sessions?name=x/../y") == #"200 {"revision":7,"deleted":true}"#)
        #expect(try world.text("DELETE /v1/sessions/entries") == #"200 {"revision":8,"deleted":true}"#)
        #expect(try world.text("DELETE /v1/sessions/entries") == #"200 {"revision":9,"deleted":false}"#)
    }

    @Test func listsArePaged() throws {
        var world = APIWorld()
        for number in 0..<5 { #expect(try world.ask("POST /v1/sessions/s\(number)/entries", entry).status == .created) }
        #expect(try world.text("GET /v1/sessions?limit=3") == #"200 {"sessions":["s0","s1","s2"],"next":"s2"}"#)
        #expect(
            try world.text("GET /v1/sessions?limit=3&start_after=s2") == #"200 {"sessions":["s3","s4"],"next":null}"#)
        for _ in 0..<4 { #expect(try world.ask("POST /v1/sessions/s0/entries", entry).status == .created) }
        #expect(
            try world.text("GET /v1/sessions/s0/entries?limit=2&start_after=1&fields=index")
                == #"200 {"entries":[{"index":2},{"index":3}],"next":"3","revision":0,"epoch":0,"next_index":5}"#)
        #expect(
            try world.text("GET /v1/sessions/s0/entries?start_after=3&fields=index")
                == #"200 {"entries":[{"index":4}],"next":null,"revision":0,"epoch":0,"next_index":5}"#)
    }

    @Test func aSlashInANameIsEncoded() throws {
        var world = APIWorld()
        #expect(try world.text("GET /v1/sessions/a%2Fb/entries") == absent)
        let refused = try refusal { _ = try Routes.of().call("GET /v1/sessions/a/b/entries") }
        #expect(refused.status == .notFound && refused.text.contains("%2F"))
        #expect(try !refusal { _ = try Routes.of().call("GET /v1/session/a") }.text.contains("%2F"))
    }

    @Test func anUnknownSessionHasNoEntries() throws {
        var world = APIWorld()
        #expect(try world.text("GET /v1/sessions/none/entries") == absent)
        #expect(try world.ask("GET /v1/sessions/none/entries/latest").status == .notFound)
        #expect(try world.text("POST /v1/sessions/none/fork", #"{"to":"t"}"#) == #"200 {"outcome":"source_empty"}"#)
        #expect(
            try world.text("DELETE /v1/sessions/none/entries?before=3") == #"200 {"revision":2,"removed":0}"#)
    }

    @Test func forkTrimAndTheHead() throws {
        var world = APIWorld()
        let ifEmpty = #"{"output_heap":"h9","code":"","expected_head":null}"#
        let ifOther = #"{"output_heap":"h9","code":"","expected_head":"h7"}"#
        #expect(try world.text("POST /v1/sessions/s/entries", ifEmpty) == #"201 {"index":0,"revision":1}"#)
        for body in [ifEmpty, ifOther] {
            let response = try world.ask("POST /v1/sessions/s/entries", body)
            let text = String(decoding: response.body, as: UTF8.self)
            #expect(response.status == .preconditionFailed)
            #expect(text.contains(#""code":"head_mismatch","head":"h9"}"#), "\(text)")
        }
        #expect(
            try world.text("POST /v1/sessions/none/entries", ifOther).hasSuffix(
                #""code":"head_mismatch","head":null}"#))
        #expect(try world.text("POST /v1/sessions/s/fork", #"{"to":"t"}"#) == #"200 {"outcome":"forked"}"#)
        #expect(try world.text("POST /v1/sessions/s/fork", #"{"to":"t"}"#) == #"200 {"outcome":"target_exists"}"#)
        #expect(
            try world.text("DELETE /v1/sessions/t/entries?before=9") == #"200 {"revision":7,"removed":1}"#)
        #expect(try world.ask("GET /v1/sessions/t/entries/latest").status == .notFound)
        #expect(try world.text("POST /v1/sessions/t/entries", entry) == #"201 {"index":1,"revision":8}"#)
    }

    @Test func theFirstPageLeadsOnInLanguagesWhereZeroIsFalse() throws {
        var world = APIWorld()
        for _ in 0..<2 { #expect(try world.ask("POST /v1/sessions/s/entries", entry).status == .created) }
        #expect(
            try world.text("GET /v1/sessions/s/entries?limit=1&fields=index")
                == #"200 {"entries":[{"index":0}],"next":"0","revision":0,"epoch":0,"next_index":2}"#)
        #expect(
            try world.text("GET /v1/sessions/s/entries?limit=1&fields=index&order=desc")
                == #"200 {"entries":[{"index":1}],"next":"1","revision":0,"epoch":0,"next_index":2}"#)
    }

    @Test func aForkAtAStepTellsItsOrigin() throws {
        var world = APIWorld()
        let expecting = #"{"output_heap":"h0","code":"","expected_index":1,"meta":{"cost":0.5,"status":"ok"}}"#
        #expect(try world.ask("POST /v1/sessions/s/entries", entry).status == .created)
        #expect(try world.ask("POST /v1/sessions/s/entries", expecting).status == .created)
        let refused = try world.text("POST /v1/sessions/s/entries", expecting)
        #expect(refused.hasPrefix("412 ") && refused.hasSuffix(#""code":"index_mismatch","next_index":2}"#))
        #expect(
            try world.text("GET /v1/sessions/s/entries/latest?fields=index,meta")
                == #"200 {"index":1,"meta":{"cost":0.5,"status":"ok"}}"#)
        let fork = "POST /v1/sessions/s/fork"
        #expect(try world.text(fork, #"{"to":"t","through":2}"#) == #"200 {"outcome":"entry_missing"}"#)
        #expect(try world.text(fork, #"{"to":"t","through":0}"#) == #"200 {"outcome":"forked"}"#)
        #expect(
            try world.text("GET /v1/sessions/t")
                == """
                200 {"first_index":0,"next_index":1,"latest":{"output_heap":"h0","timestamp":"2023-11-14T22:13:20.123Z"},\
                "forked_from":{"session":"s","through":0},\(header),"size":33,"state":{}}
                """)
        #expect(try world.text("GET /v1/sessions/s").contains(#""forked_from":null,"#))
        #expect(try world.ask("GET /v1/sessions/none").status == .notFound)
    }

    @Test func aRetryUnderItsKeyAppendsOnce() throws {
        var world = APIWorld()
        let key = ["Idempotency-Key: k"]
        #expect(try world.text("POST /v1/sessions/s/entries", entry, key) == #"201 {"index":0,"revision":1}"#)
        #expect(try world.text("POST /v1/sessions/entries?name=s", entry, key) == #"201 {"index":0,"revision":1}"#)
        let other = #"{"output_heap":"h1","code":"1+1"}"#
        #expect(try world.ask("POST /v1/sessions/s/entries", other, key).status == .unprocessableContent)
        #expect(try world.text("POST /v1/sessions/t/entries", entry, key) == #"201 {"index":0,"revision":4}"#)
        #expect(
            try world.text("DELETE /v1/sessions/s/entries?before=1", nil, key) == #"200 {"revision":5,"removed":1}"#)
        #expect(
            try world.text("DELETE /v1/sessions/s/entries?before=2", nil, key) == #"200 {"revision":6,"removed":0}"#)
    }

    @Test(arguments: [
        ("POST /v1/sessions/s/entries", "{", "invalid_json"), ("POST /v1/sessions/s/entries", "[]", "invalid_body"),
        ("POST /v1/sessions/s/entries", #"{"code":""}"#, "`output_heap` is missing"),
        ("POST /v1/sessions/s/entries", #"{"output_heap":"h"}"#, "`code` is missing"),
        ("POST /v1/sessions/s/entries", #"{"output_heap":"","code":""}"#, "`output_heap` is empty"),
        ("POST /v1/sessions/s/entries", #"{"output_heap":7,"code":""}"#, "`output_heap` must be a string"),
        ("POST /v1/sessions/s/entries", #"{"output_heap":"h","code":"","index":0}"#, "`index` is unknown"),
        ("POST /v1/sessions/s/entries", #"{"output_heap":"h","code":"","meta":"{}"}"#, "`meta` must be a JSON object"),
        ("POST /v1/sessions/s/entries", #"{"output_heap":"h","code":"","expected_index":-1}"#, "such as 17"),
        ("POST /v1/sessions/s/fork", "{}", "`to` is missing"),
        ("GET /v1/sessions/s/entries?order=newest", nil, "`desc`"),
        ("POST /v1/sessions/%FF/entries", #"{"output_heap":"h","code":""}"#, "invalid_name"),
        ("POST /v1/sessions/%4/entries", #"{"output_heap":"h","code":""}"#, "invalid_name"),
        ("POST /v1/sessions//entries", #"{"output_heap":"h","code":""}"#, "invalid_name"),
        ("DELETE /v1/sessions/s/entries", nil, "before=INDEX"), ("GET /v1/sessions?limit=0", nil, "invalid_query"),
        ("DELETE /v1/sessions/s/entries?before=x", nil, "before must be a whole number"),
        ("GET /v1/sessions/s/entries?fields=index,color", nil, "`color`"),
        ("GET /v1/sessions/s/entries?start_after=-1", nil, "start_after must be a whole number"),
        ("GET /v1/sessions?consistency=maybe", nil, "invalid_query"),
    ])
    func whatIsWrongIsNamedAndChangesNothing(line: String, body: String?, reason: String) throws {
        var world = APIWorld()
        let text = try world.text(line, body)
        #expect(text.hasPrefix("400 ") && text.contains(reason), "\(text)")
        #expect(world.state.lastApplied == 0)
    }

    @Test func anEntryAsLongAsAllowedIsTakenAndALongerOneIsNot() throws {
        var world = APIWorld()
        func body(_ count: Int) -> String { #"{"output_heap":"h","code":"\#(String(repeating: "c", count: count))"}"# }
        #expect(try world.ask("POST /v1/sessions/s/entries", body(4095)).status == .created)
        #expect(try world.ask("POST /v1/sessions/s/entries", body(4096)).status == .contentTooLarge)
    }

    @Test(arguments: [
        ("PUT /v1/sessions", "GET, HEAD, DELETE"), ("PUT /v1/sessions/s/entries", "GET, HEAD, POST, DELETE"),
        ("POST /v1/sessions/s/entries/latest", "GET, HEAD"), ("GET /v1/sessions/s/fork", "POST"),
        ("PUT /v1/sessions/s", "GET, HEAD, POST, DELETE"),
    ])
    func otherMethodsAreRefused(line: String, allowed: String) throws {
        var world = APIWorld()
        let response = try world.ask(line)
        #expect(response.status == .methodNotAllowed && response.values("Allow") == [allowed])
    }

    @Test(arguments: ["/v1/sessions/s/other", "/v1/sessions/s/entries/7", "/v1/sessions/s/entries/"])
    func otherPathsAreNotThere(path: String) throws {
        var world = APIWorld()
        #expect(try world.ask("GET \(path)").status == .notFound)
    }

    @Test func aListInDetailTellsWhatEachSessionIs() throws {
        var world = APIWorld()
        _ = try world.ask("POST /v1/sessions/a/entries", #"{"output_heap":"h","code":""}"#)
        _ = try world.ask("POST /v1/sessions/a/fork", #"{"to":"b"}"#)
        let latest = #""latest":{"output_heap":"h","timestamp":"2023-11-14T22:13:20.123Z"}"#
        #expect(
            try world.text("GET /v1/sessions?detail=true")
                == """
                200 {"sessions":[{"name":"a","first_index":0,"next_index":1,\(latest),"forked_from":null,\(header),"size":29},\
                {"name":"b","first_index":0,"next_index":1,\(latest),"forked_from":{"session":"a","through":0},\(header),"size":29}],"next":null}
                """)
        #expect(try world.text("GET /v1/sessions") == #"200 {"sessions":["a","b"],"next":null}"#)
    }
}

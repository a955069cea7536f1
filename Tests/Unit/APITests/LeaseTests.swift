import HTTP
import ReplicaTypes
import Requests
import StateMachine
import Testing

@testable import API

/// `/v1/leases` and `If-Lease`, from the request to the answer.
@Suite struct LeaseTests {
    private let claim = #"{"owner":"w1","ttl":15,"value":"http://10.0.0.7"}"#

    @Test func aLeaseIsAcquiredRenewedShownAndReleased() throws {
        var world = APIWorld()
        #expect(try world.ask("GET /v1/leases/task%2F7").status == .notFound)
        #expect(try world.text("PUT /v1/leases/task%2F7", claim) == #"200 {"token":1,"ttl":15}"#)
        let refused = try world.text("PUT /v1/leases/task%2F7", #"{"owner":"w2","ttl":2.5}"#)
        #expect(refused.hasPrefix("409 "))
        #expect(
            refused.hasSuffix(#""code":"lease_held","owner":"w1","value":"http://10.0.0.7","token":1,"ttl":15}"#))
        #expect(try world.text("POST /v1/leases/task%2F7/renew", #"{"token":1}"#) == #"200 {"token":1,"ttl":15}"#)
        #expect(try world.text("POST /v1/leases/task%2F7/renew", #"{"token":1.0}"#) == #"200 {"token":1,"ttl":15}"#)
        #expect(try world.text("POST /v1/leases/task%2F7/renew", #"{"token":2}"#).hasPrefix("412 "))
        #expect(
            try world.text("GET /v1/leases?prefix=task")
                == #"200 {"leases":[{"name":"task/7","owner":"w1","value":"http://10.0.0.7","token":1,"ttl":15}],"next":null}"#
        )
        #expect(try world.text("DELETE /v1/leases/task%2F7?token=2") == #"200 {"revision":3,"deleted":false}"#)
        #expect(try world.text("DELETE /v1/leases/task%2F7?token=1") == #"200 {"revision":4,"deleted":true}"#)
        #expect(try world.text("POST /v1/leases/task%2F7/renew", #"{"token":1}"#).contains("lease_lost"))
    }

    @Test func manyLeasesAreRenewedAtOnce() throws {
        var world = APIWorld()
        for name in ["a", "b"] { #expect(try world.ask("PUT /v1/leases/\(name)", claim).status == .ok) }
        let claims = #"{"renew":[{"name":"a","token":1},{"name":"b","token":1},{"name":"c","token":9}]}"#
        #expect(try world.text("POST /v1/leases", claims) == #"200 {"lost":["b","c"]}"#)
        let many = Array(repeating: #"{"name":"a","token":1}"#, count: 1001).joined(separator: ",")
        for wrong in [
            "{}", #"{"renew":[]}"#, #"{"renew":["a"]}"#, #"{"renew":[{"name":"a"}]}"#, "{\"renew\":[\(many)]}",
        ] {
            #expect(try world.ask("POST /v1/leases", wrong).status == .badRequest)
        }
    }

    @Test func askingAgainUnderItsKeyGetsTheSameToken() throws {
        var world = APIWorld()
        let key = ["Idempotency-Key: k"]
        #expect(try world.text("PUT /v1/leases/a", claim, key) == #"200 {"token":1,"ttl":15}"#)
        #expect(try world.text("PUT /v1/leases/a", claim, key) == #"200 {"token":1,"ttl":15}"#)
    }

    @Test func aWriteOfWhoHasLostTheLeaseChangesNothing() throws {
        var world = APIWorld()
        #expect(try world.ask("PUT /v1/leases/a%3Bb", claim).status == .ok)
        let entry = #"{"output_heap":"h","code":""}"#
        #expect(try world.ask("POST /v1/sessions/s/entries", entry, ["If-Lease: a%3Bb;1"]).status == .created)
        #expect(try world.text("POST /v1/sessions/s/entries", entry, ["If-Lease: a%3Bb;2"]).contains("lease_lost"))
        #expect(try world.ask("DELETE /v1/kv/k", nil, ["If-Lease: other;1"]).status == .preconditionFailed)
        #expect(try world.text("GET /v1/sessions/s/entries?fields=index").contains(#"[{"index":0}]"#))
    }

    @Test func aLeaseCanEndWithTheWriteThatItWasFor() throws {
        var world = APIWorld()
        #expect(try world.ask("PUT /v1/leases/a", claim).status == .ok)
        let entry = #"{"output_heap":"h","code":"","expected_index":1}"#
        #expect(try world.ask("POST /v1/sessions/s/entries", entry, ["End-Lease: a;1"]).status == .preconditionFailed)
        #expect(try world.ask("GET /v1/leases/a").status == .ok)
        let right = #"{"output_heap":"h","code":"","expected_index":0}"#
        #expect(try world.ask("POST /v1/sessions/s/entries", right, ["End-Lease: a;1"]).status == .created)
        #expect(try world.ask("GET /v1/leases/a").status == .notFound)
        #expect(try world.text("DELETE /v1/kv/k", nil, ["End-Lease: a;1", "If-Lease: a;1"]).hasPrefix("400 "))
    }

    @Test func keysExpire() throws {
        var world = APIWorld()
        #expect(try world.ask("PUT /v1/leases/w7", claim).status == .ok)
        #expect(try world.ask("PUT /v1/kv/a?lease=w7;1").status == .created)
        #expect(try world.ask("PUT /v1/kv/b?lease=w7;9").status == .preconditionFailed)
        #expect(try world.ask("PUT /v1/kv/b?ttl=2.5").status == .created)
        #expect(try world.text("GET /v1/leases/kv%2Fb").contains(#""token":4,"ttl":2.5"#))
        #expect(try world.ask("POST /v1/txn?lease=w7;1", #"{"then":[{"put":{"key":"c","value":""}}]}"#).status == .ok)
        #expect(try world.ask("DELETE /v1/leases/w7?token=1").status == .ok)
        #expect(try world.text("GET /v1/kv").contains(#"[{"key":"b""#))
    }

    @Test func manyKeysGoAtOnce() throws {
        var world = APIWorld()
        for key in ["a/1", "a/2", "b"] { #expect(try world.ask("PUT /v1/kv/\(key)").status == .created) }
        #expect(try world.text("DELETE /v1/kv?prefix=a%2F") == #"200 {"revision":4,"deleted":2,"next":null}"#)
        #expect(try world.text("GET /v1/kv").contains(#"[{"key":"b""#))
    }

    /// What a request waits for is said by its answers.
    @Test func whoWaitsKnowsForWhat() throws {
        let routes = Routes.of()
        func awaited(_ line: String, _ body: String, _ answer: Answer) throws -> String? {
            let call = try routes.call(line, ["Content-Type: application/json"], body: Array(body.utf8))
            return call.wait?.awaited(answer).map { $0.token.map { "\($0)" } ?? "nobody" }
        }
        let lease = Lease(owner: [0x77], value: [], milliseconds: 1000, token: 7)
        let acquire = #"{"owner":"w","ttl":5,"wait":2}"#
        #expect(try awaited("PUT /v1/leases/a", acquire, .outcome(.lease(.held(lease)))) == "7")
        let granted = Answer.outcome(.lease(.granted(token: 9, milliseconds: 5000)))
        #expect(try awaited("PUT /v1/leases/a", acquire, granted) == nil)
        #expect(try awaited("GET /v1/leases/a?after=7&wait=2", "", .lease(.lease(lease))) == "7")
        #expect(try awaited("GET /v1/leases/a?after=7&wait=2", "", .lease(.lease(nil))) == "nobody")
        #expect(try awaited("GET /v1/leases/a?after=6&wait=2", "", .lease(.lease(lease))) == nil)
        #expect(try routes.call("GET /v1/leases/a?after=7").wait == nil)
    }

    @Test(
        arguments: [
            ("PUT /v1/leases/a", #"{"owner":"w"}"#, nil, "`ttl` is missing"),
            ("PUT /v1/leases/a", #"{"owner":"w","ttl":0.5}"#, nil, "`ttl` must be a duration of 1 to 86400 seconds"),
            ("PUT /v1/leases/a", #"{"owner":"w","ttl":5,"wait":61}"#, nil, "`wait`"),
            ("PUT /v1/leases/kv%2Fa", #"{"owner":"w","ttl":5}"#, nil, "PUT /v1/kv/KEY?ttl="),
            ("PUT /v1/kv/a?ttl=x", nil, nil, "ttl must be a duration"),
            ("PUT /v1/kv/a?ttl=5&lease=a;1", nil, nil, "not both"),
            ("PUT /v1/kv/a?lease=a", nil, nil, "NAME;TOKEN"), ("DELETE /v1/kv", nil, nil, "prefix=TEXT"),
            ("PUT /v1/kv/\(String(repeating: "k", count: 510))?ttl=5", nil, nil, "509 bytes"),
            ("GET /v1/leases/a?wait=-1", nil, nil, "wait must be a duration"),
            ("PUT /v1/leases/a", #"{"ttl":5}"#, nil, "`owner` is missing"),
            ("POST /v1/leases/a/renew", "{}", nil, "`token`"), ("DELETE /v1/leases/a", nil, nil, "token=TOKEN"),
            ("DELETE /v1/kv/k", nil, "a", "NAME;TOKEN"), ("DELETE /v1/kv/k", nil, ";1", "`If-Lease`"),
            ("GET /v1/kv/k", nil, "a;1", "applies only to writes"),
            ("DELETE /v1/tokens/t", nil, "a;1", "cannot honour If-Lease"),
        ] as [(String, String?, String?, String)])
    func whatIsWrongIsNamedAndChangesNothing(line: String, body: String?, lease: String?, reason: String) throws {
        var world = APIWorld()
        let text = try world.text(line, body, lease.map { ["If-Lease: \($0)"] } ?? [])
        #expect(text.hasPrefix("400 ") && text.contains(reason), "\(text)")
        #expect(world.state.lastApplied == 0)
    }
}

import Bytes
import HTTP
import Requests
import StateMachine
import Testing

@testable import API

/// What a caller may ask, and how rules and tokens are written.
@Suite struct AccessTests {
    private func world(read: [String] = [], write: [String] = []) throws -> APIWorld {
        var world = APIWorld()
        for key in ["app", "app/a", "apple", "b"] { #expect(try world.ask("PUT /v1/kv/\(key)").status == .created) }
        for name in ["ci-1", "ci-2", "prod"] {
            let entry = #"{"output_heap":"h","code":"x"}"#
            #expect(try world.ask("POST /v1/sessions/\(name)/entries", entry).status == .created)
        }
        world.caller = Caller(
            name: "ci", .secret(id: 1), try AccessRules(read: read, write: write, isAdministrator: false))
        return world
    }

    /// The status, and the reason of a refusal.
    private func verdict(_ world: APIWorld, _ line: String, _ body: String? = nil) throws -> String {
        var world = world
        let response = try world.ask(line, body)
        let code = response.contentType == "application/json" ? try response.errorCode() : nil
        return "\(response.status.code) \(code ?? "")"
    }

    // MARK: Questions

    @Test(arguments: [
        ("GET /v1/kv/app/a", "200 "), ("GET /v1/kv/apple", "403 forbidden"), ("GET /v1/kv/app", "403 forbidden"),
        ("GET /v1/kv/app%2Fa", "200 "), ("GET /v1/kv/APP/a", "403 forbidden"), ("GET /v1/kv/app/../b", "404 not_found"),
        ("PUT /v1/kv/app/new", "201 "), ("PUT /v1/kv/b", "403 forbidden"), ("DELETE /v1/kv/b", "403 forbidden"),
        ("GET /v1/sessions/ci-1/entries", "200 "), ("GET /v1/sessions/prod/entries", "403 forbidden"),
        ("GET /v1/sessions/prod/entries/latest", "403 forbidden"), ("DELETE /v1/sessions/ci-1", "403 forbidden"),
        ("GET /v1/heaps/h/tags", "403 forbidden"), ("DELETE /v1/heaps/h/tags", "403 forbidden"),
        ("GET /v1/tokens", "403 forbidden"), ("DELETE /v1/tokens/x", "403 forbidden"),
    ])
    func rulesHoldForExactlyWhatTheySay(line: String, expected: String) throws {
        let world = try world(read: ["sessions/ci-*"], write: ["kv/app/*"])
        #expect(try verdict(world, line) == expected, "\(line)")
    }

    /// etcd CVE-2026-33343, CVE-2026-44283.
    @Test(arguments: [
        #"{"compare":[{"key":"b","exists":true}],"then":[]}"#, #"{"compare":[],"then":[{"get":{"key":"b"}}]}"#,
        #"{"compare":[],"then":[{"put":{"key":"b","value":""}}]}"#,
        #"{"compare":[],"then":[],"else":[{"delete":{"key":"b"}}]}"#,
    ])
    func aTransactionMayTouchOnlyWhatEachPartMay(body: String) throws {
        let world = try world(write: ["kv/app/*"])
        #expect(try verdict(world, "POST /v1/txn", body) == "403 forbidden")
        #expect(try verdict(world, "POST /v1/txn", body.replacing(#""b""#, with: #""app/a""#)) == "200 ")
    }

    /// The lease of a key that expires bears the key's name.
    @Test func theLeaseOfAKeyFallsUnderTheRulesForTheKey() throws {
        var owner = try world()
        owner.caller = .anybody
        #expect(try owner.ask("PUT /v1/kv/app/t?ttl=30").status == .created)
        #expect(try owner.ask("PUT /v1/leases/work", #"{"owner":"w","ttl":30}"#).status == .ok)
        let token = owner.lastApplied - 1
        func verdict(_ rules: [String], _ line: String) throws -> String {
            owner.caller = Caller(
                name: "ci", .secret(id: 1), try AccessRules(read: [], write: rules, isAdministrator: false))
            return try self.verdict(owner, line)
        }
        for line in ["GET /v1/leases/kv%2Fapp%2Ft", "DELETE /v1/leases/kv%2Fapp%2Ft?token=\(token)"] {
            #expect(try verdict(["leases/*"], line) == "403 forbidden")
            #expect(try verdict(["kv/app/*"], line) == "200 ")
        }
        #expect(try verdict(["leases/*"], "GET /v1/leases?prefix=kv/") == "403 forbidden")
        owner.caller = .anybody
        #expect(try owner.text("GET /v1/leases?prefix=kv/app/").contains("kv/app/t"))
        let all = try owner.text("GET /v1/leases")
        #expect(all.contains(#""name":"work""#) && !all.contains("kv/"))
    }

    @Test func aForkReadsItsSourceAndWritesItsTarget() throws {
        let world = try world(read: ["sessions/ci-1"], write: ["sessions/mine"])
        #expect(try verdict(world, "POST /v1/sessions/ci-1/fork", #"{"to":"mine"}"#) == "200 ")
        #expect(try verdict(world, "POST /v1/sessions/ci-1/fork", #"{"to":"ci-2"}"#) == "403 forbidden")
        #expect(try verdict(world, "POST /v1/sessions/prod/fork", #"{"to":"mine"}"#) == "403 forbidden")
    }

    @Test func aStageNeedsWriteAccessToItsLog() throws {
        let world = try world(read: ["sessions/ci-1"], write: ["sessions/mine"])
        for (name, expected) in [("mine", "200 "), ("ci-1", "403 forbidden")] {
            #expect(try verdict(world, "POST /v1/sessions/\(name)/stage", #"{"id":"s"}"#) == expected)
            #expect(try verdict(world, "DELETE /v1/sessions/\(name)/stage?id=s") == expected)
        }
    }

    @Test func listsAreNarrowedToTheOneRuleThatLiesWithin() throws {
        var world = try world(read: ["kv/app/*", "sessions/ci-*"])
        #expect(try world.text("GET /v1/kv").contains(#""key":"app/a""#))
        #expect(!(try world.text("GET /v1/kv").contains("apple")))
        #expect(try world.text("GET /v1/sessions") == #"200 {"sessions":["ci-1","ci-2"],"next":null}"#)
        #expect(try verdict(world, "GET /v1/kv?prefix=b") == "403 forbidden")
        #expect(try verdict(try self.world(read: ["kv/a*", "kv/b*"]), "GET /v1/kv") == "403 forbidden")
        #expect(try verdict(try self.world(read: ["kv/app"]), "GET /v1/kv?prefix=app") == "403 forbidden")
    }

    @Test func idempotencyKeysOfOthersAreOtherKeys() throws {
        var world = try world(write: ["kv/*"])
        let first = try world.text("PUT /v1/kv/x", nil, ["Idempotency-Key: k"])
        #expect(try world.text("PUT /v1/kv/x", nil, ["Idempotency-Key: k"]) == first)
        world.caller = Caller(name: "other", .secret(id: 2), world.caller.rules)
        #expect(try world.text("PUT /v1/kv/x", nil, ["Idempotency-Key: k"]) != first)
    }

    // MARK: Rules and tokens as text

    @Test(arguments: ["kv/a/*", "kv/a%2Cb", "kv/%2A", "sessions/*", "heaps/x%2Fy"])
    func rulesAreShownAsTheyAreWritten(text: String) throws {
        let rules = try AccessRules(read: [], write: [text], isAdministrator: false)
        #expect(rules.writeTexts == [text.replacing("%2F", with: "/")])
    }

    @Test(arguments: ["", "kv", "kv/", "v1/kv/a", "tokens/*", "metrics", "kv/%", "sessions/"])
    func whatIsNoRuleIsRefused(text: String) throws {
        let refused = try refusal { _ = try AccessRules(read: [], write: [text], isAdministrator: false) }
        #expect(try refused.errorCode() == "invalid_rule", "\(text)")
    }

    private static let token = "raftd_0123456789abcdef_0123456789abcdef0123456789abcdef"

    /// Consul CVE-2019-8336 and others: what is nearly a token is none.
    @Test(arguments: [
        "Bearer \(token)x", "Bearer \(token.uppercased())", "Bearer raftd_0123456789abcdef", "Bearer", "Bearer null",
        "Basic \(token)",
        "\(token)", "Bearer  \(token)",
    ])
    func onlyAWholeTokenIsOne(header: String) throws {
        guard case .invalid = try request("GET /", ["Authorization: \(header)"]).authorization else {
            Issue.record("\(header) is taken")
            return
        }
        guard case .bearer(let token) = try request("GET /", ["authorization: bEARER \(Self.token)"]).authorization
        else {
            Issue.record("a good one is refused")
            return
        }
        #expect(token.id == 0x0123_4567_89AB_CDEF)
        let twice = ["Authorization: Bearer \(Self.token)", "Authorization: Bearer \(Self.token)"]
        guard case .invalid = try request("GET /", twice).authorization else {
            Issue.record("two headers are taken")
            return
        }
    }

    // MARK: /v1/tokens

    private static let secret = #""id":"0123456789abcdef","sha256":"\#(String(repeating: "0a", count: 32))""#

    @Test func theFirstTokenTakesTheOperator() throws {
        var world = APIWorld()
        let body = #"{"name":"root",\#(Self.secret),"admin":true}"#
        #expect(try verdict(world, "POST /v1/tokens", body) == "403 forbidden")
        world.caller = .nodeOperator
        #expect(try world.text("POST /v1/tokens", body) == #"201 {"name":"root","revision":1}"#)
        #expect(try world.text("POST /v1/tokens", body).hasPrefix(#"200 {"name":"root","revision":"#))
        #expect(
            try verdict(world, "POST /v1/tokens", body.replacing("0a0a", with: "0b0b")) == "409 token_exists")
        let list = try world.text("GET /v1/tokens")
        #expect(list.contains(#""closed":true"#) && list.contains(#""created_by":"operator""#))
        #expect(!list.contains("0a0a"))
    }

    @Test func tokensEndAndAreReplaced() throws {
        var world = APIWorld()
        world.caller = .nodeOperator
        let body = #"{"name":"ci",\#(Self.secret),"read":["kv/*"],"expires_in":60}"#
        #expect(try world.ask("POST /v1/tokens", body).status == .created)
        #expect(world.state.token(named: Array("ci".utf8))?.expiresAt == world.time + 60_000)
        let other = Self.secret.replacing("cdef", with: "0000")
        #expect(try world.ask("POST /v1/tokens/ci/rotate", #"{\#(other),"overlap":10}"#).status == .ok)
        #expect(world.state.token(named: Array("ci".utf8))?.secrets.map(\.expiresAt) == [nil, world.time + 10_000])
        #expect(try verdict(world, "POST /v1/tokens/none/rotate", "{\(other)}") == "404 not_found")
        #expect(try world.text("DELETE /v1/tokens/ci").contains(#""deleted":true"#))
        #expect(world.state.isClosed)
        #expect(try verdict(world, "DELETE /v1/tokens") == "400 invalid_query")
        #expect(try world.ask("DELETE /v1/tokens?confirm=open").status == .ok)
        #expect(!world.state.isClosed)
    }

    @Test(arguments: [
        #"{"name":"a b","id":"0123456789abcdef"}"#, #"{"name":"operator"}"#, #"{"name":"x"}"#,
        #"{"name":"x","id":"12"}"#,
        #"{"name":"anonymous","id":"0123456789abcdef"}"#, #"{"name":"x","reads":[]}"#, "[]",
    ])
    func aWrongTokenChangesNothing(body: String) throws {
        var world = APIWorld()
        world.caller = .nodeOperator
        #expect(try world.ask("POST /v1/tokens", body).status == .badRequest)
        #expect(!world.state.isClosed)
    }
}

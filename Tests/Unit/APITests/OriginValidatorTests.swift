import HTTP
import Requests
import Testing

@testable import API

@Suite struct OriginValidatorTests {
    private static func validator(
        hosts: AllowList = .only([]), origins: AllowList = .only([])
    ) -> OriginValidator {
        OriginValidator(ownNames: ["Node7", "Raft.Example"], hosts: hosts, origins: origins)
    }

    /// "ok", or a status and its code.
    private func verdict(
        host: String, _ fields: [String], _ validator: OriginValidator = OriginValidatorTests.validator()
    ) throws -> String {
        let request = try request("GET /v1/kv/a", fields, host: host)
        do throws(APIError) {
            try validator.check(request)
            return "ok"
        } catch {
            return "\(error.response.status.code) \(try error.response.errorCode() ?? "?")"
        }
    }

    @Test(arguments: [
        ("127.0.0.1:8001", true), ("[::1]:8001", true), ("[::ffff:10.0.0.1]", true), ("raftd", true),
        ("raftd.:1", true),
        ("node1.localhost:8001", true), ("raftd.prod.svc", true), ("raftd.prod.SVC.cluster.local.", true),
        ("host.docker.internal:1", true), ("RAFT.example:1", true), ("member.example", true), ("listed.example", true),
        ("evil.example", false), ("evil.example.:8001", false), ("127.0.0.1.evil.example", false), ("raftd.dev", false),
        ("a.local.example", false), ("evil.notlocal", false), ("localhost.evil", false), ("1.2.3.x:80", false),
    ])
    func withoutTLSOrTokensNoPublicNameIsServed(host: String, isServed: Bool) throws {
        let request = try request("GET /v1/kv/a", [], host: host)
        let check = { (hosts: AllowList) in
            // discarded: the only error is the rejection
            (try? Self.validator(hosts: hosts).checkHost(of: request) { "member.example:7001" }) != nil
        }
        #expect(check(.only(["listed.example"])) == isServed && check(.any))
    }

    /// With TLS or tokens, programs other than browsers call a node by any name: behind a proxy, through a tunnel.
    @Test(arguments: ["anything.example", "localhost:1", "10.0.0.1"])
    func whoIsNoBrowserIsLetIn(host: String) throws {
        #expect(try verdict(host: host, []) == "ok")
    }

    @Test(arguments: [
        ("localhost", "ok"), ("LocalHost:8080", "ok"), ("localhost.:8080", "ok"), ("node7.", "ok"),
        ("raft.example.", "ok"),
        ("raft.example..", "421 host_not_allowed"), ("127.0.0.1", "ok"), ("10.1.2.3:8080", "ok"), ("[::1]", "ok"),
        ("[::1]:8080", "ok"), ("node7", "ok"), ("NODE7:8080", "ok"), ("raft.example", "ok"), ("RAFT.example:99", "ok"),
        ("evil.example", "421 host_not_allowed"), ("raft.example.evil", "421 host_not_allowed"),
        ("evil.raft.example", "421 host_not_allowed"), ("node77", "421 host_not_allowed"),
        ("localhost.evil", "421 host_not_allowed"), ("1.2.3", "421 host_not_allowed"),
        ("1.2.3.256", "421 host_not_allowed"), ("1.2.3.4.evil", "421 host_not_allowed"),
        ("1.2.3.4.5", "421 host_not_allowed"), ("1.2.3.x", "421 host_not_allowed"),
    ])
    func aBrowserMustCallTheNodeByItsName(host: String, verdict expected: String) throws {
        #expect(try verdict(host: host, ["Sec-Fetch-Site: none"]) == expected)
        #expect(try verdict(host: host, ["Origin: http://\(host)"]) == expected)
    }

    @Test(arguments: [
        ("http://localhost:8080", "ok"), ("HTTP://LOCALHOST:8080", "ok"),
        ("http://localhost", "403 origin_not_allowed"),
        ("http://localhost:80801", "403 origin_not_allowed"), ("https://localhost:8080", "403 origin_not_allowed"),
        ("http://localhost:8080.evil", "403 origin_not_allowed"), ("http://evil.example", "403 origin_not_allowed"),
        ("null", "403 origin_not_allowed"), ("", "403 origin_not_allowed"),
    ])
    func aPageMustBeThisNodesOwn(origin: String, verdict expected: String) throws {
        #expect(try verdict(host: "localhost:8080", ["Origin: \(origin)"]) == expected)
        #expect(try verdict(host: "localhost:8080", ["Sec-Fetch-Site: same-site", "origin: \(origin)"]) == expected)
    }

    @Test(arguments: [
        ("app.example", "https://ui.example", "ok"), ("APP.example:1", "HTTPS://UI.example", "ok"),
        ("localhost", "https://ui.example", "ok"), ("app.example", "http://ui.example", "403 origin_not_allowed"),
        ("app.example", "https://ui.example:444", "403 origin_not_allowed"),
        ("other.example", "https://ui.example", "421 host_not_allowed"),
        ("app.example", "http://app.example", "ok"),
    ])
    func whatTheOperatorListedIsLetIn(host: String, origin: String, verdict expected: String) throws {
        let listed = Self.validator(hosts: .only(["app.example"]), origins: .only(["https://ui.example"]))
        #expect(try verdict(host: host, ["Origin: \(origin)"], listed) == expected)
    }

    /// Each star opens its own door alone.
    @Test func starsAllowAll() throws {
        let fields = ["Origin: https://any.example"]
        #expect(try verdict(host: "x.example", fields, Self.validator(hosts: .any, origins: .any)) == "ok")
        #expect(try verdict(host: "x.example", fields, Self.validator(hosts: .any)) == "403 origin_not_allowed")
        #expect(try verdict(host: "x.example", fields, Self.validator(origins: .any)) == "421 host_not_allowed")
    }

    // MARK: Pages of listed origins

    private static let shared = Routes(
        of: .client, origins: validator(origins: .only(["https://ui.example"])), maxValueSize: 64)

    private func headers(_ line: String, _ fields: [String]) throws -> [String: String] {
        let policy = Self.shared.policy(for: try request(line, fields, host: "localhost"))
        return Dictionary(uniqueKeysWithValues: policy.responseHeaders.map { ($0.name, $0.value) })
    }

    @Test func theyMayReadTheAnswerWhateverItIs() throws {
        for line in ["GET /v1/kv/a", "POST /mcp", "GET /v1/watch", "GET /nowhere"] {
            let headers = try headers(line, ["Origin: https://ui.example"])
            #expect(headers["Access-Control-Allow-Origin"] == "https://ui.example" && headers["Vary"] == "Origin")
            let exposed = try #require(headers["Access-Control-Expose-Headers"])
            for name in ["ETag", "Mcp-Session-Id", "Retry-After"] { #expect(exposed.contains(name)) }
            #expect(try self.headers(line, ["Origin: https://evil.example"])["Access-Control-Allow-Origin"] == nil)
            #expect(try self.headers(line, [])["Access-Control-Allow-Origin"] == nil)
        }
    }

    @Test(arguments: [
        ("/v1/kv/a", "GET, HEAD, PUT, DELETE"), ("/v1/sessions/s/entries", "GET, HEAD, POST, DELETE"),
        ("/mcp", "GET, POST, DELETE"),
    ])
    func theirBrowsersAreToldWhatTheyMaySend(path: String, methods: String) throws {
        let fields = ["Origin: https://ui.example", "Access-Control-Request-Method: PUT"]
        let preflight = try request("OPTIONS \(path)", fields, host: "localhost", to: Self.shared)
        let response = try #require(try Self.shared.preflight(preflight))
        #expect(response.status == .noContent && response.values("Access-Control-Allow-Methods") == [methods])
        let allowed = try #require(response.values("Access-Control-Allow-Headers").first)
        for name in ["Content-Type", "If-Match", "Idempotency-Key", "Mcp-Session-Id", "Last-Event-ID"] {
            #expect(allowed.contains(name))
        }
    }

    @Test func nobodyElseIsToldSo() throws {
        let asks = "Access-Control-Request-Method: PUT"
        let evil = try request("OPTIONS /v1/kv/a", ["Origin: https://evil.example", asks], host: "localhost")
        #expect(try refusal { _ = try Self.shared.preflight(evil) }.status == .forbidden)
        let lost = try request("OPTIONS /v1/nowhere", ["Origin: https://ui.example", asks], host: "localhost")
        #expect(try refusal { _ = try Self.shared.preflight(lost) }.status == .notFound)
        // OPTIONS without a page's question is a method like any other.
        #expect(try Self.shared.preflight(try request("OPTIONS /v1/kv/a")) == nil)
    }

    @Test func aBalancerMayAskForTheRoot() throws {
        let (route, _) = try Self.shared.admit(try request("OPTIONS /", to: Self.shared))
        #expect(route.path.text == "/")
    }

    /// A listed page may use the store, and not administer the cluster.
    @Test func noPageReachesTheClusterPort() throws {
        let cluster = Routes(of: .cluster, origins: Self.validator(origins: .any), maxValueSize: 64)
        let fields = ["Origin: https://ui.example", "Access-Control-Request-Method: POST"]
        let preflight = try request("OPTIONS /raft/leave", fields, host: "localhost", to: cluster)
        #expect(try cluster.preflight(preflight) == nil)
        #expect(try refusal { _ = try cluster.admit(preflight) }.status == .methodNotAllowed)
        #expect(!cluster.policy(for: preflight).responseHeaders.contains { $0.name == "Access-Control-Allow-Origin" })
    }

    /// Forwarded headers are never trusted.
    @Test func aForwardedHostProvesNothing() throws {
        let fields = ["Sec-Fetch-Site: none", "X-Forwarded-Host: localhost", "Forwarded: host=localhost"]
        #expect(try verdict(host: "evil.example", fields) == "421 host_not_allowed")
    }
}

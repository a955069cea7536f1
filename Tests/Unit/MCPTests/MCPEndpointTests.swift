import API
import Bytes
import HTTP
import Raft
import ReplicaTypes
import Requests
import StateMachine
import Testing

@testable import MCP

/// `/mcp`, as HTTP sees it.
@Suite struct MCPEndpointTests {
    private let endpoint = MCPEndpoint(version: "1.2.3", maxValueSize: 1000)
    private static let session = MCPSessionID(high: 1, low: 0xABC)

    private static let fields = [
        "Accept: application/json, text/event-stream", "Content-Type: application/json",
        "MCP-Protocol-Version: 2026-07-28",
    ]

    private func body(_ method: String, _ params: String = "", id: String = "7") -> String {
        let meta = """
            "_meta":{"io.modelcontextprotocol/protocolVersion":"2026-07-28",\
            "io.modelcontextprotocol/clientCapabilities":{}}
            """
        return
            #"{"jsonrpc":"2.0","id":\#(id),"method":"\#(method)","params":{\#(params.isEmpty ? "" : params + ",")\#(meta)}}"#
    }

    private func post(_ body: String, _ fields: [String] = MCPEndpointTests.fields, _ line: String = "POST /mcp") throws
        -> HTTPRequest
    { try request(line, fields, body: Array(body.utf8)) }

    private func refused(_ request: HTTPRequest) throws -> (HTTPResponse, JSONObject) {
        let response = try refusal { _ = try endpoint.call(request, by: .anybody) }
        return (response, try #require(try response.json().object))
    }

    private func work(_ body: String, _ fields: [String]) throws -> (RPCRequest, Work) {
        guard case .request(let request, .july2026, let work) = try endpoint.call(post(body, fields), by: .anybody)
        else {
            throw NoRequest(text: body)
        }
        return (request, work)
    }

    @Test func aCallIsAQuestionToTheClusterAndItsAnswerAResult() throws {
        let call = body("tools/call", #""name":"list_sessions""#)
        let (request, work) = try work(call, Self.fields + ["Mcp-Method: tools/call", "Mcp-Name: list_sessions"])
        guard case .ask(.read(.session(.names), .linearizable), let reply) = work else {
            Issue.record("\(work)")
            return
        }
        let answer = Answer.session(.names([Array("s".utf8)], next: nil))
        let response = MCPEndpoint.response(to: request.id, reply(answer), .july2026)
        let result = try #require(try response.json().object)
        #expect(response.status == .ok && result["id"] == 7)
        #expect(result["result"]?.object?["structuredContent"] == ["sessions": ["s"]])
        // A write whose outcome nobody knows is no error of the protocol: a model can do something about it.
        let append = body("tools/call", #""name":"append_session_entry","arguments":{"code":"","output_heap":"h"}"#)
        let (write, appended) = try self.work(
            append,
            Self.fields + [
                "Mcp-Method: tools/call", "Mcp-Name: append_session_entry", "X-MCP-Session-Id: =?base64?w6Q=?=",
            ])
        guard case .ask(.write(.session(let command), key: nil), let outcome) = appended else {
            Issue.record("\(appended)")
            return
        }
        #expect(command.session == Array("ä".utf8))
        let unknown = MCPEndpoint.response(to: write.id, outcome(.failed(.outcomeUnknown(reason: "r"))), .july2026)
        #expect(unknown.status == .ok && unknown.text.contains(#""isError":true"#))
    }

    /// A 403 would make clients ask for more rights by OAuth; a model reads the result.
    @Test func whatTheTokenForbidsIsTheResultOfATool() throws {
        let call = body("tools/call", #""name":"list_sessions""#)
        let (request, work) = try work(call, Self.fields + ["Mcp-Method: tools/call", "Mcp-Name: list_sessions"])
        guard case .ask(_, let reply) = work else {
            Issue.record("\(work)")
            return
        }
        let response = MCPEndpoint.response(to: request.id, reply(.failed(.forbidden(reason: "it may not"))), .july2026)
        let result = try #require(try response.json().object?["result"]?.object)
        #expect(response.status == .ok && result["isError"] == true)
        #expect(String(decoding: response.body, as: UTF8.self).contains("it may not"))
    }

    @Test(
        arguments: [
            (Answer.failed(.unavailable(reason: "no leader")), 503, "unavailable"),
            (.failed(.overloaded(reason: "r")), 503, "overloaded"),
            (.failed(.noSpace(reason: "r")), 507, "no_space"),
            (.failed(.quotaExceeded(reason: "r")), 507, "quota_exceeded"),
        ] as [(Answer, UInt16, String)])
    func whatTheClusterRefusesIsAnErrorWithTheRequestsID(answer: Answer, status: UInt16, code: String) throws {
        let call = body("tools/call", #""name":"list_sessions""#, id: #""a""#)
        let (request, work) = try work(call, Self.fields + ["Mcp-Method: tools/call", "Mcp-Name: list_sessions"])
        guard case .ask(_, let reply) = work else {
            Issue.record("\(work)")
            return
        }
        let response = MCPEndpoint.response(to: request.id, reply(answer), .july2026)
        let error = try #require(try response.json().object)
        #expect(response.status.code == status && error["id"] == "a")
        #expect(error["error"]?.object?["data"] == ["code": .string(code)])
    }

    @Test(arguments: ProtocolRevision.allCases) func anUnknownOutcomeIsNotCalledUnavailable(revision: ProtocolRevision)
    {
        #expect(Answer.failed(.outcomeUnknown(reason: "r")).failure(revision).data == ["code": "outcome_unknown"])
    }

    @Test func aNotificationIsTakenAndLeadsToNothing() throws {
        let notification = #"{"jsonrpc":"2.0","method":"notifications/anything"}"#
        guard case .accepted = try endpoint.call(post(notification), by: .anybody) else {
            Issue.record("not accepted")
            return
        }
    }

    @Test(
        arguments: [
            ("{", 400, -32700), ("[]", 400, -32600), (#"{"jsonrpc":"2.0","id":1,"result":{}}"#, 400, -32600),
            (#"{"jsonrpc":"2.0","id":7,"method":"tools/list"}"#, 400, -32602),
            (#"{"jsonrpc":"2.0","id":7,"method":"initialize","params":{"protocolVersion":"2025-11-25"}}"#, 400, -32602),
        ] as [(String, UInt16, Int64)])
    func whatIsNoRequestIsAnError(body: String, status: UInt16, code: Int64) throws {
        let (response, error) = try refused(try post(body, Self.fields + ["Mcp-Method: tools/list"]))
        #expect(response.status.code == status && error["error"]?.object?["code"] == .integer(code))
        #expect(error["id"] == (body.contains(#""id":7"#) ? 7 : .null))
    }

    @Test(arguments: [
        "initialize", "ping", "logging/setLevel", "resources/subscribe", "completion/complete", "tools/List",
    ])
    func aMethodThatTheRevisionDoesNotHaveIsNotFound(method: String) throws {
        let (response, error) = try refused(try post(body(method), Self.fields + ["Mcp-Method: \(method)"]))
        #expect(response.status == .notFound && error["id"] == 7 && error["error"]?.object?["code"] == -32601)
    }

    @Test func headersThatContradictTheBodyAreRefused() throws {
        let fields = [
            ["Mcp-Method: tools/call"], [], ["Mcp-Method: tools/list", "Mcp-Method: tools/list"],
        ]
        for other in fields {
            let (response, error) = try refused(try post(body("tools/list"), Self.fields + other))
            #expect(response.status == .badRequest && error["error"]?.object?["code"] == -32020, "\(other)")
        }
        #expect(throws: Never.self) {
            _ = try endpoint.call(post(body("tools/list"), Self.fields + ["mcp-method:   tools/list  "]), by: .anybody)
        }
    }

    @Test(arguments: ["GET", "DELETE", "PUT"])
    func onlyPostsAreTaken(method: String) throws {
        let (response, _) = try refused(try post("", Self.fields, "\(method) /mcp"))
        #expect(response.status == .methodNotAllowed && response.values("Allow") == ["POST"])
    }

    @Test func aClientTakesAnswersThatAreJSON() throws {
        let rest = ["Content-Type: application/json", "MCP-Protocol-Version: 2026-07-28", "Mcp-Method: tools/list"]
        for accept in ["text/event-stream", "text/html, text/*"] {
            let (response, _) = try refused(try post(body("tools/list"), rest + ["Accept: \(accept)"]))
            #expect(response.status == .notAcceptable, "\(accept)")
        }
        #expect(throws: Never.self) { _ = try endpoint.call(post(body("tools/list"), rest), by: .anybody) }
        for accept in [
            "", "application/json", "*/*", "application/*;q=0.5, text/*", "text/event-stream,application/json",
        ] {
            #expect(throws: Never.self) {
                _ = try endpoint.call(post(body("tools/list"), rest + ["Accept: \(accept)"]), by: .anybody)
            }
        }
        let plain = ["Accept: */*", "Content-Type: text/plain"]
        #expect(try refused(try post(body("tools/list"), plain)).0.status == .unsupportedMediaType)
    }

    @Test(arguments: ["X-MCP-Session-Id: =?base64?!?=", "X-MCP-Session-Id: "])
    func aSessionLogThatIsNoNameIsRefused(header: String) throws {
        let (response, error) = try refused(
            try post(body("tools/list"), Self.fields + ["Mcp-Method: tools/list", header]))
        #expect(response.status == .badRequest && error["error"]?.object?["code"] == -32020)
    }

    // MARK: Sessions

    @Test(
        arguments: [
            ("GET", ["Accept: text/event-stream"], 400), ("GET", ["Accept: application/json"], 406),
            ("GET", ["Accept: */*", "Mcp-Session-Id: zz"], 404), ("DELETE", [], 400),
            ("DELETE", ["Mcp-Session-Id: 0000000000000001000000000000000A"], 404), ("PATCH", [], 405),
            ("DELETE", ["MCP-Protocol-Version: 2026-07-28", "Mcp-Session-Id: x"], 405),
            ("GET", ["Accept: */*", "MCP-Protocol-Version: v9"], 400),
        ] as [(String, [String], UInt16)])
    func whatHasNoSessionIsRefused(method: String, fields: [String], status: UInt16) throws {
        let request = try request("\(method) /mcp", fields)
        #expect(try refusal { _ = try endpoint.call(request, by: .anybody) }.status.code == status)
    }

    @Test(arguments: [nil, "2024-11-05", "2025-11-25"] as [String?])
    func aRequestOfASessionNeedsNoEnvelope(version: String?) throws {
        let fields =
            ["Accept: */*", "Content-Type: application/json", "Mcp-Session-Id: \(Self.session)"]
            + (version.map { ["MCP-Protocol-Version: \($0)"] } ?? [])
        let body = Array(#"{"jsonrpc":"2.0","id":1,"method":"tools/list","params":{}}"#.utf8)
        let (once, twice) = (
            try request("POST /mcp", fields, body: body),
            try request("POST /mcp", fields + ["Mcp-Session-Id: x"], body: body)
        )
        guard
            case .session(Self.session, .message(.request(let call), sessionLog: nil)) = try endpoint.call(
                once, by: .anybody)
        else {
            Issue.record("no session")
            return
        }
        #expect(call.method == "tools/list")
        #expect(try refusal { _ = try endpoint.call(twice, by: .anybody) }.status == .badRequest)
    }
}

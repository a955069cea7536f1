import HTTP
import PeerProtocol
import Raft
import Requests
import Testing

@testable import API

/// What operators send to `/raft/join`, `/raft/leave`, `/raft/replace` and `/raft/transfer`, and what they are told.
@Suite struct AdminEndpointTests {
    private static let json = ["Content-Type: application/json"]

    private func decode(_ change: String, _ body: String, _ headers: [String] = json) throws -> AdminRequest {
        let routes = Routes.of(.cluster)
        let request = try request("POST /raft/\(change)", headers, body: Array(body.utf8), to: routes)
        let (route, admitted) = try routes.admit(request)
        guard case .administer(let read) = route.action else { throw NoRequest(text: change) }
        return try read(admitted)
    }

    @Test func whatIsAskedIsRead() throws {
        #expect(
            try decode("join", #"{"node_id":"n2","addr":"h2:4000"}"#)
                == .join(nodeID: "n2", address: "h2:4000", asLearner: false))
        #expect(
            try decode("join", #"{"as_learner":true,"addr":"[::1]:4000","node_id":"n2"}"#)
                == .join(nodeID: "n2", address: "[::1]:4000", asLearner: true))
        #expect(try decode("leave", #"{"node_id":"n2"}"#) == .leave(nodeID: "n2"))
        #expect(try decode("leave", #"{"node_id":"n2","member_id":4}"#) == .leave(nodeID: "n2", member: 4))
        #expect(try decode("leave", #"{"node_id":"n2","member_id":null}"#) == .leave(nodeID: "n2"))
        // Which disk is meant, the node that is asked finds out.
        #expect(try decode("replace", #"{"node_id":"n2"}"#) == .replace(nodeID: "n2", instance: .none))
        // A founder without an id that never came goes by its address.
        #expect(try decode("leave", #"{"node_id":"host-2:4000"}"#) == .leave(nodeID: "host-2:4000"))
        #expect(
            try decode("transfer", #"{"to":"n2"}"#, ["Content-Type: Application/JSON; charset=utf-8"])
                == .transfer(to: "n2"))
    }

    @Test(arguments: [
        ("join", "", "invalid_json"),
        ("join", "[]", "invalid_json"),
        ("join", #"{"node_id":"n2"}"#, "invalid_field"),
        ("join", #"{"node_id":"n 2","addr":"h:1"}"#, "invalid_field"),
        ("join", #"{"node_id":2,"addr":"h:1"}"#, "invalid_field"),
        ("join", #"{"node_id":"n2","addr":"h"}"#, "invalid_field"),
        ("join", #"{"node_id":"n2","addr":"h:1","as_learner":"yes"}"#, "invalid_field"),
        // A misspelt as_learner would make a voter.
        ("join", #"{"node_id":"n2","addr":"h:1","as_leaner":true}"#, "invalid_field"),
        ("leave", #"{"to":"n2"}"#, "invalid_field"),
        ("leave", #"{"node_id":"n2","member_id":0}"#, "invalid_field"),
        ("leave", #"{"node_id":"n2","member_id":"4"}"#, "invalid_field"),
        ("leave", #"{"node_id":"n2","member_id":4294967296}"#, "invalid_field"),
        ("replace", #"{"node_id":"n2","instance":"1"}"#, "invalid_field"),
        ("transfer", #"{"node_id":"n2"}"#, "invalid_field"),
    ])
    func whatCannotBeMeantIsRefused(change: String, body: String, code: String) throws {
        let refused = try refusal { _ = try decode(change, body) }
        #expect(refused.status == .badRequest)
        #expect(try refused.errorCode() == code)
    }

    @Test(arguments: [[], ["Content-Type: text/plain"], ["Content-Type: application/jsonx"]])
    func onlyJSONIsTaken(headers: [String]) throws {
        let refused = try refusal { _ = try decode("leave", #"{"node_id":"n2"}"#, headers) }
        #expect(refused.status == .unsupportedMediaType)
    }

    @Test func otherMethodsAreRefused() throws {
        for method in ["GET", "PUT", "DELETE"] {
            let routes = Routes.of(.cluster)
            let refused = try refusal { _ = try routes.admit(try request("\(method) /raft/leave", to: routes)) }
            #expect(refused.status == .methodNotAllowed)
            #expect(refused.values("Allow") == ["POST"])
        }
    }

    @Test func pathsAreExact() throws {
        let routes = Routes.of(.cluster)
        let refused = try refusal { _ = try routes.admit(try request("POST /raft/joins", to: routes)) }
        #expect(refused.status == .notFound && refused.text.contains("/raft/join, /raft/leave"))
        // Only the cluster port takes them.
        #expect(try refusal { _ = try Routes.of().call("POST /raft/join") }.status == .notFound)
    }

    @Test func whatBecameOfItIsAStatusWithACode() throws {
        #expect(Administration.response(to: .done).text == #"{"ok":true}"#)
        let cases: [(AdminRefusal.Code, HTTPStatus, String)] = [
            (.unavailable, .serviceUnavailable, "unavailable"), (.notLeader, .serviceUnavailable, "unavailable"),
            (.conflict, .conflict, "conflict"), (.invalid, .badRequest, "invalid_request"),
            (.timeout, .gatewayTimeout, "outcome_unknown"), (.notFound, .serviceUnavailable, "not_found"),
        ]
        for (code, status, name) in cases {
            let answer = Administration.response(to: .refused(AdminRefusal(code: code, message: "why")))
            #expect(answer.status == status)
            #expect(try answer.errorCode() == name)
            #expect(answer.values("Retry-After") == (name == "unavailable" ? ["1"] : []))
        }
    }
}

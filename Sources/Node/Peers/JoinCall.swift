import API
import Bytes
import HTTP
import Links
import Members
import Transport

/// The request `POST /raft/join` to another node.
struct JoinCall {
    /// Longer than a node needs to find a leader and commit the change.
    static let timeoutMilliseconds: UInt64 = PeerTimeouts.administrationMilliseconds

    let nodeID: String
    let address: String
    let asLearner: Bool

    var request: HTTPClientRequest {
        HTTPClientRequest(
            .post, "/raft/join", headers: [HTTPHeader("Content-Type", "application/json")],
            body: .object { json in
                json.pair("node_id", nodeID)
                json.pair("addr", address)
                if asLearner { json.pair("as_learner", true) }
            })
    }

    /// Interprets the response. After 400, 404 and 409 a retry is useless until an operator has corrected the cause.
    static func answer(from result: Result<HTTPClientResponse, HTTPClientError>) -> JoinAnswer {
        switch result {
        case .failure(let error): return .unreachable(reason: error.description)
        case .success(let response):
            if response.status == .ok { return .accepted }
            if let advice = portAdvice(for: response) { return .refused(message: advice, isFinal: true) }
            let isFinal = response.status == .badRequest || response.status == .conflict
            return .refused(message: message(of: response), isFinal: isFinal)
        }
    }

    /// The remedy if a request for the cluster port has reached a client port.
    static func portAdvice(for response: HTTPClientResponse) -> String? {
        guard response.status == .notFound, ["not_found", "unknown_route"].contains(code(of: response)) else {
            return nil
        }
        return "this is a client port: give the member's --cluster-port"
    }

    private static func message(of response: HTTPClientResponse) -> String {
        member("error", of: response) ?? "it responded with status \(response.status.code)"
    }

    private static func code(of response: HTTPClientResponse) -> String? { member("code", of: response) }

    private static func member(_ name: String, of response: HTTPClientResponse) -> String? {
        // discarded: the server is not a raftd then, and the operator sees its status
        (try? JSONParser.parse(response.body))?.object?[name]?.string
    }
}

import Bytes
public import HTTP
public import PeerProtocol
import Raft

/// The operators' requests `/raft/join`, `/raft/leave`, `/raft/replace` and `/raft/transfer`.
public enum Administration {
    static func join(_ request: APIRequest) throws(APIError) -> AdminRequest {
        try read(request) { (fields) throws(APIError) in
            .join(
                nodeID: try fields.nodeID("node_id"), address: try fields.address("addr"),
                asLearner: try fields.flag("as_learner"))
        }
    }

    static func leave(_ request: APIRequest) throws(APIError) -> AdminRequest {
        try read(request) { (fields) throws(APIError) in
            .leave(
                nodeID: try fields.member("node_id"), member: try fields.memberID("member_id"),
                losesCopies: try fields.flag("lose_copies"))
        }
    }

    static func replace(_ request: APIRequest) throws(APIError) -> AdminRequest {
        try read(request) { (fields) throws(APIError) in
            .replace(nodeID: try fields.member("node_id"), instance: .none, losesCopies: try fields.flag("lose_copies"))
        }
    }

    static func transfer(_ request: APIRequest) throws(APIError) -> AdminRequest {
        try read(request) { (fields) throws(APIError) in .transfer(to: try fields.nodeID("to")) }
    }

    /// - Throws: 415 if the body is not JSON; 400 that names the wrong field.
    private static func read(
        _ request: APIRequest, _ body: (inout Fields) throws(APIError) -> AdminRequest
    ) throws(APIError) -> AdminRequest {
        try request.http.requireJSON()
        var fields = try Fields(request.http.body)
        let asked = try body(&fields)
        try fields.requireNoOther()
        return asked
    }

    public static func response(to answer: AdminResponse) -> HTTPResponse {
        guard case .refused(let refusal) = answer else { return .json(.ok, Array(#"{"ok":true}"#.utf8)) }
        let message = refusal.message
        switch refusal.code {
        case .unavailable, .notLeader: return APIError.unavailable(message).response
        // 503 as ever; the code tells that to ask again is of no use.
        case .notFound: return .error(.serviceUnavailable, code: "not_found", message: message)
        case .conflict: return .error(.conflict, code: "conflict", message: message)
        case .invalid: return .error(.badRequest, code: "invalid_request", message: message)
        case .timeout: return .error(.gatewayTimeout, code: "outcome_unknown", message: message)
        }
    }
}

/// The members of a request's JSON object. Unknown ones are refused, since a misspelt one would be ignored otherwise.
private struct Fields {
    private var rest: JSONObject

    init(_ body: [UInt8]) throws(APIError) {
        let value = try APIError.unlessRead("invalid_json", "the body is not JSON: ") { try SavedText.json(body) }
        guard let object = value.object else { throw .badRequest("invalid_json", "the body is not a JSON object") }
        rest = object
    }

    mutating func nodeID(_ name: String) throws(APIError) -> String {
        let text = try text(name)
        guard NodeName.isValid(text) else { throw Fields.wrong(name, "is not a node id: give \(NodeName.rule)") }
        return text
    }

    /// Reads a node id, or the address of a peer whose id is not known yet.
    mutating func member(_ name: String) throws(APIError) -> String {
        let text = try text(name)
        if let address = HostPort(text) { return address.description }
        guard NodeName.isValid(text) else {
            throw Fields.wrong(name, "is neither a node id nor an address: give \(NodeName.rule), or host:port")
        }
        return text
    }

    mutating func memberID(_ name: String) throws(APIError) -> Member.Number? {
        guard let value = take(name), !value.isNull else { return nil }
        guard let number = value.uint64.flatMap(Member.Number.init(exactly:)), number > 0 else {
            throw Fields.wrong(name, "must be a number from member_ids in /raft/status")
        }
        return number
    }

    mutating func address(_ name: String) throws(APIError) -> String {
        guard let address = HostPort(try text(name)) else {
            throw Fields.wrong(name, "is not an address: give host:port, such as node2:4000")
        }
        return address.description
    }

    mutating func flag(_ name: String) throws(APIError) -> Bool {
        guard let value = take(name), !value.isNull else { return false }
        guard let flag = value.bool else { throw Fields.wrong(name, "must be true or false") }
        return flag
    }

    func requireNoOther() throws(APIError) {
        guard let other = rest.members.first else { return }
        throw .badRequest("invalid_field", "unknown field \(Printable.text(other.key))")
    }

    private mutating func text(_ name: String) throws(APIError) -> String {
        guard let value = take(name) else { throw Fields.wrong(name, "is missing") }
        guard let text = value.string else { throw Fields.wrong(name, "must be a string") }
        return text
    }

    private mutating func take(_ name: String) -> JSONValue? {
        defer { rest[name] = nil }
        return rest[name]
    }

    private static func wrong(_ name: String, _ reason: String) -> APIError {
        .badRequest("invalid_field", "the field \(name) \(reason)")
    }
}

import Bytes
public import HTTP

// Rejects the parts of a write that its route does not read. Ignoring them would report a false success.
extension Route {
    struct Conditions: OptionSet, Sendable {
        let rawValue: Int

        /// `If-Match`
        static let match = Conditions(rawValue: 1)
        /// `If-None-Match: *`
        static let absent = Conditions(rawValue: 2)
        /// `If-Lease` and `End-Lease`
        static let lease = Conditions(rawValue: 4)
        static let all: Conditions = [.match, .absent, .lease]
        /// The write never creates its subject, so `If-Match: *` adds nothing.
        static let impliedMatch = Conditions(rawValue: 8)
        /// The write never replaces its result, so `If-None-Match: *` adds nothing.
        static let impliedAbsent = Conditions(rawValue: 16)
        /// The handler rejects `If-Match` and `If-None-Match` once it knows that the request writes.
        static let checkedByHandler = Conditions(rawValue: 32)
    }

    /// A larger unused body is rejected without parsing it.
    private static let maximumUnusedBytes = 16 << 10

    /// - Throws: 400.
    func check(_ request: APIRequest) throws(APIError) {
        guard !request.http.method.isSafe, access != .node, access != .everybody else { return }
        if conditions.isDisjoint(with: [.match, .checkedByHandler]), !implies(.impliedMatch, "If-Match", in: request) {
            try reject("If-Match", in: request, code: "invalid_precondition")
        }
        if conditions.isDisjoint(with: [.absent, .checkedByHandler]),
            !implies(.impliedAbsent, "If-None-Match", in: request)
        {
            try reject("If-None-Match", in: request, code: "invalid_precondition")
        }
        if !conditions.contains(.lease) {
            try reject("If-Lease", in: request, code: "invalid_lease")
            try reject("End-Lease", in: request, code: "invalid_lease")
        }
        if body == .unused {
            try checkUnusedBody(of: request)
        } else if body != .contents, request.http.headers.contains("content-range") {
            try checkContentRange(of: request.http)
        }
    }

    @inline(__always)
    private func implies(_ condition: Conditions, _ header: String, in request: APIRequest) -> Bool {
        guard conditions.contains(condition) else { return false }
        return request.http.headers.all(header).allSatisfy { $0 == "*" }
    }

    @inline(__always)
    private func reject(_ header: String, in request: APIRequest, code: String) throws(APIError) {
        guard request.http.headers.contains(header), access != .etcd || Gateway.isAlwaysWrite(request) else { return }
        throw .unsupportedCondition(header, of: summary(of: request.http), code: code, alternative: alternative)
    }

    private func checkContentRange(of request: HTTPRequest) throws(APIError) {
        let whole = "bytes 0-\(request.body.count - 1)/\(request.body.count)"
        let ranges = request.headers.all("content-range").map { $0.lowercased() }
        guard ranges.contains(where: { $0 != whole && ($0 != "bytes */0" || !request.body.isEmpty) }) else { return }
        throw .badRequest(
            "invalid_request",
            "\(summary(of: request)) cannot write a part, and changed nothing: send the whole body without Content-Range"
        )
    }

    /// Clients' libraries send bodies such as `{}`, or repeat the path and the query there, as JSON or as a form.
    private func checkUnusedBody(of request: APIRequest) throws(APIError) {
        let body = request.http.body
        let isOfTags = path.text.hasSuffix("/tags")
        if body.count <= Self.maximumUnusedBytes {
            if body.allSatisfy({ $0 <= 0x20 }) || body[...] == request.http.query { return }
            // discarded: a body that is not JSON may be a form
            if let value = try? SavedText.json(body, maxDepth: 4, maxValues: .max) {
                // Null stands for an unset field, except among tags, where it names the one to delete.
                let isImplied = value.object?.members.allSatisfy { $0.value.isNull ? !isOfTags : request.implies($0) }
                if isImplied ?? [.null, "", []].contains(value) { return }
            } else if let form = QueryParameters(body[...]), form.parameters.allSatisfy(request.implies) {
                return
            }
        }
        let inputs = ["the path"] + (parameters ?? []).map { "the parameter `\($0.name)`" }
        let remedy = isOfTags ? ". To delete some tags, PATCH them with null" : ""
        throw .badRequest(
            "invalid_body",
            """
            \(summary(of: request.http)) would ignore the body, and changed nothing: omit it. The request reads only \
            \(inputs.joined(separator: " and "))\(remedy)
            """)
    }

    private func summary(of request: HTTPRequest) -> String {
        "\(request.methodText) \(path.text.replacing("...", with: "").replacing("[/]", with: ""))"
    }
}

extension BodyDigests {
    /// `nil` if there is nothing to verify before the route runs. An upload verifies its own body, which is streamed.
    /// - Throws: 400 for a malformed digest.
    @inline(__always)
    public init?(of request: HTTPRequest, _ route: Route) throws(APIError) {
        guard route.body != .frame, route.body != .contents, route.body != .unused, !request.method.isSafe,
            request.headers.contains("content-digest") || request.headers.contains("repr-digest")
        else { return nil }
        // The `Repr-Digest` of a compose may describe its result, whose bytes the node does not read.
        let isCompose = route.path.text.hasSuffix("/compose")
        try self.init(in: request.headers, algorithms: [.sha256, .sha512], includingRepresentation: !isCompose)
    }
}

extension APIError {
    /// - Parameter alternative: the way to make the write conditional.
    static func unsupportedCondition(
        _ header: String, of request: String, code: String = "invalid_precondition", alternative: String?
    ) -> APIError {
        let remedy = alternative.map { "; \($0)" } ?? ": omit the header"
        return .badRequest(code, "\(request) cannot honour \(header), and changed nothing\(remedy)")
    }
}

extension APIRequest {
    fileprivate func implies(_ field: JSONObject.Member) -> Bool {
        implies(field.key, field.value.string.map { Array($0.utf8) } ?? field.value.encoded)
    }

    fileprivate func implies(_ field: QueryParameters.Parameter) -> Bool {
        implies(String(decoding: field.name, as: UTF8.self), Array(field.value))
    }

    /// True if a field of the body repeats the path or the query, or is a note that cannot change the request.
    private func implies(_ field: String, _ value: [UInt8]) -> Bool {
        let name = chosenPart.map(RequestTarget.percentDecoded) ?? parameters.first("name")
        let isName = ["key", "name", "session", "heap", "id"].contains(field) || field.hasSuffix("_id")
        // A lease's token identifies the grant that these fields describe.
        let describesGrant =
            ["owner", "value", "ttl", "expires_in"].contains(field) && parameters.first("token") != nil
        let isNote = ["reason", "comment"].contains(field) || describesGrant
        return isNote || isName && value == name || value == parameters.first(field)
    }
}

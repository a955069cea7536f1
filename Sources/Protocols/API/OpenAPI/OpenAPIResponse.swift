import Bytes

/// The media types of a body, each with the name of its schema if it has one.
struct OpenAPIContent: Sendable, ExpressibleByStringLiteral {
    private let types: [(media: String, schema: String?)]

    private init(_ types: [(media: String, schema: String?)]) { self.types = types }

    /// JSON of this schema.
    init(stringLiteral schema: String) { self.init([("application/json", schema)]) }

    static let empty = OpenAPIContent([])
    static let bytes = OpenAPIContent([("application/octet-stream", "binary")])
    /// Bytes of the media type that their writer gave. Generators of clients skip `*/*`.
    static let contents = OpenAPIContent([("application/octet-stream", "binary"), ("*/*", "binary")])
    static let text = OpenAPIContent([("text/plain", "string")])
    static let page = OpenAPIContent([("text/html", "string")])
    static let watchEvents = OpenAPIContent([("text/event-stream", "Event")])
    static let logStream = OpenAPIContent([("application/json", "StreamPage"), ("text/event-stream", nil)])
    static let mcpEvents = OpenAPIContent([("text/event-stream", nil)])
    static let mcpResponse = OpenAPIContent([("application/json", "JSONRPC"), ("text/event-stream", nil)])
    static let anyJSON = OpenAPIContent([("application/json", "any")])
    /// A probe's report, or the error of a node that is overloaded or starting.
    static let probeFailure = OpenAPIContent([("text/plain", "string"), ("application/json", "Error")])

    /// `nil` without a body.
    var document: JSONValue? {
        if types.isEmpty { return .none }
        var document = JSONObject()
        for (media, name) in types {
            var type = JSONObject()
            type["schema"] = name.map(SchemaText.schema)
            document[media] = .object(type)
        }
        return .object(document)
    }
}

/// A response of an operation.
struct OpenAPIResponse: Sendable {
    let status: Int
    let description: String
    let content: OpenAPIContent
    let headers: [OpenAPIHeader]

    @inline(never)
    init(_ status: Int, _ description: String, _ content: OpenAPIContent = "Error", _ headers: [OpenAPIHeader] = []) {
        self.status = status
        self.description = description
        self.content = content
        self.headers = headers
    }

    @_optimize(none)
    var document: JSONValue {
        var fields = JSONObject()
        for header in headers {
            fields[header.name] = [
                "description": .string(header.description), "schema": SchemaText.schema(header.schema),
            ]
        }
        var document = JSONObject()
        document["description"] = .string(description)
        if !headers.isEmpty { document["headers"] = .object(fields) }
        document["content"] = content.document
        return .object(document)
    }

    /// The errors in `components/responses`, which operations refer to by status.
    static let shared: [OpenAPIResponse] = [
        .init(400, "The request is invalid; the error has the details. Nothing was changed."),
        .init(401, "Authentication is enabled, and the request has no valid token.", "Error", [.challenge]),
        .init(403, "The token, the web origin or the client's address lacks permission."),
        .init(
            404, "The resource does not exist if the Raftd-Absent header names it; otherwise the path is unknown.",
            "Error", [.absent, .storeRevision]),
        .init(405, "The path does not support this method.", "Error", [.allow]),
        .init(408, "The request did not arrive in time."),
        .init(409, "The request conflicts with the current state. Nothing was changed."),
        .init(
            412, "The condition failed, or the lease is no longer held. Nothing was changed.", "Error", [.entityTag]),
        .init(413, "The request exceeds a size limit, such as --max-value-size, --max-append-size or --max-heap-size."),
        .init(414, "The request line is too long."),
        .init(415, "The Content-Type or the Content-Encoding is not supported."),
        .init(417, "Expect is not `100-continue`."),
        .init(421, "A browser used a host name that is not in --allowed-hosts."),
        .init(
            422,
            "The idempotency key was used for a different request, or the heap would have too many tags. Nothing was changed."
        ),
        .init(431, "The request has too many or too large headers."),
        .init(500, "The node has hit a bug."),
        .init(501, "The transfer coding is not supported."),
        .init(
            503, "There is no leader, or too many requests are in flight. Nothing was changed; retry.", "Error",
            [.retryAfter]),
        .init(504, "The outcome of the write is unknown. Retry with the same Idempotency-Key, or read to check."),
        .init(505, "The HTTP version is not supported."),
        .init(507, "A majority of the disks, or the state, is full. Nothing was changed."),
    ]
}

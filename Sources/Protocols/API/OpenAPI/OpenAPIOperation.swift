/// The part of an operation's description in `/openapi.json` that ``Route`` does not hold itself.
struct OpenAPIOperation: Sendable {
    /// The method and the path, as in `GET /v1/kv/{key}`.
    let request: String
    let id: String
    let summary: String
    var body: OpenAPIContent = .empty
    /// The content of the successful response, and its status.
    let answer: OpenAPIContent
    var status: Int = 200
    /// True if the status is 201 for something new.
    var created: Bool = false
    /// The schema of the response when a condition does not hold (412), unless that is `Error`.
    var condition: OpenAPIContent?
    /// False if it writes nothing, whatever its method: then it takes no headers of writes.
    var isWrite: Bool = true
    /// The headers of its own that it takes.
    var headers: [OpenAPIHeader] = []
    /// The query parameters that the route does not check.
    var query: [QueryParameter] = []
    /// The headers of the successful response.
    var answerHeaders: [OpenAPIHeader] = []
    /// Its statuses in ``OpenAPIResponse/shared``, besides those of its tag and of every request.
    var errors: [Int] = []
    /// Further responses. They replace shared ones of the same status.
    var others: [OpenAPIResponse] = []
}

/// A group of operations.
struct OpenAPITag: Sendable {
    enum Kind {
        /// Keys, session logs, heaps and leases, whose writes take idempotency keys and leases.
        case data
        /// Only administrators are served, whatever ``Route/access`` admits.
        case administration
        /// Errors are JSON-RPC errors.
        case mcp
        /// Errors are etcd's.
        case gateway
        case other
    }

    let name: String
    /// The heading of its section in the reference.
    let title: String
    let description: String
    let kind: Kind
    /// The URL of the specification that defines its messages.
    var specification: String?
    let operations: [OpenAPIOperation]

    static var all: [OpenAPITag] {
        [
            keys, sessions, heaps, leases, queues, tokens, backups, storage, cluster, membership, probes, mcp, gateway,
            etcdProbes, node,
        ]
    }
}

/// A header field of a request or a response.
struct OpenAPIHeader: Sendable {
    let name: String
    /// In the notation of ``SchemaText``.
    let schema: String
    let description: String

    private init(_ name: String, _ schema: String, _ description: String) {
        self.name = name
        self.schema = schema
        self.description = description
    }

    private static let lease: String = SchemaText.leaseClaim(of: "[!-$&-:<-~]")
    private static let tag: String = #"{"type": "string", "pattern": "^(\"[0-9]{1,19}\"|\\*)$"}"#

    // MARK: Requests

    static let idempotencyKey = OpenAPIHeader(
        "Idempotency-Key", #"{"type": "string", "pattern": "^([!#-~]{1,255}|\"[!#-~]{1,255}\")$"}"#,
        "A retry with the same key returns the first outcome for 10 minutes (at least 1 minute under load).")
    static let ifLease = OpenAPIHeader(
        "If-Lease", lease,
        "A lease as NAME;TOKEN. The write fails if it is no longer held. Cannot be combined with End-Lease.")
    static let endLease = OpenAPIHeader(
        "End-Lease", lease,
        "A lease as NAME;TOKEN, released atomically with the write. The write fails if it is no longer held.")
    static let ifMatch = OpenAPIHeader(
        "If-Match", tag, "The required current ETag (compare-and-swap); `*` matches any.")
    static let ifAbsent = OpenAPIHeader(
        "If-None-Match", #"{"type": "string", "pattern": "^\\*$"}"#,
        "Write only if the resource does not exist. Cannot be combined with If-Match.")
    static let ifChanged = OpenAPIHeader(
        "If-None-Match", tag, "The client's cached ETag. If it still matches, the response is 304 without a body.")
    static let range = OpenAPIHeader("Range", "string", "One range, such as `bytes=0-1023`; anything else is ignored.")
    static let ifRange = OpenAPIHeader("If-Range", "string", "An ETag. Unless it is the current one, Range is ignored.")
    static let expectedDigest = OpenAPIHeader(
        "Repr-Digest", "string", "`sha-256=:BASE64:`, which the node verifies. Content-Digest is accepted as well.")
    static let lastEventID = OpenAPIHeader(
        "Last-Event-ID", "string", "The `id` of the last event received. The stream resumes after it.")
    static let mcpSession = OpenAPIHeader(
        "Mcp-Session-Id", "string", "The MCP session, from the response to `initialize`.")
    static let mcpVersion = OpenAPIHeader("MCP-Protocol-Version", "string", "The revision of MCP.")
    static let mcpMethod = OpenAPIHeader("Mcp-Method", "string", "The message's method, from MCP 2026-07-28 on.")
    static let mcpName = OpenAPIHeader(
        "Mcp-Name", "string", "The tool's name or resource's URI, from MCP 2026-07-28 on.")
    static let sessionLog = OpenAPIHeader(
        "X-MCP-Session-Id", "string", "The session log for MCP tool calls that name none.")
    static let requiresLeader = OpenAPIHeader(
        "Grpc-Metadata-Hasleader", "string", "`true` fails an etcd call while the node has no leader.")

    // MARK: Responses

    static let entityTag = OpenAPIHeader("ETag", "string", "The revision of the last change, quoted.")
    static let storeRevision = OpenAPIHeader(
        "Raftd-Revision", "count", "The store's revision at a read of sessions or heaps. Watch from the next one.")
    static let firstIndex = OpenAPIHeader(
        "Raftd-First-Index", "count", "The session log's first index, which shows whether cached entries were trimmed.")
    static let ofStream: [OpenAPIHeader] = [
        OpenAPIHeader("Stream-Next-Offset", "string", "The offset for the next request."),
        OpenAPIHeader("Stream-Cursor", "string", "The `cursor` for the next long poll."),
        OpenAPIHeader("Stream-Up-To-Date", "string", "`true` if the response reaches the end of the log."),
        OpenAPIHeader("Stream-Closed", "string", "`true` at the end of a closed log."),
        OpenAPIHeader("Stream-Stopped", "string", "`true` if the log was closed before its writer had finished."),
        OpenAPIHeader("Stream-Close-Reason", "string", "The percent-encoded reason for closing the log."),
        OpenAPIHeader("Stream-Writer", "string", "`lost` at the end of a log whose writer's lease has ended."),
    ]
    static let digest = OpenAPIHeader("Repr-Digest", "string", "`sha-256=:BASE64:` of the whole contents, if known.")
    static let acceptRanges = OpenAPIHeader("Accept-Ranges", "string", "Always `bytes`.")
    static let contentRange = OpenAPIHeader(
        "Content-Range", "string", "The range that is returned, if any, and the size of the contents.")
    static let absent = OpenAPIHeader(
        "Raftd-Absent", "string", "The kind and the percent-encoded name of the resource that does not exist.")
    static let challenge = OpenAPIHeader(
        "WWW-Authenticate", "string", #"`Bearer realm="raftd"`, with `error="invalid_token"` for a rejected token."#)
    static let allow = OpenAPIHeader("Allow", "string", "The methods that the path supports.")
    static let retryAfter = OpenAPIHeader("Retry-After", "count", "The number of seconds to wait before a retry.")
    static let location = OpenAPIHeader("Location", "string", "The path of the web interface.")
    static let cluster = OpenAPIHeader("Raftd-Cluster", "string", "The ID of the node's cluster, once it has one.")
    static let node = OpenAPIHeader("Raftd-Node", "string", "The ID of the node that responds.")
    static let fileName = OpenAPIHeader(
        "Content-Disposition", "string", "A file name with the snapshot's revision: `raftd-REVISION.backup`.")
    static let omittedHeaps = OpenAPIHeader(
        "Raftd-Omitted-Heap-Contents", "count", "The number of heaps whose contents the snapshot omits.")
}

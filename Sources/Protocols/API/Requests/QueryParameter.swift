import Bytes
import StateMachine

/// A query parameter of a route.
public struct QueryParameter: Sendable {
    public let name: String
    /// The JSON schema in `/openapi.json`, with the parameter's description.
    let schema: JSONValue
    var isRequired = false
    /// True if a request may give several different values.
    var mayRepeat = false
}

extension QueryParameter {
    /// - Parameter schema: in the notation of ``SchemaText``.
    @inline(never)
    init(_ name: String, _ schema: String, _ description: String, isRequired: Bool = false, mayRepeat: Bool = false) {
        var described: JSONObject = SchemaText.schema(schema).object ?? JSONObject()
        described["description"] = .string(description)
        self.init(name: name, schema: .object(described), isRequired: isRequired, mayRepeat: mayRepeat)
    }

    private static let flag: String = #"{"type": "boolean", "default": false}"#
    private static let fieldNames: String = SessionFields.Field.allCases.map(\.rawValue).joined(separator: "|")

    private static func choice(_ values: [String], default standard: String) -> String {
        #"{"type": "string", "enum": \#(SchemaText.list(values)), "default": "\#(standard)"}"#
    }

    // MARK: Reads and lists

    static let consistency = QueryParameter(
        "consistency", choice(["linearizable", "stale"], default: "linearizable"),
        "`stale` reads this node's state without contacting the leader, and may miss recent writes.")
    static let limit = QueryParameter(
        "limit",
        """
        {"type": "integer", "minimum": \(PageLimit.range.lowerBound), "maximum": \(PageLimit.range.upperBound),
         "default": \(PageLimit.standard)}
        """, "The maximum number of items in a page.")
    static let prefix = QueryParameter("prefix", "string", prefixDescription)
    /// Its schema is a string, since clients that are generated from the document pass one.
    static let keyPrefixes = QueryParameter(
        "prefix", "string", "Only keys with this prefix. Repeat it to list up to 32 prefixes, with their values.",
        mayRepeat: true)
    static let wantedPrefix = QueryParameter("prefix", "string", prefixDescription, isRequired: true)
    static let sessionPrefix = QueryParameter("prefix", "Name", prefixDescription, isRequired: true)
    static let startAfter = QueryParameter("start_after", "string", startDescription)
    static let startAfterIndex = QueryParameter("start_after", "index", startDescription)

    private static let prefixDescription: String = "Only keys or names with this prefix."
    private static let startDescription: String = "The `next` of the previous page."

    // MARK: Keys and watches

    static let delimiter = QueryParameter(
        "delimiter", #"{"type": "string", "pattern": "^[!-~]$"}"#,
        "One ASCII character. Lists one level of the key hierarchy, without values.")
    static let values = QueryParameter(
        "values", "boolean", "`false` returns the sizes of values instead of the values.")
    static let ttl = QueryParameter("ttl", "seconds", "The written keys expire after this many seconds.")
    static let lease = QueryParameter(
        "lease", SchemaText.leaseClaim(of: "[^;%]"),
        "`NAME;TOKEN`. The written keys are deleted when this lease expires or is released.")
    static let session = QueryParameter("session", "Name", "Watch exactly this session log. Excludes `sessions`.")
    static let sessions = QueryParameter("sessions", "string", "Watch the session logs with this prefix.")
    static let heaps = QueryParameter("heaps", "string", "Watch the heaps with this prefix.")
    static let fromRevision = QueryParameter("from_revision", "index", "The revision of the first change to return.")
    static let expand = QueryParameter(
        "expand", flag, "Send a `session_append` for each entry of a staged write, instead of one `session_extend`.")
    static let changeCursor = QueryParameter(
        "cursor", "string", "The `cursor` of the previous response. It takes precedence over `from_revision`.")

    // MARK: Session logs

    static let order = QueryParameter(
        "order", choice(SessionOrder.allCases.map(\.rawValue), default: SessionOrder.oldestFirst.rawValue),
        "The sort order of entries.")
    static let listOrder = QueryParameter(
        "order", choice(SessionListOrder.allCases.map(\.rawValue), default: SessionListOrder.name.rawValue),
        "The sort order of session logs.")
    static let state = QueryParameter(
        "state", flag, "Include the state of the session log. In a list of logs, it needs `detail=true`.")
    static let detail = QueryParameter("detail", flag, "Return an object for each session log instead of its name.")
    static let contains = QueryParameter("contains", "string", "Only entries whose code or data contains this text.")
    static let text = QueryParameter(
        "text", #"{"type": "string", "minLength": 1, "maxLength": \#(SessionSearch.textBytes.upperBound)}"#,
        "The text to find in the values of entries, ignoring case.", isRequired: true)
    static let match = QueryParameter(
        "match", choice(SearchMode.allCases.map(\.rawValue), default: "substring"),
        "`words` finds all words in any order in messages and titles, ignoring accents, images and system prompts.")
    static let before = QueryParameter("before", "index", "The index of the first entry to keep.", isRequired: true)
    static let dryRun = QueryParameter(
        "dry_run", flag, "Change nothing. Respond with the write's error, or else with `dry_run` and `limit`.")
    static let info = QueryParameter("info", flag, "Also return the description of the session log, as `info`.")
    static let attached = QueryParameter(
        "attached", "boolean",
        "Also delete the log's replies, pending messages and paused run. True by default.")
    static let stageID = QueryParameter("id", "Name", "The id of the stage.", isRequired: true)
    static let fields = QueryParameter(
        "fields", #"{"type": "string", "pattern": "^(\#(fieldNames))(,(\#(fieldNames)))*$"}"#,
        "The fields of each entry to return, separated by commas.")
    static let ofStream: [QueryParameter] = [
        QueryParameter(
            "offset", #"{"type": "string", "pattern": "^(-1|now|[0-9a-f]{16}_[0-9a-f]{16}_[0-9a-f]{16})$"}"#,
            "`-1` for the first stored entry (the default), `now`, or an offset from an earlier response."),
        QueryParameter("start_after", "index", "Without `offset`: the index of the last entry that the reader has."),
        QueryParameter("epoch", "index", "With `start_after`: the epoch in which that entry was read."),
        QueryParameter("live", #"{"enum": ["long-poll", "sse"]}"#, "Waits for new entries."),
        QueryParameter("cursor", "string", "The last `Stream-Cursor`."),
        QueryParameter(
            "wait", #"{"type": "number", "minimum": 0, "maximum": \#(StreamRequest.maximumSeconds)}"#,
            "The number of seconds to wait for the log to appear, or for a lost writer's successor."),
        QueryParameter("values", flag, "Return only the data of each message."), fields,
    ]

    // MARK: Heaps, leases and tokens

    static let contents = QueryParameter(
        "contents", flag, "List the heaps that have contents, with their sizes and digests.")
    static let tag = QueryParameter(
        "tag",
        """
        {"type": "array", "maxItems": \(Heaps.maxQueryTags),
         "items": {"type": "string", "pattern": "^[^=]{1,\(HeapTag.maximumKeyCount)}="}}
        """, "`KEY=VALUE`, with a key of at most \(HeapTag.maximumKeyCount) bytes. Repeat it to require several tags.",
        mayRepeat: true)
    static let after = QueryParameter(
        "after", "index", "A lease token. With `wait`, the response waits until the lease has another holder.")
    static let wait = QueryParameter(
        "wait", #"{"type": "number", "minimum": 0, "maximum": \#(LeaseWait.maximumSeconds)}"#,
        "The number of seconds to wait for a change.")
    static let token = QueryParameter("token", "index", "The token with which the lease was granted.", isRequired: true)
    static let confirm = QueryParameter(
        "confirm", #"{"const": "open"}"#, "Confirms that authentication is to be disabled.", isRequired: true)

    // MARK: Backups, purges and usage

    static let logIndex = QueryParameter(
        "from", #"{"type": "integer", "minimum": 1}"#,
        "The index of the first entry. Without it, the page is empty.")
    static let purgeIndex = QueryParameter(
        "index", "index", "The index that starting the purge returned. By default the last.")
    static let usageLimit = QueryParameter(
        "limit",
        """
        {"type": "integer", "minimum": 1, "maximum": \(PageLimit.range.upperBound), "default": \(UsageRequest.defaultLimit)}
        """, "The number of rows in each list.")

    // MARK: Parameters that a handler reads itself

    static let exclude = QueryParameter(
        "exclude", #"["string"]"#, "A check of `/readyz` or an alarm of `/health` to ignore. May be repeated.")
    static let serializable = QueryParameter("serializable", flag, "Succeed without a leader.")
    static let verbose = QueryParameter("verbose", "string", "If present, the response names the check.")
    static let sseSession = QueryParameter(
        "sessionId", "string", "The HTTP+SSE session, from the `endpoint` event of `/sse`.", isRequired: true)
}

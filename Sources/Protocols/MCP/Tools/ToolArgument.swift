import Bytes
import API
import StateMachine

/// An argument of a tool, with its JSON Schema. The schemas have no `additionalProperties` and no lists under `type`, since some clients refuse
/// all tools then.
struct ToolArgument: Sendable {
    let name: String
    let schema: JSONValue
    let isRequired: Bool

    init(_ name: String, _ schema: JSONValue, isRequired: Bool = false) {
        self.name = name
        self.schema = schema
        self.isRequired = isRequired
    }

    static let limit = ToolArgument(
        "limit",
        [
            "type": "integer", "minimum": .integer(Int64(PageLimit.range.lowerBound)),
            "maximum": .integer(Int64(PageLimit.range.upperBound)),
            "default": .integer(Int64(PageLimit.standard)), "description": "The maximum page size.",
        ])
    static let cursor = ToolArgument(
        "cursor", ["type": "string", "description": "The previous page's next_cursor."])
    static let key = ToolArgument(
        "key",
        [
            "type": "string", "minLength": 1, "maxLength": .integer(Int64(Key.maximumCount)),
            "description": "The key, such as `plans/today`.",
        ], isRequired: true)
    static let value = ToolArgument("value", ["type": "string", "description": "The new value."], isRequired: true)
    static let expectedRevision = ToolArgument(
        "expected_revision",
        Schema.optional([
            "type": "integer", "minimum": 0,
            "description": "The required current revision; 0: it must not exist.",
        ]))
    static let session = ToolArgument(
        "session",
        Schema.name("The session log. Defaults to that of this MCP session or the X-MCP-Session-Id header."))
    static let prefix = ToolArgument(
        "prefix", ["type": "string", "description": "Only names with this prefix."])
    static let fields = ToolArgument(
        "fields",
        [
            "anyOf": [
                [
                    "type": "array",
                    "items": [
                        "type": "string", "enum": .array(SessionFields.Field.allCases.map { .string($0.rawValue) }),
                    ],
                ], Schema.text,
            ], "description": "The fields to return, as an array or comma-separated. Default: all.",
        ])
    static let order = ToolArgument(
        "order",
        [
            "type": "string", "enum": .array(SessionOrder.allCases.map { .string($0.rawValue) }), "default": "asc",
            "description": "`asc`: oldest first. `desc`: newest first.",
        ])
    static let inputHeap = ToolArgument(
        "input_heap", Schema.optional(Schema.name("The heap snapshot that the code ran on; null for a fresh heap.")))
    static let outputHeap = ToolArgument(
        "output_heap", Schema.name("The resulting heap snapshot."), isRequired: true)
    static let outputFS = ToolArgument(
        "output_fs", Schema.optional(Schema.name("The resulting file system snapshot, if any.")))
    static let code = ToolArgument("code", ["type": "string", "description": "The code that ran."], isRequired: true)
    static let meta = ToolArgument(
        "meta",
        Schema.optional([
            "type": "object",
            "description": "Metadata about the step, such as its status, output or cost.",
        ]))
    static let expectedIndex = ToolArgument(
        "expected_index",
        Schema.optional([
            "type": "integer", "minimum": 0,
            "description": "The index that the entry must get: that of the latest entry you know, plus one.",
        ]))
    static let expectedHead = ToolArgument(
        "expected_head",
        Schema.optional(
            Schema.name("The output_heap that the latest entry must have; null if the session must be empty.")))
    static let from = ToolArgument("from", Schema.name("The session log to copy."), isRequired: true)
    static let through = ToolArgument(
        "through",
        Schema.optional([
            "type": "integer", "minimum": 0,
            "description": "The index of the last entry to copy. Default: all entries.",
        ]))
    static let before = ToolArgument(
        "before",
        ["type": "integer", "minimum": 0, "description": "The index of the first entry to keep."], isRequired: true)
    static let namedSession = ToolArgument("session", Schema.name("The session log."), isRequired: true)
    static let to = ToolArgument("to", Schema.name("The name of the copy; it must not exist."), isRequired: true)
    static let heap = ToolArgument("heap", Schema.name("The heap snapshot."), isRequired: true)
    static let text = ToolArgument(
        "text", Schema.optional(["type": "string", "description": "The contents, if they are text."]))
    static let base64 = ToolArgument(
        "base64", Schema.optional(["type": "string", "description": "Binary contents in Base64."]))
    static let mimeType = ToolArgument(
        "mime_type", Schema.optional(["type": "string", "description": "The media type, such as `image/png`."]))
    static let offset = ToolArgument(
        "offset", ["type": "integer", "minimum": 0, "default": 0, "description": "The first byte to read."])
    static let length = ToolArgument(
        "length",
        [
            "type": "integer", "minimum": 1, "maximum": .unsigned(ContentsTools.maximumLength),
            "default": .unsigned(ContentsTools.usualLength), "description": "Maximum bytes to read.",
        ])
    static let keys = ToolArgument(
        "keys", ["type": "string", "description": "Comma-separated tag keys. Default: all tags."])
    static let newTags = ToolArgument(
        "tags",
        Schema.optional(["type": "object", "description": "Searchable tags for the output heap, with string values."]))
    static let leaseName = ToolArgument(
        "name", Schema.name("What the lease is for, such as `task-7`."), isRequired: true)
    static let leaseToken = ToolArgument(
        "token", ["type": "integer", "minimum": 0, "description": "The token that acquire_lease returned."],
        isRequired: true)
    static let owner = ToolArgument("owner", Schema.name("Your name, shown to other clients."), isRequired: true)
    static let ttl = ToolArgument(
        "ttl",
        [
            "type": "number", "minimum": .unsigned(Lease.seconds.lowerBound),
            "maximum": .unsigned(Lease.seconds.upperBound),
            "description": "Seconds until the lease expires unless it is renewed.",
        ], isRequired: true)
    static let leaseValue = ToolArgument(
        "value", Schema.optional(["type": "string", "description": "A value shown to other clients."]))
    static let ifLease = ToolArgument(
        "if_lease",
        Schema.optional([
            "type": "string",
            "description": "A lease you hold, as `NAME;TOKEN`. The write fails if you have lost it.",
        ]))
    static let endLease = ToolArgument(
        "end_lease",
        Schema.optional([
            "type": "boolean",
            "description": "True to release `if_lease` atomically with this write, when your work is done.",
        ]))
    static let idempotencyKey = ToolArgument(
        "idempotency_key",
        [
            "type": "string", "minLength": 1, "maxLength": 255,
            "description":
                "Any unique text. A retry with the same key returns the first outcome for 10 minutes (at least 1 under load).",
        ])

    static func tags(_ description: String) -> ToolArgument {
        ToolArgument("tags", ["type": "object", "description": .string(description)], isRequired: true)
    }
}

/// JSON Schemas (2020-12) that several tools share.
enum Schema {
    static let text: JSONValue = ["type": "string"]
    static let count: JSONValue = ["type": "integer", "minimum": 0]
    static let tags: JSONValue = ["type": "object", "additionalProperties": ["type": "string"]]
    static let grant = object(["token": count, "ttl": ["type": "number"]], required: ["token", "ttl"])
    static let done = object(["ok": ["type": "boolean"]], required: ["ok"])

    /// A key's value as text, or other bytes in Base64, and its revision.
    /// - Parameter others: members before them.
    static func keyValue(_ others: JSONValue) -> JSONValue {
        let members = JSONObject(
            (others.object?.members ?? []) + [
                .init(key: "value", value: text), .init(key: "value_base64", value: text),
                .init(key: "revision", value: count),
            ])
        let required = (others.object?.members ?? []).map { JSONValue.string($0.key) } + ["revision"]
        return object(.object(members), required: .array(required))
    }

    /// No member is required, since callers choose which ones to show.
    static let entry = object(
        [
            "index": count, "input_heap": optional(text), "output_heap": text, "output_fs": optional(text),
            "code": text, "timestamp": ["type": "string", "format": "date-time"], "meta": ["type": "object"],
            "id": text, "data": ["description": "A message: any JSON value."], "data_text": text,
        ], required: [])

    static func object(_ properties: JSONValue, required: JSONValue) -> JSONValue {
        ["type": "object", "properties": properties, "required": required]
    }

    /// A page of a list.
    /// - Parameter hint: true if an empty one may say what to do.
    static func page(_ name: String, of items: JSONValue, hint: Bool = false) -> JSONValue {
        let list: JSONValue = ["type": "array", "items": items]
        let hint = hint ? [JSONObject.Member(key: "hint", value: text)] : []
        let properties = JSONObject(
            [.init(key: name, value: list), .init(key: "next_cursor", value: text)] + hint)
        return object(.object(properties), required: [.string(name)])
    }

    static func name(_ description: String) -> JSONValue {
        [
            "type": "string", "minLength": 1, "maxLength": .integer(Int64(Name.maximumCount)),
            "description": .string(description),
        ]
    }

    /// The same schema, which also allows null. Clients refuse lists under `type`.
    static func optional(_ schema: JSONValue) -> JSONValue {
        guard let members = schema.object?.members else { return schema }
        let alternative = JSONValue.object(JSONObject(members.filter { $0.key != "description" }))
        let description = members.filter { $0.key == "description" }
        return .object(
            JSONObject([.init(key: "anyOf", value: [alternative, ["type": "null"]])] + description))
    }
}

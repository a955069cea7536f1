import Bytes
import StateMachine

/// The schemas of `/openapi.json`.
enum OpenAPISchemas {
    static func reference(_ name: String) -> JSONValue { ["$ref": .string("#/components/schemas/\(name)")] }

    /// Not optimized: the optimizer needs 17 s for a literal of this size.
    @_optimize(none)
    static var all: JSONValue {
        [
            "Name": [
                "type": "string", "minLength": 1, "maxLength": .integer(Int64(Name.maximumCount)),
                "description": "Any text of 1 to 512 bytes of UTF-8.",
            ],
            "Key": [
                "type": "string", "minLength": 1, "maxLength": .integer(Int64(Key.maximumCount)),
                "pattern": "^[^\\u0000]+$", "description": "Any text of 1 to 1024 bytes of UTF-8 without NUL.",
            ],
            "Error": object(["error": text, "code": text]),
            "Written": object(["revision": count]),
            "Cluster": object([
                "status": status(["healthy", "degraded", "critical"]), "verdict": text, "cure": nullable("string"),
                "troubles": list(
                    object(["status": status(["degraded", "critical"]), "message": text, "cure": text])),
                "asked": text, "cluster_id": nullable("string"), "leader_id": nullable("string"), "term": count,
                "fault_tolerance": count, "backups": nullable("object"),
                "members": list(
                    object([
                        "node_id": text, "address": text,
                        "role": status(["leader", "follower", "candidate", "learner", "removed", "starting", "silent"]),
                        "silent_for": nullable("number"), "lag": nullable("integer"),
                        "client_address": nullable("string"),
                        "version": nullable("string"), "started": nullable("string"),
                        "last_applied": nullable("integer"),
                        "sync_p99": nullable("number"), "request_p99": nullable("number"),
                        "requests": nullable("integer"),
                        "disk_free": nullable("integer"), "disk_free_inodes": nullable("integer"),
                        "state_size": nullable("integer"),
                        "state_limit": nullable("integer"), "contents_size": nullable("integer"),
                        "contents_limit": nullable("integer"), "contents_missing": nullable("integer"),
                        "contents_garbage": nullable("integer"),
                    ])),
                "events": list(
                    object([
                        "time": time, "node_id": text, "level": status(["info", "warning", "error"]), "message": text,
                    ])),
            ]),
            "Keys": [
                "oneOf": [
                    object([
                        "revision": count,
                        "entries": list([
                            "oneOf": [
                                value(["key": text], and: ["revision": count]),
                                value(["key_base64": base64], and: ["revision": count]),
                            ]
                        ]),
                        "next": nullable("string"),
                    ]),
                    object(
                        [
                            "revision": count,
                            "entries": list(
                                object(
                                    ["key": text, "key_base64": base64, "size": count, "revision": count],
                                    required: ["size", "revision"])),
                            "prefixes": list(text), "prefixes_base64": list(base64), "next": nullable("string"),
                        ], required: ["revision", "entries", "prefixes", "next"]),
                ]
            ],
            "DeletedKeys": object(["revision": count, "deleted": count, "next": nullable("string")]),
            "Transaction": object(
                ["compare": steps(comparison), "then": steps(operation), "else": steps(operation)], required: []),
            "Transacted": object([
                "succeeded": ["type": "boolean"], "revision": count,
                "results": list([
                    "oneOf": [
                        object(["put": object(["created": ["type": "boolean"]])]),
                        object(["delete": object(["deleted": ["type": "boolean"]])]),
                        object(["get": ["anyOf": [value([:], and: ["revision": count]), ["type": "null"]]]]),
                    ]
                ]),
            ]),
            "Mismatch": object(
                [
                    "error": text, "code": ["enum": ["head_mismatch", "index_mismatch", "lease_lost"]],
                    "head": nullable("string"),
                    "next_index": count,
                ], required: ["error", "code"]),
            // The name that release 0.1 had for a `Mismatch`, for generated clients.
            "HeadMismatch": object(
                ["error": text, "code": ["const": "head_mismatch"], "head": nullable("string")],
                required: ["error", "code", "head"]),
            "Entry": [
                "type": "object", "additionalProperties": false,
                "properties": [
                    "index": count, "input_heap": nullable("string"), "output_heap": text,
                    "output_fs": nullable("string"),
                    "code": text, "timestamp": time, "meta": ["type": "object"], "id": text, "data": [:],
                    "data_text": text,
                    "revision": count, "epoch": count,
                ],
            ],
            "Append": object(
                [
                    "input_heap": optionalName, "output_heap": reference("Name"), "output_fs": optionalName,
                    "code": text,
                    "meta": nullable("object"), "expected_head": optionalName, "expected_index": optionalIndex,
                    "tags": ["anyOf": [reference("Tags"), ["type": "null"]]],
                ], required: ["output_heap", "code"]),
            "Appended": object(["index": count, "revision": count]),
            "Fork": object(["to": reference("Name"), "through": optionalIndex], required: ["to"]),
            "Forked": object(["outcome": ["enum": .array(SessionOutcome.forkTexts.map(JSONValue.string))]]),
            "Session": object(.object(JSONObject(session + state))),
            "SessionWrite": object(
                [
                    "truncate": optionalIndex,
                    "append": [
                        "type": ["array", "null"], "maxItems": .integer(Int64(SessionWrite.maximumMessages)),
                        "items": [
                            "oneOf": [
                                object(["id": optionalName, "data": [:]], required: ["data"]),
                                object(["id": optionalName, "data_text": text], required: ["data_text"]),
                            ]
                        ],
                    ],
                    "set": nullable("object"), "unset": ["type": ["array", "null"], "items": text],
                    "ttl": [
                        "type": ["number", "null"], "minimum": 1,
                        "maximum": .unsigned(SessionWrite.ttlSeconds.upperBound),
                        "description": "Seconds after the last write; null removes the TTL.",
                    ],
                    "keys": ["anyOf": [steps(["oneOf": .array(keyWrites)]), ["type": "null"]]],
                ], required: []),
            "SessionWritten": object([
                "revision": count, "epoch": count, "next_index": count, "created": ["type": "boolean"],
                "changed_at": time,
            ]),
            "RevisionMismatch": object(
                [
                    "error": text, "code": ["enum": ["revision_mismatch", "lease_lost"]],
                    "revision": nullable("integer"),
                ],
                required: ["error", "code"]),
            "Trimmed": object(["revision": count, "removed": count]),
            "Deleted": object(["revision": count, "deleted": ["type": "boolean"]]),
            "Sessions": object([
                "sessions": list(["anyOf": [text, object(named(session)), object(named(session + state))]]),
                "next": nullable("string"),
            ]),
            "Entries": object(
                [
                    "entries": list(reference("Entry")), "next": nullable("string"), "revision": nullable("integer"),
                    "epoch": nullable("integer"), "next_index": count, "state": nullable("object"),
                ], required: ["entries", "next"]),
            "Acquire": object(
                [
                    "owner": reference("Name"), "ttl": seconds, "value": nullable("string"),
                    "wait": [
                        "type": ["number", "null"], "minimum": 0, "maximum": .unsigned(LeaseWait.maximumSeconds),
                        "description": "Seconds to wait for the lease while another owner holds it.",
                    ],
                ], required: ["owner", "ttl"]),
            "Renew": object(["token": index]),
            "RenewAll": object([
                "renew": [
                    "type": "array", "minItems": 1, "maxItems": .integer(Int64(Leases.maxRenewed)),
                    "items": object(["name": reference("Name"), "token": index]),
                ]
            ]),
            "Lost": object(["lost": list(text)]),
            "Granted": object(["token": index, "ttl": seconds]),
            "Lease": object(["owner": text, "value": text, "token": index, "ttl": seconds]),
            "LeaseHeld": object([
                "error": text, "code": ["const": "lease_held"], "owner": text, "value": text, "token": index,
                "ttl": seconds,
            ]),
            "Leases": object([
                "leases": list(object(["name": text, "owner": text, "value": text, "token": index, "ttl": seconds])),
                "next": nullable("string"),
            ]),
            "Event": object(
                [
                    "event": [
                        "enum": [
                            "put", "delete", "session_append", "session_fork", "session_trim", "session_delete",
                            "session_truncate", "session_update",
                            "heap_tags", "heap_write", "heap_delete",
                            "progress", "error",
                        ]
                    ],
                    "id": [
                        "type": "string",
                        "description": "Send the last ID as Last-Event-ID to resume after that event.",
                    ],
                    "data": ["type": "string", "description": "A JSON object."],
                ], required: ["event", "data"]),
            "Tags": tags(text),
            "TagChanges": tags(nullable("string")),
            "Tagged": object(["tags": reference("Tags")]),
            "Stored": object(["revision": count, "size": count, "digest": nullable("string")]),
            "Compose": object([
                "parts": [
                    "type": "array", "items": reference("Name"), "minItems": 1,
                    "maxItems": .integer(Int64(ContentsCommand.maximumParts)),
                ]
            ]),
            "Heaps": object([
                "results": list(
                    object(
                        [
                            "heap": text, "size": count, "digest": nullable("string"), "type": text, "revision": count,
                            "tags": reference("Tags"),
                        ], required: ["heap", "tags"])), "next": nullable("string"),
            ]),
        ]
    }

    private static let text: JSONValue = ["type": "string"]
    /// RFC 4648, section 4: with padding, and no bits that say nothing.
    private static let base64: JSONValue = [
        "type": "string", "contentEncoding": "base64",
        "pattern":
            "^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/][AQgw]==|[A-Za-z0-9+/]{2}[AEIMQUYcgkosw048]=)?$",
    ]
    private static let time: JSONValue = ["type": "string", "format": "date-time"]
    private static let count: JSONValue = ["type": "integer", "minimum": 0]
    private static let index: JSONValue = ["type": "integer", "minimum": 0, "maximum": .unsigned(.max)]
    private static let seconds: JSONValue = [
        "type": "number", "minimum": .unsigned(Lease.seconds.lowerBound),
        "maximum": .unsigned(Lease.seconds.upperBound),
    ]
    private static let optionalIndex: JSONValue = [
        "type": ["integer", "null"], "minimum": 0, "maximum": .unsigned(.max),
    ]
    private static let optionalName: JSONValue = ["anyOf": [reference("Name"), ["type": "null"]]]

    @_optimize(none)
    private static var session: [JSONObject.Member] {
        let properties: JSONValue = [
            "first_index": count, "next_index": count,
            "latest": ["anyOf": [object(["output_heap": text, "timestamp": time]), ["type": "null"]]],
            "forked_from": ["anyOf": [object(["session": text, "through": count]), ["type": "null"]]],
            "revision": count, "epoch": count, "changed_at": ["anyOf": [time, ["type": "null"]]],
            "ttl": nullable("number"), "expires_in": nullable("number"),
        ]
        return properties.object?.members ?? []
    }

    private static let state: [JSONObject.Member] = [.init(key: "state", value: ["type": "object"])]

    private static func named(_ members: [JSONObject.Member]) -> JSONValue {
        .object(JSONObject([.init(key: "name", value: text)] + members))
    }

    private static func status(_ values: JSONValue) -> JSONValue { ["enum": values] }

    private static func nullable(_ type: JSONValue) -> JSONValue { ["type": [type, "null"]] }

    private static func list(_ items: JSONValue) -> JSONValue { ["type": "array", "items": items] }

    /// - Parameter required: the names of the required properties; `nil` for all.
    private static func object(_ properties: JSONValue, required: JSONValue? = nil) -> JSONValue {
        let all = JSONValue.array((properties.object?.members ?? []).map { .string($0.key) })
        return ["type": "object", "properties": properties, "required": required ?? all, "additionalProperties": false]
    }

    /// An object with a value, which stands there as text or in base 64.
    private static func value(_ before: JSONValue, and after: JSONValue = [:]) -> JSONValue {
        let parts: [JSONValue] = [("value", text), ("value_base64", base64)].map { name, content in
            let members =
                (before.object?.members ?? []) + [.init(key: name, value: content)] + (after.object?.members ?? [])
            return object(.object(JSONObject(members)))
        }
        return ["oneOf": .array(parts)]
    }

    /// A list in a transaction.
    private static func steps(_ items: JSONValue) -> JSONValue { ["type": "array", "maxItems": 128, "items": items] }

    private static let comparison: JSONValue = [
        "oneOf": [
            value(["key": reference("Key")]), object(["key": reference("Key"), "revision": index]),
            object(["key": reference("Key"), "exists": ["type": "boolean"]]),
        ]
    ]

    private static let keyWrites: [JSONValue] = [
        object(["put": value(["key": reference("Key")])]), object(["delete": object(["key": reference("Key")])]),
    ]

    private static let operation: JSONValue = [
        "oneOf": .array(keyWrites + [object(["get": object(["key": reference("Key")])])])
    ]

    private static func tags(_ value: JSONValue) -> JSONValue {
        [
            "type": "object", "maxProperties": .integer(Int64(HeapTag.maximumCount)),
            "propertyNames": ["minLength": 1, "maxLength": .integer(Int64(HeapTag.maximumKeyCount))],
            "additionalProperties": value,
        ]
    }
}

/// The error responses in `/openapi.json`.
enum OpenAPIResponses {
    /// - Parameter schema: the name of the body's schema.
    static func json(_ description: String, _ schema: String) -> JSONValue {
        ["description": .string(description), "content": OpenAPIContent.schema(schema).document]
    }

    static let all: JSONValue = .object(JSONObject(errors.map { .init(key: $0, value: json($1, "Error")) }))

    /// The status codes of error responses, and what they mean.
    static let errors = [
        ("400", "The request is invalid; the error has the details. Nothing was changed."),
        ("401", "Authentication is enabled, and the request has no valid token."),
        ("403", "The token or the web origin lacks permission."),
        ("404", "The resource does not exist if the Raftd-Absent header names it; otherwise the path is unknown."),
        ("413", "The request is larger than --max-value-size or --max-append-size allows."),
        ("415", "The Content-Type is not JSON."),
        (
            "422",
            "The idempotency key was used for a different request, or the heap would have too many tags. Nothing was changed."
        ),
        ("503", "There is no leader, or too many requests are in flight. Nothing was changed; retry."),
        ("504", "The outcome of the write is unknown. Retry with the same Idempotency-Key, or read to check."),
        ("507", "A majority of the disks, or the state, is full. Nothing was changed."),
    ]
}

import Bytes
import StateMachine

/// The schemas of `/openapi.json`, in the notation of ``SchemaText``.
enum OpenAPISchemas {
    static var all: JSONObject {
        let tables: [String] = [
            common, keys, sessions, heaps, leases, queues, tokens, backups, storage, cluster, protocols,
        ]
        var schemas = JSONObject(tables.flatMap(SchemaText.schemas))
        schemas["ErrorCode"] = ErrorCodes.schema
        return schemas
    }

    private static let common: String = #"""
        {"Name": {"type": "string", "minLength": 1, "maxLength": \#(Name.maximumCount),
            "description": "Any text of 1 to \#(Name.maximumCount) bytes of UTF-8."},
         "Key": {"type": "string", "minLength": 1, "maxLength": \#(Key.maximumCount), "pattern": "^[^\\u0000]+$",
            "description": "Any text of 1 to \#(Key.maximumCount) bytes of UTF-8 without NUL."},
         "Error": {"fields": {"error": "string", "code": "ErrorCode",
            "limit?": {"type": "integer", "minimum": 0, "description": "With status 413: the limit in bytes."},
            "option?": {"type": "string", "description": "The node's option that sets `limit`, if there is one."},
            "resource?": {"enum": ["kv", "sessions", "heaps", "leases"],
                "description": "With `forbidden`: the kind of rule that the token lacks."},
            "port?": {"enum": ["client", "cluster"], "description": "With `unknown_route`: the port that responds."}}},
         "Done": {"fields": {"ok": "boolean"}},
         "Written": {"fields": {"revision": "count"}},
         "Deleted": {"fields": {"revision": "count", "deleted": "boolean"}}}
        """#

    /// An object with `fields` and a value, which is either text or base64.
    private static func withValue(_ fields: String) -> String {
        #"{"oneOf": [{"fields": {\#(fields), "value": "string"}}, {"fields": {\#(fields), "value_base64": "base64"}}]}"#
    }

    /// A list in a transaction.
    private static func steps(_ alternatives: String) -> String {
        #"{"type": "array", "maxItems": 128, "items": {"oneOf": [\#(alternatives)]}}"#
    }

    private static let keyWrites: String = """
        {"fields": {"put": \(withValue(#""key": "Key""#))}}, {"fields": {"delete": {"fields": {"key": "Key"}}}}
        """
    private static let operations: String = steps(keyWrites + #", {"fields": {"get": {"fields": {"key": "Key"}}}}"#)
    private static let comparisons: String = steps(
        """
        \(withValue(#""key": "Key""#)), {"fields": {"key": "Key", "revision": "index"}},
        {"fields": {"key": "Key", "exists": "boolean"}}
        """)

    private static let keys: String = """
        {"Keys": {"fields": {"revision": "count",
            "entries": [{"fields": {"key?": "string", "key_base64?": "base64", "value?": "string",
                "value_base64?": "base64", "size?": "count", "revision": "count"}}],
            "prefixes?": ["string"], "prefixes_base64?": ["base64"], "next": "string|null"},
            "description": "An entry has `key` or `key_base64`, and `value` or `value_base64`. With `values=false` or \
        a `delimiter`, it has `size` instead of a value, and the page has `prefixes`."},
         "DeletedKeys": {"fields": {"revision": "count", "deleted": "count", "next": "string|null"}},
         "Transaction": {"fields": {"compare?": \(comparisons), "then?": \(operations), "else?": \(operations)}},
         "Transacted": {"fields": {"succeeded": "boolean", "revision": "count", "results": [{"oneOf": [
            {"fields": {"put": {"fields": {"created": "boolean"}}}},
            {"fields": {"delete": {"fields": {"deleted": "boolean"}}}},
            {"fields": {"get": {"anyOf": [\(withValue(#""revision": "count""#)), "null"]}}}]}]}},
         "Event": {"fields": {
            "event": {"enum": ["put", "delete", "session_append", "session_fork", "session_trim", "session_delete",
                "session_truncate", "session_extend", "session_update", "heap_tags", "heap_write", "heap_delete",
                "progress", "error"]},
            "id?": {"type": "string", "description": "Send the last ID as Last-Event-ID to resume after that event."},
            "data": {"type": "string", "description": "A JSON object."}}},
         "Changes": {"fields": {"revision": "count",
            "changes": [{"fields": {"key?": "string", "key_base64?": "base64", "value?": "string",
                "value_base64?": "base64", "deleted?": "boolean", "revision": "count"}}],
            "cursor": "string", "more": "boolean", "process": "string"}},
         "HistoryGone": {"fields": {"error": "string",
            "code": {"enum": ["below_floor", "never_reached", "other_cluster"]},
            "floor?": "count", "revision?": "count"}}}
        """

    private static let sessionFields: String = """
        "first_index": "count", "next_index": "count",
        "latest": {"anyOf": [{"fields": {"output_heap": "string", "timestamp": "time"}}, "null"]},
        "forked_from": {"anyOf": [{"fields": {"session": "string", "through": "count"}}, "null"]},
        "revision": "count", "epoch": "count", "changed_at": {"anyOf": ["time", "null"]},
        "ttl": "number|null", "expires_in": "number|null", "size": "count",
        "closed": {"anyOf": [{"fields": {"reason": "string|null", "stopped": "boolean"}}, "null"]},
        "writer": {"anyOf": [{"fields": {"token": "count", "lost": "boolean"}}, "null"]}
        """

    private static let stagedTime: String = #""timestamp?": {"anyOf": ["time", "null"]}"#

    private static let sessions: String = """
        {"Session": {"fields": {\(sessionFields), "state": "object"}},
         "Sessions": {"fields": {
            "sessions": [{"description": "A name, or an object with `detail=true`.", "oneOf": ["string",
                {"fields": {"name": "string", \(sessionFields), "state?": "object"}}]}],
            "next": "string|null"}},
         "Matches": {"fields": {"next": "string|null",
            "matches": [{"fields": {"session": "string", "index": "index", "timestamp": "time", "excerpt": "string"}}]}},
         "SessionWrite": {"fields": {"truncate?": "index|null",
            "staged?": {"anyOf": [{"fields": {"id": "Name", "count": "index"}}, "null"]},
            "changed_at?": {"anyOf": ["time", "null"], "description": "With `staged`: the log's time of change."},
            "append?": {"type": ["array", "null"], "maxItems": \(SessionWrite.maximumMessages), "items": {"oneOf": [
                {"fields": {"id?": "Name|null", "data": "any"}},
                {"fields": {"id?": "Name|null", "data_text": "string"}}]}},
            "set?": "object|null", "unset?": {"type": ["array", "null"], "items": "string"},
            "ttl?": {"type": ["number", "null"], "minimum": 1, "maximum": \(SessionWrite.ttlSeconds.upperBound),
                "description": "Seconds after the last write; null removes the TTL."},
            "writer?": {"type": ["boolean", "null"],
                "description": "true binds the log to the lease in If-Lease or End-Lease; false unbinds it."},
            "close?": {"oneOf": ["boolean", {"fields": {"reason?": "Name|null", "stopped?": "boolean|null"}}, "null"],
                "description": "Closes the log after the appends. Without `writer`, it stops a bound log."},
            "keys?": {"anyOf": [\(steps(keyWrites)), "null"]}}},
         "SessionWritten": {"fields": {"revision?": "count", "epoch?": "count", "next_index?": "count",
            "created?": "boolean", "changed_at?": "time", "dry_run?": "boolean", "limit?": "count|null",
            "info?": "Session|null", "lease_token?": "count|null"},
            "description": "A write has the first five members. A dry run has `dry_run`, and as `limit` the node's \
        --max-session-size. `info` comes with `info=true`, unless the read fails. After a write, so does the token of the \
        lease with the log's name, if the caller may read it."},
         "RevisionMismatch": {"fields": {"error": "string",
            "code": {"enum": ["revision_mismatch", "index_mismatch", "lease_lost"]},
            "revision?": "integer|null", "next_index?": "count"}},
         "Stage": {"fields": {"id": "Name", "offset?": "index|null",
            "first_index?": {"type": ["integer", "null"], "minimum": 0, "maximum": \(StageBatch.maximumFirstIndex)},
            "append?": {"type": ["array", "null"], "maxItems": \(SessionWrite.maximumMessages), "items": {"oneOf": [
                {"fields": {"id?": "Name|null", "data": "any", \(stagedTime)}},
                {"fields": {"id?": "Name|null", "data_text": "string", \(stagedTime)}},
                {"fields": {"input_heap?": "Name|null", "output_heap": "Name", "output_fs?": "Name|null",
                    "code": "string", "meta?": "object|null", \(stagedTime)}}]}}}},
         "WriteConflict": {"fields": {"error": "string",
            "code": {"enum": ["log_closed", "log_has_writer", "stage_mismatch", "outcome_erased"]},
            "count?": "integer|null"}},
         "StreamPage": {"type": "array", "items": "any", "description": "Entries, or their data with `values=true`."},
         "OffsetGone": {"fields": {"error": "string", "code": {"enum": ["log_reset", "log_trimmed"]},
            "first_index?": "count"}},
         "Staged": {"fields": {"count": "count"}},
         "StageMismatch": {"fields": {"error": "string", "code": {"const": "stage_mismatch"}, "count": "integer|null"}},
         "Entry": {"fields": {"index?": "count", "input_heap?": "string|null", "output_heap?": "string",
            "output_fs?": "string|null", "code?": "string", "timestamp?": "time", "meta?": "object", "id?": "string",
            "data?": "any", "data_text?": "string", "revision?": "count", "epoch?": "count"}},
         "Entries": {"fields": {"entries": ["Entry"], "next": "string|null", "revision?": "integer|null",
            "epoch?": "integer|null", "next_index?": "count", "state?": "object|null"}},
         "Append": {"fields": {"input_heap?": "Name|null", "output_heap": "Name", "output_fs?": "Name|null",
            "code": "string", "meta?": "object|null", "expected_head?": "Name|null", "expected_index?": "index|null",
            "tags?": "Tags|null"}},
         "Appended": {"fields": {"index": "count", "revision": "count"}},
         "Mismatch": {"fields": {"error": "string", "code": {"enum": ["head_mismatch", "index_mismatch", "lease_lost"]},
            "head?": "string|null", "next_index?": "count"}},
         "Fork": {"fields": {"to": "Name", "through?": "index|null"}},
         "Forked": {"fields": {"outcome": {"enum": \(SchemaText.list(SessionOutcome.forkTexts))}}},
         "Trimmed": {"fields": {"revision": "count", "removed": "count"}}}
        """

    private static let tagKeys: String = """
        "type": "object", "maxProperties": \(HeapTag.maximumCount),
        "propertyNames": {"minLength": 1, "maxLength": \(HeapTag.maximumKeyCount)}
        """

    private static let heaps: String = """
        {"Tags": {\(tagKeys), "additionalProperties": "string"},
         "TagChanges": {\(tagKeys), "additionalProperties": "string|null"},
         "Tagged": {"fields": {"tags": "Tags"}},
         "Stored": {"fields": {"revision": "count", "size": "count", "digest": "string|null"}},
         "Compose": {"fields": {
            "parts": {"type": "array", "items": "Name", "minItems": 1, "maxItems": \(ContentsCommand.maximumParts)}}},
         "Heaps": {"fields": {"results": [{"fields": {"heap": "string", "size?": "count", "digest?": "string|null",
            "type?": "string", "revision?": "count", "tags": "Tags"}}], "next": "string|null"}}}
        """

    private static let leaseFields: String =
        #""owner": "string", "value": "string", "token": "index", "ttl": "seconds""#

    private static let leases: String = """
        {"Acquire": {"fields": {"owner": "Name", "ttl": "seconds", "value?": "string|null",
            "wait?": {"type": ["number", "null"], "minimum": 0, "maximum": \(LeaseWait.maximumSeconds),
                "description": "Seconds to wait for the lease while another owner holds it."}}},
         "Granted": {"fields": {"token": "index", "ttl": "seconds"}},
         "Renew": {"fields": {"token": "index"}},
         "RenewAll": {"fields": {"renew": {"type": "array", "minItems": 1, "maxItems": \(Leases.maxRenewed),
            "items": {"fields": {"name": "Name", "token": "index"}}}}},
         "Lost": {"fields": {"lost": ["string"]}},
         "Lease": {"fields": {\(leaseFields), "expires_in?": {"type": ["number", "null"], "minimum": 0,
            "description": "Seconds until the lease expires unless it is renewed, as measured by the leader. Only with \
        `remaining=true`. Null with `consistency=stale` or `wait`, or if the leader does not \
        report it."}}},
         "LeaseHeld": {"fields": {"error": "string", "code": {"const": "lease_held"}, \(leaseFields)}},
         "Leases": {"fields": {"leases": [{"fields": {"name": "string", \(leaseFields),
            "keys?": {"type": "array", "items": {"fields": {"key": "string", "revision": "count"}},
                "description": "The attached keys that the token may read. Only with `keys=true`. A key expires with \
        the lease only while it has this revision."}}}], "next": "string|null"}}}
        """
}

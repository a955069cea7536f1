import Bytes

/// Every error code, for `/openapi.json`. `scripts/reference` fails if the table differs from the sources.
enum ErrorCodes {
    /// An enumeration. Its `x-codes` has the HTTP statuses, the meaning and the remedy of each code.
    @_optimize(none)
    static var schema: JSONValue {
        let codes: [JSONObject.Member] = table.split(separator: "\n").map { row in
            let cells: [Substring] = row.split(separator: " | ")
            invariant(cells.count == 4, "an error code needs four cells: \(row)")
            let statuses: [JSONValue] = cells[1].split(separator: " ").compactMap { Int64($0).map(JSONValue.integer) }
            let details: JSONValue = [
                "statuses": .array(statuses), "meaning": .string(String(cells[2])), "remedy": .string(String(cells[3])),
            ]
            return JSONObject.Member(key: String(cells[0]), value: details)
        }
        return [
            "type": "string", "description": "Later releases may add codes. `x-codes` explains each one.",
            "enum": .array(codes.map { JSONValue.string($0.key) }), "x-codes": .object(JSONObject(codes)),
        ]
    }

    /// Code | HTTP statuses | meaning | remedy.
    private static let table: String = """
        already_running | 409 | Another scheduled backup is running | Skip this run
        answer_too_long | - | MCP only: the request was executed, but its response is too large for the transport | \
        Request less, or send it alone over Streamable HTTP
        bad_request | 400 | The request is not valid HTTP | Fix the client or the proxy
        below_floor | 410 | The watch or list of changes starts before the history | Read the current \
        state, then watch from the store's revision plus 1
        cluster_port_open | 409 | A token cannot be created while the cluster port has no TLS | Start all nodes with \
        `--cluster-ca` first
        compacted | 410 | This member no longer has the Raft log entry | Use another member, or a backup
        conflict | 409 | The membership change or leadership transfer is not possible or not safe now | Follow the \
        message; see `raftctl members`
        digest_mismatch | 400 | The body does not match `Repr-Digest` or `Content-Digest` | Check the digest and upload again
        duplicate_key | 400 | A key appears twice in one branch of a transaction | Use each key once per branch
        expectation_failed | 417 | `Expect` is not `100-continue` | Remove the header
        forbidden | 403 | The token does not permit this request. The body may have `resource` | Use a token whose rules cover it
        head_mismatch | 412 | `expected_head` is not the latest output heap. The body has `head` | Read the new \
        entries, then retry
        headers_too_large | 431 | The request has too many or too large headers | Send fewer or smaller headers
        heap_too_large | 413 | The contents exceed `--max-heap-size`, or have too many chunks | Split the heap, or \
        raise the option
        host_not_allowed | 421 | The node does not know this host name, and the client is a browser or the port has \
        neither TLS nor tokens | Add it to `--allowed-hosts`
        idempotency_key_reused | 422 | A different request used this `Idempotency-Key` on this path | Use a new key \
        for each distinct write
        index_mismatch | 412 | The entry would not get `expected_index`. The body has `next_index` | Read the new \
        entries, then retry
        internal | 500 | The node has hit a bug | Report it, with the node's log
        invalid_body | 400 | A field of the JSON body is missing, unknown or invalid | Fix the field that the \
        message names
        invalid_command | 500 | The state machine could not apply the write | Report it, with the node's log
        invalid_digest | 400 | `Repr-Digest` or `Content-Digest` is malformed | Send `sha-256=:BASE64:`
        invalid_event_id | 400 | `Last-Event-ID` is malformed | Send the `id` of the last event unchanged
        invalid_field | 400 | A field of a membership request is missing, unknown or invalid | Fix the field that \
        the message names
        invalid_frame | 400 | A message between nodes is malformed, or was sent to the wrong path | Check that only \
        raftd nodes call this path
        invalid_idempotency_key | 400 | `Idempotency-Key` is empty, too long, repeated or not visible ASCII | Send \
        one short key, such as a UUID
        invalid_json | 400 | The body is not JSON, or exceeds a limit on nesting or values | Fix the body
        invalid_key | 400 | The key is empty, too long, not UTF-8, contains NUL or is badly percent-encoded | Fix \
        the key
        invalid_lease | 400 | `If-Lease` or `End-Lease` is malformed, or not allowed on this request | Send one of \
        them, as `NAME;TOKEN`
        invalid_name | 400 | The name of a session log, heap, lease, token, backup or chunk is invalid | Fix the \
        name; percent-encode it in a path
        invalid_parts | 400 | `parts` is not a list of heap names, or is too long | Fix the list
        invalid_precondition | 400 | `If-Match` or `If-None-Match` is malformed, or not allowed on this request | \
        Send one quoted revision, or `*`
        invalid_query | 400 | A query parameter is missing, unknown or invalid | Fix the parameter that the message \
        names
        invalid_range | 416 | `Range` lies outside the heap's contents | Take the size from `Content-Range`
        invalid_request | 400 | An upload has an unsupported header, or a membership change is invalid | Follow the \
        message
        invalid_rule | 400 | A rule of a token is malformed, or it has too many | Write rules like `kv/app/*`
        invalid_tags | 400 | The tags are not an object of strings, or exceed a limit | Fix the tags
        invalid_txn | 400 | The transaction is malformed | Fix the part that the message names
        lease_held | 409 | Another owner holds the lease. The body describes it | Retry later, or pass `wait`
        lease_lost | 412 | The lease has expired or was released | Stop the work; acquire the lease again
        log_closed | 409 | The session log is closed | Stop writing; fork the log to continue it
        log_has_writer | 409 | The session log is bound to a writer's lease | Wait, close the log, or take over with \
        `writer` after the lease has ended
        log_reset | 410 | The session log was truncated, re-created or restored since the offset | Discard its \
        entries, and read from offset -1
        log_too_large | 413 | The session log would exceed `--max-session-size` | Trim it, or continue in another log
        log_trimmed | 410 | The entries after the offset were deleted | Read from offset -1
        log_truncated | 409 | `expected_index` cannot guard a log that was truncated | Guard a step with \
        `expected_head`, or a message with `If-Match`
        method_not_allowed | 405 | The path does not support this method | Use a method from the `Allow` header
        missing_session | 400 | MCP over HTTP+SSE: the query names no session | Post to the URL in the `endpoint` \
        event
        never_reached | 410 | The start of a watch or a list of changes is ahead of this cluster's revision | Read the current state, then \
        start a new watch
        no_certificate | 403 | The path is for nodes, and the caller has no node certificate | Start the calling \
        node with the cluster's `--cluster-ca`
        no_contents | 404 | The heap, or a part to compose, has no contents | Upload the contents first
        no_space | 507 | No majority of the voters has disk space for the write | Free space on the nodes that the \
        message names
        not_acceptable | 406 | MCP only: `Accept` excludes the response type | Accept `application/json` and \
        `text/event-stream`
        not_committed | 409 | The Raft log does not reach the entry | Check the index and the cluster
        not_due | 409 | No scheduled backup is due yet | Skip this run
        not_found | 404 503 | The resource that `Raftd-Absent` names does not exist, or a membership change was sent to \
        a client port. 503: it names an unknown member | Check the name and the port
        not_implemented | 501 | The request uses `CONNECT`, or a transfer coding other than `chunked` | Fix the \
        client or the proxy
        origin_not_allowed | 403 | A web page from another origin called the node | Add the origin to \
        `--allowed-origins`
        other_cluster | 410 | The cursor is from another cluster, or from before a restore | Get a new cursor, then \
        list the keys
        outcome_erased | 409 | A retried write was already executed, and a purge has erased its outcome | Do not \
        retry; read the current state
        outcome_unknown | 504 | The write may or may not have been applied | Retry with the same `Idempotency-Key`, \
        or read to find out
        overloaded | 503 | The node has too many connections or requests in flight | Retry after `Retry-After`, with \
        backoff
        precondition_failed | 412 | `If-Match` or `If-None-Match` does not hold. `ETag` has the current revision | \
        Read again, then retry the compare-and-swap
        private_only | 403 | A port without authentication was called from a public address | Enable TLS and tokens
        quota_exceeded | 507 | The write would exceed `--max-state-size` | Delete data, or raise the option on every \
        member
        request_timeout | 408 | The headers or the body did not arrive in time | Retry
        retry_table_full | 503 | The cluster holds too many recent idempotency keys | Retry after `Retry-After`
        revision_mismatch | 412 | The session log is not at the expected revision. The body has `revision` | Read \
        the log, then retry
        session_not_found | 404 | MCP only: the MCP session has expired or never existed | Initialize a new session
        stage_mismatch | 409 | The stage is missing, or has another count or first index | Continue at its `count`, or \
        stage the entries again
        state_too_large | 413 | The state of the session log would exceed its limit | Move large values to keys or \
        heaps
        token_exists | 409 | A token with this name and another secret exists | Rotate it, or revoke it first
        tokens_required | 409 | This node does not allow authentication to be disabled | Follow the message
        too_large | 413 | The request body exceeds the route's size limit | Send less, or raise `--max-value-size` \
        or `--max-append-size`
        too_many_backups | 409 | Too many backups hold chunks | Wait for one to complete or expire
        too_many_keys | 409 | Too many keys are attached to the lease | Use another lease for further keys
        too_many_sessions | 400 | Too many session logs match for `order=changed` | Use a longer prefix, or order by \
        name
        too_many_tags | 422 | The heap's tags would exceed a limit | Remove tags
        too_many_tokens | 409 | The cluster has too many tokens or rules | Revoke unused tokens
        too_slow | 408 | The client stalled an upload or, as an `error` event, stopped reading a watch | Upload \
        again, or resume the watch after its last event
        txn_too_large | 413 | The transaction has too many operations or bytes, or reads too much | Split it
        unauthorized | 401 | The token is missing, unknown, expired or revoked | Send a valid token in \
        `Authorization: Bearer`
        unavailable | 503 | The node has no leader, is starting or stopping, or cannot reach the data | Retry after \
        `Retry-After`, or fail over to another node
        unknown_route | 404 | The port has no such path. The body has `port`: `client` or `cluster` | Check the address, \
        and that a proxy passes on %2F unchanged
        unsupported_media_type | 415 | `Content-Type` is wrong, or an upload has a `Content-Encoding` | Send JSON as \
        `application/json`, and uploads unencoded
        upgrade_pending | 503 | The request needs a disk format that the cluster has not reached | Finish the upgrade, \
        as the message says
        uri_too_long | 414 | The request line is too long | Shorten the path or the query
        value_too_large | 413 | A value exceeds `--max-value-size`, or a conversation write exceeds \
        `--max-append-size` | Store the data as a heap, or raise the option
        version_not_supported | 505 | The request line names an unsupported HTTP version | Use HTTP/1.1 or HTTP/2
        writer_lost | 409 | The writer's lease ended before it closed the session log | Treat the log as incomplete, \
        or wait for a successor with `wait`
        wrong_certificate | 403 | The caller's certificate belongs to another node | Issue a certificate for the \
        node's `--node-id`
        """
}

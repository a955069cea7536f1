/// The operations on stored data. Not optimized: large literals are slow to optimize.
extension OpenAPITag {
    private static let notModified = OpenAPIResponse(
        304, "Not modified: the ETag matches If-None-Match.", .empty, [.entityTag])

    @_optimize(none)
    static var keys: OpenAPITag {
        OpenAPITag(
            name: "keys", title: "Keys and watches", description: "Keys, transactions, and the stream of changes.",
            kind: .data,
            operations: [
                .init(
                    request: "GET /v1/kv/{key}", id: "getKey", summary: "Returns the value of a key.", answer: .bytes,
                    headers: [.ifChanged], answerHeaders: [.entityTag], others: [notModified]),
                .init(
                    request: "PUT /v1/kv/{key}", id: "putKey",
                    summary: "Sets the value of a key, optionally with a TTL or a lease.", body: .bytes,
                    answer: "Written", created: true, answerHeaders: [.entityTag],
                    errors: [409]),
                .init(
                    request: "DELETE /v1/kv/{key}", id: "deleteKey", summary: "Deletes a key.", answer: "Deleted"),
                .init(
                    request: "GET /v1/kv", id: "listKeys", summary: "Lists the keys with a prefix, and their values.",
                    answer: "Keys"),
                .init(
                    request: "DELETE /v1/kv", id: "deleteKeys",
                    summary: "Deletes the keys with a prefix, up to 10,000 per request.", answer: "DeletedKeys"),
                .init(
                    request: "POST /v1/txn", id: "transact",
                    summary: "Compares keys, then atomically applies one of two lists of operations.",
                    body: "Transaction", answer: "Transacted", errors: [409]),
                .init(
                    request: "GET /v1/changes", id: "listChanges",
                    summary:
                        "Lists the puts and deletions of keys after a cursor, in order. Without a start, it returns the present cursor.",
                    answer: "Changes",
                    others: [.init(410, "The start is not in this cluster's history.", "HistoryGone")]),
                .init(
                    request: "GET /v1/watch", id: "watch",
                    summary: "Streams changes to keys, session logs and heaps, in a single order.",
                    answer: .watchEvents, headers: [.lastEventID],
                    others: [.init(410, "The start is not in this cluster's history.", "HistoryGone")]),
            ])
    }

    @_optimize(none)
    static var sessions: OpenAPITag {
        OpenAPITag(
            name: "sessions", title: "Session logs",
            description: "Ordered logs of steps or messages, each with a state.", kind: .data,
            operations: [
                .init(
                    request: "GET /v1/sessions", id: "listSessions",
                    summary: "Lists the names of all session logs, in byte order or by last change.",
                    answer: "Sessions", answerHeaders: [.storeRevision]),
                .init(
                    request: "GET /v1/search", id: "searchSessions",
                    summary: "Finds a text in session logs, the newest first. A page can be empty before the end.",
                    answer: "Matches", answerHeaders: [.storeRevision]),
                .init(
                    request: "GET /v1/sessions/{name}", id: "getSession",
                    summary: "Returns the indexes, revision, state, TTL and fork origin of a session log.",
                    answer: "Session", answerHeaders: [.entityTag, .storeRevision], others: [notModified]),
                .init(
                    request: "POST /v1/sessions/{name}", id: "writeSession",
                    summary:
                        "Truncates a session log, appends messages, updates its state and TTL, and writes keys, atomically.",
                    body: "SessionWrite", answer: "SessionWritten", condition: "RevisionMismatch",
                    answerHeaders: [.entityTag],
                    others: [
                        .init(409, "The log is closed or has a writer, or the stage does not match.", "WriteConflict")
                    ]),
                .init(
                    request: "DELETE /v1/sessions/{name}", id: "deleteSession", summary: "Deletes a session log.",
                    answer: "Deleted", condition: "RevisionMismatch"),
                .init(
                    request: "DELETE /v1/sessions", id: "deleteSessions",
                    summary: "Deletes the session logs with a prefix, up to 1,000 per request.", answer: "DeletedKeys"),
                .init(
                    request: "GET /v1/sessions/{name}/entries", id: "listEntries",
                    summary: "Lists the entries of a session log, oldest or newest first.", answer: "Entries",
                    answerHeaders: [.storeRevision, .firstIndex]),
                .init(
                    request: "POST /v1/sessions/{name}/entries", id: "appendEntry",
                    summary: "Appends an entry, and assigns it the next index and a timestamp.", body: "Append",
                    answer: "Appended", status: 201, condition: "Mismatch", errors: [409]),
                .init(
                    request: "DELETE /v1/sessions/{name}/entries", id: "trimSession",
                    summary: "Deletes the entries before an index.", answer: "Trimmed"),
                .init(
                    request: "GET /v1/sessions/{name}/entries/latest", id: "latestEntry",
                    summary: "Returns the newest entry of a session log.", answer: "Entry",
                    answerHeaders: [.storeRevision]),
                .init(
                    request: "GET /v1/sessions/{name}/stream", id: "streamSession",
                    summary: "Follows a session log by page, long poll or server-sent events (Durable Streams format).",
                    answer: .logStream, headers: [.lastEventID],
                    answerHeaders: OpenAPIHeader.ofStream,
                    others: [
                        .init(204, "There are no new entries.", .empty, OpenAPIHeader.ofStream),
                        .init(409, "All entries were delivered, and the writer is lost."),
                        .init(410, "The offset is no longer in the log.", "OffsetGone"),
                    ]),
                .init(
                    request: "POST /v1/sessions/{name}/fork", id: "forkSession",
                    summary: "Copies a session log to a new name, in full or up to an entry.", body: "Fork",
                    answer: "Forked"),
                .init(
                    request: "POST /v1/sessions/{name}/stage", id: "stageEntries",
                    summary: "Adds entries to a hidden stage, which a later write moves into the log atomically.",
                    body: "Stage", answer: "Staged",
                    others: [.init(409, "The stage is missing, or does not match the request.", "StageMismatch")]),
                .init(
                    request: "DELETE /v1/sessions/{name}/stage", id: "discardStage", summary: "Deletes a stage.",
                    answer: "Deleted"),
            ])
    }

    @_optimize(none)
    static var heaps: OpenAPITag {
        OpenAPITag(
            name: "heaps", title: "Heaps", description: "The contents and tags of heaps.", kind: .data,
            operations: [
                .init(
                    request: "GET /v1/heaps/{name}", id: "getHeap",
                    summary: "Returns the contents of a heap, or a byte range.", answer: .contents,
                    headers: [.range, .ifRange, .ifMatch, .ifChanged],
                    answerHeaders: [.entityTag, .digest, .acceptRanges, .storeRevision],
                    others: [
                        .init(
                            206, "The requested range.", .contents,
                            [.entityTag, .digest, .acceptRanges, .contentRange, .storeRevision]),
                        .init(416, "The range is outside the heap's contents.", "Error", [.entityTag, .contentRange]),
                        notModified,
                    ]),
                .init(
                    request: "PUT /v1/heaps/{name}", id: "putHeap",
                    summary: "Stores the contents of a heap. Succeeds once a majority has them on disk.", body: .bytes,
                    answer: "Stored", created: true, headers: [.expectedDigest],
                    answerHeaders: [.entityTag]),
                .init(
                    request: "DELETE /v1/heaps/{name}", id: "deleteHeap",
                    summary: "Deletes the contents and the tags of a heap.", answer: "Deleted"),
                .init(
                    request: "POST /v1/heaps/{name}/compose", id: "composeHeap",
                    summary: "Copies or concatenates the contents of heaps without moving data.", body: "Compose",
                    answer: "Stored", created: true, answerHeaders: [.entityTag]),
                .init(
                    request: "GET /v1/heaps", id: "queryHeaps",
                    summary: "Lists the heaps that have all of the given tags. Any page may be short or empty.",
                    answer: "Heaps", answerHeaders: [.storeRevision]),
                .init(
                    request: "GET /v1/heaps/{name}/tags", id: "getTags", summary: "Returns the tags of a heap.",
                    answer: "Tagged", answerHeaders: [.storeRevision]),
                .init(
                    request: "PUT /v1/heaps/{name}/tags", id: "setTags", summary: "Replaces all tags of a heap.",
                    body: "Tags", answer: "Tagged"),
                .init(
                    request: "PATCH /v1/heaps/{name}/tags", id: "mergeTags",
                    summary: "Sets the given tags, removes those that are null, and keeps all others.",
                    body: "TagChanges", answer: "Tagged"),
                .init(
                    request: "DELETE /v1/heaps/{name}/tags", id: "deleteTags", summary: "Removes all tags of a heap.",
                    answer: "Deleted"),
            ])
    }

    @_optimize(none)
    static var leases: OpenAPITag {
        OpenAPITag(
            name: "leases", title: "Leases", description: "Named locks with a TTL and a fencing token.", kind: .data,
            operations: [
                .init(
                    request: "GET /v1/leases", id: "listLeases", summary: "Lists the active leases by name.",
                    answer: "Leases"),
                .init(
                    request: "POST /v1/leases", id: "renewLeases",
                    summary: "Renews several leases, and lists those that are no longer held.", body: "RenewAll",
                    answer: "Lost", isWrite: false),
                .init(
                    request: "GET /v1/leases/{name}", id: "getLease", summary: "Returns a lease and its owner.",
                    answer: "Lease"),
                .init(
                    request: "PUT /v1/leases/{name}", id: "acquireLease",
                    summary: "Acquires a lease if it is not held.", body: "Acquire", answer: "Granted",
                    others: [.init(409, "Another owner holds the lease. Nothing was changed.", "LeaseHeld")]),
                .init(
                    request: "DELETE /v1/leases/{name}", id: "releaseLease",
                    summary: "Releases a lease before it expires.", answer: "Deleted"),
                .init(
                    request: "POST /v1/leases/{name}/renew", id: "renewLease",
                    summary: "Renews a lease, restarting its TTL.", body: "Renew", answer: "Granted", isWrite: false),
            ])
    }
}

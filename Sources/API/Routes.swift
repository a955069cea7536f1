import Diagnostics
import HTTP

/// The HTTP API of a node, one route per row. The first matching row handles a request.
///
/// Ports, methods, access, query parameters, body limits, `/openapi.json` and the list of paths in a 404 all derive from this table.
extension Routes {
    private static let read: [HTTPMethod] = [.get, .head]

    static let all: [Route] = peers + others

    /// First, since messages between nodes are the most frequent.
    private static let peers = PeerPath.allCases.map {
        Route(
            [.post], PathPattern(stringLiteral: $0.rawValue), .node, .handler(.peer($0)), on: .cluster, body: .frame)
    }

    /// Not optimized: it runs once, and large literals are slow to optimize.
    @_optimize(none)
    private static var others: [Route] {
        [
            // Keys
            Route(
                read, "/v1/kv/{key...}", .permitted, .ask(KeyValue.get), parameters: [.consistency],
                OpenAPIOperation(
                    id: "getKey", summary: "Returns the value of a key.", answer: .bytes, headers: [.ifChanged],
                    isTagged: true)
            ),
            Route(
                [.put], "/v1/kv/{key...}", .permitted, .ask(KeyValue.put), body: .value, parameters: [.ttl, .lease],
                OpenAPIOperation(
                    id: "putKey", summary: "Sets the value of a key, optionally with a TTL or a lease.",
                    body: .bytes,
                    answer: "Written", created: true, condition: "Error", conflict: "Error",
                    headers: [.ifMatch, .ifAbsent],
                    isTagged: true)),
            Route(
                [.delete], "/v1/kv/{key...}", .permitted, .ask(KeyValue.delete),
                OpenAPIOperation(
                    id: "deleteKey", summary: "Deletes a key.", answer: "Deleted", condition: "Error",
                    headers: [.ifMatch])),
            Route(
                read, "/v1/kv", .permitted, .ask(KeyValue.list),
                parameters: [.prefix, .delimiter, .values, .startAfter, .limit, .consistency],
                OpenAPIOperation(
                    id: "listKeys", summary: "Lists the keys with a prefix, and their values.", answer: "Keys")),
            Route(
                [.delete], "/v1/kv", .permitted, .ask(KeyValue.deleteAll), parameters: [.wantedPrefix],
                OpenAPIOperation(
                    id: "deleteKeys", summary: "Deletes the keys with a prefix, up to 10,000 per request.",
                    answer: "DeletedKeys")),
            Route(
                [.post], "/v1/txn", .permitted, .ask(Transactions.post), parameters: [.ttl, .lease],
                OpenAPIOperation(
                    id: "transact", summary: "Compares keys, then atomically applies one of two lists of operations.",
                    body: "Transaction", answer: "Transacted", condition: "Error", conflict: "Error")),
            Route(
                read, "/v1/watch", .permitted, .handler(.watch),
                parameters: [.prefix, .sessions, .heaps, .fromRevision],
                OpenAPIOperation(
                    id: "watch", summary: "Streams changes to keys, session logs and heaps, in a single order.",
                    answer: .events)),

            // etcd's JSON gateway, whose calls stand in EtcdMethods.swift of Node
            Route([.post], "/v3/{call...}", .etcd, .handler(.etcd), parameters: nil),
            Route([.post], "/v3beta/{call...}", .etcd, .handler(.etcd), parameters: nil),
            Route(read, "/version", .everybody, .tell { _ in Gateway.version }, parameters: nil),
            Route(read, "/health", .everybody, .probe(EtcdProbes.health), parameters: nil),

            // Session logs
            Route(
                read, "/v1/sessions", .permitted, .ask(Sessions.list),
                parameters: [.prefix, .detail, .state, .listOrder, .startAfter, .limit, .consistency],
                OpenAPIOperation(
                    id: "listSessions",
                    summary: "Lists the names of all session logs, in byte order or by last change.",
                    answer: "Sessions")),
            Route(
                read, "/v1/sessions/{name}", .permitted, .ask(Sessions.summary), parameters: [.consistency],
                OpenAPIOperation(
                    id: "getSession",
                    summary: "Returns the indexes, revision, state, TTL and fork origin of a session log.",
                    answer: "Session", isTagged: true)),
            Route(
                [.post], "/v1/sessions/{name}", .permitted, .ask(SessionWrites.write), body: .conversation,
                OpenAPIOperation(
                    id: "writeSession",
                    summary:
                        "Truncates a session log, appends messages, updates its state and TTL, and writes keys, atomically.",
                    body: "SessionWrite", answer: "SessionWritten", condition: "RevisionMismatch",
                    headers: [.ifMatch, .ifAbsent], isTagged: true)),
            Route(
                [.delete], "/v1/sessions/{name}", .permitted, .ask(SessionWrites.delete),
                OpenAPIOperation(
                    id: "deleteSession", summary: "Deletes a session log.", answer: "Deleted",
                    condition: "RevisionMismatch", headers: [.ifMatch])),
            Route(
                [.delete], "/v1/sessions", .permitted, .ask(SessionWrites.deleteAll), parameters: [.sessionPrefix],
                OpenAPIOperation(
                    id: "deleteSessions", summary: "Deletes the session logs with a prefix, up to 1,000 per request.",
                    answer: "DeletedKeys", condition: "Error")),
            Route(
                read, "/v1/sessions/{name}/entries", .permitted, .ask(Sessions.entries),
                parameters: [.startAfterIndex, .order, .contains, .limit, .fields, .state, .consistency],
                OpenAPIOperation(
                    id: "listEntries", summary: "Lists the entries of a session log, oldest or newest first.",
                    answer: "Entries")),
            Route(
                [.post], "/v1/sessions/{name}/entries", .permitted, .ask(SessionWrites.append),
                OpenAPIOperation(
                    id: "appendEntry", summary: "Appends an entry, and assigns it the next index and a timestamp.",
                    body: "Append",
                    answer: "Appended", status: "201", condition: "Mismatch", conflict: "Error")),
            Route(
                [.delete], "/v1/sessions/{name}/entries", .permitted, .ask(SessionWrites.trim), parameters: [.before],
                OpenAPIOperation(id: "trimSession", summary: "Deletes the entries before an index.", answer: "Trimmed")),
            Route(
                read, "/v1/sessions/{name}/entries/latest", .permitted, .ask(Sessions.latest),
                parameters: [.fields, .consistency],
                OpenAPIOperation(
                    id: "latestEntry", summary: "Returns the newest entry of a session log.", answer: "Entry")),
            Route(
                [.post], "/v1/sessions/{name}/fork", .permitted, .ask(SessionWrites.fork),
                OpenAPIOperation(
                    id: "forkSession", summary: "Copies a session log to a new name, in full or up to an entry.",
                    body: "Fork", answer: "Forked")),

            // Contents of heaps
            Route(
                read, "/v1/heaps/{name}", .permitted, .handler(.download), parameters: [.consistency],
                OpenAPIOperation(
                    id: "getHeap", summary: "Returns the contents of a heap, or a byte range.", answer: .contents,
                    headers: [.range, .ifMatch, .ifChanged], isTagged: true)),
            Route(
                [.put], "/v1/heaps/{name}", .permitted, .handler(.upload), body: .contents,
                OpenAPIOperation(
                    id: "putHeap", summary: "Stores the contents of a heap. Succeeds once a majority has them on disk.",
                    body: .bytes,
                    answer: "Stored", created: true, headers: [.ifMatch, .ifAbsent], isTagged: true)),
            Route(
                [.delete], "/v1/heaps/{name}", .permitted, .ask(ContentsWrites.delete),
                OpenAPIOperation(
                    id: "deleteHeap", summary: "Deletes the contents and the tags of a heap.", answer: "Deleted",
                    headers: [.ifMatch])),
            Route(
                [.post], "/v1/heaps/{name}/compose", .permitted, .ask(ContentsWrites.compose),
                OpenAPIOperation(
                    id: "composeHeap", summary: "Copies or concatenates the contents of heaps without moving data.",
                    body: "Compose", answer: "Stored", created: true, headers: [.ifMatch, .ifAbsent], isTagged: true)),
            Route(read, "/v1/chunks/{name}", .administrator, .ask(ChunkReads.get)),

            // Tags of heaps
            Route(
                read, "/v1/heaps", .permitted, .ask(Heaps.query),
                parameters: [.tag, .contents, .prefix, .startAfter, .limit, .consistency],
                OpenAPIOperation(
                    id: "queryHeaps",
                    summary: "Lists the heaps that have all of the given tags. Any page may be short or empty.",
                    answer: "Heaps")),
            Route(
                read, "/v1/heaps/{name}/tags", .permitted, .ask(Heaps.tags), parameters: [.consistency],
                OpenAPIOperation(id: "getTags", summary: "Returns the tags of a heap.", answer: "Tagged")),
            Route(
                [.put], "/v1/heaps/{name}/tags", .permitted, .ask(Heaps.replaceTags),
                OpenAPIOperation(
                    id: "setTags", summary: "Replaces all tags of a heap.", body: "Tags", answer: "Tagged")),
            Route(
                [.patch], "/v1/heaps/{name}/tags", .permitted, .ask(Heaps.mergeTags),
                OpenAPIOperation(
                    id: "mergeTags", summary: "Sets the given tags, removes those that are null, and keeps all others.",
                    body: "TagChanges", answer: "Tagged")),
            Route(
                [.delete], "/v1/heaps/{name}/tags", .permitted, .ask(Heaps.clearTags),
                OpenAPIOperation(id: "deleteTags", summary: "Removes all tags of a heap.", answer: "Deleted")),

            // Leases
            Route(
                read, "/v1/leases", .permitted, .ask(Leases.list),
                parameters: [.prefix, .startAfter, .limit, .consistency],
                OpenAPIOperation(id: "listLeases", summary: "Lists the active leases by name.", answer: "Leases")),
            Route(
                [.post], "/v1/leases", .permitted, .ask(Leases.renewAll),
                OpenAPIOperation(
                    id: "renewLeases",
                    summary: "Renews several leases, and lists those that are no longer held.",
                    body: "RenewAll", answer: "Lost", isWrite: false)),
            Route(
                read, "/v1/leases/{name}", .permitted, .ask(Leases.get), parameters: [.after, .wait, .consistency],
                OpenAPIOperation(id: "getLease", summary: "Returns a lease and its owner.", answer: "Lease")),
            Route(
                [.put], "/v1/leases/{name}", .permitted, .ask(Leases.acquire),
                OpenAPIOperation(
                    id: "acquireLease", summary: "Acquires a lease if it is not held.", body: "Acquire",
                    answer: "Granted",
                    conflict: "LeaseHeld")),
            Route(
                [.delete], "/v1/leases/{name}", .permitted, .ask(Leases.release), parameters: [.token],
                OpenAPIOperation(id: "releaseLease", summary: "Releases a lease before it expires.", answer: "Deleted")),
            Route(
                [.post], "/v1/leases/{name}/renew", .permitted, .ask(Leases.renew),
                OpenAPIOperation(
                    id: "renewLease", summary: "Renews a lease, restarting its TTL.", body: "Renew", answer: "Granted",
                    condition: "Error", isWrite: false)),

            // Access tokens
            Route(read, "/v1/tokens", .permitted, .ask(Tokens.list), on: .both),
            Route([.post], "/v1/tokens", .permitted, .ask(Tokens.create), on: .both),
            Route([.delete], "/v1/tokens", .permitted, .ask(Tokens.open), on: .both, parameters: [.confirm]),
            Route([.post], "/v1/tokens/{name}/rotate", .permitted, .ask(Tokens.rotate), on: .both),
            Route([.delete], "/v1/tokens/{name}", .permitted, .ask(Tokens.revoke), on: .both),

            // The Model Context Protocol
            Route([], "/mcp[/]", .permitted, .handler(.mcp), parameters: nil),
            Route([.get], "/sse[/]", .permitted, .handler(.sse), parameters: nil),
            Route([.post], "/message[/]", .permitted, .handler(.message), parameters: nil),
            Route(
                [.post], "/raft/message", .relay, .handler(.relayedMessage), on: .cluster, body: .frame, parameters: nil
            ),

            // The node and its cluster
            Route(
                read, "/v1/cluster", .metrics, .handler(.cluster), on: .both,
                OpenAPIOperation(
                    id: "getCluster",
                    summary: "Returns the cluster's health status, problems with their fixes, and members.",
                    answer: "Cluster")),
            Route(read, "/raft/report", .node, .tell(MemberReport.response), on: .cluster),
            // HAProxy asks with OPTIONS whether a server lives, unless it is told otherwise.
            Route(read + [.options], "/", .everybody, .tell { _ in OperatorPage.location }, parameters: nil),
            Route(read, "/ui[/]", .everybody, .handler(.page), parameters: nil),
            Route(read, "/v1/backup", .permitted, .handler(.backup)),
            Route([.put], "/v1/backups/{name}", .administrator, .ask(Backups.begin)),
            Route([.post], "/v1/backups/{name}/renew", .administrator, .ask(Backups.renew)),
            Route([.post], "/v1/backups/{name}/complete", .administrator, .ask(Backups.complete)),
            Route([.delete], "/v1/backups/{name}", .administrator, .ask(Backups.cancel)),
            Route([.delete], "/v1/backup/schedule", .administrator, .ask(Backups.unschedule)),
            // Clients of MCP look here for an authorization server. Anything but 404 makes them begin an OAuth flow, which cannot end.
            Route(
                [], "/.well-known/{path...}", .everybody, .tell { _ in Routes.noMetadata }, on: .both, parameters: nil),
            Route(read, "/openapi.json", .everybody, .tell { _ in OpenAPI.response }, parameters: nil),
            Route(read, "/raft/status", .permitted, .tell(Status.response), on: .both),
            Route(
                [.post], "/raft/join", .joiningNode, .administer(Administration.join), on: .cluster,
                body: .administration),
            Route(
                [.post], "/raft/leave", .administrator, .administer(Administration.leave), on: .cluster,
                body: .administration),
            Route(
                [.post], "/raft/replace", .administrator, .administer(Administration.replace), on: .cluster,
                body: .administration),
            Route(
                [.post], "/raft/transfer", .administrator, .administer(Administration.transfer), on: .cluster,
                body: .administration),
            Route(read, "/livez", .everybody, .tell(Health.live), on: .both, parameters: nil),
            Route(read, "/readyz", .everybody, .probe(Health.ready), on: .both, parameters: nil),
            Route(read, "/metrics", .metrics, .handler(.metrics), on: .both, parameters: nil),
        ] + EtcdProbes.routes
    }
}

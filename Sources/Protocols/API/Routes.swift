import Diagnostics
import HTTP

/// The HTTP API of a node, one route per row. The first matching row handles a request.
///
/// Ports, methods, access, query parameters, conditions, bodies and the list of paths in a 404 all derive from this table.
/// `/openapi.json` combines it with the descriptions in ``OpenAPITag``.
extension Routes {
    private static let read: [HTTPMethod] = [.get, .head]

    private static let etcdGuard = "put the condition into `compare` of POST /v3/kv/txn"
    private static let stageGuard = "send the condition with the write that uses the stage, POST /v1/sessions/{name}"
    private static let tagGuard = "tags have no revision: use If-Lease, or PATCH only the tags that change"
    private static let leaseGuard = "the lease's token is the condition"
    private static let toolGuard = "give the tool's argument `expected_revision`"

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
            Route(read, "/v1/kv/{key...}", .permitted, .ask(KeyValue.get), parameters: [.consistency]),
            Route(
                [.put], "/v1/kv/{key...}", .permitted, .ask(KeyValue.put), body: .value, parameters: [.ttl, .lease],
                if: .all),
            Route(
                [.delete], "/v1/kv/{key...}", .permitted, .ask(KeyValue.delete), if: [.match, .lease],
                else: "use If-Match, or POST /v1/txn"),
            Route(
                read, "/v1/kv", .permitted, .ask(KeyValue.list),
                parameters: [.keyPrefixes, .delimiter, .values, .startAfter, .limit, .consistency]),
            Route(
                [.delete], "/v1/kv", .permitted, .ask(KeyValue.deleteAll), parameters: [.wantedPrefix], if: .lease,
                else: "use DELETE /v1/kv/{key} with If-Match, or POST /v1/txn"),
            Route(
                [.post], "/v1/txn", .permitted, .ask(Transactions.post), parameters: [.ttl, .lease],
                if: [.checkedByHandler, .lease]),
            Route(
                read, "/v1/changes", .permitted, .ask(KeyChanges.list),
                parameters: [.prefix, .changeCursor, .fromRevision, .limit]),
            Route(
                read, "/v1/watch", .permitted, .handler(.watch),
                parameters: [.prefix, .session, .sessions, .heaps, .fromRevision, .expand]),

            // etcd's JSON gateway, whose calls stand in EtcdMethods.swift of Node
            Route([.post], "/v3/{call...}", .etcd, .handler(.etcd), parameters: nil, else: etcdGuard),
            Route([.post], "/v3beta/{call...}", .etcd, .handler(.etcd), parameters: nil, else: etcdGuard),
            Route(read, "/version", .everybody, .tell { _ in Gateway.version }, parameters: nil),
            Route(read, "/health", .everybody, .probe(EtcdProbes.health), parameters: nil),

            // Session logs
            Route(
                read, "/v1/sessions", .permitted, .ask(Sessions.list),
                parameters: [.prefix, .detail, .state, .listOrder, .startAfter, .limit, .consistency]),
            Route(
                read, "/v1/search", .permitted, .ask(Search.page),
                parameters: [.text, .match, .prefix, .startAfter, .limit, .consistency]),
            Route(read, "/v1/sessions/{name}", .permitted, .ask(Sessions.summary), parameters: [.consistency]),
            Route(
                [.post], "/v1/sessions/{name}", .permitted, .ask(SessionWrites.write), body: .conversation,
                parameters: [.dryRun, .info], if: .all),
            Route(
                [.delete], "/v1/sessions/{name}", .permitted, .ask(SessionWrites.delete), parameters: [.attached],
                if: .all),
            Route(
                [.delete], "/v1/sessions", .permitted, .ask(SessionWrites.deleteAll), parameters: [.sessionPrefix],
                if: .lease, else: "use DELETE /v1/sessions/{name} for each log"),
            Route(
                read, "/v1/sessions/{name}/entries", .permitted, .ask(Sessions.entries),
                parameters: [.startAfterIndex, .order, .contains, .limit, .fields, .state, .consistency]),
            Route(
                [.post], "/v1/sessions/{name}/entries", .permitted, .ask(SessionWrites.append), if: .lease,
                else: "give `expected_index` or `expected_head`, or use POST /v1/sessions/{name}"),
            Route(
                [.delete], "/v1/sessions/{name}/entries", .permitted, .ask(SessionWrites.trim), parameters: [.before],
                if: .lease, else: "use If-Lease, or replace the entries with POST /v1/sessions/{name}"),
            Route(
                read, "/v1/sessions/{name}/entries/latest", .permitted, .ask(Sessions.latest),
                parameters: [.fields, .consistency]),
            Route(
                read, "/v1/sessions/{name}/stream", .permitted, .handler(.logStream),
                parameters: QueryParameter.ofStream),
            Route(
                [.post], "/v1/sessions/{name}/fork", .permitted, .ask(SessionWrites.fork),
                if: [.impliedMatch, .impliedAbsent, .lease],
                else: "give `through`, or use If-Lease. A fork never replaces a log"),
            Route(
                [.post], "/v1/sessions/{name}/stage", .permitted, .ask(SessionWrites.stage), body: .conversation,
                if: .lease, else: stageGuard),
            Route(
                [.delete], "/v1/sessions/{name}/stage", .permitted, .ask(SessionWrites.discardStage),
                parameters: [.stageID], if: .lease, else: stageGuard),

            // Contents of heaps
            Route(read, "/v1/heaps/{name}", .permitted, .handler(.download), parameters: [.consistency]),
            Route([.put], "/v1/heaps/{name}", .permitted, .handler(.upload), body: .contents, if: .all),
            Route(
                [.delete], "/v1/heaps/{name}", .permitted, .ask(ContentsWrites.delete), if: [.match, .lease],
                else: "use If-Match"),
            Route([.post], "/v1/heaps/{name}/compose", .permitted, .ask(ContentsWrites.compose), if: .all),
            Route(read, "/v1/chunks/{name}", .administrator, .ask(ChunkReads.get)),

            // Tags of heaps
            Route(
                read, "/v1/heaps", .permitted, .ask(Heaps.query),
                parameters: [.tag, .contents, .prefix, .startAfter, .limit, .consistency]),
            Route(read, "/v1/heaps/{name}/tags", .permitted, .ask(Heaps.tags), parameters: [.consistency]),
            Route([.put], "/v1/heaps/{name}/tags", .permitted, .ask(Heaps.replaceTags), if: .lease, else: tagGuard),
            Route([.patch], "/v1/heaps/{name}/tags", .permitted, .ask(Heaps.mergeTags), if: .lease, else: tagGuard),
            Route([.delete], "/v1/heaps/{name}/tags", .permitted, .ask(Heaps.clearTags), if: .lease, else: tagGuard),

            // Leases
            Route(
                read, "/v1/leases", .permitted, .ask(Leases.list),
                parameters: [.prefix, .startAfter, .limit, .attachedKeys, .consistency]),
            Route([.post], "/v1/leases", .permitted, .ask(Leases.renewAll), if: .impliedMatch, else: leaseGuard),
            Route(
                read, "/v1/leases/{name}", .permitted, .ask(Leases.get),
                parameters: [.after, .wait, .remaining, .consistency]),
            Route([.put], "/v1/leases/{name}", .permitted, .ask(Leases.acquire), if: [.absent, .lease]),
            Route(
                [.delete], "/v1/leases/{name}", .permitted, .ask(Leases.release), parameters: [.token],
                if: .lease, else: leaseGuard),
            Route(
                [.post], "/v1/leases/{name}/renew", .permitted, .ask(Leases.renew), if: .impliedMatch, else: leaseGuard),

            // Job queues
            Route(read, "/v1/queues/{name}", .permitted, .ask(Queues.stats), parameters: [.consistency]),
            Route(read, "/v1/queues", .permitted, .ask(Queues.list), parameters: [.startAfter, .limit, .consistency]),
            Route([.post], "/v1/queues/{name}/claim", .permitted, .ask(Queues.claim), else: leaseGuard),
            Route([.post], "/v1/queues/{name}/jobs", .permitted, .ask(Queues.add), if: .lease, else: "use `replace`"),
            Route(
                read, "/v1/queues/{name}/jobs", .permitted, .ask(Queues.jobs),
                parameters: [.jobState, .prefix, .jobData, .startAfter, .limit, .consistency]),
            Route([.delete], "/v1/queues/{name}/jobs", .permitted, .ask(Queues.cancelAll), parameters: [.jobPrefix]),
            Route(read, "/v1/queues/{name}/jobs/{id}", .permitted, .ask(Queues.job), parameters: [.consistency]),
            Route([.delete], "/v1/queues/{name}/jobs/{id}", .permitted, .ask(Queues.cancel), if: .match),
            Route(
                [.post], "/v1/queues/{name}/jobs/{id}/retry", .permitted, .ask(Queues.retry), body: .unused, if: .match),

            // Access tokens
            Route(read, "/v1/tokens", .permitted, .ask(Tokens.list), on: .both),
            Route([.post], "/v1/tokens", .permitted, .ask(Tokens.create), on: .both, if: .impliedAbsent),
            Route([.delete], "/v1/tokens", .permitted, .ask(Tokens.open), on: .both, parameters: [.confirm]),
            Route([.post], "/v1/tokens/{name}/rotate", .permitted, .ask(Tokens.rotate), on: .both, if: .impliedMatch),
            Route([.delete], "/v1/tokens/{name}", .permitted, .ask(Tokens.revoke), on: .both),

            // The Model Context Protocol
            Route([], "/mcp[/]", .permitted, .handler(.mcp), parameters: nil, if: .lease, else: toolGuard),
            Route([.get], "/sse[/]", .permitted, .handler(.sse), parameters: nil),
            Route([.post], "/message[/]", .permitted, .handler(.message), parameters: nil, if: .lease, else: toolGuard),
            Route(
                [.post], "/raft/message", .relay, .handler(.relayedMessage), on: .cluster, body: .frame,
                parameters: nil, if: .lease),

            // The node and its cluster
            Route(read, "/v1/cluster", .metrics, .handler(.cluster), on: .both),
            Route(read, "/v1/cluster/timeline", .metrics, .handler(.clusterTimeline), on: .both),
            Route(read, "/v1/cluster/clients", .metrics, .handler(.clusterClients), on: .both),
            Route(read, "/v1/members", .permitted, .handler(.members), on: .both),
            Route(read, "/v1/members/prometheus", .metrics, .handler(.targets), on: .both),
            Route(read, "/raft/clients", .node, .handler(.clients), on: .cluster),
            Route([.post], "/raft/changed", .node, .handler(.changeNotice), on: .cluster, body: .administration),
            Route(read, "/raft/timeline", .node, .handler(.timeline), on: .cluster),
            Route([.post], "/raft/stopping", .node, .handler(.stopNotice), on: .cluster, body: .administration),
            Route(read, "/raft/report", .node, .tell(MemberReport.response), on: .cluster),
            // HAProxy asks with OPTIONS whether a server lives, unless it is told otherwise.
            Route(read + [.options], "/", .everybody, .tell { _ in OperatorPage.location }, parameters: nil),
            Route(read, "/ui[/]", .everybody, .handler(.page), parameters: nil),
            Route(read, "/v1/backup", .permitted, .handler(.backup)),
            Route([.put], "/v1/backups/{name}", .administrator, .ask(Backups.begin)),
            Route([.post], "/v1/backups/{name}/renew", .administrator, .ask(Backups.renew), if: .impliedMatch),
            Route([.post], "/v1/backups/{name}/complete", .administrator, .ask(Backups.complete)),
            Route([.delete], "/v1/backups/{name}", .administrator, .ask(Backups.cancel)),
            Route([.delete], "/v1/backup/schedule", .administrator, .ask(Backups.unschedule)),
            Route([.put], "/v1/backup/shipment", .administrator, .ask(Backups.ship)),
            Route(read, "/v1/log", .administrator, .handler(.log), parameters: [.logIndex]),
            Route([.post], "/v1/purge", .administrator, .ask(Purges.request), body: .unused),
            Route(read, "/v1/purge", .administrator, .handler(.purgeStatus), parameters: [.purgeIndex]),
            Route(read, "/v1/usage", .administrator, .handler(.usage), parameters: [.prefix, .usageLimit]),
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

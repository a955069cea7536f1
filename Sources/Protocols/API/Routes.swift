import Diagnostics
import HTTP

/// The HTTP API of a node, one route per row. The first matching row handles a request.
///
/// Ports, methods, access, query parameters, body limits and the list of paths in a 404 all derive from this table.
/// `/openapi.json` combines it with the descriptions in ``OpenAPITag``.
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
            Route(read, "/v1/kv/{key...}", .permitted, .ask(KeyValue.get), parameters: [.consistency]),
            Route([.put], "/v1/kv/{key...}", .permitted, .ask(KeyValue.put), body: .value, parameters: [.ttl, .lease]),
            Route([.delete], "/v1/kv/{key...}", .permitted, .ask(KeyValue.delete)),
            Route(
                read, "/v1/kv", .permitted, .ask(KeyValue.list),
                parameters: [.prefix, .delimiter, .values, .startAfter, .limit, .consistency]),
            Route([.delete], "/v1/kv", .permitted, .ask(KeyValue.deleteAll), parameters: [.wantedPrefix]),
            Route([.post], "/v1/txn", .permitted, .ask(Transactions.post), parameters: [.ttl, .lease]),
            Route(
                read, "/v1/watch", .permitted, .handler(.watch),
                parameters: [.prefix, .session, .sessions, .heaps, .fromRevision]),

            // etcd's JSON gateway, whose calls stand in EtcdMethods.swift of Node
            Route([.post], "/v3/{call...}", .etcd, .handler(.etcd), parameters: nil),
            Route([.post], "/v3beta/{call...}", .etcd, .handler(.etcd), parameters: nil),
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
            Route([.post], "/v1/sessions/{name}", .permitted, .ask(SessionWrites.write), body: .conversation),
            Route([.delete], "/v1/sessions/{name}", .permitted, .ask(SessionWrites.delete)),
            Route([.delete], "/v1/sessions", .permitted, .ask(SessionWrites.deleteAll), parameters: [.sessionPrefix]),
            Route(
                read, "/v1/sessions/{name}/entries", .permitted, .ask(Sessions.entries),
                parameters: [.startAfterIndex, .order, .contains, .limit, .fields, .state, .consistency]),
            Route([.post], "/v1/sessions/{name}/entries", .permitted, .ask(SessionWrites.append)),
            Route(
                [.delete], "/v1/sessions/{name}/entries", .permitted, .ask(SessionWrites.trim), parameters: [.before]),
            Route(
                read, "/v1/sessions/{name}/entries/latest", .permitted, .ask(Sessions.latest),
                parameters: [.fields, .consistency]),
            Route(
                read, "/v1/sessions/{name}/stream", .permitted, .handler(.logStream),
                parameters: QueryParameter.ofStream),
            Route([.post], "/v1/sessions/{name}/fork", .permitted, .ask(SessionWrites.fork)),
            Route([.post], "/v1/sessions/{name}/stage", .permitted, .ask(SessionWrites.stage), body: .conversation),
            Route(
                [.delete], "/v1/sessions/{name}/stage", .permitted, .ask(SessionWrites.discardStage),
                parameters: [.stageID]),

            // Contents of heaps
            Route(read, "/v1/heaps/{name}", .permitted, .handler(.download), parameters: [.consistency]),
            Route([.put], "/v1/heaps/{name}", .permitted, .handler(.upload), body: .contents),
            Route([.delete], "/v1/heaps/{name}", .permitted, .ask(ContentsWrites.delete)),
            Route([.post], "/v1/heaps/{name}/compose", .permitted, .ask(ContentsWrites.compose)),
            Route(read, "/v1/chunks/{name}", .administrator, .ask(ChunkReads.get)),

            // Tags of heaps
            Route(
                read, "/v1/heaps", .permitted, .ask(Heaps.query),
                parameters: [.tag, .contents, .prefix, .startAfter, .limit, .consistency]),
            Route(read, "/v1/heaps/{name}/tags", .permitted, .ask(Heaps.tags), parameters: [.consistency]),
            Route([.put], "/v1/heaps/{name}/tags", .permitted, .ask(Heaps.replaceTags)),
            Route([.patch], "/v1/heaps/{name}/tags", .permitted, .ask(Heaps.mergeTags)),
            Route([.delete], "/v1/heaps/{name}/tags", .permitted, .ask(Heaps.clearTags)),

            // Leases
            Route(
                read, "/v1/leases", .permitted, .ask(Leases.list),
                parameters: [.prefix, .startAfter, .limit, .attachedKeys, .consistency]),
            Route([.post], "/v1/leases", .permitted, .ask(Leases.renewAll)),
            Route(
                read, "/v1/leases/{name}", .permitted, .ask(Leases.get),
                parameters: [.after, .wait, .remaining, .consistency]),
            Route([.put], "/v1/leases/{name}", .permitted, .ask(Leases.acquire)),
            Route([.delete], "/v1/leases/{name}", .permitted, .ask(Leases.release), parameters: [.token]),
            Route([.post], "/v1/leases/{name}/renew", .permitted, .ask(Leases.renew)),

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
            Route(read, "/v1/cluster", .metrics, .handler(.cluster), on: .both),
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
            Route([.put], "/v1/backup/shipment", .administrator, .ask(Backups.ship)),
            Route(read, "/v1/log", .administrator, .handler(.log), parameters: [.logIndex]),
            Route([.post], "/v1/purge", .administrator, .ask(Purges.request)),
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

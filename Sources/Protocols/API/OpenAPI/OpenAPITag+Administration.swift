/// The operations of administrators and monitoring. Not optimized: large literals are slow to optimize.
extension OpenAPITag {
    @_optimize(none)
    static var tokens: OpenAPITag {
        OpenAPITag(
            name: "tokens", title: "Tokens",
            description: "Access tokens. Until authentication is enabled, a write needs the node's operator token.",
            kind: .administration,
            operations: [
                .init(
                    request: "GET /v1/tokens", id: "listTokens",
                    summary: "Lists the tokens and their rules, without secrets.", answer: "Tokens"),
                .init(
                    request: "POST /v1/tokens", id: "createToken",
                    summary: "Creates a token. The first one enables authentication.", body: "NewToken",
                    answer: "TokenWritten", created: true, errors: [409]),
                .init(
                    request: "DELETE /v1/tokens", id: "disableAuthentication",
                    summary: "Deletes all tokens and disables authentication.", answer: "Deleted", errors: [409]),
                .init(
                    request: "POST /v1/tokens/{name}/rotate", id: "rotateToken",
                    summary: "Replaces the secret. The old one works for `overlap` seconds.", body: "NewSecret",
                    answer: "TokenWritten", errors: [404, 409]),
                .init(
                    request: "DELETE /v1/tokens/{name}", id: "revokeToken", summary: "Revokes a token.",
                    answer: "Deleted"),
            ])
    }

    @_optimize(none)
    static var backups: OpenAPITag {
        OpenAPITag(
            name: "backups", title: "Backups", description: "The steps of a backup, as `raftctl backup` takes them.",
            kind: .administration,
            operations: [
                .init(
                    request: "GET /v1/backup", id: "getSnapshot",
                    summary: "Streams a snapshot of the state with its archived entries, without heap contents.",
                    answer: .bytes,
                    answerHeaders: [.fileName, .omittedHeaps]),
                .init(
                    request: "GET /v1/chunks/{name}", id: "getChunk",
                    summary: "Returns the chunk of heap contents whose SHA-256 is `name`, in hexadecimal.",
                    answer: .bytes, errors: [404]),
                .init(
                    request: "PUT /v1/backups/{name}", id: "beginBackup",
                    summary:
                        "Takes a hold that protects chunks from garbage collection. `name` is 16 random hexadecimal digits.",
                    body: "BeginBackup", answer: "Done", errors: [409]),
                .init(
                    request: "POST /v1/backups/{name}/renew", id: "renewBackup", summary: "Renews the hold.",
                    body: "RenewBackup", answer: "Done", errors: [409]),
                .init(
                    request: "POST /v1/backups/{name}/complete", id: "completeBackup",
                    summary: "Releases the hold and records the backup.", body: "CompleteBackup", answer: "Done"),
                .init(
                    request: "DELETE /v1/backups/{name}", id: "cancelBackup",
                    summary: "Releases the hold without a record.", answer: "Done"),
                .init(
                    request: "DELETE /v1/backup/schedule", id: "deleteBackupSchedule",
                    summary: "Stops expecting scheduled and continuous backups.", answer: "Done"),
                .init(
                    request: "GET /v1/log", id: "getLog",
                    summary: "Returns up to 16 MiB of applied Raft log entries, in a binary format.", answer: .bytes,
                    errors: [409], others: [.init(410, "This member has compacted the entry.")]),
                .init(
                    request: "PUT /v1/backup/shipment", id: "recordShipment",
                    summary: "Records the progress of continuous backup. Members keep the log after it for a while.",
                    body: "Shipment", answer: "Done"),
            ])
    }

    @_optimize(none)
    static var storage: OpenAPITag {
        OpenAPITag(
            name: "storage", title: "Purges and usage",
            description: "Erasing deleted data, and finding what fills the store.", kind: .administration,
            operations: [
                .init(
                    request: "POST /v1/purge", id: "startPurge",
                    summary: "Starts erasing all that was deleted, expired, overwritten or truncated so far.",
                    answer: "PurgeStarted"),
                .init(
                    request: "GET /v1/purge", id: "getPurge",
                    summary: "Reports whether each member has completed a purge, and why not.", answer: "Purge",
                    errors: [404]),
                .init(
                    request: "GET /v1/usage", id: "getUsage",
                    summary: "Returns the largest prefixes, session logs, keys and heaps. It scans all names.",
                    answer: "Usage"),
            ])
    }

    @_optimize(none)
    static var cluster: OpenAPITag {
        OpenAPITag(
            name: "cluster", title: "Cluster", description: "The status of the cluster and of this node.", kind: .other,
            operations: [
                .init(
                    request: "GET /v1/cluster", id: "getCluster",
                    summary: "Returns the cluster's health status, problems with their fixes, and members.",
                    answer: "Cluster"),
                .init(
                    request: "GET /v1/cluster/timeline", id: "getClusterTimeline",
                    summary:
                        "Returns each member's figures of the last hour, the elections and the changes of members.",
                    answer: "Timeline"),
                .init(
                    request: "GET /v1/cluster/clients", id: "getClusterClients",
                    summary: "Returns the busiest clients of the last minute over all members.", answer: "Clients"),
                .init(
                    request: "GET /v1/members", id: "getMembers",
                    summary: "Returns the members' addresses. The header Raftd-Members changes with them.",
                    answer: "Members"),
                .init(
                    request: "GET /v1/members/prometheus", id: "getPrometheusTargets",
                    summary: "Returns the members as targets for the HTTP service discovery of Prometheus.",
                    answer: "Targets"),
                .init(
                    request: "GET /raft/status", id: "getNodeStatus",
                    summary: "Returns this node's role, term, log indexes and members.", answer: "NodeStatus"),
            ])
    }

    @_optimize(none)
    static var membership: OpenAPITag {
        OpenAPITag(
            name: "membership", title: "Membership",
            description:
                "Membership changes, on the cluster port only. A 503 with `not_found` names an unknown member.",
            kind: .administration,
            operations: [
                .init(
                    request: "POST /raft/join", id: "addMember", summary: "Adds a member.", body: "Join",
                    answer: "Done", errors: [409]),
                .init(
                    request: "POST /raft/leave", id: "removeMember", summary: "Removes a member.", body: "MemberChange",
                    answer: "Done", errors: [409]),
                .init(
                    request: "POST /raft/replace", id: "replaceMember",
                    summary: "Reserves a member's place for an empty disk.", body: "MemberChange", answer: "Done",
                    errors: [409]),
                .init(
                    request: "POST /raft/transfer", id: "transferLeadership", summary: "Transfers leadership.",
                    body: "Transfer", answer: "Done", errors: [409]),
            ])
    }

    @_optimize(none)
    static var probes: OpenAPITag {
        OpenAPITag(
            name: "probes", title: "Probes and metrics", description: "Health probes and metrics.", kind: .other,
            operations: [
                .init(
                    request: "GET /livez", id: "getLiveness", summary: "Liveness probe: 200 while the node responds.",
                    answer: .text, answerHeaders: [.cluster, .node]),
                .init(
                    request: "GET /readyz", id: "getReadiness",
                    summary:
                        "Readiness probe: 200 while the node can serve requests, otherwise 503 with the failed checks.",
                    answer: .text, query: [.exclude], others: [failedCheck]),
                .init(
                    request: "GET /metrics", id: "getMetrics",
                    summary: "Returns the metrics in Prometheus's text format.", answer: .text),
            ])
    }

    @_optimize(none)
    static var node: OpenAPITag {
        OpenAPITag(
            name: "node", title: "Other routes", description: "The web interface and this document.", kind: .other,
            operations: [
                .init(
                    request: "GET /", id: "getRoot", summary: "Redirects to `/ui`.", answer: .empty, status: 303,
                    answerHeaders: [.location]),
                .init(
                    request: "OPTIONS /", id: "checkRoot", summary: "The same, for HAProxy's default health check.",
                    answer: .empty, status: 303, answerHeaders: [.location]),
                .init(request: "GET /ui", id: "getWebInterface", summary: "Returns the web interface.", answer: .page),
                .init(
                    request: "GET /openapi.json", id: "getOpenAPI",
                    summary: "Returns the OpenAPI 3.1 description of the API.", answer: .anyJSON),
                .init(
                    request: "GET /.well-known/{path}", id: "getWellKnown",
                    summary: "Always 404, which tells MCP clients that there is no OAuth server.", answer: "Error",
                    status: 404),
            ])
    }

    /// The response of a probe that fails.
    static let failedCheck = OpenAPIResponse(503, "A check failed.", .probeFailure)
}

/// The operations of MCP and of etcd's API. Not optimized: large literals are slow to optimize.
extension OpenAPITag {
    @_optimize(none)
    static var mcp: OpenAPITag {
        OpenAPITag(
            name: "mcp", title: "MCP",
            description: "The Model Context Protocol. `/mcp` needs --http-port; `/sse` and `/message` need --sse-port.",
            kind: .mcp, specification: "https://modelcontextprotocol.io/specification",
            operations: [
                .init(
                    request: "POST /mcp", id: "postMCP",
                    summary: "Sends an MCP message over Streamable HTTP. Only with --http-port.", body: "JSONRPC",
                    answer: .mcpResponse, headers: [.mcpSession, .mcpVersion, .mcpMethod, .mcpName, .sessionLog],
                    answerHeaders: [.mcpSession], others: [.init(202, "The message needs no response.", .empty)]),
                .init(
                    request: "GET /mcp", id: "streamMCP", summary: "Streams the notifications of an MCP session.",
                    answer: .mcpEvents, headers: [.mcpSession, .mcpVersion, .lastEventID]),
                .init(
                    request: "DELETE /mcp", id: "deleteMCPSession", summary: "Closes an MCP session.", answer: .empty,
                    headers: [.mcpSession, .mcpVersion]),
                .init(
                    request: "GET /sse", id: "openSSE",
                    summary: "Opens a session of MCP's older HTTP+SSE transport. Only with --sse-port.",
                    answer: .mcpEvents, headers: [.sessionLog]),
                .init(
                    request: "POST /message", id: "postSSEMessage",
                    summary: "Sends a message in an HTTP+SSE session. The response arrives on the session's stream.",
                    body: "JSONRPC", answer: .text, status: 202, headers: [.sessionLog], query: [.sseSession]),
            ])
    }

    @_optimize(none)
    static var gateway: OpenAPITag {
        OpenAPITag(
            name: "etcd", title: "etcd", description: "etcd's JSON gateway.", kind: .gateway,
            specification: "https://etcd.io/docs/v3.5/dev-guide/api_grpc_gateway/",
            operations: [
                .init(
                    request: "POST /v3/{call}", id: "callEtcd",
                    summary: "Calls etcd's JSON gateway, such as `/v3/kv/range`.", body: "EtcdMessage",
                    answer: "EtcdMessage", headers: [.requiresLeader]),
                .init(
                    request: "POST /v3beta/{call}", id: "callEtcdBeta", summary: "The same, for older clients.",
                    body: "EtcdMessage", answer: "EtcdMessage", headers: [.requiresLeader]),
            ])
    }

    @_optimize(none)
    static var etcdProbes: OpenAPITag {
        OpenAPITag(
            name: "etcd-probes", title: "etcd health checks", description: "etcd's version and health checks.",
            kind: .other,
            operations: [
                .init(
                    request: "GET /version", id: "getEtcdVersion",
                    summary: "Returns the etcd version whose API is served.", answer: "EtcdVersion"),
                .init(
                    request: "GET /health", id: "getEtcdHealth", summary: "etcd's health check.", answer: "EtcdHealth",
                    query: [.serializable, .exclude], others: [.init(503, "The node is unhealthy.", "EtcdUnhealthy")]),
                .init(
                    request: "GET /livez/serializable_read", id: "checkLiveRead",
                    summary: "200 while the node responds.", answer: .text, query: [.verbose]),
                .init(
                    request: "GET /readyz/serializable_read", id: "checkSerializableRead",
                    summary: "200 unless the node's state is corrupt.", answer: .text, query: [.verbose],
                    others: [failedCheck]),
                .init(
                    request: "GET /readyz/data_corruption", id: "checkDataCorruption",
                    summary: "200 unless the node's state is corrupt.", answer: .text, query: [.verbose],
                    others: [failedCheck]),
                .init(
                    request: "GET /readyz/non_learner", id: "checkNonLearner",
                    summary: "200 unless the node is a learner.", answer: .text, query: [.verbose],
                    others: [failedCheck]),
                .init(
                    request: "GET /readyz/linearizable_read", id: "checkLinearizableRead",
                    summary: "200 while the node can serve linearizable reads.", answer: .text, query: [.verbose],
                    others: [failedCheck]),
            ])
    }
}

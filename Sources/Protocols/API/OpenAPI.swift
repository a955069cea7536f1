import Bytes
import HTTP
import StateMachine

/// Makes `/openapi.json`, the OpenAPI 3.1 description of the routes (https://spec.openapis.org/oas/v3.1.0).
///
/// Its functions run once, and are not optimized to save build time.
enum OpenAPI {
    static let response = HTTPResponse.json(.ok, document.encoded)

    private static let head: String = #"""
        {"openapi": "3.1.0",
         "info": {"title": "raftd", "version": "\#(Version.current)",
            "description": "A replicated store for AI agents: keys, session logs, heaps with tags, leases and jobs. Any \#
        node accepts any request.\n\nAn operation's `x-ports` says whether it is served on the `client` port \#
        (--http-port or --sse-port), the `cluster` port (--cluster-port) or both. Its `x-access` says whom it serves \#
        once the cluster has tokens: `everybody`, a `token` whose rules cover the request, a token with `metrics` \#
        access, an `administrator`, or also the `joining-node`. The routes that only nodes call are internal, and not \#
        described.\n\nEvery response of the client port has the header `Raftd-Version`, with the node's release. \#
        HEAD works wherever GET does, except for MCP. Any request may also fail with the shared \#
        responses 405, 417, 501 and 505.",
            "license": {"name": "Apache 2.0", "identifier": "Apache-2.0"}},
         "security": [{"bearer": []}, {"certificate": []}, {}]}
        """#

    private static let securitySchemes: String = """
        {"bearer": {"type": "http", "scheme": "bearer",
            "description": "An access token, or the node's operator token. Required once the cluster has tokens, \
        unless the rules of `anonymous` cover the request. etcd's gateway also accepts it without `Bearer`."},
         "certificate": {"type": "mutualTLS",
            "description": "A certificate from the client CA whose common name is the name of a token."}}
        """

    @_optimize(none)
    private static var document: JSONValue {
        let tags: [OpenAPITag] = OpenAPITag.all
        var responses = JSONObject()
        for response in OpenAPIResponse.shared { responses[String(response.status)] = response.document }
        var document: JSONObject = SchemaText.json(head).object ?? JSONObject()
        document["tags"] = .array(tags.map(self.document(of:)))
        document["paths"] = .object(paths(of: tags))
        document["components"] = [
            "schemas": .object(OpenAPISchemas.all), "responses": .object(responses),
            "securitySchemes": SchemaText.json(securitySchemes),
        ]
        return .object(document)
    }

    @_optimize(none)
    private static func document(of tag: OpenAPITag) -> JSONValue {
        var document = JSONObject()
        document["name"] = .string(tag.name)
        document["x-displayName"] = .string(tag.title)
        document["description"] = .string(tag.description)
        if let url = tag.specification { document["externalDocs"] = ["url": .string(url)] }
        return .object(document)
    }

    /// - Precondition: every operation has a route.
    @_optimize(none)
    private static func paths(of tags: [OpenAPITag]) -> JSONObject {
        var routes: [String: Route] = [:]
        for route in Routes.all {
            let path: String = route.path.text.replacing("...", with: "").replacing("[/]", with: "")
            let methods: [HTTPMethod] = route.methods.isEmpty ? [.get, .post, .delete] : route.methods
            for method in methods { routes["\(method.name) \(path)"] = route }
        }
        var paths = JSONObject()
        for tag in tags {
            for operation in tag.operations {
                guard let route = routes[operation.request] else {
                    invariantFailure("there is no route \(operation.request)")
                }
                let words: [String] = operation.request.split(separator: " ").map(String.init)
                var item: JSONObject = paths[words[1]]?.object ?? JSONObject()
                if words[1].contains("{") { item["parameters"] = .array(variables(of: words[1])) }
                item[words[0].lowercased()] = document(operation, tag, route)
                paths[words[1]] = .object(item)
            }
        }
        return paths
    }

    @_optimize(none)
    private static func document(_ operation: OpenAPIOperation, _ tag: OpenAPITag, _ route: Route) -> JSONValue {
        let writes: Bool = operation.isWrite && !(route.methods.first?.isSafe ?? true)
        var headers: [OpenAPIHeader] = []
        if route.conditions.contains(.match) { headers.append(.ifMatch) }
        if route.conditions.contains(.absent) { headers.append(.ifAbsent) }
        headers += operation.headers
        if writes, tag.kind == .data { headers.append(.idempotencyKey) }
        if route.conditions.contains(.lease) { headers += [.ifLease, .endLease] }
        invariant(
            !writes || (route.body == .unused) == (operation.body.document == nil),
            "the route and the description of \(operation.request) disagree about its body")
        var parameters: [JSONValue] = headers.map {
            parameter($0.name, in: "header", isRequired: false, .string($0.description), SchemaText.schema($0.schema))
        }
        for query in (route.parameters ?? []) + operation.query {
            var schema: JSONObject = query.schema.object ?? JSONObject()
            let description: JSONValue? = schema["description"]
            schema["description"] = nil
            parameters.append(
                parameter(query.name, in: "query", isRequired: query.isRequired, description, .object(schema)))
        }
        var ports: [JSONValue] = []
        if route.ports.contains(.client) { ports.append("client") }
        if route.ports.contains(.cluster) { ports.append("cluster") }

        var document = JSONObject()
        document["operationId"] = .string(operation.id)
        document["summary"] = .string(operation.summary)
        if route.ports == .cluster { document["description"] = "Served on the cluster port only." }
        document["tags"] = [.string(tag.name)]
        document["x-ports"] = .array(ports)
        document["x-access"] = .string(access(to: route, tag))
        if route.access == .everybody { document["security"] = [] }
        document["parameters"] = .array(parameters)
        if let content = operation.body.document { document["requestBody"] = ["required": true, "content": content] }
        document["responses"] = .object(responses(to: operation, tag, route, writes: writes))
        return .object(document)
    }

    private static func access(to route: Route, _ tag: OpenAPITag) -> String {
        switch route.access {
        case .everybody: "everybody"
        case .permitted, .etcd: tag.kind == .administration ? "administrator" : "token"
        case .metrics: "metrics"
        case .administrator: "administrator"
        case .joiningNode: "joining-node"
        case .node, .relay: invariantFailure("\(route.path.text) is internal")
        }
    }

    @_optimize(none)
    private static func responses(
        to operation: OpenAPIOperation, _ tag: OpenAPITag, _ route: Route, writes: Bool
    ) -> JSONObject {
        let summary: String = operation.status < 300 ? "Success." : "The only regular response."
        var own = [OpenAPIResponse(operation.status, summary, operation.answer, operation.answerHeaders)]
        if operation.created { own.append(.init(201, "Created.", operation.answer, operation.answerHeaders)) }
        if let condition = operation.condition {
            own.append(
                .init(412, "The condition failed, or the lease is no longer held. Nothing was changed.", condition))
        }
        var responses = JSONObject()
        for response in own + operation.others { responses[String(response.status)] = response.document }

        var errors: [Int] = [400, 403, 408, 414, 421, 431, 500, 503] + operation.errors
        if route.access != .everybody { errors.append(401) }
        switch tag.kind {
        case .data: errors += [404, 412, 413, 415, 422, 504, 507] + (writes ? [409] : [])
        case .administration: errors += writes ? [413, 415, 504, 507] : []
        case .other: break
        case .mcp:
            let text = "A JSON-RPC error, whose `data.code` is raftd's error code."
            responses["default"] = OpenAPIResponse(0, text, "JSONRPC").document
            return responses
        case .gateway:
            let text = "etcd's error, with the status that etcd's gateway gives it, or an error of HTTP itself."
            responses["default"] = OpenAPIResponse(0, text, "GatewayError").document
            return responses
        }
        for status in errors.sorted().map(String.init) where responses[status] == nil {
            responses[status] = ["$ref": .string("#/components/responses/\(status)")]
        }
        return responses
    }

    @_optimize(none)
    private static func parameter(
        _ name: String, in place: String, isRequired: Bool, _ description: JSONValue?, _ schema: JSONValue
    ) -> JSONValue {
        var document = JSONObject()
        document["name"] = .string(name)
        document["in"] = .string(place)
        document["required"] = .bool(isRequired)
        document["description"] = description
        document["schema"] = schema
        return .object(document)
    }

    /// The variable parts of paths, with their schemas. For each name, the first row whose text is in a path applies.
    private static let variables: [(text: String, name: String, schema: String, description: String)] = [
        ("/tokens/{", "name", "Identifier", "The name of the token."),
        ("/backups/{", "name", "hex16", "The ID of the backup, which the client chooses at random."),
        ("/queues/{", "name", "QueueName", "The name of the queue, percent-encoded."),
        ("{id}", "id", "Key", "The ID of the job, percent-encoded."),
        ("/chunks/{", "name", "hex64", "The SHA-256 of the chunk."),
        (
            "{name}", "name", "Name",
            "Percent-encoded, including `/`. Alternatively, omit the segment and pass `?name=`."
        ),
        ("{key}", "key", "Key", "Percent-encoded. It may contain slashes."),
        ("{call}", "call", "string", "The path of the call, such as `kv/range`, with its slashes unencoded."),
        ("{path}", "path", "string", "Any path."),
    ]

    @_optimize(none)
    private static func variables(of path: String) -> [JSONValue] {
        var names: Set<String> = []
        return variables.filter { path.contains($0.text) && names.insert($0.name).inserted }.map {
            parameter($0.name, in: "path", isRequired: true, .string($0.description), SchemaText.schema($0.schema))
        }
    }
}

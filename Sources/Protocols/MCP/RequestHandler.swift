import API
import Bytes

/// Turns MCP requests into ``Work``. It has no state.
public struct RequestHandler: Sendable {
    private let server: Implementation
    private let maxValueSize: Int

    /// - Parameters:
    ///   - version: the version of this program.
    ///   - maxValueSize: the size limit of an entry, in bytes.
    public init(version: String, maxValueSize: Int) {
        server = Implementation(version: version)
        self.maxValueSize = maxValueSize
    }

    /// - Throws: the error to return.
    public func work(for request: RPCRequest, _ context: RequestContext) throws(RPCError) -> Work {
        let resources = ResourceRequests(context: context, server: server)
        let hasHandshake = context.revision.hasHandshake
        switch request.method {
        case "tools/list":
            return try list("tools", Tool.all.map { $0.definition(context.revision) }, request.params, context)
        case "tools/call": return try call(request.params, context)
        case "resources/list": return try resources.list(request.params)
        case "resources/templates/list": return try resources.templates(request.params)
        case "resources/read": return try resources.read(request.params)
        case "prompts/get": throw .invalidParams("there are no prompts")
        // This server has no prompts, but some clients ask for them anyway.
        case "prompts/list": return try list("prompts", [], request.params, context)
        case "server/discover" where !hasHandshake: return .answer(.result(discovery(context)))
        case "subscriptions/listen" where !hasHandshake: return .listen(try listen(request.params, context))
        case "ping" where hasHandshake: return .answer(.done)
        case "resources/subscribe" where hasHandshake: return try resources.subscribe(request.params, isOn: true)
        case "resources/unsubscribe" where hasHandshake: return try resources.subscribe(request.params, isOn: false)
        case "logging/setLevel" where hasHandshake:
            guard RequestHandler.logLevels.contains(request.params["level"]?.string ?? "") else {
                throw .invalidParams("`level` must be one of \(RequestHandler.logLevels.joined(separator: ", "))")
            }
            // This server sends no log messages, so the level does not matter.
            return .answer(.done)
        default: throw .methodNotFound(request.method)
        }
    }

    /// The result of `initialize`.
    /// - Throws: for a missing parameter.
    public func handshake(_ request: RPCRequest) throws(RPCError) -> Handshake {
        guard let requested = request.params["protocolVersion"]?.string else {
            throw .invalidParams("`protocolVersion` must be a string")
        }
        for name in ["capabilities", "clientInfo"] where request.params[name]?.object == nil {
            throw .invalidParams("`\(name)` must be an object")
        }
        let revision = ProtocolRevision.negotiated(requested)
        let result = [UInt8].object(reserving: 512) { json in
            json.pair("protocolVersion", revision.rawValue)
            json.key("capabilities")
            RequestHandler.capabilities(withHandshake: true).write(to: &json)
            json.key("serverInfo")
            server.json(revision).write(to: &json)
            json.pair("instructions", RequestHandler.instructions)
        }
        return Handshake(revision: revision, result: result)
    }

    // MARK: What this server is

    private func discovery(_ context: RequestContext) -> [UInt8] {
        ResultText.object(context.revision, server, caching: ResultText.unchangingMilliseconds) { json in
            let versions = ProtocolRevision.allCases.reversed().map { JSONValue.string($0.rawValue) }
            json.key("supportedVersions")
            JSONValue.array(Array(versions)).write(to: &json)
            json.key("capabilities")
            RequestHandler.capabilities(withHandshake: false).write(to: &json)
            json.pair("instructions", RequestHandler.instructions)
        }
    }

    /// Log levels can only be set in revisions with a handshake.
    private static func capabilities(withHandshake hasHandshake: Bool) -> JSONValue {
        let common: [JSONObject.Member] = [
            .init(key: "tools", value: ["listChanged": false]),
            .init(key: "resources", value: ["subscribe": true, "listChanged": true]),
            .init(key: "prompts", value: ["listChanged": false]),
        ]
        return .object(JSONObject(hasHandshake ? common + [.init(key: "logging", value: [:])] : common))
    }

    private static let logLevels = [
        "debug", "info", "notice", "warning", "error", "critical", "alert", "emergency",
    ]

    private static let instructions = """
        A replicated store for AI agents: session logs (which code ran, from which heap snapshot to which) and the \
        snapshots' contents and tags. Acknowledged writes are durable. To resume work, get the snapshot from \
        get_latest_session_entry, run the next step on it, then record it with append_session_entry. When agents share \
        tasks, acquire_lease assigns each task to one agent at a time. Pass idempotency_key with every write that you \
        might retry.
        """

    /// A list that never changes and has only one page, so that no cursor is valid.
    private func list(
        _ name: String, _ items: [JSONValue], _ params: JSONObject, _ context: RequestContext
    ) throws(RPCError) -> Work {
        guard params.given("cursor") == nil else { throw .foreignCursor }
        let result = ResultText.object(context.revision, server, caching: ResultText.unchangingMilliseconds) { json in
            json.key(name)
            JSONValue.array(items).write(to: &json)
        }
        return .answer(.result(result))
    }

    // MARK: Tools

    private func call(_ params: JSONObject, _ context: RequestContext) throws(RPCError) -> Work {
        guard let name = params["name"]?.string else { throw .invalidParams("`name` must be a string") }
        guard let tool = Tool.all.first(where: { $0.name == name }) else {
            throw .invalidParams("there is no tool `\(name.prefix(100))`")
        }
        guard let arguments = (params.given("arguments") ?? [:]).object else {
            throw .invalidParams("`arguments` must be an object")
        }
        let result = ToolResult(revision: context.revision, server: server)
        do throws(ArgumentFailure) {
            let call = ToolCall(
                tool: name, arguments: try Arguments(arguments, allowed: tool.arguments.map(\.name), readsTexts: true),
                context: context,
                result: result, maxValueSize: maxValueSize)
            return try tool.perform(call)
        } catch {
            return .answer(result.failed("Nothing was done: the argument \(error)."))
        }
    }

    // MARK: Subscriptions

    private func listen(_ params: JSONObject, _ context: RequestContext) throws(RPCError) -> Subscription {
        guard let filter = params["notifications"]?.object else {
            throw .invalidParams("`notifications` must specify what to listen to")
        }
        guard let wanted = (filter.given("resourceSubscriptions") ?? []).array else {
            throw .invalidParams("`resourceSubscriptions` must be an array of URIs")
        }
        guard wanted.count <= Subscription.maximumURIs else {
            throw .invalidParams("a stream may subscribe to at most \(Subscription.maximumURIs) resources")
        }
        var uris: [String] = []
        for value in wanted {
            guard let uri = value.string else {
                throw .invalidParams("`resourceSubscriptions` must be an array of URIs")
            }
            try ResourceURI.checkSubscription(to: uri, context)
            if !uris.contains(uri) { uris.append(uri) }
        }
        return Subscription(resourcesListChanged: filter["resourcesListChanged"]?.bool ?? false, uris: uris)
    }
}

/// The result of `initialize`, which negotiates a revision for a session (MCP 2025-11-25, "Lifecycle").
public struct Handshake: Sendable {
    public let revision: ProtocolRevision
    /// A JSON object.
    public let result: [UInt8]
}

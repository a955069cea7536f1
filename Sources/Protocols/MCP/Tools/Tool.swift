import Bytes
import API

/// A tool that models can call: its definition in `tools/list`, and the function that performs a call.
struct Tool: Sendable {
    /// The effect of a call, for the annotations.
    enum Effect: Sendable {
        case none
        /// Adds something with every call.
        case appends
        /// Adds something once.
        case creates
        /// May remove something.
        case replaces
        /// May remove something, and adds something with every call.
        case rewrites
        /// Lets something last longer.
        case extends

        /// True for writes, which may be repeated by mistake, and may depend on a lease.
        var writes: Bool { self != .none && self != .extends }
    }

    let name: String
    let title: String
    /// For the model.
    let description: String
    let effect: Effect
    /// With `idempotency_key`, `if_lease` and `end_lease` for tools that write.
    let arguments: [ToolArgument]
    /// The schema of the structured content.
    let output: JSONValue
    let perform: @Sendable (ToolCall) throws(ArgumentFailure) -> Work

    init(
        _ name: String, _ title: String, _ effect: Effect, _ arguments: [ToolArgument], returns output: JSONValue,
        _ perform: @escaping @Sendable (ToolCall) throws(ArgumentFailure) -> Work, _ description: String
    ) {
        self.name = name
        self.title = title
        self.description = effect.writes ? "\(description) \(Tool.onceOnly)" : description
        self.effect = effect
        self.arguments = arguments + (effect.writes ? [.idempotencyKey, .ifLease, .endLease] : [])
        self.output = output
        self.perform = perform
    }

    private static let onceOnly = "To retry safely, pass the same `idempotency_key` from the first call on."

    /// As an item of `tools/list`.
    func definition(_ revision: ProtocolRevision) -> JSONValue {
        var tool = JSONObject([
            .init(key: "name", value: .string(name)), .init(key: "description", value: .string(description)),
            .init(key: "inputSchema", value: inputSchema),
        ])
        if revision >= .march2025 { tool["annotations"] = annotations }
        if revision >= .june2025 {
            tool["title"] = .string(title)
            tool["outputSchema"] = output
        }
        return .object(tool)
    }

    private var inputSchema: JSONValue {
        let properties = arguments.map { JSONObject.Member(key: $0.name, value: $0.schema) }
        var schema = JSONObject([
            .init(key: "type", value: "object"), .init(key: "properties", value: .object(JSONObject(properties))),
        ])
        let required = arguments.filter(\.isRequired)
        if !required.isEmpty { schema["required"] = .array(required.map { .string($0.name) }) }
        return .object(schema)
    }

    private var annotations: JSONValue {
        var hints = JSONObject([
            .init(key: "title", value: .string(title)), .init(key: "readOnlyHint", value: .bool(effect == .none)),
            .init(key: "openWorldHint", value: false),
        ])
        if effect != .none {
            hints["destructiveHint"] = .bool(effect == .replaces || effect == .rewrites)
            hints["idempotentHint"] = .bool(effect != .appends && effect != .rewrites)
        }
        return .object(hints)
    }
}

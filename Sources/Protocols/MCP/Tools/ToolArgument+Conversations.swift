import API
import Bytes
import StateMachine

// The arguments of ``ConversationTools``.
extension ToolArgument {
    static let listOrder: ToolArgument = ToolArgument(
        "order",
        [
            "type": "string", "enum": .array(SessionListOrder.allCases.map { .string($0.rawValue) }), "default": "name",
            "description": "`name`: in byte order. `changed`: the most recently changed first.",
        ])
    static let append: ToolArgument = optional(
        "append", "array", "Messages to append, such as [{\"data\":{\"role\":\"user\",\"content\":\"hi\"}}].",
        items: Schema.object(
            [
                "id": Schema.name("An optional id of your choice."),
                "data": ["anyOf": [["type": "object"], Schema.text], "description": "The message."],
            ], required: ["data"]))
    static let truncate: ToolArgument = optional("truncate", "integer", "First delete entries from this index on.")
    static let set: ToolArgument = optional("set", "object", "Names and JSON values to merge into the log's state.")
    static let unset: ToolArgument = optional("unset", "array", "Names to remove from the state.", items: Schema.text)
    static let sessionTTL: ToolArgument = optional(
        "ttl_seconds", "number",
        "The log expires this long after its last write. 0 removes the TTL; omit it to keep the TTL.")
    static let searchedText: ToolArgument = ToolArgument(
        "text", ["type": "string", "description": "The words or the exact phrase, ignoring case."], isRequired: true)
    static let match: ToolArgument = optional(
        "match", "string", "`words` (preferred): all words in any order, also in titles. Default: `substring`.")
    static let deletedSession: ToolArgument = optional("session", "string", "The session log to delete.")
    static let deletedPrefix: ToolArgument = optional(
        "prefix", "string", "Instead of `session`: a non-empty prefix of the names to delete.")

    private static func optional(
        _ name: String, _ type: JSONValue, _ description: JSONValue, items: JSONValue? = nil
    ) -> ToolArgument {
        var schema: JSONObject = JSONObject()
        (schema["type"], schema["items"], schema["description"]) = (type, items, description)
        return ToolArgument(name, Schema.optional(.object(schema)))
    }
}

extension Schema {
    static var match: JSONValue {
        object(
            ["session": text, "index": count, "timestamp": text, "excerpt": text],
            required: ["session", "index", "timestamp", "excerpt"])
    }

    /// The result of `get_session`. Not optimized: it runs once.
    @_optimize(none)
    static var session: JSONValue {
        object(
            [
                "first_index": count, "next_index": count, "latest": optional(["type": "object"]),
                "forked_from": optional(["type": "object"]), "revision": count, "epoch": count,
                "changed_at": optional(text), "ttl": optional(["type": "number"]),
                "expires_in": optional(["type": "number"]), "state": ["type": "object"],
            ], required: ["first_index", "next_index", "revision", "epoch", "state"])
    }
}

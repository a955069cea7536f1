import Bytes
import StateMachine

/// JSON Schemas as text, which costs no compile time, unlike `JSONValue` literals.
///
/// The text is JSON Schema with four abbreviations in the place of a schema:
/// - A name: a JSON type, one of `scalars`, or a capitalized schema of ``OpenAPISchemas``.
/// - A name followed by `|null`.
/// - `[SCHEMA]`: an array.
/// - `{"fields": {…}}`: an object with only these properties. They are required unless their name ends in `?`.
///
/// The result suits generators of clients: enumerations have the type string, and numbers a 64-bit format. Generated
/// unions do not work, so a `oneOf` becomes one object or an untyped value. Its alternatives move to `then`, which
/// validators check and generators ignore.
enum SchemaText {
    /// The expanded schema. A lone name needs no quotes.
    static func schema(_ text: String) -> JSONValue {
        expanded(text.hasPrefix("{") || text.hasPrefix("[") ? json(text) : .string(text))
    }

    /// The expanded members of a JSON object of schemas.
    static func schemas(_ text: String) -> [JSONObject.Member] {
        (json(text).object?.members ?? []).map { JSONObject.Member(key: $0.key, value: expanded($0.value)) }
    }

    /// - Precondition: `text` is JSON.
    static func json(_ text: String) -> JSONValue {
        do {
            return try JSONParser.parse(Array(text.utf8))
        } catch {
            invariantFailure("a part of /openapi.json is not JSON (\(error)): \(text)")
        }
    }

    /// A JSON array of strings, as text.
    static func list(_ strings: [String]) -> String {
        String(decoding: JSONValue.array(strings.map(JSONValue.string)).encoded, as: UTF8.self)
    }

    /// The schema of a lease's `NAME;TOKEN`. The name has `plain` characters and percent-encoded UTF-8 (RFC 3629).
    static func leaseClaim(of plain: String) -> String {
        let hex = "[0-9A-Fa-f]"
        let tail = "%[89ABab]\(hex)"
        let characters = [
            plain,
            "%[0-7]\(hex)",
            "%([Cc][2-9A-Fa-f]|[Dd]\(hex))\(tail)",
            "%[Ee](0%[ABab]|[Dd]%[89]|[1-9A-CEFa-cef]%[89ABab])\(hex)\(tail)",
            "%[Ff](0%[9ABab]|4%8|[1-3]%[89ABab])\(hex)\(tail)\(tail)",
        ]
        return #"{"type": "string", "pattern": "^(\#(characters.joined(separator: "|")))+;[0-9]{1,19}$"}"#
    }

    /// The pattern of `base64` is that of RFC 4648, section 4: with padding, and with unused bits zero.
    private static let scalars: JSONValue = json(
        """
        {"any": {},
         "count": {"type": "integer", "minimum": 0},
         "index": {"type": "integer", "minimum": 0},
         "seconds": {"type": "number", "minimum": \(Lease.seconds.lowerBound), "maximum": \(Lease.seconds.upperBound)},
         "binary": {"type": "string", "format": "binary"},
         "time": {"type": "string", "format": "date-time"},
         "base64": {"type": "string", "contentEncoding": "base64",
            "pattern": "^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/][AQgw]==|[A-Za-z0-9+/]{2}[AEIMQUYcgkosw048]=)?$"},
         "hex16": {"type": "string", "pattern": "^[0-9a-fA-F]{16}$"},
         "hex64": {"type": "string", "pattern": "^[0-9a-fA-F]{64}$"}}
        """)

    @_optimize(none)
    private static func expanded(_ schema: JSONValue) -> JSONValue {
        guard var keywords = unabbreviated(schema).object else { return schema }
        if keywords["enum"] != nil || keywords["const"] != nil { keywords["type"] = "string" }
        let types: [JSONValue] = keywords["type"].map { $0.array ?? [$0] } ?? []
        if types.contains("integer") { keywords["format"] = "int64" }
        if types.contains("number") { keywords["format"] = "double" }
        guard let alternatives = keywords["oneOf"] else { return .object(keywords) }
        if let object = merged(alternatives.array?.compactMap(\.object) ?? []) { return object }
        keywords["oneOf"] = nil
        keywords["if"] = true
        keywords["then"] = ["anyOf": alternatives]
        return .object(keywords)
    }

    /// One object with the properties of all alternatives, whose `then` allows only their combinations; `nil` unless
    /// they are objects.
    @_optimize(none)
    private static func merged(_ alternatives: [JSONObject]) -> JSONValue? {
        guard alternatives.allSatisfy({ $0["properties"] != nil }) else { return nil }
        var properties: JSONObject = JSONObject()
        var required: [JSONValue] = alternatives[0]["required"]?.array ?? []
        var combinations: [JSONValue] = []
        for alternative in alternatives {
            let members: [JSONObject.Member] = alternative["properties"]?.object?.members ?? []
            let needed: [JSONValue] = alternative["required"]?.array ?? []
            for member in members { properties[member.key] = member.value }
            required = required.filter(needed.contains)
            let allowed: JSONValue = .object(JSONObject(members.map { JSONObject.Member(key: $0.key, value: true) }))
            combinations +=
                alternative["then"]?.object?["anyOf"]?.array
                ?? [["properties": allowed, "required": .array(needed), "additionalProperties": false]]
        }
        return [
            "type": "object", "properties": .object(properties), "required": .array(required),
            "additionalProperties": false, "if": true, "then": ["anyOf": .array(combinations)],
        ]
    }

    @_optimize(none)
    private static func unabbreviated(_ schema: JSONValue) -> JSONValue {
        if let name = schema.string { return named(name) }
        if let items = schema.array?.first { return ["type": "array", "items": expanded(items)] }
        guard var keywords = schema.object else { return schema }
        for keyword in ["items", "additionalProperties"] { keywords[keyword] = keywords[keyword].map(expanded) }
        for keyword in ["oneOf", "anyOf"] {
            keywords[keyword] = keywords[keyword]?.array.map { JSONValue.array($0.map(expanded)) }
        }
        guard let fields = keywords["fields"]?.object else { return .object(keywords) }
        var properties = JSONObject()
        var required: [JSONValue] = []
        for field in fields.members {
            let isOptional = field.key.hasSuffix("?")
            properties[isOptional ? String(field.key.dropLast()) : field.key] = expanded(field.value)
            if !isOptional { required.append(.string(field.key)) }
        }
        keywords["fields"] = nil
        keywords["type"] = "object"
        keywords["properties"] = .object(properties)
        keywords["required"] = .array(required)
        keywords["additionalProperties"] = false
        return .object(keywords)
    }

    @_optimize(none)
    private static func named(_ name: String) -> JSONValue {
        if name.hasSuffix("|null") {
            let schema = named(String(name.dropLast("|null".count)))
            guard var keywords = schema.object, let type = keywords["type"] else {
                return ["anyOf": [schema, ["type": "null"]]]
            }
            keywords["type"] = [type, "null"]
            return .object(keywords)
        }
        if name.first?.isUppercase == true { return ["$ref": .string("#/components/schemas/\(name)")] }
        return scalars.object?[name] ?? ["type": .string(name)]
    }
}

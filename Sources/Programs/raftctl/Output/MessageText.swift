import Bytes

/// The role and text of a message in the format of OpenAI, Claude or ADK. Other data is shown as JSON.
/// Neither is escaped for a terminal.
struct MessageText {
    let role: String
    let text: String

    /// One element of a message's content.
    private struct Part {
        let text: String
        var isToolResult: Bool = false
    }

    /// - Returns: nil for a step.
    init?(entry: JSONObject) {
        let document: JSONValue? = entry["data_text"]?.string.map {
            JSONObject(reading: Array($0.utf8)).map(JSONValue.object) ?? .string($0)
        }
        guard let data: JSONValue = entry["data"] ?? document else { return nil }
        let (speaker, parts): (String?, [Part]) = data.object.map(Self.read) ?? (nil, [])
        // Claude and ADK send the results of tools in the user's name.
        role = !parts.isEmpty && parts.allSatisfy(\.isToolResult) ? "tool" : speaker ?? "data"
        text = parts.isEmpty ? Self.plain(data) : parts.map(\.text).joined(separator: " ")
    }

    /// A message or step in one escaped line, with at most `limit` bytes of its text.
    static func line(of entry: JSONObject, limit: Int) -> String {
        let message: MessageText? = MessageText(entry: entry)
        let text: String = message?.text ?? entry["code"]?.string ?? ""
        return "\(ShownText.shown(message?.role ?? "step"))  \(ShownText.shown(Array(text.utf8), limit: limit))"
    }

    private static func read(_ data: JSONObject) -> (String?, [Part]) {
        // Claude wraps the message in an entry.
        let message: JSONObject = data["message"]?.object ?? data
        if let role: String = message["role"]?.string {
            return (role, parts(message["content"] ?? message["parts"]) + parts(message["tool_calls"]))
        }
        if let author: String = data["author"]?.string { return (author, parts(data["content"]?.object?["parts"])) }
        guard let type: String = data["type"]?.string else { return (nil, []) }
        if type == "reasoning" || type.hasSuffix("_call") || type.hasSuffix("_call_output") {
            return ("assistant", [part(.object(data))])
        }
        return (type, ["summary", "system"].contains(type) ? parts(data["summary"] ?? data["content"]) : [])
    }

    private static func parts(_ content: JSONValue?) -> [Part] {
        guard let content, !content.isNull, content.string != "" else { return [] }
        return (content.array ?? [content]).map(part)
    }

    private static func part(_ value: JSONValue) -> Part {
        guard let object: JSONObject = value.object else { return Part(text: plain(value)) }
        func member(_ names: String...) -> JSONValue? { names.compactMap { object[$0] }.first { !$0.isNull } }
        let type: String = object["type"]?.string ?? ""
        if let text: String = member("text", "refusal")?.string {
            return Part(text: object["thought"]?.bool == true ? "[thinking] \(text)" : text)
        }
        if type == "thinking" || type == "reasoning" {
            return Part(text: "[thinking] \(joined(member("thinking", "summary")))")
        }
        if let function: JSONObject = member("function_call", "functionCall", "function")?.object {
            return call(function["name"]?.string ?? type, function["args"] ?? function["arguments"])
        }
        if type.hasSuffix("tool_use") || type.hasSuffix("_call") {
            return call(object["name"]?.string ?? type, member("input", "arguments", "action"))
        }
        if let response: JSONObject = member("function_response", "functionResponse")?.object {
            return Part(text: plain(response["response"]), isToolResult: true)
        }
        if type.hasSuffix("tool_result") || type.hasSuffix("_call_output") {
            let mark: String = object["is_error"]?.bool == true ? "[error] " : ""
            return Part(text: mark + joined(member("content", "output")), isToolResult: true)
        }
        if type.contains("image") { return Part(text: "[image]") }
        return Part(text: member("inline_data", "inlineData") == nil ? value.text : "[attachment]")
    }

    private static func call(_ name: String, _ arguments: JSONValue?) -> Part {
        Part(text: "[call] \(name)(\(plain(arguments)))")
    }

    private static func joined(_ content: JSONValue?) -> String { parts(content).map(\.text).joined(separator: " ") }

    private static func plain(_ value: JSONValue?) -> String { value.map { $0.string ?? $0.text } ?? "" }
}

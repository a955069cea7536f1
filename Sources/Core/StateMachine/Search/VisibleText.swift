import Bytes

/// The text of a message that a search for words covers: what was said, and the arguments and results of tools.
///
/// An object with a `role`, `type` or `author` is a framework's envelope, of which only known members count. In other
/// objects, and in the data of tools, all members count except metadata.
struct VisibleText {
    private static let content: Set<String> = names(
        "content text parts message body data refusal transcript tool_calls function")
    private static let toolData: Set<String> = names("input args arguments output response")
    private static let toolCalls: Set<String> = names("function function_call function_response")
    private static let metadata: Set<String> = names(
        "id inline_data inlineData file_data fileData thought_signature thoughtSignature reasoning thinking")
    /// The values of `type` for media, and of `role` or `type` for entries that a chat does not show.
    private static let media: Set<String> = names("image input_image image_url audio base64")
    private static let hidden: Set<String> = names(
        "system developer reasoning reasoning_text thinking redacted_thinking queue-operation progress")
    /// The values of `kind` in a LangGraph thread, whose entries are binary.
    private static let threadKinds: Set<String> = names("checkpoint writes blobs directory part")
    private static let urlMark: ArraySlice<UInt8> = ArraySlice("base64,".utf8)
    private static let maximumDepth: Int = 32

    private var json: JSONTexts

    /// A space follows each value.
    static func text(of json: ArraySlice<UInt8>) -> [UInt8] {
        var reader: VisibleText = VisibleText(json: JSONTexts(json))
        return reader.readObject("", depth: 0, isToolData: false)
    }

    private static func names(_ list: String) -> Set<String> { Set(list.split(separator: " ").map(String.init)) }

    /// Reads up to the object's closing brace. Objects beyond the maximum depth count as part of their parent.
    private mutating func readObject(_ parent: String, depth: Int, isToolData: Bool) -> [UInt8] {
        var (known, others): ([UInt8], [UInt8]) = ([], [])
        var isEnvelope: Bool = Self.toolCalls.contains(parent)
        var isHidden: Bool = false
        var name: String = ""
        var open: Int = 1
        while open > 0, let token = json.nextToken() {
            var value: [UInt8] = []
            switch token {
            case .name(let text): name = Self.keyword(text)
            case .close: open -= 1
            case .open where depth == Self.maximumDepth: open += 1
            case .open:
                value = readObject(name, depth: depth + 1, isToolData: isToolData || Self.toolData.contains(name))
            case .true: if ["thought", "isMeta", "isCompactSummary"].contains(name) { isHidden = true }
            case .value(let text) where name == "type" && Self.media.contains(Self.keyword(text)): isHidden = true
            case .value(let text) where !isToolData && (name == "role" || name == "type" || name == "author"):
                isEnvelope = true
                if name != "author", Self.hidden.contains(Self.keyword(text)) { isHidden = true }
            case .value(let text):
                if depth == 1, name == "kind", Self.threadKinds.contains(Self.keyword(text)) { isHidden = true }
                if name != "type" { value = Self.readableParts(of: text) }
            }
            guard !value.isEmpty, isToolData && name == "id" || !Self.metadata.contains(name) else { continue }
            if Self.content.contains(name) || Self.toolData.contains(name) { known += value } else { others += value }
        }
        return isHidden ? [] : isEnvelope && !isToolData ? known : known + others
    }

    private static func keyword(_ text: ArraySlice<UInt8>) -> String { UTF8Text.string(text.prefix(32)) ?? "" }

    /// Decodes the escapes of data inside the string, and cuts out Base64: a data URL, or a run of 512 characters.
    private static func readableParts(of string: ArraySlice<UInt8>) -> [UInt8] {
        guard !string.starts(with: "<system-reminder>".utf8) else { return [] }
        let text: ArraySlice<UInt8> = EmbeddedLiterals.decoded(in: string)
        var parts: [UInt8] = []
        var (start, run): (Int, Int) = (text.startIndex, text.startIndex)
        while run < text.endIndex {
            let end: Int = text.startIndex + endOfBase64(in: text.span, from: run - text.startIndex)
            let isURL: Bool = run - start > 8 && text[run - 8] == UInt8(ascii: ";") && text[run - 7..<run] == urlMark
            if isURL || end - run >= 512 {
                let scheme: Int? = (max(start, run - 128)..<run).last { text[$0...].starts(with: "data:".utf8) }
                parts += text[start..<(isURL ? scheme ?? run : run)]
                start = end
            }
            run = end + 1
        }
        return parts + text[start...] + [0x20]
    }

    /// In the standard alphabet or that for URLs.
    private static func endOfBase64(in text: Span<UInt8>, from start: Int) -> Int {
        let alphabet: SIMD4<UInt64> = SIMD4(0x03FF_A800_0000_0000, 0x07FF_FFFE_87FF_FFFE, 0, 0)
        for at in start..<text.count where alphabet[Int(text[at] >> 6)] &>> UInt64(text[at]) & 1 == 0 { return at }
        return text.count
    }
}

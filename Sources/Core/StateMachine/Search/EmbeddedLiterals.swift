import Bytes

/// The string literals of JSON or Python data within a text, such as the result of a tool.
///
/// A literal is a quoted name or value between braces or brackets, or a quoted string at the start of the text. Other
/// backslashes, as in a Windows path or a regular expression, are not escapes.
enum EmbeddedLiterals {
    private static let backslash: UInt8 = UInt8(ascii: "\\")
    private static let quote: UInt8 = UInt8(ascii: "\"")
    private static let apostrophe: UInt8 = UInt8(ascii: "'")
    private static let escapeLetters: [UInt8] = Array("\"'\\/bfnrtuUx".utf8)

    /// Decodes the escapes of the literals, and of those within them, to `levels` levels.
    /// - Complexity: O(levels × bytes).
    static func decoded(in text: ArraySlice<UInt8>, levels: Int = 3) -> ArraySlice<UInt8> {
        guard levels > 0, text.contains(backslash) else { return text }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(text.count)
        let isQuotedPath: Bool = text.dropFirst(2).starts(with: ":\\".utf8)
        var mayOpen: Bool = text.first == quote && !isQuotedPath
        var depth: Int = 0
        var index: Int = text.startIndex
        while index < text.endIndex {
            let byte: UInt8 = text[index]
            bytes.append(byte)
            index += 1
            if mayOpen, byte == quote || byte == apostrophe {
                let (end, isValid): (Int, Bool) = endOfLiteral(in: text[index...], closedBy: byte)
                let literal: ArraySlice<UInt8> = text[index..<end]
                bytes += isValid ? decoded(in: JSONTokenizer.unescaped(literal.span)[...], levels: levels - 1) : literal
                index = end
                mayOpen = false
            } else if byte > 0x20 {
                if byte == UInt8(ascii: "{") || byte == UInt8(ascii: "[") { depth += 1 }
                if byte == UInt8(ascii: "}") || byte == UInt8(ascii: "]") { depth = max(0, depth - 1) }
                mayOpen = depth > 0 && "{[,:".utf8.contains(byte)
            }
        }
        return bytes[...]
    }

    /// The index of the closing quote or the end of the text, and whether each backslash before it starts an escape.
    private static func endOfLiteral(in text: ArraySlice<UInt8>, closedBy closing: UInt8) -> (Int, Bool) {
        var isValid: Bool = true
        var index: Int = text.startIndex
        while index < text.endIndex, text[index] != closing {
            if text[index] == backslash, index + 1 < text.endIndex {
                index += 1
                if !escapeLetters.contains(text[index]) { isValid = false }
            }
            index += 1
        }
        return (index, isValid)
    }
}

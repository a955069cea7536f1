import Bytes

/// Makes arbitrary bytes safe to print on a terminal: one line, without control sequences.
enum ShownText {
    /// - Parameter limit: the maximum number of bytes shown; the number of omitted ones is appended.
    static func shown(_ bytes: [UInt8], limit: Int = 64) -> String {
        guard UTF8Text.isValid(bytes) else {
            return "base64:" + cut(Array(Base64.encode(bytes).utf8), limit, of: bytes.count)
        }
        return cut(bytes, limit, of: bytes.count)
    }

    /// A hyphen stands for no text.
    static func shown(_ text: String?) -> String { text.map { shown(Array($0.utf8), limit: 256) } ?? "-" }

    /// A sentence of a node.
    static func line(_ text: String?) -> String { shown(Array((text ?? "").utf8), limit: 4096) }

    /// Such as `1 heap` or `2 heaps`.
    static func count(_ count: some BinaryInteger, _ noun: String) -> String {
        "\(count) \(noun)\(count == 1 ? "" : "s")"
    }

    private static func cut(_ text: [UInt8], _ limit: Int, of count: Int) -> String {
        guard text.count > limit else { return escaped(text) }
        var end = limit
        // Do not split a UTF-8 character.
        while end > 0, text[end] & 0xC0 == 0x80 { end -= 1 }
        return escaped(Array(text[..<end])) + "… (\(count) bytes)"
    }

    private static func escaped(_ text: [UInt8]) -> String {
        var shown = ""
        for scalar in String(decoding: text, as: UTF8.self).unicodeScalars {
            switch scalar {
            case "\n": shown += "\\n"
            case "\t": shown += "\\t"
            case "\\": shown += "\\\\"
            case _ where scalar.value < 0x20 || (0x7F...0x9F).contains(scalar.value):
                shown += "\\u{" + String(scalar.value, radix: 16) + "}"
            default: shown.unicodeScalars.append(scalar)
            }
        }
        return shown
    }
}

/// Formats rows of text in aligned columns.
struct TextTable {
    private let rows: [[String]]

    /// - Parameter rows: all of the same length; the first one is the header.
    init(_ rows: [[String]]) {
        self.rows = rows
    }

    var text: String {
        guard let head = rows.first else { return "" }
        // The last column is not padded, since one of its cells may have megabytes.
        let widths = head.indices.dropLast().map { column in rows.map { $0[column].count }.max() ?? 0 }
        return rows.map { row in
            let cells = zip(row, widths).map { $0 + String(repeating: " ", count: max(0, $1 - $0.count)) }
            return (cells + row.suffix(1)).joined(separator: "  ").trimmedAtEnd
        }.joined(separator: "\n")
    }
}

extension String {
    fileprivate var trimmedAtEnd: String {
        var text = self
        while text.hasSuffix(" ") { text.removeLast() }
        return text
    }
}

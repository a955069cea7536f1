import Bytes

/// The decoded strings and the numbers among the values of a JSON text, without the names of members. It accepts text
/// that is not strict JSON.
struct JSONTexts: Sequence, IteratorProtocol {
    /// Arrays, `false` and `null` have no tokens.
    enum Token {
        case open, close, `true`
        case name(ArraySlice<UInt8>), value(ArraySlice<UInt8>)
    }

    private static let quote: UInt8 = UInt8(ascii: "\"")
    private static let backslash: UInt8 = UInt8(ascii: "\\")

    private let json: ArraySlice<UInt8>
    private var index: Int

    init(_ json: ArraySlice<UInt8>) {
        self.json = json
        index = json.startIndex
    }

    /// - Returns: valid UTF-8, if the JSON text is.
    mutating func next() -> ArraySlice<UInt8>? {
        while let token = nextToken() { if case .value(let text) = token { return text } }
        return nil
    }

    mutating func nextToken() -> Token? {
        while index < json.endIndex {
            let start: Int = index
            index += 1
            if json[start] == UInt8(ascii: "-") || json[start] &- 0x30 < 10 {
                while index < json.endIndex, "0123456789.eE+-".utf8.contains(json[index]) { index += 1 }
                return .value(json[start..<index])
            }
            if json[start] == UInt8(ascii: "{") { return .open }
            if json[start] == UInt8(ascii: "}") { return .close }
            if json[start] == UInt8(ascii: "t") { return .true }
            guard json[start] == Self.quote else { continue }
            var hasEscapes: Bool = false
            while index < json.endIndex, json[index] != Self.quote {
                if json[index] == Self.backslash {
                    hasEscapes = true
                    index += 1
                }
                index = json.startIndex + json.span.endOfPlainJSON(from: index + 1 - json.startIndex)
            }
            let text: ArraySlice<UInt8> = json[start + 1..<Swift.min(index, json.endIndex)]
            index += 1
            while index < json.endIndex, json[index] <= 0x20 { index += 1 }
            let decoded: ArraySlice<UInt8> = hasEscapes ? Self.unescaped(text)[...] : text
            return index < json.endIndex && json[index] == UInt8(ascii: ":") ? .name(decoded) : .value(decoded)
        }
        return nil
    }

    /// A lone surrogate becomes U+FFFD.
    static func unescaped(_ text: ArraySlice<UInt8>) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(text.count)
        var index: Int = text.startIndex
        while index < text.endIndex {
            guard text[index] == backslash, index + 1 < text.endIndex else {
                bytes.append(text[index])
                index += 1
                continue
            }
            guard var value = codeUnit(at: index, in: text) else {
                bytes.append(character(escapedAs: text[index + 1]))
                index += 2
                continue
            }
            index += 6
            if 0xD800..<0xDC00 ~= value, let low = codeUnit(at: index, in: text), 0xDC00..<0xE000 ~= low {
                value = 0x10000 + (value - 0xD800) << 10 + (low - 0xDC00)
                index += 6
            }
            UTF8.encode(Unicode.Scalar(value) ?? "\u{FFFD}") { bytes.append($0) }
        }
        return bytes
    }

    /// The value of a `\u` escape at an index.
    private static func codeUnit(at index: Int, in text: ArraySlice<UInt8>) -> UInt32? {
        guard index + 6 <= text.endIndex, text[index] == backslash, text[index + 1] == UInt8(ascii: "u") else {
            return nil
        }
        var value: UInt32 = 0
        for digit in text[index + 2..<index + 6] {
            guard digit &- 0x30 < 10 || (digit | 0x20) &- 0x61 < 6 else { return nil }
            value = value * 16 + UInt32(digit & 0x0F) + (digit > 0x39 ? 9 : 0)
        }
        return value
    }

    private static func character(escapedAs letter: UInt8) -> UInt8 {
        switch letter {
        case UInt8(ascii: "b"): 0x08
        case UInt8(ascii: "f"): 0x0C
        case UInt8(ascii: "n"): 0x0A
        case UInt8(ascii: "r"): 0x0D
        case UInt8(ascii: "t"): 0x09
        default: letter
        }
    }
}

/// Splits JSON text into its members or elements without decoding them. It checks the syntax, but accepts what Python
/// and JavaScript write and the cluster stores only as text: lone surrogates, duplicate names, `NaN` and `Infinity`.
struct JSONScanner {
    typealias Text = ArraySlice<UInt8>

    struct Invalid: Error {}

    /// Bounds the stack.
    private static let maximumDepth: Int = 1000
    private static let words: [[UInt8]] = ["null", "true", "false", "NaN", "Infinity"].map { Array($0.utf8) }

    private let text: Text
    private var position: Int
    private var depth: Int = 0

    /// Reads a whole document.
    static func scan<Value>(_ text: Text, _ read: (inout JSONScanner) throws -> Value) throws -> Value {
        var scanner = JSONScanner(text: text, position: text.startIndex)
        scanner.skipSpaces()
        let value = try read(&scanner)
        scanner.skipSpaces()
        guard scanner.position == text.endIndex else { throw Invalid() }
        return value
    }

    /// Reads an object. `readValue` gets each name as it is written, without quotes, and must consume its value.
    mutating func object(_ readValue: (Text, inout JSONScanner) throws -> Void) throws {
        try container("{", "}") { scanner in
            let start = scanner.position
            try scanner.skipString()
            let name = scanner.text[start + 1..<scanner.position - 1]
            scanner.skipSpaces()
            guard scanner.skip(":") else { throw Invalid() }
            scanner.skipSpaces()
            try readValue(name, &scanner)
        }
    }

    mutating func array(_ readElement: (inout JSONScanner) throws -> Void) throws {
        try container("[", "]", readElement)
    }

    /// The text of the next value.
    mutating func value() throws -> Text {
        let start = position
        try skipValue()
        return text[start..<position]
    }

    /// 0 at the end.
    private var next: UInt8 { position < text.endIndex ? text[position] : 0 }

    private mutating func container(
        _ opening: Unicode.Scalar, _ closing: Unicode.Scalar, _ readItem: (inout JSONScanner) throws -> Void
    ) throws {
        guard skip(opening), depth < Self.maximumDepth else { throw Invalid() }
        skipSpaces()
        if skip(closing) { return }
        depth += 1
        repeat {
            skipSpaces()
            try readItem(&self)
            skipSpaces()
        } while skip(",")
        depth -= 1
        guard skip(closing) else { throw Invalid() }
    }

    private mutating func skipValue() throws {
        switch Unicode.Scalar(next) {
        case "\"": try skipString()
        case "{": try object { try $1.skipValue() }
        case "[": try array { try $0.skipValue() }
        default:
            let isNegative = skip("-")
            if isAtDigit { return try skipNumber() }
            let allowed = isNegative ? Self.words.suffix(1) : Self.words[...]
            guard let word = allowed.first(where: { text[position...].starts(with: $0) }) else { throw Invalid() }
            position += word.count
        }
    }

    private mutating func skipString() throws {
        guard skip("\"") else { throw Invalid() }
        while true {
            position = text.indexOfControl(from: position, orQuoting: true)
            if skip("\"") { return }
            guard skip("\\") else { throw Invalid() }
            switch Unicode.Scalar(next) {
            case "\"", "\\", "/", "b", "f", "n", "r", "t": position += 1
            case "u":
                let digits = text[(position + 1)...].prefix(4)
                guard digits.count(where: { 0x30...0x39 ~= $0 || 0x61...0x66 ~= $0 | 0x20 }) == 4 else {
                    throw Invalid()
                }
                position += 5
            default: throw Invalid()
            }
        }
    }

    private mutating func skipNumber() throws {
        if !skip("0") { try skipDigits() }
        if skip(".") { try skipDigits() }
        guard skip("e") || skip("E") else { return }
        if next == UInt8(ascii: "+") || next == UInt8(ascii: "-") { position += 1 }
        try skipDigits()
    }

    private var isAtDigit: Bool { 0x30...0x39 ~= next }

    private mutating func skipDigits() throws {
        guard isAtDigit else { throw Invalid() }
        while isAtDigit { position += 1 }
    }

    private mutating func skipSpaces() {
        while next == 0x20 || next == 0x09 || next == 0x0A || next == 0x0D { position += 1 }
    }

    private mutating func skip(_ character: Unicode.Scalar) -> Bool {
        guard next == UInt8(ascii: character) else { return false }
        position += 1
        return true
    }
}

extension ArraySlice<UInt8> {
    /// The index of the next control character, or with `orQuoting` also quote or backslash; `endIndex` without one.
    /// It tests eight bytes at a time (Warren, "Hacker's Delight", section 6-1).
    @inline(__always)
    func indexOfControl(from start: Int, orQuoting: Bool) -> Int {
        let ones: UInt64 = 0x0101_0101_0101_0101
        func below(_ word: UInt64, _ limit: UInt64) -> UInt64 { (word &- ones &* limit) & ~word & (ones << 7) }
        // Safe: every load ends within the buffer, which does not leave the closure.
        let skipped: Int = unsafe withUnsafeBytes { bytes in
            var offset = start - startIndex
            while offset + 8 <= bytes.count {
                let word = unsafe bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self).littleEndian
                var found = below(word, 0x20)
                if orQuoting { found |= below(word ^ ones &* 0x22, 1) | below(word ^ ones &* 0x5C, 1) }
                if found != 0 { return offset + found.trailingZeroBitCount / 8 }
                offset += 8
            }
            return offset
        }
        var index = startIndex + skipped
        while index < endIndex, self[index] >= 0x20, !orQuoting || self[index] != 0x22 && self[index] != 0x5C {
            index += 1
        }
        return index
    }
}

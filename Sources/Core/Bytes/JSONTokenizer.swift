/// Splits JSON text into tokens (RFC 8259).
///
/// The `skip` methods check the syntax of what they pass over, but not its UTF-8. ``nextToken()`` checks nothing, for
/// readers that must accept malformed text.
public struct JSONTokenizer {
    public typealias Failure = JSONParser.Failure

    public let bytes: [UInt8]
    /// The index of the next byte to read.
    public private(set) var position: Int = 0
    private let maxValues: Int
    private var valueCount: Int = 0

    /// - Parameter maxValues: the limit for ``countValue()``.
    public init(_ bytes: [UInt8], maxValues: Int = .max) {
        self.bytes = bytes
        self.maxValues = maxValues
    }

    /// The next byte, or nil at the end.
    public var peek: UInt8? { position < bytes.count ? bytes[position] : nil }

    /// Passes over `character` if it is next.
    mutating func consume(_ character: Unicode.Scalar) -> Bool {
        guard peek == UInt8(truncatingIfNeeded: character.value) else { return false }
        position += 1
        return true
    }

    public mutating func skipWhiteSpace() {
        while let byte = peek, byte == 0x20 || byte == 0x0A || byte == 0x0D || byte == 0x09 { position += 1 }
    }

    /// Passes over the white space at the end of a document.
    public mutating func skipEnd() throws(Failure) {
        skipWhiteSpace()
        guard peek == nil else { throw failure("unexpected data after the document") }
    }

    /// A failure at the next byte.
    func failure(_ reason: String) -> Failure { Failure(offset: position, reason: reason) }

    // MARK: - Containers

    /// Passes over an opening bracket, and also over the closing one if the container is empty.
    /// - Returns: true if an item is next.
    public mutating func skipOpening(_ opening: Unicode.Scalar, _ closing: Unicode.Scalar) throws(Failure) -> Bool {
        guard consume(opening) else { throw failure("unexpected character") }
        skipWhiteSpace()
        return !consume(closing)
    }

    /// Passes over the comma or the closing bracket after an item.
    /// - Returns: true if another item is next.
    public mutating func skipSeparator(or closing: Unicode.Scalar) throws(Failure) -> Bool {
        skipWhiteSpace()
        if consume(closing) { return false }
        guard consume(",") else { throw failure("expected a comma or \(closing)") }
        skipWhiteSpace()
        return true
    }

    public mutating func skipColon() throws(Failure) {
        skipWhiteSpace()
        guard consume(":") else { throw failure("expected a colon") }
        skipWhiteSpace()
    }

    // MARK: - Values

    /// Counts a value against the limit.
    mutating func countValue() throws(Failure) {
        guard peek != nil else { throw failure("unexpected end of the document") }
        valueCount += 1
        guard valueCount <= maxValues else { throw failure("the limit of \(maxValues) values is exceeded") }
    }

    /// Passes over any value, which may have lone surrogates and duplicate keys. Its keys and scalars count as values.
    /// - Parameter allowsNaN: true to accept `NaN` and `Infinity`, as Python writes them.
    public mutating func skipValue(maxDepth: Int, allowsNaN: Bool = false, depth: Int = 0) throws(Failure) {
        let isObject = peek == UInt8(ascii: "{")
        guard isObject || peek == UInt8(ascii: "[") else { return try skipScalar(allowsNaN: allowsNaN) }
        guard depth < maxDepth else { throw failure("a value is nested in more than \(maxDepth) levels") }
        let closing: Unicode.Scalar = isObject ? "}" : "]"
        guard try skipOpening(isObject ? "{" : "[", closing) else { return }
        repeat {
            if isObject {
                try countValue()
                try skipString()
                try skipColon()
            }
            try skipValue(maxDepth: maxDepth, allowsNaN: allowsNaN, depth: depth + 1)
        } while try skipSeparator(or: closing)
    }

    private mutating func skipScalar(allowsNaN: Bool) throws(Failure) {
        try countValue()
        if peek == UInt8(ascii: "\"") {
            try skipString()
        } else if allowsNaN, consume(word: "NaN") || consume(word: "Infinity") || consume(word: "-Infinity") {
            return
        } else if isAtNumber {
            try skipNumber()
        } else if !(consume(word: "null") || consume(word: "true") || consume(word: "false")) {
            throw failure("unexpected character")
        }
    }

    /// Passes over `word` if it is next.
    mutating func consume(word: String) -> Bool {
        guard isNext(word) else { return false }
        position += word.utf8.count
        return true
    }

    private func isNext(_ word: String) -> Bool {
        let next: Span<UInt8> = bytes.span.extracting(position...).extracting(first: word.utf8.count)
        return word.withUTF8Span { next.equals($0) }
    }

    // MARK: - Strings

    /// Passes over a key or another string, with its quotes.
    /// - Returns: true if it has escapes.
    @discardableResult
    public mutating func skipString(allowsLoneSurrogates: Bool = true) throws(Failure) -> Bool {
        guard consume("\"") else { throw failure("expected a quoted key") }
        var hasEscapes = false
        while true {
            position = bytes.span.endOfPlainJSON(from: position)
            if consume("\"") { return hasEscapes }
            try skipEscape(allowsLoneSurrogates: allowsLoneSurrogates)
            hasEscapes = true
        }
    }

    private mutating func skipEscape(allowsLoneSurrogates: Bool) throws(Failure) {
        let start = position
        guard peek == nil || consume("\\") else { throw failure("unescaped control character in a string") }
        guard let letter = peek else { throw failure("unterminated string") }
        position += 1
        switch Unicode.Scalar(letter) {
        case "\"", "\\", "/", "b", "f", "n", "r", "t": return
        case "u":
            guard let (scalar, length) = Self.unicodeEscape(at: start, in: bytes.span) else {
                while peek.flatMap(Hex.value(ofDigit:)) != nil { position += 1 }
                throw failure("expected four hexadecimal digits after \\u")
            }
            guard scalar != nil || allowsLoneSurrogates else {
                throw Failure(offset: start, reason: "unpaired surrogate")
            }
            position = start + length
        default: throw Failure(offset: start, reason: "invalid escape sequence")
        }
    }

    /// Decodes the text between the quotes of a string. A lone surrogate becomes U+FFFD, and an invalid escape loses
    /// its backslash.
    public static func unescaped(_ text: Span<UInt8>) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(atMost: text.count) { output in
            var index = 0
            while true {
                let escape = output.append(text, from: index) { $0.marks(of: UInt8(ascii: "\\")) }
                guard escape + 1 < text.count else { return output.append(text.extracting(escape...)) }
                if let (scalar, length) = unicodeEscape(at: escape, in: text) {
                    UTF8.encode(scalar ?? "\u{FFFD}") { output.append($0) }
                    index = escape + length
                } else {
                    output.append(character(escapedAs: text[escape + 1]))
                    index = escape + 2
                }
            }
        }
        return bytes
    }

    /// Reads the `\u` escape at an index, or the two that form a surrogate pair. The scalar is nil for a lone surrogate.
    private static func unicodeEscape(at index: Int, in text: Span<UInt8>) -> (scalar: Unicode.Scalar?, length: Int)? {
        guard let first = codeUnit(at: index, in: text) else { return nil }
        guard UTF16.isLeadSurrogate(first), let second = codeUnit(at: index + 6, in: text),
            UTF16.isTrailSurrogate(second)
        else { return (Unicode.Scalar(first), 6) }
        return (Unicode.Scalar(0x10000 + (UInt32(first & 0x3FF) << 10 | UInt32(second & 0x3FF))), 12)
    }

    private static func codeUnit(at index: Int, in text: Span<UInt8>) -> UInt16? {
        guard index + 6 <= text.count, text[index] == UInt8(ascii: "\\"), text[index + 1] == UInt8(ascii: "u") else {
            return nil
        }
        var value: UInt16 = 0
        for offset in 2..<6 {
            guard let digit = Hex.value(ofDigit: text[index + offset]) else { return nil }
            value = value << 4 | UInt16(digit)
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

    // MARK: - Numbers

    var isAtNumber: Bool { isAtDigit || peek == UInt8(ascii: "-") }

    private var isAtDigit: Bool { peek.map { UInt8(ascii: "0")...UInt8(ascii: "9") ~= $0 } ?? false }

    /// - Returns: true if the number has neither a fraction nor an exponent.
    @discardableResult
    mutating func skipNumber() throws(Failure) -> Bool {
        if peek == UInt8(ascii: "-") { position += 1 }
        if !consume("0") { try skipDigits() } else if isAtDigit { throw failure("a number has a leading zero") }
        let endOfWhole = position
        if consume(".") { try skipDigits() }
        if consume("e") || consume("E") {
            if peek == UInt8(ascii: "+") || peek == UInt8(ascii: "-") { position += 1 }
            try skipDigits()
        }
        return position == endOfWhole
    }

    private mutating func skipDigits() throws(Failure) {
        guard isAtDigit else { throw failure("expected a digit") }
        while isAtDigit { position += 1 }
    }

    // MARK: - Malformed text

    public enum Token: Equatable {
        /// A string with its quotes.
        case string(hasEscapes: Bool)
        /// A string that the end of the text cuts off, possibly right after a backslash.
        case cutString(endsInEscape: Bool)
        case number
        /// Any other byte, such as a bracket or one letter of `true`.
        case byte(Unicode.Scalar)
    }

    /// Passes over white space and one token, without checking it.
    /// - Returns: the token and the index at which it starts; nil at the end.
    public mutating func nextToken() -> (token: Token, start: Int)? {
        skipWhiteSpace()
        guard let first = peek else { return nil }
        let start = position
        if isAtNumber {
            while let byte = peek, isAtDigit || ".eE+-".utf8.contains(byte) { position += 1 }
            return (.number, start)
        }
        position += 1
        guard first == UInt8(ascii: "\"") else { return (.byte(Unicode.Scalar(first)), start) }
        var hasEscapes = false
        while true {
            position = bytes.span.endOfPlainJSON(from: position)
            if consume("\"") { return (.string(hasEscapes: hasEscapes), start) }
            let isEscape = consume("\\")
            guard peek != nil else { return (.cutString(endsInEscape: isEscape), start) }
            hasEscapes = hasEscapes || isEscape
            position += 1
        }
    }
}

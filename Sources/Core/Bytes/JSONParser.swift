/// Reads one JSON document, strictly (RFC 8259).
///
/// Refuses trailing bytes, duplicate keys, invalid UTF-8, lone surrogates, a byte order mark, and nesting deeper than the limit. The parser recurses once for each level, so that limit bounds the stack.
public struct JSONParser {
    /// The reason why a document was refused.
    public struct Failure: Error, Equatable, Sendable, CustomStringConvertible {
        /// The place in the document, in bytes from its start.
        public let offset: Int
        public let reason: String

        public init(offset: Int, reason: String) {
            self.offset = offset
            self.reason = reason
        }

        public var description: String { "\(reason) at byte \(offset)" }
    }

    /// The deviations from strict JSON that a document may have.
    public enum Tolerance: Equatable, Sendable {
        case nothing
        /// An escaped lone surrogate, which is read as U+FFFD.
        case surrogates
        /// The value of each member with this key is only checked for its syntax, and is returned as a string with its
        /// text. It may have lone surrogates, duplicate keys and ``verbatimDepth`` levels.
        case verbatim(String)
    }

    private static let verbatimDepth = 256

    /// The size in bytes beyond which a document may take too long to parse on an event loop.
    public static let inlineBytes: Int = 16 << 10

    let bytes: [UInt8]
    /// The index of the next byte to read.
    var position = 0
    /// The number of containers that may still be begun inside the present one.
    private var depthLeft: Int

    private let maxDepth: Int
    private let maxValues: Int
    private var valueCount: Int = 0
    private var tolerance = Tolerance.nothing

    private init(_ bytes: [UInt8], maxDepth: Int, maxValues: Int) {
        self.maxDepth = maxDepth
        self.maxValues = maxValues
        self.bytes = bytes
        depthLeft = maxDepth
    }

    /// Reads a whole document.
    /// - Parameters:
    ///   - maxDepth: how many arrays and objects may be open at once.
    ///   - maxValues: how many values it may have, at any depth.
    /// - Throws: the first thing that is wrong and where.
    /// - Complexity: O(n)
    public static func parse(
        _ bytes: [UInt8], maxDepth: Int = 64, maxValues: Int = .max, tolerance: Tolerance = .nothing
    ) throws(Failure) -> JSONValue {
        var parser = JSONParser(bytes, maxDepth: maxDepth, maxValues: maxValues)
        parser.tolerance = tolerance
        parser.skipWhiteSpace()
        let value = try parser.parseValue()
        parser.skipWhiteSpace()
        guard parser.peek == nil else { throw parser.failure("unexpected data after the document") }
        return value
    }

    /// Reads a whole document; offsets in errors count from the start of the slice.
    public static func parse(_ bytes: ArraySlice<UInt8>, maxDepth: Int = 64) throws(Failure) -> JSONValue {
        try parse(Array(bytes), maxDepth: maxDepth)
    }

    // MARK: - Values

    private mutating func parseValue() throws(Failure) -> JSONValue {
        guard let first = peek else { throw failure("unexpected end of the document") }
        valueCount += 1
        guard valueCount <= maxValues else { throw failure("the limit of \(maxValues) values is exceeded") }
        switch first {
        case UInt8(ascii: "{"): return .object(try nested { parser throws(Failure) in try parser.parseObject() })
        case UInt8(ascii: "["): return .array(try nested { parser throws(Failure) in try parser.parseArray() })
        case UInt8(ascii: "\""): return .string(try parseString())
        case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"): return try parseNumber()
        case UInt8(ascii: "t"): return try parseWord("true", as: .bool(true))
        case UInt8(ascii: "f"): return try parseWord("false", as: .bool(false))
        case UInt8(ascii: "n"): return try parseWord("null", as: .null)
        default: throw failure("unexpected character")
        }
    }

    private mutating func parseWord(_ word: String, as value: JSONValue) throws(Failure) -> JSONValue {
        let text = word.utf8
        guard bytes.span.extracting(position...).extracting(first: text.count).equals(text.span) else {
            throw failure("unexpected character")
        }
        position += text.count
        return value
    }

    /// Runs `parse` one level deeper, past the opening bracket.
    private mutating func nested<Result>(
        _ parse: (inout JSONParser) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        guard depthLeft > 0 else {
            throw failure("arrays and objects are nested too deeply (the limit is \(maxDepth) levels)")
        }
        depthLeft -= 1
        position += 1
        skipWhiteSpace()
        let result = try parse(&self)
        depthLeft += 1
        return result
    }

    /// True in the outer two levels. Deeper containers may be many, and reserve no memory ahead.
    private var isNearRoot: Bool { maxDepth - depthLeft <= 2 }

    /// The elements and the closing bracket.
    private mutating func parseArray() throws(Failure) -> [JSONValue] {
        var elements: [JSONValue] = []
        if consume(UInt8(ascii: "]")) { return elements }
        if isNearRoot { elements.reserveCapacity(4) }
        while true {
            elements.append(try parseValue())
            skipWhiteSpace()
            if consume(UInt8(ascii: "]")) { return elements }
            guard consume(UInt8(ascii: ",")) else { throw failure("expected a comma or ]") }
            skipWhiteSpace()
        }
    }

    /// The members and the closing brace.
    private mutating func parseObject() throws(Failure) -> JSONObject {
        var members: [JSONObject.Member] = []
        var keys = JSONKeySet()
        if consume(UInt8(ascii: "}")) { return JSONObject() }
        if isNearRoot { members.reserveCapacity(4) }
        while true {
            let keyOffset = position
            guard peek == UInt8(ascii: "\"") else { throw failure("expected a quoted key") }
            let key = try parseString()
            guard keys.isNew(key, after: members[...]) else {
                throw Failure(offset: keyOffset, reason: "duplicate key in an object")
            }
            skipWhiteSpace()
            guard consume(UInt8(ascii: ":")) else { throw failure("expected a colon") }
            skipWhiteSpace()
            let isVerbatim = if case .verbatim(key) = tolerance { true } else { false }
            members.append(JSONObject.Member(key: key, value: isVerbatim ? try verbatimValue() : try parseValue()))
            skipWhiteSpace()
            if consume(UInt8(ascii: "}")) { return JSONObject(distinct: members) }
            guard consume(UInt8(ascii: ",")) else { throw failure("expected a comma or }") }
            skipWhiteSpace()
        }
    }

    private mutating func verbatimValue() throws(Failure) -> JSONValue {
        let (start, outer) = (position, exchange(&tolerance, with: .surrogates))
        try skipValue(levels: Self.verbatimDepth)
        tolerance = outer
        return .string(try text(bytes.span.extracting(start..<position), from: start))
    }

    /// Checks the syntax of a value, without building its containers.
    private mutating func skipValue(levels: Int) throws(Failure) {
        let isObject = peek == UInt8(ascii: "{")
        guard isObject || peek == UInt8(ascii: "[") else { return _ = try parseValue() }  // discarded: see above
        guard levels > 0 else { throw failure("a value is nested in more than \(Self.verbatimDepth) levels") }
        let end = isObject ? UInt8(ascii: "}") : UInt8(ascii: "]")
        position += 1
        skipWhiteSpace()
        if consume(end) { return }
        repeat {
            skipWhiteSpace()
            if isObject {
                guard peek == UInt8(ascii: "\"") else { throw failure("expected a quoted key") }
                try skipValue(levels: 0)
                skipWhiteSpace()
                guard consume(UInt8(ascii: ":")) else { throw failure("expected a colon") }
                skipWhiteSpace()
            }
            try skipValue(levels: levels - 1)
            skipWhiteSpace()
        } while consume(UInt8(ascii: ","))
        guard consume(end) else { throw failure("expected a comma or a closing bracket") }
    }

    // MARK: - Bytes

    /// The next byte, or nil at the end.
    var peek: UInt8? { position < bytes.count ? bytes[position] : nil }

    /// Passes over `byte` if it is next.
    mutating func consume(_ byte: UInt8) -> Bool {
        guard peek == byte else { return false }
        position += 1
        return true
    }

    private mutating func skipWhiteSpace() {
        while let byte = peek, byte == 0x20 || byte == 0x0A || byte == 0x0D || byte == 0x09 { position += 1 }
    }

    /// A failure at the next byte.
    func failure(_ reason: String) -> Failure {
        Failure(offset: position, reason: reason)
    }
}

/// Strings (RFC 8259 section 7).
extension JSONParser {
    /// Reads a string from its opening to its closing quote.
    mutating func parseString() throws(Failure) -> String {
        let opening = position
        position += 1
        let start = position
        skipPlain()
        if consume(UInt8(ascii: "\"")) {
            return try text(bytes.span.extracting(start..<position - 1), from: opening)
        }
        var content = Array(bytes[start..<position])
        while !consume(UInt8(ascii: "\"")) {
            try parseEscape(into: &content)
            let runStart = position
            skipPlain()
            content.append(contentsOf: bytes[runStart..<position])
        }
        return try text(content.span, from: opening)
    }

    /// Passes over bytes that stand for themselves.
    private mutating func skipPlain() { position = bytes.span.endOfPlainJSON(from: position) }

    private func text(_ content: Span<UInt8>, from opening: Int) throws(Failure) -> String {
        guard let text = UTF8Text.string(content) else {
            throw Failure(offset: opening, reason: "a string is not valid UTF-8")
        }
        return text
    }

    /// Reads an escape, which must be next because plain bytes and the closing quote are not.
    private mutating func parseEscape(into content: inout [UInt8]) throws(Failure) {
        guard let byte = peek else { throw failure("unterminated string") }
        guard byte == UInt8(ascii: "\\") else { throw failure("unescaped control character in a string") }
        let start = position
        position += 1
        guard let letter = peek else { throw failure("unterminated string") }
        position += 1
        switch letter {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"): content.append(letter)
        case UInt8(ascii: "b"): content.append(0x08)
        case UInt8(ascii: "f"): content.append(0x0C)
        case UInt8(ascii: "n"): content.append(0x0A)
        case UInt8(ascii: "r"): content.append(0x0D)
        case UInt8(ascii: "t"): content.append(0x09)
        case UInt8(ascii: "u"): content.append(contentsOf: try parseScalar(from: start).utf8)
        default: throw Failure(offset: start, reason: "invalid escape sequence")
        }
    }

    /// Reads the digits after `\u` and, if they are a high surrogate, the low one that must follow.
    private mutating func parseScalar(from start: Int) throws(Failure) -> Unicode.Scalar {
        let first = try parseFourDigits()
        if let scalar = Unicode.Scalar(first) { return scalar }
        let end = position
        if UTF16.isLeadSurrogate(first), consume(UInt8(ascii: "\\")), consume(UInt8(ascii: "u")),
            case let second = try parseFourDigits(), UTF16.isTrailSurrogate(second),
            let scalar = Unicode.Scalar(0x10000 + (UInt32(first & 0x3FF) << 10 | UInt32(second & 0x3FF)))
        {
            return scalar
        }
        guard tolerance == .surrogates else { throw Failure(offset: start, reason: "unpaired surrogate") }
        position = end
        return "\u{FFFD}"
    }

    private mutating func parseFourDigits() throws(Failure) -> UInt16 {
        var value: UInt16 = 0
        for _ in 0..<4 {
            guard let byte = peek, let digit = Hex.value(ofDigit: byte) else {
                throw failure("expected four hexadecimal digits after \\u")
            }
            value = value << 4 | UInt16(digit)
            position += 1
        }
        return value
    }
}

/// Numbers (RFC 8259 section 6).
extension JSONParser {
    /// Reads a number so that it is written as it was read.
    mutating func parseNumber() throws(Failure) -> JSONValue {
        let start = position
        let isNegative = consume(UInt8(ascii: "-"))
        let magnitude = try parseWhole()
        var isWhole = true
        if consume(UInt8(ascii: ".")) {
            isWhole = false
            try skipDigits()
        }
        if consume(UInt8(ascii: "e")) || consume(UInt8(ascii: "E")) {
            isWhole = false
            if peek == UInt8(ascii: "+") || peek == UInt8(ascii: "-") { position += 1 }
            try skipDigits()
        }
        if isWhole, let magnitude, let exact = integer(magnitude, isNegative: isNegative) { return exact }
        let text = String(decoding: bytes[start..<position], as: UTF8.self)
        // The grammar above is narrower than that of `Double`, which overflows to infinity.
        guard let number = Double(text), number.isFinite, number.description == text else { return .decimal(text) }
        return .number(number)
    }

    /// The digits before the point: `0`, or digits that do not begin with it.
    /// - Returns: their value, or nil if it exceeds 64 bits.
    private mutating func parseWhole() throws(Failure) -> UInt64? {
        if consume(UInt8(ascii: "0")) {
            if digit != nil { throw failure("a number has a leading zero") }
            return 0
        }
        let start = position
        try skipDigits()
        var value: UInt64 = 0
        for byte in bytes[start..<position] {
            let (product, productOverflows) = value.multipliedReportingOverflow(by: 10)
            let (sum, sumOverflows) = product.addingReportingOverflow(UInt64(byte - UInt8(ascii: "0")))
            if productOverflows || sumOverflows { return nil }
            value = sum
        }
        return value
    }

    private func integer(_ magnitude: UInt64, isNegative: Bool) -> JSONValue? {
        guard isNegative else { return JSONValue(magnitude) }
        if magnitude == Int64.min.magnitude { return .integer(.min) }
        return Int64(exactly: magnitude).map { .integer(-$0) }
    }

    /// Passes over one digit or more.
    private mutating func skipDigits() throws(Failure) {
        guard digit != nil else { throw failure("expected a digit") }
        while digit != nil { position += 1 }
    }

    /// The next byte if it is a digit.
    private var digit: UInt8? {
        guard let byte = peek, byte >= UInt8(ascii: "0"), byte <= UInt8(ascii: "9") else { return nil }
        return byte
    }
}

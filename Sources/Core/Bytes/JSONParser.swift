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

    private var tokens: JSONTokenizer
    /// The number of containers that may still be begun inside the present one.
    private var depthLeft: Int

    private let maxDepth: Int
    private let tolerance: Tolerance

    /// Reads a whole document.
    /// - Parameters:
    ///   - maxDepth: how many arrays and objects may be open at once.
    ///   - maxValues: how many values it may have, at any depth.
    /// - Throws: the first thing that is wrong and where.
    /// - Complexity: O(n)
    public static func parse(
        _ bytes: [UInt8], maxDepth: Int = 64, maxValues: Int = .max, tolerance: Tolerance = .nothing
    ) throws(Failure) -> JSONValue {
        var parser = JSONParser(
            tokens: JSONTokenizer(bytes, maxValues: maxValues), depthLeft: maxDepth, maxDepth: maxDepth,
            tolerance: tolerance)
        parser.tokens.skipWhiteSpace()
        let value = try parser.parseValue()
        try parser.tokens.skipEnd()
        return value
    }

    /// Reads a whole document; offsets in errors count from the start of the slice.
    public static func parse(_ bytes: ArraySlice<UInt8>, maxDepth: Int = 64) throws(Failure) -> JSONValue {
        try parse(Array(bytes), maxDepth: maxDepth)
    }

    private mutating func parseValue() throws(Failure) -> JSONValue {
        try tokens.countValue()
        switch tokens.peek {
        case UInt8(ascii: "{"): return .object(try nested { parser throws(Failure) in try parser.parseObject() })
        case UInt8(ascii: "["): return .array(try nested { parser throws(Failure) in try parser.parseArray() })
        case UInt8(ascii: "\""): return .string(try parseString())
        case _ where tokens.isAtNumber: return try parseNumber()
        case UInt8(ascii: "t") where tokens.consume(word: "true"): return .bool(true)
        case UInt8(ascii: "f") where tokens.consume(word: "false"): return .bool(false)
        case UInt8(ascii: "n") where tokens.consume(word: "null"): return .null
        default: throw tokens.failure("unexpected character")
        }
    }

    /// Runs `parse` one level deeper.
    private mutating func nested<Result>(
        _ parse: (inout JSONParser) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        guard depthLeft > 0 else {
            throw tokens.failure("arrays and objects are nested too deeply (the limit is \(maxDepth) levels)")
        }
        depthLeft -= 1
        let result = try parse(&self)
        depthLeft += 1
        return result
    }

    /// True in the outer two levels. Deeper containers may be many, and reserve no memory ahead.
    private var isNearRoot: Bool { maxDepth - depthLeft <= 2 }

    private mutating func parseArray() throws(Failure) -> [JSONValue] {
        var elements: [JSONValue] = []
        guard try tokens.skipOpening("[", "]") else { return elements }
        if isNearRoot { elements.reserveCapacity(4) }
        repeat { elements.append(try parseValue()) } while try tokens.skipSeparator(or: "]")
        return elements
    }

    private mutating func parseObject() throws(Failure) -> JSONObject {
        var members: [JSONObject.Member] = []
        var keys = JSONKeySet()
        guard try tokens.skipOpening("{", "}") else { return JSONObject() }
        if isNearRoot { members.reserveCapacity(4) }
        repeat {
            let keyOffset = tokens.position
            let key = try parseString()
            guard keys.isNew(key, after: members[...]) else {
                throw Failure(offset: keyOffset, reason: "duplicate key in an object")
            }
            try tokens.skipColon()
            let isVerbatim = if case .verbatim(key) = tolerance { true } else { false }
            members.append(JSONObject.Member(key: key, value: isVerbatim ? try verbatimValue() : try parseValue()))
        } while try tokens.skipSeparator(or: "}")
        return JSONObject(distinct: members)
    }

    private mutating func verbatimValue() throws(Failure) -> JSONValue {
        let start = tokens.position
        try tokens.skipValue(maxDepth: Self.verbatimDepth)
        return .string(try text(tokens.bytes.span.extracting(start..<tokens.position), from: start))
    }

    private mutating func parseString() throws(Failure) -> String {
        let opening = tokens.position
        let allowsLoneSurrogates = if case .surrogates = tolerance { true } else { false }
        let hasEscapes = try tokens.skipString(allowsLoneSurrogates: allowsLoneSurrogates)
        let content = tokens.bytes.span.extracting(opening + 1..<tokens.position - 1)
        guard hasEscapes else { return try text(content, from: opening) }
        let decoded = JSONTokenizer.unescaped(content)
        return try text(decoded.span, from: opening)
    }

    private func text(_ content: Span<UInt8>, from opening: Int) throws(Failure) -> String {
        guard let text = UTF8Text.string(content) else {
            throw Failure(offset: opening, reason: "a string is not valid UTF-8")
        }
        return text
    }

    /// Reads a number so that it is written as it was read.
    private mutating func parseNumber() throws(Failure) -> JSONValue {
        let start = tokens.position
        if try tokens.skipNumber(), let integer = integer(from: start) { return integer }
        let text = String(decoding: tokens.bytes[start..<tokens.position], as: UTF8.self)
        // JSON's grammar is narrower than that of `Double`, which overflows to infinity.
        guard let number = Double(text), number.isFinite, number.description == text else { return .decimal(text) }
        return .number(number)
    }

    /// The whole number that the tokenizer has just passed; nil if it exceeds 64 bits.
    private func integer(from start: Int) -> JSONValue? {
        let isNegative = tokens.bytes[start] == UInt8(ascii: "-")
        var magnitude: UInt64 = 0
        for index in (isNegative ? start + 1 : start)..<tokens.position {
            let (product, productOverflows) = magnitude.multipliedReportingOverflow(by: 10)
            let (sum, sumOverflows) = product.addingReportingOverflow(UInt64(tokens.bytes[index] - UInt8(ascii: "0")))
            if productOverflows || sumOverflows { return nil }
            magnitude = sum
        }
        guard isNegative else { return JSONValue(magnitude) }
        if magnitude == Int64.min.magnitude { return .integer(.min) }
        return Int64(exactly: magnitude).map { .integer(-$0) }
    }
}

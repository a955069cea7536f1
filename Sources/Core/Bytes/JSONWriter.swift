/// Writes JSON directly into bytes. It adds commas, colons and escapes; the caller calls the methods in a valid order.
///
/// Its output is always valid JSON (RFC 8259) without white space. Calls out of order are a programming error and
/// trap: a value in an object without a key, a key in an array, an end without its beginning, a second document.
public struct JSONWriter: Sendable {
    private enum Container {
        case array
        case object
    }

    /// The kinds of output that may come next.
    private enum State {
        /// The document itself, the first element of an array or the first key of an object.
        case start
        /// The value of the key just written.
        case afterKey
        /// A comma, if anything more comes in this container.
        case afterValue
    }

    /// The bytes written so far; a whole document when ``isComplete``.
    public private(set) var bytes: [UInt8]

    /// The innermost container that is open; not in `outer`, since most documents have only one.
    private var innermost: Container?
    private var outer: [Container] = []
    private var state = State.start

    /// A writer of one document.
    /// - Parameter capacity: how many bytes to make room for ahead.
    public init(reserving capacity: Int = 0) {
        bytes = []
        if capacity > 0 { bytes.reserveCapacity(capacity) }
    }

    /// Appends the document that `write` makes to `text`, without a buffer of its own.
    @inline(__always)
    public static func append(to text: inout [UInt8], _ write: (inout JSONWriter) -> Void) {
        var json = JSONWriter()
        swap(&json.bytes, &text)
        write(&json)
        swap(&json.bytes, &text)
    }

    /// True when the document has been written to its end.
    public var isComplete: Bool { innermost == nil && state == .afterValue }

    // MARK: - Structure

    /// Begins an object; ``key(_:)`` and a value in turn, then ``endObject()``.
    public mutating func beginObject() {
        begin(.object, with: UInt8(ascii: "{"))
    }

    /// Ends the innermost container, which is an object.
    public mutating func endObject() {
        end(.object, with: UInt8(ascii: "}"))
    }

    /// Begins an array; values, then ``endArray()``.
    public mutating func beginArray() {
        begin(.array, with: UInt8(ascii: "["))
    }

    /// Ends the innermost container, which is an array.
    public mutating func endArray() {
        end(.array, with: UInt8(ascii: "]"))
    }

    /// Writes the key of the next value. Duplicate keys are not detected.
    public mutating func key(_ key: String) {
        invariant(innermost == .object, "the key \(key) stands outside an object")
        invariant(state != .afterKey, "the key \(key) follows a key without a value")
        key.withUTF8Span { appendQuoted($0, afterComma: state == .afterValue, beforeColon: true) }
        state = .afterKey
    }

    /// The same in a third of the time, for a constant that needs no escapes.
    public mutating func key(constant key: StaticString) {
        invariant(innermost == .object && state != .afterKey, "a key stands outside an object, or after a key")
        let needsComma = state == .afterValue
        bytes.append(atMost: key.utf8CodeUnitCount + 4) { output in
            if needsComma { output.append(",") }
            output.append("\"")
            output.append(key)
            output.append("\":")
        }
        assert(
            bytes.span.endOfPlainJSON(from: bytes.count - 2 - key.utf8CodeUnitCount) == bytes.count - 2,
            "a constant key needs escapes")
        state = .afterKey
    }

    // MARK: - Values

    /// Writes `null`.
    public mutating func null() {
        literal("null")
    }

    /// Writes `true` or `false`.
    public mutating func value(_ value: Bool) {
        literal(value ? "true" : "false")
    }

    /// Writes a string.
    public mutating func value(_ text: String) {
        beforeValue()
        text.withUTF8Span { appendQuoted($0) }
    }

    /// Writes bytes of UTF-8 as a string.
    /// - Precondition: the bytes are strict UTF-8; ask ``UTF8Text`` when in doubt.
    public mutating func value(utf8 text: [UInt8]) {
        value(utf8: text[...])
    }

    /// Writes bytes of UTF-8 as a string.
    /// - Precondition: the bytes are strict UTF-8; ask ``UTF8Text`` when in doubt.
    public mutating func value(utf8 text: ArraySlice<UInt8>) {
        invariant(UTF8Text.isValid(text), "a JSON string cannot hold bytes that are not UTF-8")
        beforeValue()
        appendQuoted(text.span)
    }

    /// Writes a key and a string, validating the bytes only once.
    /// - Returns: false if they are not UTF-8. Nothing is written then.
    public mutating func pair(_ name: StaticString, ifUTF8 text: [UInt8]) -> Bool {
        guard UTF8Text.isValid(text) else { return false }
        key(constant: name)
        beforeValue()
        appendQuoted(text.span)
        return true
    }

    /// Writes a Unix time as ``UTCTime/text(milliseconds:)`` does.
    public mutating func value(unixMilliseconds: UInt64) {
        beforeValue()
        UTCTime.appendQuoted(milliseconds: unixMilliseconds, to: &bytes)
    }

    /// Writes a whole number.
    public mutating func value(_ value: UInt64) {
        beforeValue()
        appendDecimal(value)
    }

    /// Writes a whole number.
    public mutating func value(_ value: Int64) {
        beforeValue()
        if value < 0 { bytes.append(UInt8(ascii: "-")) }
        appendDecimal(value.magnitude)
    }

    /// Writes a whole number.
    public mutating func value(_ value: Int) {
        self.value(Int64(value))
    }

    /// Writes the shortest decimal that reads back as the same number.
    /// - Precondition: `value` is finite; JSON has no other numbers.
    public mutating func value(_ value: Double) {
        invariant(value.isFinite, "JSON has no number \(value)")
        literal(value.description)
    }

    /// Writes a value that is encoded already.
    /// - Precondition: the bytes are one JSON value; this is not checked.
    public mutating func value(json document: [UInt8]) { value(document[...], isText: false) }

    /// Writes UTF-8 as a string if `isText`, and else as an encoded value.
    public mutating func value(_ payload: ArraySlice<UInt8>, isText: Bool) {
        guard !isText else { return value(utf8: payload) }
        beforeValue()
        bytes.append(atMost: payload.count) { $0.append(payload.span) }
    }

    // MARK: - Order of calls

    private mutating func begin(_ container: Container, with bracket: UInt8) {
        beforeValue()
        bytes.append(bracket)
        if let innermost { outer.append(innermost) }
        innermost = container
        state = .start
    }

    private mutating func end(_ container: Container, with bracket: UInt8) {
        invariant(innermost == container, "the end of an \(container) that is not the innermost one open")
        invariant(state != .afterKey, "an object ends after a key without a value")
        bytes.append(bracket)
        innermost = outer.popLast()
        state = .afterValue
    }

    /// Checks that a value may come here, and writes the comma before it.
    private mutating func beforeValue() {
        switch (innermost, state) {
        case (.object?, .afterKey), (.array?, .start), (nil, .start): break
        case (.array?, .afterValue): bytes.append(UInt8(ascii: ","))
        case (.object?, _): invariantFailure("a value in an object without a key")
        case (nil, _): invariantFailure("a second value after the document")
        case (.array?, .afterKey): invariantFailure("a key in an array")
        }
        state = .afterValue
    }

    private mutating func literal(_ text: String) {
        beforeValue()
        bytes.append(atMost: text.utf8.count) { $0.append(utf8: text) }
    }

    private mutating func appendDecimal(_ value: UInt64) {
        let digitCount = value.decimalDigitCount
        bytes.append(atMost: digitCount) { $0.appendDecimal(value, digitCount: digitCount) }
    }

    private mutating func appendQuoted(_ text: Span<UInt8>, afterComma: Bool = false, beforeColon: Bool = false) {
        let plain = text.extracting(first: text.endOfPlainJSON(from: 0))
        let isWhole = plain.count == text.count
        bytes.append(atMost: plain.count + (beforeColon ? 4 : 2)) { output in
            if afterComma { output.append(",") }
            output.append("\"")
            output.append(plain)
            if isWhole { output.append("\"") }
            if isWhole, beforeColon { output.append(":") }
        }
        guard !isWhole else { return }
        bytes.appendJSONEscaped(text.extracting(droppingFirst: plain.count))
        bytes.append(UInt8(ascii: "\""))
        if beforeColon { bytes.append(UInt8(ascii: ":")) }
    }
}

extension [UInt8] {
    /// Appends UTF-8 with the escapes that a JSON string must have and no others (RFC 8259 section 7).
    @inline(never)
    fileprivate mutating func appendJSONEscaped(_ text: Span<UInt8>) {
        // In blocks, since one byte may become six.
        for start in stride(from: 0, to: text.count, by: 512) {
            let block = text.extracting(start...).extracting(first: 512)
            append(atMost: 6 * block.count) { output in
                var index = output.append(block, from: 0) { $0.marksOfJSONEscapes }
                while index < block.count {
                    output.appendJSONEscape(of: block[index])
                    index = output.append(block, from: index + 1) { $0.marksOfJSONEscapes }
                }
            }
        }
    }
}

extension ByteOutput {
    @inline(__always)
    fileprivate mutating func appendJSONEscape(of byte: UInt8) {
        append(UInt8(ascii: "\\"))
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"): append(byte)
        case 0x08: append(UInt8(ascii: "b"))
        case 0x09: append(UInt8(ascii: "t"))
        case 0x0A: append(UInt8(ascii: "n"))
        case 0x0C: append(UInt8(ascii: "f"))
        case 0x0D: append(UInt8(ascii: "r"))
        default:
            append(UInt8(ascii: "u"))
            appendHex(UInt64(byte), digitCount: 4)
        }
    }
}

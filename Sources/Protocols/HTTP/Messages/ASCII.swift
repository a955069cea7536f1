import Bytes

/// Byte classes of RFC 9110 and RFC 9112.
enum ASCII {
    static var tab: UInt8 { 0x09 }
    static var lineFeed: UInt8 { 0x0A }
    static var carriageReturn: UInt8 { 0x0D }
    static var space: UInt8 { 0x20 }

    /// True for `tchar` (RFC 9110, section 5.6.2). The masks have one bit for each of the 128 codes.
    static func isToken(_ byte: UInt8) -> Bool {
        switch byte {
        case _ where (byte | 0x20) &- 0x61 < 26: true
        case ..<64: tokensBelow64 & (1 << UInt64(byte)) != 0
        case ..<128: tokensFrom64 & (1 << UInt64(byte - 64)) != 0
        default: false
        }
    }

    private static var tokensBelow64: UInt64 { 0x03FF_6CFA_0000_0000 }
    private static var tokensFrom64: UInt64 { 0x57FF_FFFF_C7FF_FFFE }

    /// The bytes of a field value: visible characters, blanks, and the bytes above ASCII (`obs-text`).
    static func isFieldContent(_ byte: UInt8) -> Bool { (byte >= 0x20 && byte != 0x7F) || byte == tab }

    /// `VCHAR`.
    static func isVisible(_ byte: UInt8) -> Bool { byte > 0x20 && byte < 0x7F }

    static func isBlank(_ byte: UInt8) -> Bool { byte == space || byte == tab }

    static func isDigit(_ byte: UInt8) -> Bool { byte &- 0x30 < 10 }

    static func lowercased(_ byte: UInt8) -> UInt8 { byte &- 0x41 < 26 ? byte | 0x20 : byte }
}

extension String {
    /// The same as `utf8.allSatisfy`, whose iterator takes ten times as long.
    @inline(__always)
    func allBytes(satisfy isAllowed: (UInt8) -> Bool) -> Bool {
        withUTF8Span { bytes in
            for offset in bytes.indices where !isAllowed(bytes[offset]) { return false }
            return true
        }
    }
}

extension [UInt8] {
    /// True if the bytes in `range` are exactly `text`.
    func equals(_ text: String, in range: Range<Int>) -> Bool {
        guard range.count == text.utf8.count else { return false }
        let bytes: Span<UInt8> = span.extracting(range)
        return text.withUTF8Span { bytes.equals($0) }
    }

    /// True if the bytes in `range` are `text`, ignoring ASCII case.
    @inline(__always)
    func equalsIgnoringCase(_ text: String, in range: Range<Int>) -> Bool {
        // Most names of header fields differ in length: only the others are worth a call.
        range.count == text.utf8.count && equalsIgnoringCase(text, from: range.lowerBound)
    }

    private func equalsIgnoringCase(_ text: String, from start: Int) -> Bool {
        let bytes: Span<UInt8> = span.extracting(start..<start + text.utf8.count)
        return text.withUTF8Span { utf8 in bytes.equals(utf8) { $0.lowercased } }
    }

    /// Appends `input[range]` in one copy.
    mutating func append(_ input: Span<UInt8>, in range: Range<Int>) {
        guard !range.isEmpty else { return }
        append(atMost: range.count) { $0.append(input.extracting(range)) }
    }
}

extension Span<UInt8> {
    /// The index of the first byte from `start` on that is not ``ASCII/isToken(_:)``.
    @inline(__always)
    func endOfToken(from start: Int) -> Int {
        var index = start - 1
        repeat {
            index = firstIndex(from: index + 1) { word in
                let letters = word | .repeating(0x20)
                return letters.marks(below: UInt8(ascii: "a")) | letters.marks(above: UInt8(ascii: "z"))
            }
        } while index < count && ASCII.isToken(self[index])
        return index
    }

    /// The index of the first byte from `start` on that is not ``ASCII/isFieldContent(_:)``.
    @inline(__always)
    func endOfFieldContent(from start: Int) -> Int {
        var index = start - 1
        repeat {
            index = firstIndex(from: index + 1) { $0.marks(below: ASCII.space) | $0.marks(of: 0x7F) }
        } while index < count && self[index] == ASCII.tab
        return index
    }

    /// The index of the first byte from `start` on that is not ``ASCII/isVisible(_:)``.
    @inline(__always)
    func endOfVisible(from start: Int) -> Int {
        firstIndex(from: start) { $0.marks(below: 0x21) | $0.marks(above: 0x7E) }
    }
}

/// Byte classes of RFC 9110 and RFC 9112.
enum ASCII {
    static var tab: UInt8 { 0x09 }
    static var lineFeed: UInt8 { 0x0A }
    static var carriageReturn: UInt8 { 0x0D }
    static var space: UInt8 { 0x20 }

    /// True for `tchar` (RFC 9110, section 5.6.2). The masks have one bit for each of the 128 codes.
    static func isToken(_ byte: UInt8) -> Bool {
        switch byte {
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
        let utf8: String.UTF8View = utf8
        let bytes: Span<UInt8> = utf8.span
        for offset in bytes.indices where !isAllowed(bytes[offset]) { return false }
        return true
    }
}

extension [UInt8] {
    /// True if the bytes in `range` are exactly `text`.
    func equals(_ text: String, in range: Range<Int>) -> Bool {
        let utf8 = text.utf8
        let bytes = utf8.span
        guard range.count == bytes.count else { return false }
        // An iterator over a string's bytes takes several times as long.
        for offset in bytes.indices where self[range.lowerBound + offset] != bytes[offset] { return false }
        return true
    }

    /// True if the bytes in `range` are `text`, ignoring ASCII case.
    @inline(__always)
    func equalsIgnoringCase(_ text: String, in range: Range<Int>) -> Bool {
        // Most names of header fields differ in length: only the others are worth a call.
        range.count == text.utf8.count && equalsIgnoringCase(text, from: range.lowerBound)
    }

    private func equalsIgnoringCase(_ text: String, from start: Int) -> Bool {
        let utf8 = text.utf8
        let bytes = utf8.span
        let own: Span<UInt8> = span.extracting(start..<start + bytes.count)
        for offset in bytes.indices where own[offset] != bytes[offset] {
            guard ASCII.lowercased(own[offset]) == ASCII.lowercased(bytes[offset]) else { return false }
        }
        return true
    }

    /// Appends `input[range]` in one copy.
    mutating func append(_ input: Span<UInt8>, in range: Range<Int>) {
        guard !range.isEmpty else { return }
        // The pointer is used only during the call, which copies the bytes; the span guarantees its bounds.
        unsafe input.extracting(range).withUnsafeBufferPointer { unsafe append(contentsOf: $0) }
    }
}

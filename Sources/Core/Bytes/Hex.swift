/// Hexadecimal (RFC 4648 section 8). Encodes in lower case, decodes either case.
public enum Hex {
    /// Two digits for each byte.
    public static func encode(_ bytes: [UInt8]) -> String {
        var text: [UInt8] = []
        text.reserveCapacity(2 * bytes.count)
        for byte in bytes { append(byte, to: &text) }
        return String(decoding: text, as: UTF8.self)
    }

    /// Appends the two digits of a byte.
    static func append(_ byte: UInt8, to text: inout [UInt8]) { append(UInt64(byte), digitCount: 2, to: &text) }

    /// Always 16 digits, the most significant first.
    public static func encode(_ value: UInt64) -> String {
        var text: [UInt8] = []
        append(value, digitCount: 16, to: &text)
        return String(decoding: text, as: UTF8.self)
    }

    /// Appends the least significant digits of a number, at most 16.
    static func append(_ value: UInt64, digitCount: Int, to text: inout [UInt8]) {
        text.append(atMost: digitCount) { $0.appendHex(value, digitCount: digitCount) }
    }

    /// The eight digits of a 32-bit number, in the order of memory.
    @inlinable @inline(__always)
    static func digits(of half: UInt64) -> UInt64 {
        let ones: UInt64 = 0x0101_0101_0101_0101
        var nibbles = (half | half << 16) & 0x0000_FFFF_0000_FFFF
        nibbles = (nibbles | nibbles << 8) & 0x00FF_00FF_00FF_00FF
        nibbles = (nibbles | nibbles << 4) & (ones * 0x0F)
        // 1 in each byte above 9. "a" is 39 after the character that follows "9".
        let letters = (nibbles &+ ones * 6) >> 4 & ones
        return (nibbles &+ ones * 0x30 &+ letters &* 39).bigEndian
    }

    /// The bytes that `text` spells, or nil if it is not pairs of hexadecimal digits.
    public static func decode(_ text: String) -> [UInt8]? {
        let count = text.utf8.count
        guard count.isMultiple(of: 2) else { return nil }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(count / 2)
        var high: UInt8?
        for character in text.utf8 {
            guard let nibble = value(ofDigit: character) else { return nil }
            if let first = high {
                bytes.append(first << 4 | nibble)
                high = nil
            } else {
                high = nibble
            }
        }
        return bytes
    }

    /// The value of an ASCII hexadecimal digit, or nil if it is none.
    public static func value(ofDigit character: UInt8) -> UInt8? {
        switch character {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): character - UInt8(ascii: "0")
        case UInt8(ascii: "a")...UInt8(ascii: "f"): character - UInt8(ascii: "a") + 10
        case UInt8(ascii: "A")...UInt8(ascii: "F"): character - UInt8(ascii: "A") + 10
        default: nil
        }
    }
}

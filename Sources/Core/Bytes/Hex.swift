/// Hexadecimal (RFC 4648 section 8). Encodes in lower case, decodes either case.
public enum Hex {
    /// Two digits for each byte.
    public static func encode(_ bytes: [UInt8]) -> String {
        var text: [UInt8] = []
        text.append(atMost: 2 * bytes.count) { output in
            for byte in bytes { output.appendHex(UInt64(byte), digitCount: 2) }
        }
        return String(decoding: text, as: UTF8.self)
    }

    /// Always 16 digits, the most significant first.
    public static func encode(_ value: UInt64) -> String {
        var text: [UInt8] = []
        text.append(atMost: 16) { $0.appendHex(value) }
        return String(decoding: text, as: UTF8.self)
    }

    /// - Returns: nil unless `text` is pairs of hexadecimal digits.
    public static func decode(_ text: String) -> [UInt8]? {
        let digits = text.utf8.compactMap(value(ofDigit:))
        guard digits.count == text.utf8.count, digits.count.isMultiple(of: 2) else { return nil }
        return stride(from: 0, to: digits.count, by: 2).map { (index: Int) -> UInt8 in
            let high: UInt8 = digits[index] << 4
            return high | digits[index + 1]
        }
    }

    /// The value of an ASCII hexadecimal digit, or nil if it is none. `Character.hexDigitValue` would add 16,000
    /// instructions to a request with a token, which is half of a stale read.
    public static func value(ofDigit character: UInt8) -> UInt8? {
        switch character {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): character - UInt8(ascii: "0")
        case UInt8(ascii: "a")...UInt8(ascii: "f"): character - UInt8(ascii: "a") + 10
        case UInt8(ascii: "A")...UInt8(ascii: "F"): character - UInt8(ascii: "A") + 10
        default: nil
        }
    }
}

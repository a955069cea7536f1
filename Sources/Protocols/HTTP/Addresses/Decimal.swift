/// Parses unsigned decimal numbers. Unlike `UInt64(_:)` it accepts no sign.
public enum Decimal {
    /// - Returns: nil if `text` is not all digits, or does not fit 64 bits.
    public static func number(_ text: some StringProtocol) -> UInt64? { number(utf8: Array(text.utf8)[...]) }

    public static func number(utf8 digits: ArraySlice<UInt8>) -> UInt64? {
        var number: UInt64 = 0
        for byte in digits {
            let digit = UInt64(byte &- UInt8(ascii: "0"))
            guard digit < 10, number <= (.max - digit) / 10 else { return nil }
            number = 10 * number + digit
        }
        return digits.isEmpty ? nil : number
    }
}

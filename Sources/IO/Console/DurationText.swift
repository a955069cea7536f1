/// Parses durations such as `500ms`, `90d` and `1h30m`.
public enum DurationText {
    private static let millisecondsByUnit: [Substring: UInt64] = [
        "ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000, "d": 86_400_000,
    ]

    /// The duration in milliseconds; `nil` if `text` is malformed or the result does not fit 64 bits.
    /// - Parameter bareUnit: the milliseconds of the unit that applies if `text` is only a number.
    public static func milliseconds(_ text: String, bareUnit: UInt64) -> UInt64? {
        let isDigit: (Character) -> Bool = { $0.isASCII && $0.isNumber }
        var rest: Substring = text[...]
        var sum: UInt64 = 0
        repeat {
            let digits: Substring = rest.prefix(while: isDigit)
            let name: Substring = rest[digits.endIndex...].prefix { !isDigit($0) }
            rest = rest[name.endIndex...]
            guard let count = UInt64(digits), let unit = digits == text ? bareUnit : millisecondsByUnit[name],
                count <= (.max - sum) / unit
            else { return nil }
            sum += count * unit
        } while !rest.isEmpty
        return sum
    }
}

/// Makes text from outside safe to print within one line.
public enum Printable {
    /// The text in parentheses. Its own parentheses become clauses after a colon, so that none are nested.
    public static func parenthesized(_ text: String) -> String {
        let clauses = text.filter { $0 != ")" }.split(separator: "(").map { $0.last == " " ? $0.dropLast() : $0 }
        return "(\(clauses.joined(separator: ": ")))"
    }

    /// `text` itself if it is not empty and has no blanks or control characters; otherwise in single quotes, control characters escaped.
    public static func text(_ text: String) -> String {
        let isPlain = text.unicodeScalars.allSatisfy { $0 != " " && isVisible($0) }
        if isPlain && !text.isEmpty { return text }
        return "'\(line(text))'"
    }

    /// `text` with its control characters escaped.
    public static func line(_ text: String) -> String {
        text.unicodeScalars.map { isVisible($0) ? String($0) : $0.escaped(asASCII: true) }.joined()
    }

    /// The longest prefix of whole Unicode scalars that has at most `limit` bytes of UTF-8.
    public static func clipped(_ text: String, toBytes limit: Int) -> String {
        guard text.utf8.count > limit else { return text }
        var bytes = Array(text.utf8.prefix(limit + 1))
        // Drops the first byte beyond the limit, and the rest of the scalar that it belongs to.
        while let last = bytes.popLast(), UTF8.isContinuation(last) {}
        return String(decoding: bytes, as: UTF8.self)
    }

    /// A time as `40 s`, `4 min`, `3 h` or `9 days`.
    public static func duration(seconds: Double) -> String {
        switch seconds {
        case ..<120: "\(Int(max(0, seconds).rounded(.up))) s"
        case ..<7200: "\(Int(seconds / 60)) min"
        case ..<172_800: "\(Int(seconds / 3600)) h"
        default: "\(Int(min(seconds, 1e12) / 86_400)) days"
        }
    }

    /// False for control characters, and for the separators that some terminals take for line ends.
    public static func isVisible(_ scalar: Unicode.Scalar) -> Bool {
        let value = scalar.value
        return value >= 0x20 && !(0x7F...0x9F ~= value) && value != 0x2028 && value != 0x2029
    }

    /// A size in the largest binary unit of which it has at least one, such as `81.2 GiB`.
    public static func size(_ count: UInt64) -> String {
        let units = ["B", "KiB", "MiB", "GiB", "TiB"]
        var (amount, unit) = (Double(count), 0)
        while amount >= 1024, unit < units.count - 1 { (amount, unit) = (amount / 1024, unit + 1) }
        return "\(unit == 0 ? String(count) : decimal(amount)) \(units[unit])"
    }

    /// One decimal place.
    public static func decimal(_ value: Double) -> String {
        let tenths = Int((value * 10).rounded())
        return "\(tenths / 10).\(tenths % 10)"
    }
}

/// Parses and formats sizes such as `1048576`, `1024KiB` and `1MiB`.
public enum ByteSize {
    private static let units: [(name: String, bytes: UInt64)] = [("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)]

    /// The size in bytes; nil if `text` is malformed or does not fit 64 bits.
    public static func bytes(_ text: String) -> UInt64? {
        for unit in units where text.hasSuffix(unit.name) {
            guard let count = Decimal.number(text.dropLast(unit.name.count)) else { return nil }
            let (bytes, isTooLarge) = count.multipliedReportingOverflow(by: unit.bytes)
            return isTooLarge ? nil : bytes
        }
        return Decimal.number(text)
    }

    /// The size in the largest unit that divides it.
    public static func text(_ bytes: UInt64) -> String {
        guard bytes > 0, let unit = units.first(where: { bytes.isMultiple(of: $0.bytes) }) else { return String(bytes) }
        return "\(bytes / unit.bytes)\(unit.name)"
    }
}

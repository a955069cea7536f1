import Bytes

/// A host (a name or an IP address) and a port.
public struct HostPort: Sendable, Hashable, CustomStringConvertible {
    /// Without the brackets of an IPv6 address.
    public let host: String
    /// Never 0.
    public let port: UInt16

    /// Parses `name:port`, `1.2.3.4:port` or `[v6]:port`; nil for anything else.
    public init?(_ text: String) {
        guard let colon = text.utf8.lastIndex(of: UInt8(ascii: ":")),
            let number = Decimal.number(text[text.index(after: colon)...]), let port = UInt16(exactly: number),
            port > 0,
            let host = Host.parse(String(text[..<colon]))
        else { return nil }
        self.host = host
        self.port = port
    }

    public init(host: String, port: UInt16) {
        self.host = host
        self.port = port
    }

    public var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}

/// Checks and normalises host names and IP addresses.
public enum Host {
    /// The longest DNS name as text, in bytes.
    private static let maximumSize = 253

    /// Parses a name, an IPv4 address, or an IPv6 address in brackets, which it removes; nil for anything else.
    public static func parse(_ text: String) -> String? {
        if text.hasPrefix("[") && text.hasSuffix("]") {
            let ip = String(text.dropFirst().dropLast())
            return isIPv6(ip) ? ip : nil
        }
        return isName(text) ? text : nil
    }

    /// The name in lower case and without a final dot, so that equal names compare equal.
    public static func canonical(_ name: String) -> String { withoutFinalDot(name).lowercased() }

    /// A final dot marks a fully qualified name (RFC 1034 section 3.1); it is not part of the name.
    private static func withoutFinalDot(_ name: String) -> String {
        name.hasSuffix(".") ? String(name.dropLast()) : name
    }

    /// True for letters, digits, `-` and `_` in labels between single dots. DNS host names have no `_`, but container networks use it. If
    /// the last label is all digits, the text must be an IPv4 address.
    private static func isName(_ text: String) -> Bool {
        let name = withoutFinalDot(text)
        guard 1...maximumSize ~= name.utf8.count else { return false }
        let parts = name.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard parts.allSatisfy({ 1...63 ~= $0.count && $0.allSatisfy(isNameByte) }) else { return false }
        guard let last = parts.last, last.allSatisfy(ASCII.isDigit) else { return true }
        return isIPv4(text)
    }

    private static func isNameByte(_ byte: UInt8) -> Bool {
        ASCII.isDigit(byte) || byte == UInt8(ascii: "-") || byte == UInt8(ascii: "_")
            || UInt8(ascii: "a")...UInt8(ascii: "z") ~= byte | 0x20
    }
}

/// Checks of numeric addresses, with the rules of `inet_pton`.
extension Host {
    /// Four numbers up to 255 between dots, none with a leading zero.
    public static func isIPv4(_ text: String) -> Bool { isIPv4(Substring(text).utf8) }

    private static func isIPv4(_ text: Substring.UTF8View) -> Bool {
        let parts = text.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        return parts.count == 4
            && parts.allSatisfy { part in
                guard 1...3 ~= part.count, part.allSatisfy(ASCII.isDigit) else { return false }
                guard part.count == 1 || part.first != UInt8(ascii: "0") else { return false }
                return part.reduce(0) { $0 * 10 + Int($1 - UInt8(ascii: "0")) } <= 255
            }
    }

    /// Eight groups of up to four hexadecimal digits between colons. `::` stands once for one or more groups of zeros, an IPv4 address at
    /// the end for two groups (RFC 4291 section 2.2). No zone.
    public static func isIPv6(_ text: String) -> Bool {
        let text = Substring(text).utf8
        guard let gap = text.firstRange(of: "::".utf8) else { return groupCount(text, mayEndInIPv4: true) == 8 }
        guard let before = groupCount(text[..<gap.lowerBound], mayEndInIPv4: false),
            let after = groupCount(text[gap.upperBound...], mayEndInIPv4: true)
        else { return false }
        return before + after < 8
    }

    /// The number of 16-bit groups; nil if anything else stands between the colons.
    private static func groupCount(_ text: Substring.UTF8View, mayEndInIPv4: Bool) -> Int? {
        guard !text.isEmpty else { return 0 }
        var groups = text.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false)
        let endsInIPv4 = mayEndInIPv4 && groups.last.map(isIPv4) == true
        if endsInIPv4 { groups.removeLast() }
        guard groups.allSatisfy({ 1...4 ~= $0.count && $0.allSatisfy { Hex.value(ofDigit: $0) != nil } }) else {
            return nil
        }
        return groups.count + (endsInIPv4 ? 2 : 0)
    }
}

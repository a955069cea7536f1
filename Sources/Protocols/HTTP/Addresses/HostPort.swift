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
            return IPAddress.isV6(ip) ? ip : nil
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
        return IPAddress.isV4(text)
    }

    private static func isNameByte(_ byte: UInt8) -> Bool {
        ASCII.isDigit(byte) || byte == UInt8(ascii: "-") || byte == UInt8(ascii: "_")
            || UInt8(ascii: "a")...UInt8(ascii: "z") ~= byte | 0x20
    }
}

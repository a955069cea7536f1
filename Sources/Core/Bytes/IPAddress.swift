import Glibc

/// Validates numeric IP addresses.
public enum IPAddress {
    /// True for four numbers up to 255 between dots, none with a leading zero.
    public static func isV4(_ text: String) -> Bool { isValid(text, family: AF_INET) }

    /// True for the text form of RFC 4291 section 2.2, without a zone.
    public static func isV6(_ text: String) -> Bool { isValid(text, family: AF_INET6) }

    private static func isValid(_ text: String, family: Int32) -> Bool {
        var address = [UInt8](repeating: 0, count: 16)
        // Safe: an address has at most 16 bytes. C would ignore the text after a zero byte.
        return unsafe inet_pton(family, text, &address) == 1 && !text.utf8.contains(0)
    }
}

import FoundationEssentials

/// Base64 with the standard alphabet and padding (RFC 4648 section 4). Each byte string has exactly one valid encoding.
public enum Base64 {
    public static func encode(_ bytes: [UInt8]) -> String { Data(bytes).base64EncodedString() }

    /// - Returns: nil for characters outside the alphabet, including white space, for wrong padding, and for unused
    ///   bits that are not zero.
    public static func decode(_ text: String) -> [UInt8]? {
        guard let data = Data(base64Encoded: text) else { return nil }
        // Safe: the bytes are copied within the closure.
        let bytes = unsafe data.withUnsafeBytes { unsafe [UInt8]($0) }
        // Foundation also accepts surplus padding, as in `====`, and unused bits that are set, as in `QR==`.
        guard text.utf8.count == (bytes.count + 2) / 3 * 4 else { return nil }
        switch bytes.count % 3 {
        case 1: return "AQgw".utf8.contains(text.withUTF8Span { $0[$0.count - 3] }) ? bytes : nil
        case 2: return "AEIMQUYcgkosw048".utf8.contains(text.withUTF8Span { $0[$0.count - 2] }) ? bytes : nil
        default: return bytes
        }
    }

    public static func decode(_ text: ArraySlice<UInt8>) -> [UInt8]? { UTF8Text.string(text).flatMap(decode) }
}

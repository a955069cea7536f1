/// Strict UTF-8 as RFC 3629 defines it: no overlong forms, no surrogates, nothing above U+10FFFF.
public enum UTF8Text {
    /// True if the bytes are well-formed UTF-8.
    /// - Complexity: O(n)
    public static func isValid(_ bytes: Span<UInt8>) -> Bool {
        do {
            _ = try UTF8Span(validating: bytes)
            return true
        } catch {
            // Where the error lies is of no interest here.
            return false
        }
    }

    /// True if the bytes are well-formed UTF-8.
    public static func isValid(_ bytes: [UInt8]) -> Bool {
        isValid(bytes.span)
    }

    /// True if the bytes are well-formed UTF-8.
    public static func isValid(_ bytes: ArraySlice<UInt8>) -> Bool {
        isValid(bytes.span)
    }

    /// The text that the bytes spell, or nil if they are not well-formed UTF-8.
    ///
    /// The same as `String(validating:as:)`, without the generic metadata that costs more than a short text.
    public static func string(_ bytes: ArraySlice<UInt8>) -> String? { string(bytes.span) }

    static func string(_ bytes: Span<UInt8>) -> String? {
        do {
            return String(copying: try UTF8Span(validating: bytes))
        } catch {
            // As above.
            return nil
        }
    }
}

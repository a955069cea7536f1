import CUTF8Proc

extension Unicode.Scalar {
    /// The full compatibility decomposition, as in NFKD, which the standard library does not offer.
    ///
    /// It follows the Unicode version of the system's utf8proc, so replicated state must not depend on it.
    public var compatibilityDecomposition: [Unicode.Scalar] {
        // The longest one, of U+FDFA, has 18 scalars.
        var parts = [Int32](repeating: 0, count: 18)
        let options = UTF8PROC_DECOMPOSE.rawValue | UTF8PROC_COMPAT.rawValue
        // Safe: the function writes at most `parts.count` elements. The type of its options differs in utf8proc 2.12.
        let count = unsafe utf8proc_decompose_char(Int32(value), &parts, parts.count, .init(options), nil)
        return parts.prefix(count).compactMap { Unicode.Scalar(UInt32($0)) }
    }
}

extension String {
    /// Calls `body` with the UTF-8 bytes, which do not outlive the call.
    ///
    /// Use it instead of the `span` of `utf8`. That points into the caller's stack frame for up to 15 bytes, and Swift
    /// 6.3 may release the frame for a tail call that still reads the span.
    ///
    /// Take other spans before `body`: Swift 6.2 crashes if a closure takes the span of a view that it captures.
    @inlinable @inline(__always)
    public func withUTF8Span<Result>(_ body: (Span<UInt8>) -> Result) -> Result {
        var text: String = self
        // Safe: the span cannot escape from `body`.
        return text.withUTF8 { unsafe body($0.span) }
    }
}

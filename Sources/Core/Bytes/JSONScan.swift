extension Span<UInt8> {
    /// Eight bytes. Safe: the load checks its bounds, and any eight bytes are a `UInt64`.
    @inlinable @inline(__always)
    public func word(at: Int) -> UInt64 { unsafe bytes.unsafeLoadUnaligned(fromByteOffset: at, as: UInt64.self) }

    /// The index of the first quote, backslash or control character from `start` on; `count` if there is none.
    @inline(__always)
    public func endOfPlainJSON(from start: Int) -> Int {
        var index = start
        while index + 8 <= count, word(at: index).isPlainJSON { index += 8 }
        while index < count, self[index] >= 0x20, self[index] != UInt8(ascii: "\""), self[index] != UInt8(ascii: "\\") {
            index += 1
        }
        return index
    }
}

extension UInt64 {
    /// True if none of its bytes needs an escape. A subtraction sets the high bit of an ASCII byte that is too small.
    fileprivate var isPlainJSON: Bool {
        let ones: UInt64 = 0x0101_0101_0101_0101
        let controls = self &- ones * 0x20
        let quotes = (self ^ ones * 0x22) &- ones
        let backslashes = (self ^ ones * 0x5C) &- ones
        return (controls | quotes | backslashes) & ~self & (ones * 0x80) == 0
    }
}

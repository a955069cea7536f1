// Searches and comparisons that take eight bytes at a time. A word has its first byte in the low bits.

extension Span<UInt8> {
    /// Eight bytes. Safe: the load checks its bounds, and any eight bytes are a `UInt64`.
    @inlinable @inline(__always)
    public func word(at index: Int) -> UInt64 {
        UInt64(littleEndian: unsafe bytes.unsafeLoadUnaligned(fromByteOffset: index, as: UInt64.self))
    }

    /// The last one to seven bytes, from `index` on, padded with zeros.
    @inlinable @inline(__always)
    func lastWord(from index: Int) -> UInt64 {
        guard count < 8 else { return word(at: count &- 8) &>> UInt64(truncatingIfNeeded: 8 &* (index &+ 8 &- count)) }
        var word: UInt64 = 0
        for place in (index..<count).reversed() { word = word &<< 8 | UInt64(self[place]) }
        return word
    }

    /// The index of the first marked byte from `start` on; `count` if there is none.
    /// - Parameter marks: sets the high bit of the first wanted byte of a word, and of no earlier byte.
    @inlinable @inline(__always)
    public func firstIndex(from start: Int, marking marks: (UInt64) -> UInt64) -> Int {
        invariant(start >= 0, "a search starts before the bytes")
        var index = start
        while index <= count &- 8 {
            // Safe: the loop's condition checks the bounds.
            let word = unsafe bytes.unsafeLoadUnaligned(fromUncheckedByteOffset: index, as: UInt64.self)
            let found = marks(UInt64(littleEndian: word)) & .repeating(0x80)
            if found != 0 { return index &+ found.trailingZeroBitCount / 8 }
            index &+= 8
        }
        guard index < count else { return count }
        let found = marks(lastWord(from: index)) & .repeating(0x80)
        return Swift.min(count, index &+ found.trailingZeroBitCount / 8)
    }

    /// The first index of `byte` at or after `start`.
    @inlinable
    public func firstIndex(of byte: UInt8, from start: Int = 0) -> Int? {
        let index = firstIndex(from: start) { $0.marks(of: byte) }
        return index < count ? index : nil
    }

    /// The index of the first quote, backslash or control character from `start` on; `count` if there is none.
    @inlinable @inline(__always)
    public func endOfPlainJSON(from start: Int) -> Int { firstIndex(from: start) { $0.marksOfJSONEscapes } }

    /// True if both have the same bytes, after `fold` has changed each word.
    @inlinable @inline(__always)
    public func equals(_ other: Span<UInt8>, folding fold: (UInt64) -> UInt64 = { $0 }) -> Bool {
        guard count == other.count else { return false }
        var index = 0
        while index <= count &- 8 {
            guard fold(word(at: index)) == fold(other.word(at: index)) else { return false }
            index &+= 8
        }
        return index == count || fold(lastWord(from: index)) == fold(other.lastWord(from: index))
    }
}

/// A mark is the high bit of a byte. A carry may also mark bytes after the first wanted one.
extension UInt64 {
    @inlinable @inline(__always)
    public static func repeating(_ byte: UInt8) -> UInt64 { 0x0101_0101_0101_0101 &* UInt64(byte) }

    /// - Precondition: `limit` is at most 0x80.
    @inlinable @inline(__always)
    public func marks(below limit: UInt8) -> UInt64 { (self &- .repeating(limit)) & ~self }

    /// - Precondition: `limit` is below 0x80.
    @inlinable @inline(__always)
    public func marks(above limit: UInt8) -> UInt64 { (self &+ .repeating(0x7F &- limit)) | self }

    @inlinable @inline(__always)
    public func marks(of byte: UInt8) -> UInt64 { (self ^ .repeating(byte)).marks(below: 1) }

    /// Marks the bytes that a JSON string must escape.
    @inlinable @inline(__always)
    var marksOfJSONEscapes: UInt64 {
        marks(below: 0x20) | marks(of: UInt8(ascii: "\"")) | marks(of: UInt8(ascii: "\\"))
    }

    /// The word with its ASCII letters in lower case.
    @inlinable @inline(__always)
    public var lowercased: UInt64 {
        // Without high bits, no sum carries.
        let low = self & .repeating(0x7F)
        let capitals = low.marks(above: UInt8(ascii: "@")) & ~low.marks(above: UInt8(ascii: "Z")) & ~self
        return self | (capitals & .repeating(0x80)) >> 2
    }
}

/// Spare capacity at the end of an array. An append to it takes about 15 instructions, and one to the array about 100.
///
/// Safe: each write checks its bounds, and the value cannot leave ``Swift/Array/append(atMost:_:)``.
@safe public struct ByteOutput: ~Copyable {
    @usableFromInline let buffer: UnsafeMutableBufferPointer<UInt8>
    @usableFromInline var count: Int = 0

    @inlinable @inline(__always)
    init(_ buffer: UnsafeMutableBufferPointer<UInt8>) { unsafe self.buffer = buffer }

    /// Advances by `length` bytes, which the caller must initialize.
    @inlinable @inline(__always)
    mutating func take(_ length: Int) -> UnsafeMutableRawPointer {
        invariant(unsafe length >= 0 && length <= buffer.count &- count, "more bytes are written than reserved")
        defer { count &+= length }
        return unsafe UnsafeMutableRawPointer(buffer.baseAddress.unsafelyUnwrapped) + count
    }

    @inlinable @inline(__always)
    public mutating func append(_ byte: UInt8) { unsafe take(1).storeBytes(of: byte, as: UInt8.self) }

    /// Appends eight bytes, little-endian.
    @inlinable @inline(__always)
    public mutating func append(word: UInt64) { append(integer: word) }

    /// Appends as many bytes as the type is wide, little-endian.
    @inlinable @inline(__always)
    public mutating func append<Integer: FixedWidthInteger & BitwiseCopyable>(integer: Integer) {
        unsafe take(MemoryLayout<Integer>.size).storeBytes(of: integer.littleEndian, as: Integer.self)
    }

    @inlinable @inline(__always)
    public mutating func append(_ text: StaticString) {
        unsafe take(text.utf8CodeUnitCount).copyMemory(from: text.utf8Start, byteCount: text.utf8CodeUnitCount)
    }

    @inlinable @inline(__always)
    public mutating func append(_ bytes: Span<UInt8>) {
        let target = unsafe take(bytes.count)
        unsafe bytes.withUnsafeBytes { source in
            if let start = source.baseAddress { unsafe target.copyMemory(from: start, byteCount: source.count) }
        }
    }

    /// Appends the bytes from `start` up to the first marked one, and returns its index; `bytes.count` if there is none.
    /// It copies whole words while it searches, so there must be capacity for all bytes from `start` on.
    @inline(__always)
    mutating func append(_ bytes: Span<UInt8>, from start: Int, until marks: (UInt64) -> UInt64) -> Int {
        var index = start
        while index <= bytes.count &- 8 {
            let word = bytes.word(at: index)
            let found = marks(word) & .repeating(0x80)
            append(word: word)
            guard found == 0 else {
                count &-= 8 &- found.trailingZeroBitCount / 8
                return index &+ found.trailingZeroBitCount / 8
            }
            index &+= 8
        }
        let end = bytes.firstIndex(from: index, marking: marks)
        append(bytes.extracting(index..<end))
        return end
    }

    @inlinable @inline(__always)
    public mutating func append(utf8 text: String) {
        text.withUTF8Span { append($0) }
    }

    /// Appends the shortest LEB128 encoding of `value`.
    @inlinable @inline(__always)
    public mutating func appendVarint(_ value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        append(UInt8(truncatingIfNeeded: rest))
    }

    /// Appends the count as a varint, then the bytes.
    @inlinable @inline(__always)
    public mutating func appendLengthPrefixed(_ bytes: Span<UInt8>) {
        appendVarint(UInt64(bytes.count))
        append(bytes)
    }

    /// Appends the least significant decimal digits of a number.
    @inlinable @inline(__always)
    public mutating func appendDecimal(_ number: UInt64, digitCount: Int) {
        let digits = unsafe take(digitCount).assumingMemoryBound(to: UInt8.self)
        var rest = number
        for place in (0..<digitCount).reversed() {
            unsafe digits[place] = UInt8(ascii: "0") &+ UInt8(truncatingIfNeeded: rest % 10)
            rest /= 10
        }
    }

    /// Appends the least significant hexadecimal digits of a number. `String(_:radix:)` takes 700 more instructions,
    /// and each offset of a streamed batch has three numbers.
    @inlinable @inline(__always)
    public mutating func appendHex(_ number: UInt64, digitCount: Int = 16) {
        let digits = unsafe take(digitCount).assumingMemoryBound(to: UInt8.self)
        var rest = number
        for index in (0..<digitCount).reversed() {
            unsafe digits[index] = ("0123456789abcdef" as StaticString).utf8Start[Int(rest & 0xF)]
            rest >>= 4
        }
    }
}

extension UInt64 {
    @inlinable
    public var decimalDigitCount: Int {
        var count = 1
        var rest = self
        while rest >= 10 {
            count &+= 1
            rest /= 10
        }
        return count
    }

    @inlinable
    public var varintByteCount: Int { (70 - (self | 1).leadingZeroBitCount) / 7 }
}

extension [UInt8] {
    /// Appends what `write` writes, which must be at most `capacity` bytes.
    @inlinable @inline(__always)
    public mutating func append(atMost capacity: Int, _ write: (inout ByteOutput) -> Void) {
        #if compiler(>=6.3)
        append(addingCapacity: capacity) { spare in
            unsafe spare.withUnsafeMutableBufferPointer { buffer, count in
                var output = unsafe ByteOutput(buffer)
                write(&output)
                count = output.count
            }
        }
        #else
        let start = count
        append(contentsOf: repeatElement(0, count: capacity))
        let written = unsafe withUnsafeMutableBufferPointer { buffer in
            var output = unsafe ByteOutput(UnsafeMutableBufferPointer(rebasing: buffer[start...]))
            write(&output)
            return output.count
        }
        removeLast(capacity - written)
        #endif
    }
}

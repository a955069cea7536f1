/// A few bytes that are collected on the stack, so that an array takes them in one append.
struct ShortText {
    private var storage: InlineArray<32, UInt8> = InlineArray(repeating: 0)
    private var count: Int = 0

    /// - Precondition: it has fewer than 32 bytes.
    @inline(__always)
    mutating func append(_ byte: UInt8) {
        storage[count] = byte
        count &+= 1
    }

    /// Appends the least significant decimal digits of a number.
    @inline(__always)
    mutating func append(_ number: UInt64, digitCount: Int) {
        var rest = number
        for place in (count..<count + digitCount).reversed() {
            storage[place] = UInt8(ascii: "0") &+ UInt8(truncatingIfNeeded: rest % 10)
            rest /= 10
        }
        count &+= digitCount
    }

    @inline(__always)
    func write(to bytes: inout [UInt8]) {
        // Safe: the pointer does not leave the closure, and the slice checks its bounds.
        unsafe withUnsafeBytes(of: storage) { raw in
            unsafe bytes.append(contentsOf: UnsafeRawBufferPointer(rebasing: raw[..<count]))
        }
    }
}

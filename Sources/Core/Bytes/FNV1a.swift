/// The 64-bit FNV-1a hash. Unlike `Hasher` it gives the same value in every process. An adversary can find collisions.
public struct FNV1a {
    public private(set) var value: UInt64 = 0xCBF2_9CE4_8422_2325

    public init() {}

    /// Adds a byte string and its length, so that `["ab", "c"]` and `["a", "bc"]` differ.
    public mutating func add(_ bytes: some Collection<UInt8>) {
        for byte in bytes { add(byte) }
        var rest = UInt64(bytes.count)
        for _ in 0..<8 {
            add(UInt8(truncatingIfNeeded: rest))
            rest >>= 8
        }
    }

    private mutating func add(_ byte: UInt8) { value = (value ^ UInt64(byte)) &* 0x100_0000_01B3 }
}

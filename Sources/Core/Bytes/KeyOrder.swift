/// The order of keys: byte by byte, a prefix before what it begins.
public enum KeyOrder {
    /// Tells whether `left` sorts before `right`.
    @inlinable
    public static func precedes(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        let shared = sharedPrefixCount(left, right)
        if shared == left.count { return shared < right.count }
        return shared < right.count && left[shared] < right[shared]
    }

    /// The same as `key.starts(with: prefix)`, but compares a word at a time.
    @inlinable
    public static func key(_ key: [UInt8], startsWith prefix: [UInt8]) -> Bool {
        key.count >= prefix.count && sharedPrefixCount(key, prefix) == prefix.count
    }

    /// The same as `==`, but compares a word at a time.
    @inlinable
    public static func areEqual(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        left.count == right.count && sharedPrefixCount(left, right) == left.count
    }

    /// The least key that a list of the keys with a prefix may show when it goes on after a key.
    public static func first(prefix: [UInt8], after last: [UInt8]?) -> [UInt8] {
        guard let last, !precedes(last, prefix) else { return prefix }
        // The least byte string that sorts after another is that one and a zero byte.
        return last + [0]
    }

    /// The least byte string that sorts after all that begin with `prefix`; `nil` if there is none.
    public static func end(of prefix: [UInt8]) -> [UInt8]? {
        guard let last = prefix.lastIndex(where: { $0 < .max }) else { return nil }
        return prefix[..<last] + [prefix[last] + 1]
    }

    /// The eight bytes that sort as the number does.
    public static func key(of number: UInt64) -> [UInt8] {
        (0..<8).map { UInt8(truncatingIfNeeded: number >> (56 - 8 * $0)) }
    }

    /// The number of bytes that both begin with.
    @inlinable
    public static func sharedPrefixCount(_ left: [UInt8], _ right: [UInt8]) -> Int {
        // Safe: both pointers live as long as the closures, and every load lies below the smaller count.
        unsafe left.withUnsafeBytes { left in
            unsafe right.withUnsafeBytes { right in
                let limit = min(left.count, right.count)
                var offset = 0
                while offset &+ 8 <= limit {
                    let leftWord = unsafe left.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
                    let rightWord = unsafe right.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
                    // The first byte in memory is the least significant one of a little-endian word.
                    let difference = UInt64(littleEndian: leftWord ^ rightWord)
                    if difference != 0 { return offset &+ difference.trailingZeroBitCount / 8 }
                    offset &+= 8
                }
                while offset < limit, unsafe left[offset] == right[offset] { offset &+= 1 }
                return offset
            }
        }
    }

    /// The eight bytes of `key` from `offset` on as a number that sorts like them; zeros stand for those it has not.
    /// Keys that agree up to `offset` sort like their heads wherever these differ.
    /// - Precondition: `offset <= key.count`
    @inlinable
    public static func head(of key: [UInt8], from offset: Int) -> UInt64 {
        // A message that captured `key` would cost every lookup a dozen retains.
        invariant(offset <= key.count, "a head starts beyond its key")
        if key.count >= 8 {
            let start: Int = min(offset, key.count &- 8)
            // Safe: eight bytes follow the start, and any bits are an integer.
            return unsafe key.withUnsafeBytes { raw in
                UInt64(bigEndian: unsafe raw.loadUnaligned(fromByteOffset: start, as: UInt64.self))
                    << (8 * (offset - start))
            }
        }
        var head: UInt64 = 0
        for index in offset..<offset + 8 { head = head << 8 | (index < key.count ? UInt64(key[index]) : 0) }
        return head
    }
}

import Bytes

extension ArraySlice<UInt8> {
    /// - Precondition: the slice has `size` bytes at `offset`, counted from its start.
    func littleEndian(at offset: Int, size: Int) -> UInt64 {
        (0..<size).reduce(0) { $0 | UInt64(self[startIndex + offset + $1]) << (8 * $1) }
    }

    /// The first eight bytes as a big-endian number.
    var bigEndian: UInt64 { prefix(8).reduce(0) { $0 << 8 | UInt64($1) } }

    /// The plain 64-bit FNV-1a hash. ``FNV1a`` also hashes the length.
    var fnv1a: UInt64 { reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 } }

    /// Calls `body` for each field of a protobuf message, with its varint or its bytes. etcd stores no other wire types.
    /// - Parameter subject: names the message in the error.
    func forEachField(
        of subject: @autoclosure () -> String, _ body: (_ field: UInt64, _ number: Int64, _ bytes: Self) -> Void
    ) throws(ImportFailure) {
        var reader: ByteReader = ByteReader(self)
        do throws(ByteReader.Failure) {
            while !reader.isAtEnd {
                let tag: UInt64 = try reader.readVarint()
                guard tag >> 3 > 0, tag & 7 == 0 || tag & 7 == 2 else { throw .malformed("a field has the tag \(tag)") }
                if tag & 7 == 0 {
                    body(tag >> 3, Int64(bitPattern: try reader.readVarint()), [])
                } else {
                    body(tag >> 3, 0, try reader.readLengthPrefixedSlice(maxCount: reader.remaining))
                }
            }
        } catch {
            throw .corrupt("\(subject()) cannot be decoded: \(error)")
        }
    }
}

import CISAL

/// The Castagnoli CRC of iSCSI (RFC 3720 section 12.1, polynomial 0x1EDC6F41): the checksum of every record on disk
/// and every message between nodes.
///
/// ISA-L computes it. Feeding a message in parts gives the same value.
public struct CRC32C: Sendable {
    /// The register: the CRC so far, complemented.
    private var register: UInt32 = ~0

    /// The checksum of no bytes yet.
    public init() {}

    /// The checksum of all bytes fed so far.
    public var value: UInt32 { ~register }

    /// Feeds bytes.
    /// - Complexity: O(n)
    public mutating func update(_ bytes: Span<UInt8>) {
        // Safe: each part lies within the buffer, and ISA-L only reads it.
        unsafe bytes.withUnsafeBufferPointer { buffer in
            guard let base = unsafe UnsafeMutablePointer(mutating: buffer.baseAddress) else { return }
            // ISA-L takes a 32-bit length.
            for start in stride(from: 0, to: buffer.count, by: Int(Int32.max)) {
                register = unsafe crc32_iscsi(base + start, Int32(clamping: buffer.count - start), register)
            }
        }
    }

    /// Feeds bytes.
    public mutating func update(_ bytes: [UInt8]) {
        update(bytes.span)
    }

    /// Feeds bytes.
    public mutating func update(_ bytes: ArraySlice<UInt8>) {
        update(bytes.span)
    }

    /// Feeds the bytes of a buffer, which must stay valid for the call.
    public mutating func update(_ bytes: UnsafeRawBufferPointer) {
        // Safe as far as the caller's buffer is: the span does not outlive the call.
        update(unsafe Span<UInt8>(_unsafeBytes: bytes))
    }

    /// The checksum of `bytes`.
    public static func checksum(_ bytes: Span<UInt8>) -> UInt32 {
        var crc = CRC32C()
        crc.update(bytes)
        return crc.value
    }

    /// The checksum of `bytes`.
    public static func checksum(_ bytes: [UInt8]) -> UInt32 {
        checksum(bytes.span)
    }

    /// The checksum of `bytes`.
    public static func checksum(_ bytes: ArraySlice<UInt8>) -> UInt32 {
        checksum(bytes.span)
    }

    /// The checksum of a buffer's bytes, which must stay valid for the call.
    public static func checksum(_ bytes: UnsafeRawBufferPointer) -> UInt32 {
        var crc = CRC32C()
        // Safe as far as the caller's buffer is: the pointer does not outlive the call.
        unsafe crc.update(bytes)
        return crc.value
    }
}

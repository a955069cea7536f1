import Bytes
import CLibSSL

/// SHA-256 (FIPS 180-4), and a comparison in constant time.
public enum SHA256 {
    /// The length of a digest in bytes.
    public static let length = 32

    /// Looked up once: OpenSSL's one-call functions look for the algorithm each time.
    /// Unsafe: never changed or freed.
    nonisolated(unsafe) private static let algorithm = EVP_MD_fetch(nil, "SHA256", nil)

    public static func digest(_ bytes: [UInt8]) -> [UInt8] {
        bytes.withUnsafeBytes(digest)
    }

    public static func digest(_ bytes: ArraySlice<UInt8>) -> [UInt8] {
        bytes.withUnsafeBytes(digest)
    }

    private static func digest(_ bytes: UnsafeRawBufferPointer) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: length) { digest, count in
            let status = EVP_Digest(bytes.baseAddress, bytes.count, digest.baseAddress, nil, algorithm, nil)
            invariant(status == 1, "OpenSSL has no SHA-256")
            count = length
        }
    }

    /// Makes the digest of bytes that come piece by piece. Unchecked: one thread at a time uses it.
    public final class Hasher: @unchecked Sendable {
        private let context = EVP_MD_CTX_new()

        public init() { check(EVP_DigestInit_ex(context, algorithm, nil)) }

        deinit { EVP_MD_CTX_free(context) }

        public func add(_ bytes: [UInt8]) { check(EVP_DigestUpdate(context, bytes, bytes.count)) }

        /// The digest. Once.
        public func finish() -> [UInt8] {
            var digest = [UInt8](repeating: 0, count: length)
            check(EVP_DigestFinal_ex(context, &digest, nil))
            return digest
        }

        private func check(_ status: Int32) { invariant(status == 1, "OpenSSL has no SHA-256") }
    }

    /// Compares byte strings in a time that depends on their lengths alone.
    public static func areEqual(_ a: [UInt8], _ b: [UInt8]) -> Bool {
        a.count == b.count && CRYPTO_memcmp(a, b, a.count) == 0
    }
}

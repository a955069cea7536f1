import CLibSSL

/// An object of OpenSSL's, freed with its last reference.
///
/// To Swift all these objects are `OpaquePointer`; `Kind` keeps a key from going where a certificate belongs.
/// Unchecked: certificates, keys, revocation lists and contexts do not change once they are made, and OpenSSL guards
/// what it caches in them. A ``Buffer`` never leaves the function that made it.
final class Owned<Kind: OwnedKind>: @unchecked Sendable {
    let pointer: OpaquePointer

    /// - Parameter pointer: a new object, or `nil` if OpenSSL could not make it.
    /// - Throws: OpenSSL's reason for `nil`, behind the name of the operation.
    init(_ pointer: OpaquePointer?, _ operation: @autoclosure () -> String) throws(TLSError) {
        guard let pointer else { throw TLSError(refused: operation()) }
        self.pointer = pointer
    }

    deinit { Kind.free(pointer) }
}

/// A type of OpenSSL's objects.
protocol OwnedKind {
    static func free(_ pointer: OpaquePointer)
}

/// An X.509 certificate (`X509`).
enum X509Kind: OwnedKind {
    static func free(_ pointer: OpaquePointer) { X509_free(pointer) }
}

/// A private key (`EVP_PKEY`).
enum KeyKind: OwnedKind {
    static func free(_ pointer: OpaquePointer) { EVP_PKEY_free(pointer) }
}

/// A certificate revocation list (`X509_CRL`).
enum RevocationListKind: OwnedKind {
    static func free(_ pointer: OpaquePointer) { X509_CRL_free(pointer) }
}

/// The settings of sessions (`SSL_CTX`).
enum ContextKind: OwnedKind {
    static func free(_ pointer: OpaquePointer) { SSL_CTX_free(pointer) }
}

/// Memory that OpenSSL reads from and writes to (`BIO`).
enum BufferKind: OwnedKind {
    static func free(_ pointer: OpaquePointer) { BIO_free_all(pointer) }
}

typealias X509Certificate = Owned<X509Kind>
typealias PrivateKey = Owned<KeyKind>
typealias RevocationList = Owned<RevocationListKind>
typealias Buffer = Owned<BufferKind>

extension Owned<BufferKind> {
    convenience init(_ bytes: [UInt8] = []) throws(TLSError) {
        try self.init(BIO_new(BIO_s_mem()), "allocate a buffer")
        guard !bytes.isEmpty else { return }
        guard let count = Int32(exactly: bytes.count) else { throw TLSError("\(bytes.count) bytes are too many") }
        try check(BIO_write(pointer, bytes, count), "fill a buffer")
    }

    /// Removes and returns what was written.
    func takeBytes() -> [UInt8] {
        let count = BIO_ctrl_pending(pointer)
        return [UInt8](unsafeUninitializedCapacity: count) { bytes, initialized in
            initialized = max(0, Int(BIO_read(pointer, bytes.baseAddress, Int32(count))))
        }
    }
}

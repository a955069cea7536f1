import CLibSSL

/// The certificates, keys and revocation lists in a text of PEM blocks (RFC 7468). Other blocks are left out.
struct PEMText {
    private(set) var certificates: [X509Certificate] = []
    private(set) var keys: [PrivateKey] = []
    private(set) var revocationLists: [RevocationList] = []

    init(_ bytes: [UInt8]) throws(TLSError) {
        let buffer = try Buffer(bytes)
        clearErrors()
        var count = 0
        while let block = try Block(from: buffer) {
            try add(block)
            count += 1
        }
        // OpenSSL silently skips a block whose first line it does not recognize, which may be a revocation list.
        let present = max(
            bytes.ranges(of: Array("---BEGIN".utf8)).count, bytes.ranges(of: Array("---END".utf8)).count)
        guard count >= present else {
            throw TLSError(
                """
                only \(count) of its \(present) PEM blocks can be read: a -----BEGIN line is indented or damaged, follows other \
                text or a byte order mark, or ends without LF
                """)
        }
    }

    private mutating func add(_ block: borrowing Block) throws(TLSError) {
        var start: UnsafePointer<UInt8>? = UnsafePointer(block.bytes)
        let operation = "read the \(block.label) in it"
        switch block.label {
        case PEM_STRING_X509, PEM_STRING_X509_OLD:
            certificates.append(try Owned(d2i_X509(nil, &start, block.count), operation))
        case PEM_STRING_X509_CRL:
            revocationLists.append(try Owned(d2i_X509_CRL(nil, &start, block.count), operation))
        case PEM_STRING_PKCS8INF, PEM_STRING_ECPRIVATEKEY, PEM_STRING_RSA:
            guard !block.isEncrypted else { throw Self.encryptedKey }
            keys.append(try Owned(d2i_AutoPrivateKey(nil, &start, block.count), operation))
        case PEM_STRING_PKCS8:
            throw Self.encryptedKey
        default:
            break
        }
    }

    private static let encryptedKey = TLSError("the private key is encrypted: decrypt it with 'openssl pkey'")
}

/// One block of a PEM text. Its memory is OpenSSL's, and cleared when the block goes.
private struct Block: ~Copyable {
    let label: String
    let isEncrypted: Bool
    let bytes: UnsafeMutablePointer<UInt8>?
    let count: Int

    /// The next block of a text; `nil` at its end.
    init?(from buffer: Buffer) throws(TLSError) {
        var name: UnsafeMutablePointer<CChar>?
        var header: UnsafeMutablePointer<CChar>?
        var bytes: UnsafeMutablePointer<UInt8>?
        var count = 0
        guard PEM_read_bio(buffer.pointer, &name, &header, &bytes, &count) == 1, let name, let header else {
            guard ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE else {
                throw TLSError(refused: "read the PEM text")
            }
            clearErrors()
            return nil
        }
        label = String(cString: name)
        // Only the old form of encrypted keys has a header: "Proc-Type: 4,ENCRYPTED".
        isEncrypted = header.pointee != 0
        self.bytes = bytes
        self.count = count
        clibssl_clear_free(name, 0)
        clibssl_clear_free(header, 0)
    }

    deinit { clibssl_clear_free(bytes, count) }
}

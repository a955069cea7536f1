import CLibSSL

/// The certificates, keys and revocation lists in a text of PEM blocks (RFC 7468). Other blocks are left out.
struct PEMText {
    private(set) var certificates: [X509Certificate] = []
    private(set) var keys: [PrivateKey] = []
    private(set) var revocationLists: [RevocationList] = []

    init(_ bytes: [UInt8]) throws(TLSError) {
        // OpenSSL would silently skip such a block, which may be a revocation list.
        let lines = bytes.split(separator: UInt8(ascii: "\n")).filter { $0.first == 0x20 || $0.first == 0x09 }
        guard !lines.contains(where: { $0.drop { $0 <= 0x20 }.starts(with: "-----BEGIN ".utf8) }) else {
            throw TLSError("a PEM block is indented: remove the white space before its lines")
        }
        let buffer = try Buffer(bytes)
        clearErrors()
        while let block = try Block(from: buffer) { try add(block) }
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

import CLibSSL

/// A certificate, its chain and its private key.
public struct CertifiedKey: Sendable {
    public let certificate: Certificate
    let x509: X509Certificate
    /// The authorities between the certificate and one that peers trust.
    let chain: [X509Certificate]
    let key: PrivateKey

    /// Reads a certificate, those that lead from it to a trusted authority, and the private key of the first one. The
    /// key may stand before or behind them.
    public init(pem: [UInt8]) throws(TLSError) {
        let text = try PEMText(pem)
        guard let first = text.certificates.first else { throw TLSError("it contains no certificate") }
        guard !text.keys.isEmpty else { throw TLSError("it contains no private key") }
        let certificate = try Certificate(first.pointer)
        guard let key = text.keys.first(where: { X509_check_private_key(first.pointer, $0.pointer) == 1 }) else {
            throw TLSError(
                "the private key does not match the first certificate, that of \(certificate.label)")
        }
        self.init(certificate, first, chain: Array(text.certificates.dropFirst()), key: key)
        // Whatever else could be wrong, such as a key that is too short, shows here and not when the first peer comes.
        _ = try TLSContext.server(self)
    }

    init(_ certificate: Certificate, _ x509: X509Certificate, chain: [X509Certificate], key: PrivateKey) {
        self.certificate = certificate
        self.x509 = x509
        self.chain = chain
        self.key = key
    }

    /// The certificates and the key as a text that ``init(pem:)`` reads.
    func pem() throws(TLSError) -> [UInt8] {
        let buffer = try Buffer()
        for x509 in [x509] + chain {
            try check(PEM_write_bio_X509(buffer.pointer, x509.pointer), "write a certificate")
        }
        try check(PEM_write_bio_PrivateKey(buffer.pointer, key.pointer, nil, nil, 0, nil, nil), "write a private key")
        return buffer.takeBytes()
    }
}

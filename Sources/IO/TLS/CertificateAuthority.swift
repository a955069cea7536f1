import CLibSSL

/// One or more authorities, which certificates are checked against. With a private key it also issues certificates.
public struct CertificateAuthority: Sendable {
    /// All authorities, in the order of the text. A certificate by any of them is trusted.
    public let certificates: [Certificate]
    let trusted: [X509Certificate]
    let revocationLists: [RevocationList]
    /// The time by which the first of the revocation lists should be replaced, in seconds since 1970; nil if none says so. It is obeyed after
    /// that, too.
    public let nextRevocationList: Int64?
    /// The authority that signs, and its key.
    let signer: CertifiedKey?

    /// Reads authorities, and maybe private keys and revocation lists, in any order. The first authority whose key is
    /// there signs.
    public init(pem: [UInt8]) throws(TLSError) {
        let text = try PEMText(pem)
        guard !text.certificates.isEmpty else { throw TLSError("it contains no certificate") }
        trusted = text.certificates
        revocationLists = text.revocationLists
        nextRevocationList = try revocationLists.compactMap { X509_CRL_get0_nextUpdate($0.pointer) }
            .map { time throws(TLSError) in try Certificate.seconds(of: time) }.min()
        certificates = try trusted.map { x509 throws(TLSError) in try Certificate(x509.pointer) }
        signer = try Self.signer(in: text, certificates)
    }

    /// True if the authority has a private key.
    public var canIssue: Bool { signer != nil }

    private static func signer(in text: PEMText, _ certificates: [Certificate]) throws(TLSError) -> CertifiedKey? {
        guard !text.keys.isEmpty else { return nil }
        for (x509, certificate) in zip(text.certificates, certificates) {
            guard let key = text.keys.first(where: { X509_check_private_key(x509.pointer, $0.pointer) == 1 }) else {
                continue
            }
            guard X509_check_ca(x509.pointer) > 0 else {
                throw TLSError("its private key belongs to \(certificate.label), which is not a CA")
            }
            return CertifiedKey(certificate, x509, chain: [], key: key)
        }
        throw TLSError("its private key matches none of its certificates")
    }
}

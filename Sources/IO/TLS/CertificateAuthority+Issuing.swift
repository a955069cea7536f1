import CLibSSL

extension CertificateAuthority {
    /// The last second of the year 9999, which stands for "never" (RFC 5280, 4.1.2.5).
    private static let endOfTime: Int64 = 253_402_300_799
    private static let secondsPerDay: Int64 = 86400

    /// A new authority: a self-signed certificate and its key as PEM text.
    /// - Parameter now: the time, in seconds since 1970.
    public static func makePEM(name: String, now: Int64) throws(TLSError) -> [UInt8] {
        let key = try CertificateDraft.makeKey()
        let draft = try CertificateDraft(
            subject: name, key: key, notBefore: now - secondsPerDay, notAfter: endOfTime)
        try draft.add(NID_basic_constraints, "critical,CA:TRUE")
        try draft.add(NID_key_usage, "critical,keyCertSign,cRLSign")
        try draft.add(NID_subject_key_identifier, "hash")
        return try draft.signed(by: draft.x509, key, key: key, chain: []).pem()
    }

    /// A new key and its certificate, for a node or a server.
    /// - Parameters:
    ///   - names: DNS names and IP addresses; the first one is the subject too.
    ///   - days: how long it is valid.
    ///   - now: the time, in seconds since 1970. It is valid from the day before: clocks differ.
    public func issue(names: [String], days: Int, now: Int64) throws(TLSError) -> CertifiedKey {
        guard let signer else { throw TLSError("the CA has no private key, so it cannot issue certificates") }
        guard let subject = names.first else { throw TLSError("a certificate needs a name") }
        guard (1...36500).contains(days) else {
            throw TLSError("a certificate must be valid for 1 to 36500 days, not \(days)")
        }
        let hosts = try names.map { name throws(TLSError) in
            guard let host = HostName(name) else { throw TLSError("'\(name)' is neither a DNS name nor an IP address") }
            return host
        }
        let key = try CertificateDraft.makeKey()
        let draft = try CertificateDraft(
            subject: subject, key: key, notBefore: now - Self.secondsPerDay,
            notAfter: now + Int64(days) * Self.secondsPerDay)
        try draft.add(NID_basic_constraints, "critical,CA:FALSE")
        try draft.add(NID_key_usage, "critical,digitalSignature")
        try draft.add(NID_ext_key_usage, "serverAuth,clientAuth")
        try draft.add(NID_subject_key_identifier, "hash")
        if X509_get0_subject_key_id(signer.x509.pointer) != nil {
            try draft.add(NID_authority_key_identifier, "keyid", issuer: signer.x509)
        }
        try draft.add(hosts)
        // Who trusts only the root needs an authority below it as well.
        let isRoot = X509_self_signed(signer.x509.pointer, 0) == 1
        return try draft.signed(by: signer.x509, signer.key, key: key, chain: isRoot ? [] : [signer.x509])
    }

    /// A new key and its certificate as PEM text.
    public func issuePEM(names: [String], days: Int, now: Int64) throws(TLSError) -> [UInt8] {
        try issue(names: names, days: days, now: now).pem()
    }
}

import CLibSSL

/// A certificate in the making (RFC 5280).
struct CertificateDraft {
    let x509: X509Certificate

    /// - Parameters:
    ///   - subject: the common name; what exceeds 64 characters is cut off.
    ///   - notBefore: from when it is valid, in seconds since 1970.
    ///   - notAfter: until when it is valid, in seconds since 1970.
    init(subject: String, key: PrivateKey, notBefore: Int64, notAfter: Int64) throws(TLSError) {
        clearErrors()
        x509 = try Owned(X509_new(), "allocate a certificate")
        let pointer = x509.pointer
        // Version 3 is spelled 2.
        try check(X509_set_version(pointer, 2), "set the version of a certificate")
        try setSerialNumber()
        let name = Array(String(String.UnicodeScalarView(subject.unicodeScalars.prefix(64))).utf8)
        try check(
            X509_NAME_add_entry_by_txt(
                X509_get_subject_name(pointer), "CN", MBSTRING_UTF8, name, Int32(name.count), -1, 0),
            "name a certificate '\(subject)'")
        let areTimesSet =
            ASN1_TIME_set(X509_getm_notBefore(pointer), Int(notBefore)) != nil
            && ASN1_TIME_set(X509_getm_notAfter(pointer), Int(notAfter)) != nil
        guard areTimesSet else { throw TLSError(refused: "create a certificate for \(notBefore) to \(notAfter)") }
        try check(X509_set_pubkey(pointer, key.pointer), "set the key of a certificate")
    }

    /// A new key on the curve P-256.
    static func makeKey() throws(TLSError) -> PrivateKey {
        let context = EVP_PKEY_CTX_new_id(EVP_PKEY_EC, nil)
        defer { EVP_PKEY_CTX_free(context) }
        var key: OpaquePointer?
        guard EVP_PKEY_keygen_init(context) == 1, EVP_PKEY_CTX_set_group_name(context, "P-256") == 1,
            EVP_PKEY_keygen(context, &key) == 1
        else { throw TLSError(refused: "generate a private key") }
        return try Owned(key, "generate a private key")
    }

    /// A number of 128 random bits: nobody else has used it, and nobody can guess it.
    private func setSerialNumber() throws(TLSError) {
        let number = BN_new()
        defer { BN_free(number) }
        guard BN_rand(number, 128, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1,
            BN_to_ASN1_INTEGER(number, X509_get_serialNumber(x509.pointer)) != nil
        else { throw TLSError(refused: "set the serial number of a certificate") }
    }

    /// Adds an extension.
    /// - Parameters:
    ///   - value: in OpenSSL's syntax, so never from outside.
    ///   - issuer: the authority, for extensions that tell of it.
    func add(_ extensionID: Int32, _ value: String, issuer: X509Certificate? = nil) throws(TLSError) {
        var context = X509V3_CTX()
        X509V3_set_ctx(&context, issuer?.pointer, x509.pointer, nil, nil, 0)
        let made = X509V3_EXT_conf_nid(nil, &context, extensionID, value)
        defer { X509_EXTENSION_free(made) }
        guard made != nil, X509_add_ext(x509.pointer, made, -1) == 1 else {
            throw TLSError(refused: "add '\(value)' to a certificate")
        }
    }

    /// Adds whom the certificate is for, as its subjectAltName.
    func add(_ hosts: [HostName]) throws(TLSError) {
        let names = OPENSSL_sk_new_null()
        defer { GENERAL_NAMES_free(names) }
        for host in hosts {
            let name = Self.generalName(host)
            guard name != nil, OPENSSL_sk_push(names, name) > 0 else {
                GENERAL_NAME_free(name)
                throw TLSError(refused: "add a name to a certificate")
            }
        }
        try check(
            X509_add1_ext_i2d(x509.pointer, NID_subject_alt_name, UnsafeMutableRawPointer(names), 0, 0),
            "add the names to a certificate")
    }

    private static func generalName(_ host: HostName) -> UnsafeMutablePointer<GENERAL_NAME>? {
        let (kind, type, bytes) =
            switch host {
            case .dns(let name): (GEN_DNS, V_ASN1_IA5STRING, Array(name.utf8))
            case .address(let address): (GEN_IPADD, V_ASN1_OCTET_STRING, address)
            }
        guard let name = GENERAL_NAME_new(), let value = ASN1_STRING_type_new(type) else { return nil }
        ASN1_STRING_set(value, bytes, Int32(bytes.count))
        GENERAL_NAME_set0_value(name, kind, value)
        return name
    }

    /// Signs the certificate.
    /// - Parameters:
    ///   - issuer: the authority, and its private key.
    ///   - key: the private key of the certificate itself.
    ///   - chain: what is sent along with the certificate.
    func signed(
        by issuer: X509Certificate, _ issuerKey: PrivateKey, key: PrivateKey, chain: [X509Certificate]
    ) throws(TLSError) -> CertifiedKey {
        try check(
            X509_set_issuer_name(x509.pointer, X509_get_subject_name(issuer.pointer)), "set the issuer of a certificate"
        )
        // Keys such as Ed25519 have a digest of their own, and refuse to be told one.
        var digest: Int32 = 0
        let hasOwnDigest = EVP_PKEY_get_default_digest_nid(issuerKey.pointer, &digest) == 2 && digest == NID_undef
        try check(
            X509_sign(x509.pointer, issuerKey.pointer, hasOwnDigest ? nil : EVP_sha256()), "sign a certificate")
        return CertifiedKey(try Certificate(x509.pointer), x509, chain: chain, key: key)
    }
}

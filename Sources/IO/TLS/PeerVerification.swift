import CLibSSL

/// OpenSSL asks here about each certificate of a peer's chain, and about each fault in it: whether to go on.
func judgeCertificate(isValid: Int32, verification: OpaquePointer?) -> Int32 {
    guard isValid == 0 else { return 1 }
    let fault = X509_STORE_CTX_get_error(verification)
    // Revocation lists are obeyed where there are some: another authority in the same text may have none. An old one, or one that begins in the
    // future, still refuses whom it names; to refuse everybody else, too, would stop a cluster on that day.
    if [X509_V_ERR_UNABLE_TO_GET_CRL, X509_V_ERR_CRL_HAS_EXPIRED, X509_V_ERR_CRL_NOT_YET_VALID].contains(fault) {
        X509_STORE_CTX_set_error(verification, X509_V_OK)
        return 1
    }
    let session = X509_STORE_CTX_get_ex_data(verification, SSL_get_ex_data_X509_STORE_CTX_idx())
    if let session {
        withSession(of: SSL_get_rbio(OpaquePointer(session))) { session in
            session.rejection = rejection(
                fault, of: X509_STORE_CTX_get_current_cert(verification), serverName: session.serverName)
        }
    }
    return 0
}

extension TLSContext {
    /// Checks a key as peers with these settings would: as a client's certificate, and as a server's.
    /// - Parameter now: seconds since 1970. It has no effect if the settings ignore the time.
    /// - Throws: the reason why they would reject it.
    public func verifyAsPeer(_ key: CertifiedKey, now: Int64) throws(TLSError) {
        let chain = OPENSSL_sk_new_null()
        defer { OPENSSL_sk_free(chain) }
        for x509 in key.chain { OPENSSL_sk_push(chain, UnsafeRawPointer(x509.pointer)) }
        let flags = X509_VERIFY_PARAM_get_flags(SSL_CTX_get0_param(settings.pointer))
        for purpose in ["ssl_client", "ssl_server"] {
            clearErrors()
            let verification = X509_STORE_CTX_new()
            defer { X509_STORE_CTX_free(verification) }
            let store = SSL_CTX_get_cert_store(settings.pointer)
            try check(X509_STORE_CTX_init(verification, store, key.x509.pointer, chain), "verify a certificate")
            try check(X509_STORE_CTX_set_default(verification, purpose), "verify a certificate")
            X509_STORE_CTX_set_flags(verification, flags)
            X509_VERIFY_PARAM_set_auth_level(
                X509_STORE_CTX_get0_param(verification), SSL_CTX_get_security_level(settings.pointer))
            if flags & UInt(X509_V_FLAG_NO_CHECK_TIME) == 0 { X509_STORE_CTX_set_time(verification, 0, time_t(now)) }
            X509_STORE_CTX_set_verify_cb(verification, judgeCertificate)
            guard X509_verify_cert(verification) == 1 else {
                throw rejection(
                    X509_STORE_CTX_get_error(verification), of: X509_STORE_CTX_get_current_cert(verification),
                    serverName: nil)
            }
        }
    }
}

/// The reason for which a peer's certificate is refused, for an operator.
/// - Parameter fault: one of OpenSSL's `X509_V_ERR_` numbers.
private func rejection(_ fault: Int32, of x509: OpaquePointer?, serverName: String?) -> TLSError {
    let reason = String(cString: X509_verify_cert_error_string(Int(fault)))
    guard let x509 else { return TLSError("the peer's certificate is rejected: \(reason)") }
    let certificate: Certificate
    do throws(TLSError) {
        certificate = try Certificate(x509)
    } catch {
        return TLSError("the peer's certificate is rejected: \(reason), and \(error)")
    }
    return TLSError("the certificate of \(certificate.label) \(predicate(fault, certificate, serverName) ?? reason)")
}

/// The common faults in plain words; `nil` for others.
private func predicate(_ fault: Int32, _ certificate: Certificate, _ serverName: String?) -> String? {
    switch fault {
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT, X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY,
        X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE, X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT,
        X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN, X509_V_ERR_CERT_SIGNATURE_FAILURE:
        "is issued by \(certificate.issuer.shortened), a CA that is not trusted here"
    case X509_V_ERR_CERT_HAS_EXPIRED: "has expired"
    case X509_V_ERR_CERT_NOT_YET_VALID: "is not valid yet: check the clocks of both sides"
    case X509_V_ERR_CERT_REVOKED: "has been revoked"
    case X509_V_ERR_INVALID_PURPOSE:
        serverName == nil
            ? "is for another purpose: its extended key usage lacks clientAuth or serverAuth"
            : "is for another purpose: its extended key usage lacks serverAuth"
    case X509_V_ERR_HOSTNAME_MISMATCH, X509_V_ERR_IP_ADDRESS_MISMATCH:
        "is for \(certificate.names.joined(separator: ", ").shortened), not for \(serverName ?? "this name")"
    default: nil
    }
}

extension Certificate {
    /// The certificate in a message: its subject, or its names when it has none.
    var label: String { (subject.isEmpty ? names.joined(separator: ", ") : subject).shortened }
}

extension String {
    /// At most 200 characters: peers choose what their certificates say.
    fileprivate var shortened: String { count > 200 ? "\(prefix(200))..." : self }
}

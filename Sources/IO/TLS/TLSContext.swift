import CLibSSL
import Synchronization

/// The settings that many sessions share. Sessions keep the context that they began with.
public final class TLSContext: Sendable {
    let settings: Owned<ContextKind>
    let isForClients: Bool
    /// True until a context that trusts the system's CAs has loaded them.
    private let lacksSystemCAs: Mutex<Bool> = Mutex(false)

    private init(_ method: OpaquePointer?, isForClients: Bool = false) throws(TLSError) {
        self.isForClients = isForClients
        clearErrors()
        settings = try Owned(SSL_CTX_new(method), "allocate a TLS context")
        let pointer = settings.pointer
        // By code, so that no openssl.cnf weakens it.
        SSL_CTX_set_security_level(pointer, 2)
        try check(clibssl_set_minimum_version(pointer, TLS1_2_VERSION), "set the TLS version")
        try check(SSL_CTX_set_cipher_list(pointer, "ECDHE+AESGCM:ECDHE+CHACHA20"), "set the TLS ciphers")
        // With TLS 1.2 a key of the certificate must be on one of these curves.
        try check(clibssl_set_groups(pointer, "X25519:P-256:P-384:P-521"), "set the TLS groups")
        // A session that is resumed is not checked against today's authorities.
        clibssl_forget_sessions(pointer)
        SSL_CTX_set_num_tickets(pointer, 0)
        clibssl_set_modes(pointer)
    }

    /// Settings for accepting connections.
    /// - Parameters:
    ///   - clientAuthority: who vouches for clients. They are asked for a certificate then, but need not have one; one that is given
    ///     must be valid.
    ///   - checksTime: false if a client's certificate may have expired.
    ///   - isForClients: true for a port that also speaks HTTP/2, and whose peers are no nodes.
    public static func server(
        _ key: CertifiedKey, clientAuthority: CertificateAuthority? = nil, checksTime: Bool = true,
        isForClients: Bool = false
    ) throws(TLSError) -> TLSContext {
        let context = try TLSContext(TLS_server_method(), isForClients: isForClients)
        try context.use(key)
        SSL_CTX_set_alpn_select_cb(
            context.settings.pointer, selectProtocol, UnsafeMutableRawPointer(bitPattern: isForClients ? 1 : 0))
        if let clientAuthority { try context.trust(clientAuthority, checksTime: checksTime) }
        return context
    }

    /// Settings for making connections.
    /// - Parameters:
    ///   - authority: who vouches for servers; `nil` for the authorities that the system trusts.
    ///   - key: what the client shows to a server that asks for a certificate.
    ///   - checksTime: false if a server's certificate may have expired.
    public static func client(
        trusting authority: CertificateAuthority?, key: CertifiedKey? = nil, checksTime: Bool = true
    ) throws(TLSError) -> TLSContext {
        let context = try TLSContext(TLS_client_method())
        if let key { try context.use(key) }
        let protocols = ApplicationProtocol.list
        // Unlike its neighbours it returns 0 for success.
        guard SSL_CTX_set_alpn_protos(context.settings.pointer, protocols, UInt32(protocols.count)) == 0 else {
            throw TLSError(refused: "set the ALPN protocols")
        }
        try context.trust(authority, checksTime: checksTime)
        return context
    }

    /// Loads the system's CAs if they are trusted. That takes as long as all the rest of a short command, so it waits for
    /// the first session.
    func loadSystemCAs() throws(TLSError) {
        try lacksSystemCAs.withLock { (isLacking: inout Bool) throws(TLSError) in
            guard isLacking else { return }
            clearErrors()
            try check(SSL_CTX_set_default_verify_paths(settings.pointer), "load the system's trusted CAs")
            isLacking = false
        }
    }

    private func use(_ key: CertifiedKey) throws(TLSError) {
        let chain = OPENSSL_sk_new_null()
        defer { OPENSSL_sk_free(chain) }
        for x509 in key.chain { OPENSSL_sk_push(chain, UnsafeRawPointer(x509.pointer)) }
        try check(
            SSL_CTX_use_cert_and_key(settings.pointer, key.x509.pointer, key.key.pointer, chain, 1),
            "use the certificate of \(key.certificate.label)")
    }

    private func trust(_ authority: CertificateAuthority?, checksTime: Bool) throws(TLSError) {
        let pointer = settings.pointer
        // Any of the trusted certificates ends a chain, whether it is a root or not.
        var flags = X509_V_FLAG_PARTIAL_CHAIN
        if let authority {
            let store = SSL_CTX_get_cert_store(pointer)
            for x509 in authority.trusted {
                try check(X509_STORE_add_cert(store, x509.pointer), "trust a CA")
            }
            for list in authority.revocationLists {
                try check(X509_STORE_add_crl(store, list.pointer), "use a revocation list")
            }
            // They may name an authority between the trusted one and the peer, too.
            if !authority.revocationLists.isEmpty { flags |= X509_V_FLAG_CRL_CHECK | X509_V_FLAG_CRL_CHECK_ALL }
        } else {
            lacksSystemCAs.withLock { $0 = true }
        }
        if !checksTime { flags |= X509_V_FLAG_NO_CHECK_TIME }
        X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(pointer), UInt(flags))
        SSL_CTX_set_verify(pointer, SSL_VERIFY_PEER, judgeCertificate)
    }
}

/// The protocol that both sides speak over TLS (ALPN, RFC 7301).
private enum ApplicationProtocol {
    /// A list of one name, behind its length.
    static let list: [UInt8] = [8] + "http/1.1".utf8
    static let http2: [UInt8] = [2] + "h2".utf8
}

/// Selects HTTP/2 among the protocols that a client offers, else HTTP/1.1. An alert rejects other clients. A proxy
/// offers both, and can pass gRPC only over HTTP/2.
/// - Parameter argument: not nil if the port speaks HTTP/2.
private func selectProtocol(
    session: OpaquePointer?, selected: UnsafeMutablePointer<UnsafePointer<UInt8>?>?,
    selectedCount: UnsafeMutablePointer<UInt8>?, offered: UnsafePointer<UInt8>?, offeredCount: UInt32,
    argument: UnsafeMutableRawPointer?
) -> Int32 {
    var rest = UnsafeBufferPointer(start: offered, count: Int(offeredCount))[...]
    var status = SSL_TLSEXT_ERR_ALERT_FATAL
    let prefersHTTP1: Bool = SSL_get_ex_data(session, TLSSession.prefersHTTP1Index) != nil
    while let length = rest.first {
        let name = rest.prefix(1 + Int(length))
        let isHTTP1: Bool = name.elementsEqual(ApplicationProtocol.list)
        let isSpoken: Bool = isHTTP1 || argument != nil && name.elementsEqual(ApplicationProtocol.http2)
        if isSpoken, status != SSL_TLSEXT_ERR_OK || isHTTP1 == prefersHTTP1 {
            // OpenSSL copies the name, and the offer is there until then.
            selected?.pointee = offered.map { $0 + name.startIndex + 1 }
            selectedCount?.pointee = length
            status = SSL_TLSEXT_ERR_OK
        }
        rest = rest[name.endIndex...]
    }
    return status
}

import Bytes
import CLibSSL

/// One TLS connection over bytes (RFC 8446, RFC 5246): it knows no socket. Belongs to the thread of its event loop.
public final class TLSSession {
    /// The bytes that a session may decrypt at once beyond those it receives: the rest of a record that had come before.
    public static let extraPlaintext = (16 << 10) + 512
    /// OpenSSL's slot for the application's data. It is not nil if the session prefers HTTP/1.1.
    static let prefersHTTP1Index: Int32 = 0

    /// True once both sides have finished the handshake, so that application data can be sent.
    public private(set) var isEstablished = false
    /// The names in the peer's verified certificate; empty without one.
    public private(set) var peerNames: [String] = []
    /// The common name in the certificate of a client, at a port for clients. It has no `peerNames` there: those are of nodes.
    public private(set) var peerCommonName: String?
    /// True once the peer has said that it sends nothing more (close_notify).
    public private(set) var hasReceivedEnd = false

    /// The `SSL`, which this object owns.
    let ssl: OpaquePointer
    /// Whom the server's certificate must name; `nil` for servers, and for clients that check only the chain.
    let serverName: String?
    /// The bytes that OpenSSL has written for the peer.
    var output: [UInt8] = []
    /// The reason for which the peer's certificate was refused.
    var rejection: TLSError?
    /// The rest of the bytes that are just being received.
    private var input = UnsafeRawBufferPointer(start: nil, count: 0)
    /// The error that has ended the session.
    private let isForClients: Bool
    private var failure: TLSError?
    private var isClosed = false

    private init(_ context: TLSContext, serverName: String?) throws(TLSError) {
        clearErrors()
        guard let ssl = SSL_new(context.settings.pointer) else { throw TLSError(refused: "allocate a TLS session") }
        self.ssl = ssl
        self.serverName = serverName
        isForClients = context.isForClients
        try SessionBuffers.attach(self)
    }

    deinit { SSL_free(ssl) }

    /// A session for a connection that this side has made.
    /// - Parameter serverName: the DNS name or IP address that the server's certificate must have; the server is told a DNS name (SNI).
    ///   `nil` checks only that an authority vouches for the certificate.
    public convenience init(client context: TLSContext, serverName: String?) throws(TLSError) {
        try context.loadSystemCAs()
        try self.init(context, serverName: serverName)
        SSL_set_connect_state(ssl)
        if let serverName { try expect(serverName) }
    }

    /// A session for a connection that this side has accepted.
    /// - Parameter prefersHTTP1: true to select HTTP/2 only for a client that does not offer HTTP/1.1.
    public convenience init(server context: TLSContext, prefersHTTP1: Bool = false) throws(TLSError) {
        try self.init(context, serverName: nil)
        if prefersHTTP1 {
            try check(
                SSL_set_ex_data(ssl, TLSSession.prefersHTTP1Index, UnsafeMutableRawPointer(bitPattern: 1)),
                "set the ALPN protocols")
        }
        SSL_set_accept_state(ssl)
    }

    private func expect(_ serverName: String) throws(TLSError) {
        let parameters = SSL_get0_param(ssl)
        switch HostName(serverName) {
        case .dns(let name):
            X509_VERIFY_PARAM_set_hostflags(
                parameters, UInt32(X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS))
            try check(X509_VERIFY_PARAM_set1_host(parameters, name, name.utf8.count), "expect '\(name)'")
            try check(clibssl_set_server_name(ssl, name), "set the server name '\(name)'")
        case .address(let bytes):
            try check(X509_VERIFY_PARAM_set1_ip(parameters, bytes, bytes.count), "expect '\(serverName)'")
        case nil:
            throw TLSError("'\(serverName)' is neither a DNS name nor an IP address")
        }
    }

    /// Begins a client's handshake: the output has its first message then.
    public func start() throws(TLSError) {
        clearErrors()
        let status = SSL_do_handshake(ssl)
        if status != 1 { try judge(status) }
    }

    /// Takes bytes from the peer, all of them, and decrypts them.
    /// - Parameter plaintext: room for `bytes.count` and ``extraPlaintext`` bytes.
    /// - Returns: how many bytes were written to `plaintext`.
    /// - Throws: what ends the session. ``takeOutput()`` has the alert for the peer then.
    public func receive(
        _ bytes: UnsafeRawBufferPointer, into plaintext: UnsafeMutableRawBufferPointer
    ) throws(TLSError) -> Int {
        invariant(
            plaintext.count >= bytes.count + Self.extraPlaintext,
            "room for \(plaintext.count) bytes when \(bytes.count) are received")
        if let failure { throw failure }
        input = bytes
        defer { input = UnsafeRawBufferPointer(start: nil, count: 0) }
        var total = 0
        repeat {
            clearErrors()
            let room = UnsafeMutableRawBufferPointer(rebasing: plaintext[total...])
            var count = 0
            let status = SSL_read_ex(ssl, room.baseAddress, room.count, &count)
            guard status == 1 else {
                try judge(status)
                break
            }
            total += count
        } while !input.isEmpty || SSL_pending(ssl) > 0
        if !isEstablished, SSL_is_init_finished(ssl) == 1 { establish() }
        return total
    }

    private func establish() {
        isEstablished = true
        // OpenSSL has verified it, else there was no end of the handshake.
        guard let x509 = SSL_get0_peer_certificate(ssl) else { return }
        if isForClients {
            peerCommonName = Certificate.commonName(in: x509)
        } else {
            peerNames = Certificate.names(in: x509)
        }
    }

    /// Encrypts bytes for the peer, in records of up to 16 KiB.
    /// - Precondition: the session is established.
    public func send(_ bytes: UnsafeRawBufferPointer) throws(TLSError) {
        invariant(isEstablished, "\(bytes.count) bytes are sent before the handshake is complete")
        if let failure { throw failure }
        guard !bytes.isEmpty else { return }
        clearErrors()
        var count = 0
        let status = SSL_write_ex(ssl, bytes.baseAddress, bytes.count, &count)
        if status != 1 { try judge(status) }
    }

    /// Tells the peer that nothing more is sent (close_notify). Does nothing before the handshake is complete, after an error or
    /// when called again.
    public func close() {
        guard isEstablished, !isClosed, failure == nil else { return }
        isClosed = true
        clearErrors()
        SSL_shutdown(ssl)
    }

    /// Removes and returns the bytes for the peer; empty if there are none.
    public func takeOutput() -> [UInt8] {
        let bytes = output
        output = []
        return bytes
    }

    /// Copies received bytes to where OpenSSL wants them.
    /// - Returns: how many; 0 if none is left.
    func takeInput(_ room: UnsafeMutableRawBufferPointer) -> Int {
        let count = min(room.count, input.count)
        room.copyMemory(from: UnsafeRawBufferPointer(rebasing: input[..<count]))
        input = UnsafeRawBufferPointer(rebasing: input[count...])
        return count
    }

    /// Tells a failure from the end of the input.
    /// - Parameter status: what OpenSSL has returned instead of success.
    private func judge(_ status: Int32) throws(TLSError) {
        switch SSL_get_error(ssl, status) {
        case SSL_ERROR_WANT_READ: return
        case SSL_ERROR_ZERO_RETURN: hasReceivedEnd = true
        default:
            let error = rejection ?? TLSError.endOfSession()
            failure = error
            throw error
        }
    }
}

import CLibUV
public import TLS

/// The treatment of clients that do not speak TLS at a port that does.
public enum PlainTextPolicy: Sendable {
    /// Sends this answer, then closes.
    case refuse(answer: [UInt8])
    /// Serves them without TLS.
    case accept
}

/// The TLS of a connection, and the bytes that wait for it.
struct TLSLayer {
    let session: TLSSession
    /// The treatment of a client that does not speak TLS; nil on the client's side.
    let plainText: PlainTextPolicy?
    /// True if the handshake comes before those of others.
    let isUrgent: Bool
    /// The written bytes that are not encrypted yet.
    var unencrypted: [UInt8] = []
    /// The received bytes of the handshake that wait for their turn; see ``EventLoop/deferLong(isUrgent:_:)``.
    var handshakeInput: [UInt8] = []
    var hasReceivedBytes = false
}

/// TLS: what is received is decrypted before the delegate gets it, and the writes of a turn are encrypted at its end.
extension TCPConnection {
    /// Makes this the server's side of a TLS connection. Must be called before reading starts.
    /// - Parameters:
    ///   - isUrgent: true if the handshake comes before those of other connections.
    ///   - prefersHTTP1: see `TLSSession.init(server:prefersHTTP1:)`.
    public func beginTLS(
        server context: TLSContext, plainText: PlainTextPolicy, isUrgent: Bool = false, prefersHTTP1: Bool = false
    ) throws(TLSError) {
        let session: TLSSession = try TLSSession(server: context, prefersHTTP1: prefersHTTP1)
        tls = TLSLayer(session: session, plainText: plainText, isUrgent: isUrgent)
    }

    /// Makes this the client's side of a TLS connection, and begins the handshake. Writes wait until it is complete.
    /// - Parameter serverName: the host name or IP address that the server's certificate must have; nil checks only its authority.
    public func beginTLS(client context: TLSContext, serverName: String?) throws(TLSError) {
        let session = try TLSSession(client: context, serverName: serverName)
        tls = TLSLayer(session: session, plainText: nil, isUrgent: true)
        try session.start()
        scheduleFlush()
    }

    /// True while a TLS handshake is not complete.
    public var isHandshaking: Bool { tls.map { !$0.session.isEstablished } ?? false }

    /// The names in the peer's certificate, which was verified; empty without one.
    public var peerNames: [String] { tls?.session.peerNames ?? [] }
    /// See `TLSSession.peerCommonName`.
    public var peerCommonName: String? { tls?.session.peerCommonName }

    // MARK: Receiving

    /// Takes bytes from the socket. Those of a handshake wait for their turn, since each costs a signature.
    func receiveEncrypted(_ bytes: UnsafeRawBufferPointer) {
        guard isHandshaking else { return decrypt(bytes) }
        // A handshake begins with a record of content type 22 (RFC 8446, section 5.1).
        if tls?.hasReceivedBytes == false, let policy = tls?.plainText, bytes.first != 22 {
            return receivePlainText(bytes, policy)
        }
        tls?.hasReceivedBytes = true
        tls?.handshakeInput.append(contentsOf: bytes)
        pauseReading()
        loop.deferLong(isUrgent: tls?.isUrgent == true) { [self] in continueHandshake() }
    }

    /// Continues the handshake with the bytes that have come.
    private func continueHandshake() {
        guard !isClosed, let input = tls?.handshakeInput else { return }
        tls?.handshakeInput = []
        input.withUnsafeBytes(decrypt)
        resumeReading()
    }

    private func decrypt(_ bytes: UnsafeRawBufferPointer) {
        guard let session = tls?.session else { return }
        let wasHandshaking = !session.isEstablished
        let plaintext = loop.plaintextBuffer
        do throws(TLSError) {
            let count = try session.receive(bytes, into: plaintext)
            // The handshake has an answer, or writes have waited for its end.
            if wasHandshaking { scheduleFlush() }
            if count > 0 { delegate?.received(UnsafeRawBufferPointer(rebasing: plaintext[..<count]), on: self) }
            if session.hasReceivedEnd, isReading { receivedEnd() }
        } catch {
            closeUnencrypted(
                because: ReactorError(
                    error, operation: wasHandshaking ? "TLS handshake with \(peer) failed" : "read from \(peer)")
            )
        }
    }

    /// Tells the owner, who reads again, of an end that came with the last bytes while it did not.
    func tellHeldEnd() {
        guard tls?.session.hasReceivedEnd == true else { return }
        loop.defer { [self] in if isReading { receivedEnd() } }
    }

    private func receivePlainText(_ bytes: UnsafeRawBufferPointer, _ policy: PlainTextPolicy) {
        switch policy {
        case .refuse(let answer):
            outgoing.queue.append(answer)
            closeUnencrypted(because: nil)
        case .accept:
            outgoing.queue.append(tls?.unencrypted ?? [])
            tls = nil
            delegate?.received(bytes, on: self)
        }
    }

    // MARK: Sending

    /// Keeps written bytes until the turn's end, when they are encrypted together.
    func keepForTLS(_ bytes: [UInt8]) {
        // The usual single write of a turn is not copied.
        if tls?.unencrypted.isEmpty == true { tls?.unencrypted = bytes } else { tls?.unencrypted += bytes }
    }

    /// Moves what TLS has to send to the queue: the written bytes, once the handshake is complete, and its own messages.
    func encrypt() {
        guard let session = tls?.session else { return }
        if session.isEstablished, let unencrypted = tls?.unencrypted, !unencrypted.isEmpty {
            tls?.unencrypted = []
            do throws(TLSError) {
                try unencrypted.span.withUnsafeBytes { (bytes) throws(TLSError) in try session.send(bytes) }
            } catch {
                return closeUnencrypted(because: ReactorError(error, operation: "write to \(peer)"))
            }
        }
        if outgoing.ending != nil, tls?.unencrypted.isEmpty == true { session.close() }
        outgoing.queue.append(session.takeOutput())
    }

    /// Closes when the queue is sent, which holds an answer or the alert that tells the peer why.
    private func closeUnencrypted(because error: ReactorError?) {
        tls?.unencrypted = []
        closingError = error
        closeAfterWrites()
    }
}

import TLS

/// A client and a server in one thread, and what they have told each other.
final class Conversation {
    let client: TLSSession
    let server: TLSSession
    /// The plaintext that each side has received.
    private(set) var receivedByClient: [UInt8] = []
    private(set) var receivedByServer: [UInt8] = []
    /// What has ended each side.
    private(set) var clientError: TLSError?
    private(set) var serverError: TLSError?
    /// How many bytes arrive at once.
    var pieceLength: () -> Int = { .max }

    /// - Parameter serverName: whom the client wants to talk to.
    init(_ client: TLSContext, _ server: TLSContext, serverName: String? = nil) throws {
        self.client = try TLSSession(client: client, serverName: serverName)
        self.server = try TLSSession(server: server)
        try self.client.start()
    }

    /// Passes on what each side has to say until both are silent.
    func run() {
        while true {
            let toServer = client.takeOutput()
            let toClient = server.takeOutput()
            if toServer.isEmpty, toClient.isEmpty { return }
            deliver(toServer, to: server, &receivedByServer, &serverError)
            deliver(toClient, to: client, &receivedByClient, &clientError)
        }
    }

    private func deliver(
        _ bytes: [UInt8], to session: TLSSession, _ received: inout [UInt8], _ error: inout TLSError?
    ) {
        var rest = bytes[...]
        while !rest.isEmpty, error == nil {
            let piece = rest.prefix(pieceLength())
            rest = rest[piece.endIndex...]
            do {
                received += try session.receive(Array(piece))
            } catch let failure {
                error = failure as? TLSError
            }
        }
    }
}

extension TLSSession {
    /// Takes bytes from the peer and returns the plaintext.
    func receive(_ bytes: [UInt8]) throws -> [UInt8] {
        try [UInt8](unsafeUninitializedCapacity: bytes.count + Self.extraPlaintext) { plaintext, count in
            count = try bytes.withUnsafeBytes { try receive($0, into: UnsafeMutableRawBufferPointer(plaintext)) }
        }
    }

    func send(_ bytes: [UInt8]) throws {
        try bytes.withUnsafeBytes { try send($0) }
    }
}

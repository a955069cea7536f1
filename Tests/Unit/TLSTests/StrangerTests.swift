import Testing

@testable import TLS

/// What comes to a port from those who speak something else.
@Suite struct StrangerTests {
    private func server() throws -> TLSSession { try TLSSession(server: .server(Identities.server.get())) }

    /// The first message of a client of ours.
    private func hello() throws -> [UInt8] {
        let client = try TLSSession(client: .client(trusting: Identities.authority.get()), serverName: "server.example")
        try client.start()
        return client.takeOutput()
    }

    /// The number in a fatal alert, which is not encrypted during the handshake.
    private func alert(in bytes: [UInt8]) -> UInt8? { bytes.count == 7 && bytes[0] == 21 ? bytes[6] : nil }

    @Test func versionsBefore12AreRefused() throws {
        let server = try server()
        // TLS 1.1, no session, one cipher (ECDHE-RSA-AES128-SHA), no compression, no extensions.
        let body: [UInt8] = [3, 2] + Array(repeating: 7, count: 32) + [0, 0, 2, 0xC0, 0x13, 1, 0]
        let message: [UInt8] = [1, 0, 0, UInt8(body.count)] + body
        let error = #expect(throws: TLSError.self) {
            try server.receive([22, 3, 1, 0, UInt8(message.count)] + message)
        }
        #expect(error?.description == "the peer supports only TLS versions before 1.2")
        #expect(alert(in: server.takeOutput()) == 70)
    }

    @Test(arguments: [
        "GET / HTTP/1.1\r\nhost: a\r\n\r\n", "\u{0}\u{1}\u{2}\u{3}\u{4}\u{5}\u{6}\u{7}\u{8}\u{9}\u{A}\u{B}",
    ])
    func whatIsNoTLSIsRefused(text: String) throws {
        let server = try server()
        #expect(throws: TLSError("the peer does not use TLS")) { try server.receive(Array(text.utf8)) }
        #expect(!server.isEstablished)
    }

    @Test func aClientTellsAPlainServer() throws {
        let client = try TLSSession(client: .client(trusting: nil), serverName: nil)
        try client.start()
        #expect(throws: TLSError("the peer does not use TLS")) {
            try client.receive(Array("HTTP/1.1 400 Bad Request\r\n\r\n".utf8))
        }
    }

    @Test func otherProtocolsAreRefusedAndNoneIsFine() throws {
        let offer = try hello()
        let place = try #require(
            offer.indices.first { offer[$0...].starts(with: [0, 16, 0, 11, 0, 9, 8] + "http/1.1".utf8) })
        let refusing = try server()
        var other = offer
        other[place + 14] = UInt8(ascii: "2")
        let error = #expect(throws: TLSError.self) { try refusing.receive(other) }
        #expect(error?.description == "the peer does not offer HTTP/1.1 over TLS")
        #expect(alert(in: refusing.takeOutput()) == 120)

        // The same bytes as an extension that nobody knows: now there is no offer.
        let accepting = try server()
        var without = offer
        without[place] = 0xFA
        #expect(try accepting.receive(without) == [])
        #expect(!accepting.takeOutput().isEmpty)
    }

    @Test func aHandshakeCannotGrowForever() throws {
        let server = try server()
        // A first message that says to be 16 MiB long.
        #expect(throws: TLSError.self) {
            for _ in 0..<20 {
                _ = try server.receive([22, 3, 1, 0x40, 0, 1, 0xFF, 0xFF, 0xFF] + Array(repeating: 3, count: 16380))
            }
        }
    }
}

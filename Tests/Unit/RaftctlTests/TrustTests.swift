import HTTP
import TLS
import Testing
import Transport

@testable import raftctl

/// What is told about a server that is not trusted.
@Suite struct TrustTests {
    /// The error of a client that is shown a certificate for `localhost` of this authority.
    private func refusal(
        by client: TLSContext, of authority: CertificateAuthority, serverName: String
    ) throws -> TLSError? {
        let key = try authority.issue(names: ["localhost"], days: 1, now: CertificateCommand.now)
        let server = try TLSSession(server: .server(key))
        let client = try TLSSession(client: client, serverName: serverName)
        try client.start()
        var plaintext = [UInt8](repeating: 0, count: 64 << 10)
        for _ in 0..<4 {
            for (from, to) in [(client, server), (server, client)] {
                let bytes = from.takeOutput()
                do {
                    _ = try bytes.withUnsafeBytes { bytes in
                        try plaintext.withUnsafeMutableBytes { room in
                            try to.receive(bytes, into: room)
                        }
                    }
                } catch let error as TLSError {
                    return error
                }
            }
        }
        return nil
    }

    private func authority() throws -> CertificateAuthority {
        try CertificateAuthority(pem: CertificateAuthority.makePEM(name: "ours", now: CertificateCommand.now))
    }

    @Test func whoTrustsOnlyTheSystemIsToldOfTheOption() throws {
        let error = try refusal(by: .client(trusting: nil), of: authority(), serverName: "localhost")
        let failure = HTTPClientError.notSent("\(try #require(error))")
        let endpoint = try #require(Endpoint("https://localhost:1"))
        #expect(try Access().reason(failure, at: endpoint).contains("--ca"))
        #expect(try !Access(trusting: authority()).reason(failure, at: endpoint).contains("--ca"))
    }

    @Test func anotherNameIsNoMatterOfTheAuthority() throws {
        let ours = try authority()
        let error = try refusal(by: .client(trusting: ours), of: ours, serverName: "n1")
        let failure = HTTPClientError.notSent("\(try #require(error))")
        let reason = try Access().reason(failure, at: try #require(Endpoint("https://n1:1")))
        #expect(reason.contains("localhost") && !reason.contains("--ca"))
    }
}

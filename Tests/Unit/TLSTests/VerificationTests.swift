import CLibSSL
import Testing

@testable import TLS

/// Who trusts whom, and what is said when not.
@Suite struct VerificationTests {
    private static let authority = Identities.authority
    private static let stranger = Identities.stranger

    @Test func theServerLearnsTheClientsNames() throws {
        let conversation = try Identities.conversation()
        conversation.run()
        #expect(conversation.server.peerNames == ["node_1", "10.0.0.1"])
        #expect(conversation.client.peerNames == ["server.example", "127.0.0.1", "::1"])
    }

    @Test func aServerOfAnotherAuthorityIsRefused() throws {
        let conversation = try Conversation(
            .client(trusting: Self.stranger.get()), .server(Identities.server.get()), serverName: "server.example")
        conversation.run()
        #expect(
            conversation.clientError?.description
                == "the certificate of CN=server.example is issued by CN=ours, a CA that is not trusted here")
        #expect(conversation.clientError?.isRefusalByPeer == false)
        #expect(
            conversation.serverError?.description == "the peer does not trust the CA of the local certificate")
        #expect(conversation.serverError?.isRefusalByPeer == true)
        #expect(!conversation.client.isEstablished && !conversation.server.isEstablished)
    }

    @Test func aClientOfAnotherAuthorityIsRefused() throws {
        let conversation = try Conversation(
            .client(trusting: Self.authority.get(), key: Identities.client.get()),
            .server(Identities.server.get(), clientAuthority: Self.stranger.get()))
        conversation.run()
        #expect(conversation.serverError?.isRefusalByPeer == false)
        #expect(conversation.clientError?.isRefusalByPeer == true)
        #expect(conversation.server.peerNames == [] && !conversation.server.isEstablished)
    }

    @Test(arguments: [
        ("server.example", true), ("SERVER.example", true), ("127.0.0.1", true), ("0:0:0:0:0:0:0:1", true),
        ("example", false), ("other.server.example", false), ("127.0.0.2", false), ("::2", false),
    ])
    func theServerMustHaveTheNameThatIsAskedFor(name: String, isRight: Bool) throws {
        let conversation = try Conversation(
            .client(trusting: Self.authority.get()), .server(Identities.server.get()), serverName: name)
        conversation.run()
        #expect(conversation.client.isEstablished == isRight)
        let refusal = "the certificate of CN=server.example is for server.example, 127.0.0.1, ::1, not for \(name)"
        #expect(conversation.clientError?.description == (isRight ? nil : refusal))
    }

    @Test(arguments: ["", ".example", "a b", "a\u{0}.example", "1.2.3.4/8", "*.example"])
    func whatIsNoHostNameIsNotAskedFor(name: String) throws {
        let context = try TLSContext.client(trusting: Self.authority.get())
        #expect(throws: TLSError.self) { try TLSSession(client: context, serverName: name) }
    }

    @Test func expiryCountsWhereItIsChecked() throws {
        let old = try Self.authority.get().issue(names: ["old"], days: 1, now: Identities.now - 10 * 86400)
        func talk(clientChecks: Bool, serverChecks: Bool) throws -> Conversation {
            let conversation = try Conversation(
                .client(trusting: Self.authority.get(), key: old, checksTime: clientChecks),
                .server(old, clientAuthority: Self.authority.get(), checksTime: serverChecks))
            conversation.run()
            return conversation
        }
        #expect(try talk(clientChecks: false, serverChecks: false).server.peerNames == ["old"])
        #expect(
            try talk(clientChecks: true, serverChecks: false).clientError?.description
                == "the certificate of CN=old has expired")
        #expect(
            try talk(clientChecks: false, serverChecks: true).serverError?.description
                == "the certificate of CN=old has expired")
    }

    @Test func allAuthoritiesInATextAreTrusted() throws {
        let theirs = try CertificateAuthority.makePEM(name: "first", now: Identities.now)
        let ours = try CertificateAuthority.makePEM(name: "second", now: Identities.now)
        let both = try CertificateAuthority(pem: theirs + ours)
        #expect(both.certificates.map(\.subject) == ["CN=first", "CN=second"])
        for pem in [theirs, ours] {
            let key = try CertificateAuthority(pem: pem).issue(names: ["a"], days: 1, now: Identities.now)
            let conversation = try Conversation(.client(trusting: both), .server(key), serverName: "a")
            conversation.run()
            #expect(conversation.client.isEstablished)
        }
        #expect(try both.issue(names: ["a"], days: 1, now: Identities.now).certificate.issuer == "CN=first")
    }

    /// Shows a certificate to a server that has a revocation list; its own is by an authority without one.
    private func show(
        _ certificate: String, list: String = FixedCertificates.revocationList
    ) throws -> Conversation {
        let ours = try CertificateAuthority.makePEM(name: "without a list", now: Identities.now)
        let authorities = try CertificateAuthority(pem: pem(FixedCertificates.authority, list) + ours)
        let server = try authorities.issue(names: ["a"], days: 1, now: Identities.now)
        let conversation = try Conversation(
            .client(
                trusting: authorities, key: CertifiedKey(pem: pem(certificate, FixedCertificates.key))),
            .server(server, clientAuthority: authorities))
        conversation.run()
        #expect(conversation.clientError?.isRefusalByPeer != false, "the server is not on the list")
        return conversation
    }

    @Test func revocationListsAreObeyed() throws {
        #expect(
            try show(FixedCertificates.revoked).serverError?.description
                == "the certificate of CN=revoked has been revoked")
        #expect(try show(FixedCertificates.revoked, list: "").server.peerNames == ["revoked"])
    }

    /// Whoever forgets to renew a list must not lose a cluster by that.
    @Test func anOldRevocationListStillRefusesWhomItNamesAndNobodyElse() throws {
        let list = FixedCertificates.expiredRevocationList
        #expect(
            try show(FixedCertificates.revoked, list: list).serverError?.description
                == "the certificate of CN=revoked has been revoked")
        let error = try show(FixedCertificates.serverOnly, list: list).serverError
        #expect(error?.description.contains("another purpose") == true, "which is judged after the list")
        let authority = try CertificateAuthority(pem: pem(FixedCertificates.authority, list))
        #expect(authority.nextRevocationList == 1_767_312_000)
    }

    /// A server whose list begins in the future, before a client with TLS 1.2 and a key on P-384, as some proxies are.
    private func showToRoot(_ texts: String...) throws -> Conversation {
        let ours = try CertificateAuthority.makePEM(name: "ours", now: Identities.now)
        let roots = pem(IssuingAuthority.root, IssuingAuthority.list)
        let authorities = try CertificateAuthority(pem: ours + roots)
        let chain = texts.flatMap { pem($0) } + pem(IssuingAuthority.key)
        let client = try TLSContext.client(trusting: authorities, key: CertifiedKey(pem: chain))
        SSL_CTX_ctrl(client.settings.pointer, SSL_CTRL_SET_MAX_PROTO_VERSION, Int(TLS1_2_VERSION), nil)
        let server = try authorities.issue(names: ["a"], days: 1, now: Identities.now)
        let conversation = try Conversation(client, .server(server, clientAuthority: authorities), serverName: "a")
        conversation.run()
        return conversation
    }

    @Test func anIssuingAuthorityCanBeRevokedAndAListOfTheFutureRefusesNobodyElse() throws {
        let revoked = try showToRoot(IssuingAuthority.leaf, IssuingAuthority.issuing)
        #expect(revoked.serverError?.description == "the certificate of CN=issuing has been revoked")
        let other = try showToRoot(IssuingAuthority.direct)
        #expect(other.serverError == nil && other.server.peerNames == ["a"])
    }

    @Test func aServersCertificateIsNoClients() throws {
        let conversation = try show(FixedCertificates.serverOnly)
        #expect(conversation.clientError?.description.contains("needs clientAuth") == true)
        let error = conversation.serverError
        #expect(error?.description.hasPrefix("the certificate of CN=server-only is for another purpose") == true)
    }
}

/// Texts joined to one of lines.
func pem(_ texts: String...) -> [UInt8] { texts.flatMap { Array($0.utf8) + [UInt8(ascii: "\n")] } }

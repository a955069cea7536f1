import Testing

@testable import TLS

@Suite struct CertificateTests {
    private static let day: Int64 = 86400

    @Test func whatIsIssuedReadsBackAsItself() throws {
        let authority = try Identities.authority.get()
        let names = ["Node_1.example", "10.0.0.7", "n1", "2001:db8:0::1"]
        let text = try authority.issuePEM(names: names, days: 10, now: 1_000_000_000)
        let certificate = try CertifiedKey(pem: text).certificate
        #expect(certificate.names == ["node_1.example", "n1", "10.0.0.7", "2001:db8::1"])
        #expect(certificate.subject == "CN=Node_1.example" && certificate.issuer == "CN=ours")
        #expect(certificate.notBefore == 1_000_000_000 - Self.day)
        #expect(certificate.notAfter == 1_000_000_000 + 10 * Self.day)
        #expect(certificate.fingerprint.count == 64)
        #expect(try Certificate.all(inPEM: text) == [certificate])
        let another = try authority.issue(names: names, days: 10, now: 1_000_000_000).certificate
        #expect(another != certificate, "each has a number of its own")
    }

    @Test func namesCountWithoutCaseAndWholly() throws {
        let certificate = try Identities.client.get().certificate
        for name in ["node_1", "NODE_1", "10.0.0.1"] { #expect(certificate.names(name)) }
        for name in ["node", "node_1.example", "", "10.0.0.2", "*", "node_1\u{0}"] { #expect(!certificate.names(name)) }
    }

    @Test func anAuthorityLastsForever() throws {
        let authority = try CertificateAuthority(pem: CertificateAuthority.makePEM(name: "a, b = c", now: 0))
        #expect(authority.canIssue)
        #expect(authority.certificates.map(\.subject) == [#"CN=a\, b = c"#])
        #expect(authority.certificates.map(\.notAfter) == [253_402_300_799])
        #expect(authority.certificates.map(\.notBefore) == [-Self.day], "a clock may start in 1970")
        #expect(throws: Never.self) { try authority.issue(names: ["a"], days: 365, now: 0) }
    }

    @Test(arguments: [[], [""], ["a,DNS:b"], ["a b"], ["*.a"], ["a", "ä"], ["a\n"], ["1.2.3.4/24"], [".a"]])
    func otherNamesAreNotIssued(names: [String]) throws {
        let authority = try Identities.authority.get()
        #expect(throws: TLSError.self) { try authority.issue(names: names, days: 1, now: 0) }
    }

    @Test func longNamesAreCutInTheSubjectOnly() throws {
        let name = String(repeating: "a", count: 60) + "." + String(repeating: "b", count: 60)
        let certificate = try Identities.authority.get().issue(names: [name], days: 1, now: 0).certificate
        #expect(certificate.names == [name] && certificate.subject == "CN=\(name.prefix(64))")
    }

    @Test func impossibleDurationsAreRefused() throws {
        let authority = try Identities.authority.get()
        for days in [Int.min, 0, 36501, .max] {
            #expect(throws: TLSError.self) { try authority.issue(names: ["a"], days: days, now: 0) }
        }
    }

    @Test(arguments: [
        (pem(FixedCertificates.revoked), "it contains no private key"),
        (pem(FixedCertificates.key), "it contains no certificate"),
        (pem(""), "it contains no certificate"),
        (
            pem(FixedCertificates.authority, FixedCertificates.key),
            "the private key does not match the first certificate, that of CN=lists"
        ),
        (
            pem(FixedCertificates.revoked, FixedCertificates.encryptedKey),
            "the private key is encrypted: decrypt it with 'openssl pkey'"
        ),
        (pem(String(FixedCertificates.revoked.dropLast(40))), "read the PEM text: bad end line"),
    ])
    func whatIsWrongWithAKeyIsSaid(pem: [UInt8], reason: String) {
        #expect(throws: TLSError(reason)) { try CertifiedKey(pem: pem) }
    }

    @Test func theKeyMayStandFirst() throws {
        #expect(throws: Never.self) { try CertifiedKey(pem: pem(FixedCertificates.key, FixedCertificates.revoked)) }
    }

    @Test func anAuthorityWithoutKeyOnlyTrusts() throws {
        let authority = try CertificateAuthority(pem: pem(FixedCertificates.authority))
        #expect(!authority.canIssue)
        #expect(throws: TLSError.self) { try authority.issue(names: ["a"], days: 1, now: 0) }
        #expect(throws: TLSError("its private key belongs to CN=revoked, which is not a CA")) {
            try CertificateAuthority(pem: pem(FixedCertificates.revoked, FixedCertificates.key))
        }
        #expect(throws: TLSError("its private key matches none of its certificates")) {
            try CertificateAuthority(pem: pem(FixedCertificates.authority, FixedCertificates.key))
        }
    }
}

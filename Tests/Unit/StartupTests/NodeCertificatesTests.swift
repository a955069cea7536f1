import TLS
import Testing

@testable import Fixtures
@testable import Startup

/// The files of `--cluster-ca` and `--cluster-cert`, which operators replace while nodes run.
@Suite struct NodeCertificatesTests {
    private static let now: Int64 = 1_800_000_000
    private static let day: Int64 = 86_400

    private let folder: TemporaryFolder

    init() throws { folder = try TemporaryFolder() }

    /// The certificates of node n1, of an authority without its key.
    private func certificates(_ names: [String], days: Int) throws -> NodeCertificates {
        let authority = try CertificateAuthority.makePEM(name: "test", now: Self.now)
        let issuing = try CertificateAuthority(pem: authority)
        let text = String(decoding: authority, as: UTF8.self)
        let end = try #require(text.firstRange(of: "-----END CERTIFICATE-----\n")?.upperBound)
        let start = try #require(text.firstRange(of: "-----BEGIN CERTIFICATE-----")?.lowerBound)
        try folder.write(String(text[start..<end]), to: "ca.pem")
        let key = try issuing.issuePEM(names: names, days: days, now: Self.now)
        try folder.write(String(decoding: key, as: UTF8.self), to: "n1.pem")
        return try readFiles()
    }

    private func readFiles(replacing present: NodeCertificates? = nil, now: Int64 = now) throws -> NodeCertificates {
        let line = """
            --cluster-port 1 --http-port 2 --node-id n1 --cluster-ca \(folder.at("ca.pem")) --cluster-cert \(folder.at("n1.pem"))
            """
        return try NodeCertificates(for: options(line), replacing: present, now: now)
    }

    /// All nodes would refuse this one.
    @Test func theCertificateOfAnotherNodeIsRefused() throws {
        #expect(throws: Never.self) { try certificates(["n1"], days: 1) }
        let refused = #expect(throws: StartFailure.self) { try certificates(["n2"], days: 1) }
        #expect(refused?.message.contains("--cluster-cert is for n2, not for n1") == true)
    }

    @Test func aCertificateThatPeersWouldRejectIsNotLoaded() throws {
        func failure(now: Int64 = Self.now) -> String {
            #expect(throws: StartFailure.self) { try readFiles(now: now) }?.message ?? ""
        }
        let present = try certificates(["n1"], days: 10)
        #expect(failure(now: Self.now + 11 * Self.day).contains("has expired"))
        #expect(failure(now: Self.now - 30 * Self.day).contains("not valid yet"))
        // Files that have expired in use do not stop the reload of others.
        #expect(throws: Never.self) { try readFiles(replacing: present, now: Self.now + 11 * Self.day) }
        try folder.write(ShortAuthority.node, to: "n1.pem")
        #expect(failure().contains("not trusted"))
        #expect(throws: StartFailure.self) { try readFiles(replacing: present) }
    }

    @Test(arguments: [
        ("", false), ("--cluster-ca ca.pem --insecure", false), ("--require-tokens", false),
        ("--cluster-ca ca.pem", true),
    ])
    func theClusterTokenOfMCPJSNeedsASecuredPort(flags: String, starts: Bool) throws {
        let environment = ["MCP_V8_CLUSTER_TOKEN": "secret"]
        let line = "--http-port 2 \(flags)"
        #expect(throws: Never.self) { try options(line, environment: environment) }
        #expect(throws: Never.self) {
            try options("--cluster-port 1 \(line)", environment: ["MCP_V8_CLUSTER_TOKEN": ""])
        }
        let text: String
        if case .run(let read) = parse("--cluster-port 1 \(line)", environment: environment) {
            text = read.warnings.joined()
            #expect(starts)
        } else {
            text = "\(parse("--cluster-port 1 \(line)", environment: environment))"
            #expect(!starts && text.contains("--cluster-ca"))
        }
        #expect(text.contains("MCP_V8_CLUSTER_TOKEN") && !text.contains("secret"))
    }

    @Test func theAuthorityMayEndBeforeTheCertificate() throws {
        #expect(try certificates(["n1"], days: 100).expiries.map(\.time) == [Self.now + 100 * Self.day])
        try folder.write(ShortAuthority.certificate, to: "ca.pem")
        try folder.write(ShortAuthority.node, to: "n1.pem")
        let short = try readFiles()
        #expect(short.expiries.map(\.time) == [ShortAuthority.end])
        // It may replace another one that has expired, too: then at least the other port gets what is new.
        let valid = try certificates(["n1"], days: 20_000)
        #expect(throws: Never.self) { try short.checkExpiry(against: valid, now: Self.now) }
        #expect(throws: StartFailure.self) { try short.checkExpiry(against: valid, now: ShortAuthority.end) }
        #expect(throws: Never.self) { try short.checkExpiry(against: short, now: ShortAuthority.end) }
    }

    /// Its clock may have been ahead when the node issued its own.
    @Test func aCertificateOfTheFutureIsOutdated() throws {
        let authority = try CertificateAuthority.makePEM(name: "test", now: Self.now)
        try folder.write(String(decoding: authority, as: UTF8.self), to: "ca.pem")
        let options = try options(
            "--cluster-port 1 --http-port 2 --node-id n1 --cluster-ca \(folder.at("ca.pem")) --http-cert auto")
        let certificates = try NodeCertificates(for: options, now: Self.now)
        #expect(try !certificates.isOutdated(for: options, now: Self.now))
        #expect(try certificates.isOutdated(for: options, now: Self.now - Self.day))
        #expect(try certificates.isOutdated(for: options, now: Self.now + 31 * Self.day))
    }
}

/// An authority that ends with the year 2029, and a certificate of node n1 that is valid for much longer, made with `openssl ca`.
private enum ShortAuthority {
    static let end: Int64 = 1_893_456_000

    static let certificate = """
        -----BEGIN CERTIFICATE-----
        MIIBZDCCAQqgAwIBAgIUDbwlYCsQy3bRFS7VZ6hV6cfb2lUwCgYIKoZIzj0EAwIw
        EDEOMAwGA1UEAwwFc2hvcnQwHhcNMjYwMTAxMDAwMDAwWhcNMzAwMTAxMDAwMDAw
        WjAQMQ4wDAYDVQQDDAVzaG9ydDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABOSL
        chZTw5lT8+b5PMTFEuM+u2hs69ENnwCu1vT5kcQeAYf0WUVI7wjaBXGg+t9ILTqr
        lopZxLu8FpQiORtVIXKjQjBAMB0GA1UdDgQWBBQ7/VBzkpJr85qRiY26oxDv1PRp
        6DAPBgNVHRMBAf8EBTADAQH/MA4GA1UdDwEB/wQEAwIBBjAKBggqhkjOPQQDAgNI
        ADBFAiAu1CEzMv16Y6AeJNgWU8uOI9lSPE6zufxP5sdclNCbBgIhAJWbOoRkrThy
        S4BzoKtdCGFLuaYB6G2p3ZcEHhTufpEW
        -----END CERTIFICATE-----

        """

    static let node = """
        -----BEGIN CERTIFICATE-----
        MIIBkTCCATegAwIBAgIUDbwlYCsQy3bRFS7VZ6hV6cfb2lYwCgYIKoZIzj0EAwIw
        EDEOMAwGA1UEAwwFc2hvcnQwIBcNMjYwMTAxMDAwMDAwWhgPOTk2NjExMjMwMDAw
        MDBaMA0xCzAJBgNVBAMMAm4xMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE/WPM
        P0z3hELH9qpe1rHTUNzXjmJl96VhC6lkRtxZ+D5YoTnik9ONb0ObPSEj97MarK78
        CxenwTPajPpL0HOQoqNwMG4wDQYDVR0RBAYwBIICbjEwHQYDVR0lBBYwFAYIKwYB
        BQUHAwEGCCsGAQUFBwMCMB0GA1UdDgQWBBQfdXKtKYshe3bKRiukFnPf+BPRTDAf
        BgNVHSMEGDAWgBQ7/VBzkpJr85qRiY26oxDv1PRp6DAKBggqhkjOPQQDAgNIADBF
        AiEA/wkoqNCFDyFu48eptAp4X1tlY4jKwf5EgKPYFQ+9/FACIFAvl3/bgjU9VsIA
        AcJXo1tLaccfZDZ438N6x5YTP/dc
        -----END CERTIFICATE-----
        -----BEGIN PRIVATE KEY-----
        MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQglxbXJJ2DkCBpBY9H
        lf7KuxKkH/Rs0ErotEXoC7UymU2hRANCAAT9Y8w/TPeEQsf2ql7WsdNQ3NeOYmX3
        pWELqWRG3Fn4PlihOeKT041vQ5s9ISP3sxqsrvwLF6fBM9qM+kvQc5Ci
        -----END PRIVATE KEY-----

        """
}

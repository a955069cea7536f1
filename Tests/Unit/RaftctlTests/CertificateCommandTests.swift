import ArgumentParser
import TLS
import Testing

@testable import raftctl

/// From a new authority to a certificate that it has issued.
@Suite struct CertificateCommandTests {
    private let folder: TemporaryFolder
    private let authority: String

    init() throws {
        folder = try TemporaryFolder()
        authority = "\(folder.path)/cluster.pem"
    }

    private func run(_ words: String...) throws {
        var command = try RaftctlCommand.parseAsRoot(["cert"] + words)
        try command.run()
    }

    private func certificates(_ path: String) throws -> [Certificate] {
        try Certificate.all(inPEM: StandardIO.read(file: path))
    }

    @Test func anAuthorityIssuesWhatItsNodesNeed() throws {
        let out = "\(folder.path)/node1.pem"
        try run("new", authority)
        try run("issue", "--ca", authority, "--name", "node1", "--names", "db.example,10.0.0.1", "--days", "30", out)
        try run("show", out)
        try run("show", authority, "--output", "json")
        #expect(try folder.mode(of: authority) == 0o600)
        #expect(try folder.mode(of: out) == 0o600)

        let issued = try #require(try certificates(out).first)
        #expect(issued.names == ["node1", "db.example", "10.0.0.1"])
        #expect(issued.issuer == (try #require(try certificates(authority).first)).subject)
        #expect(CertificateReport(issued, now: CertificateCommand.now).daysLeft >= 29)
        _ = try CertifiedKey(pem: StandardIO.read(file: out))
    }

    @Test func aFileThatExistsIsKept() throws {
        try run("new", authority)
        let text = try StandardIO.read(file: authority)
        #expect(throws: ExitCode.failure) { try run("new", authority) }
        #expect(throws: ExitCode.failure) { try run("issue", "--ca", authority, "--name", "node1", authority) }
        #expect(try StandardIO.read(file: authority) == text)
    }

    @Test func whatHasNoKeyIssuesNothing() throws {
        try run("new", authority)
        let text = String(decoding: try StandardIO.read(file: authority), as: UTF8.self)
        let end = try #require(text.firstRange(of: "-----END CERTIFICATE-----"))
        let certificate = try folder.write(text[..<end.upperBound] + "\n", to: "public.pem")
        #expect(throws: ExitCode.failure) {
            try run("issue", "--ca", certificate, "--name", "node1", "\(folder.path)/node1.pem")
        }
    }
}

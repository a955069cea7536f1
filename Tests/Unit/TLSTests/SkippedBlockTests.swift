import TLS
import Testing

/// Every block of a PEM text is read, or the text is rejected.
@Suite struct SkippedBlockTests {
    private static func certificate(_ name: String) throws -> String {
        let text = String(decoding: try CertificateAuthority.makePEM(name: name, now: 1_800_000_000), as: UTF8.self)
        return String(
            try #require(text.firstMatch(of: /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----\n/)).0)
    }

    @Test(
        arguments: ["", "\n", "# note\n", "# note", " ", "\t", "\u{FEFF}", "\r\n\u{FEFF}", "\u{A0}", "\r"],
        ["\n", "\r\n", "\r"])
    func aSecondBlockIsNeverSkipped(before: String, lineEnd: String) throws {
        let text = try Self.certificate("first") + before + Self.certificate("second").replacing("\n", with: lineEnd)
        let read = try? Certificate.all(inPEM: Array(text.utf8))
        let isClean = ["", "\n", "# note\n"].contains(before) && lineEnd != "\r"
        #expect(read?.count == 2 || read == nil && !isClean)
    }

    @Test func aBlockWithADamagedFirstLineIsRejected() throws {
        let text = try Self.certificate("first") + Self.certificate("second").dropFirst()
        let failure = #expect(throws: TLSError.self) { try Certificate.all(inPEM: Array(text.utf8)) }
        #expect(failure?.description.contains("only 1 of its 2 PEM blocks") == true)
    }
}

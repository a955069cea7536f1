import HTTP
import Testing
import Transport

@testable import raftctl

/// What a token is, where it is looked for, and where it may go.
@Suite struct TokenTests {
    private static func random() -> BearerToken {
        var system: any RandomNumberGenerator = SystemRandomNumberGenerator()
        return BearerToken(from: &system)
    }

    private static let secret = "00112233445566778899aabbccddeeff"

    private static func text(_ digit: Character) -> String {
        "raftd_" + String(repeating: digit, count: 16) + "_" + secret
    }

    @Test func aTokenIsNewAndValidAndDoesNotTellItself() throws {
        let token = Self.random()
        #expect(BearerToken(token.text[...]) == token)
        #expect(Self.random() != token)
        let secret = try #require(String(decoding: token.text, as: UTF8.self).split(separator: "_").last)
        let found = FoundToken(token: token, source: "a file")
        #expect(!"\(token) \(found)".contains(secret))
        #expect(!String(reflecting: found).contains(secret))
    }

    /// Each place is taken away in turn; the next one decides then.
    @Test func theFirstPlaceDecides() throws {
        let folder = try TemporaryFolder()
        let flag = try folder.write(Self.text("1") + "\n", to: "flag")
        var variables = [
            "RAFTCTL_TOKEN_FILE": try folder.write(Self.text("2"), to: "variable"), "RAFTCTL_TOKEN": Self.text("3"),
            "HOME": folder.path,
        ]
        let home = try folder.write(Self.text("4") + "\r\n", to: ".config/raftctl/token")
        func found(_ file: String?) throws -> FoundToken? { try FoundToken.find(file: file) { variables[$0] } }

        #expect(try found(flag)?.token.idText.first == "1")
        #expect(try found(nil)?.token.idText.first == "2")
        variables["RAFTCTL_TOKEN_FILE"] = ""
        #expect(try found(nil)?.token.idText.first == "3")
        variables["RAFTCTL_TOKEN"] = nil
        #expect(
            try found(nil)
                == FoundToken(
                    token: try #require(BearerToken(Array(Self.text("4").utf8)[...])), source: home, isFile: true))
        variables["HOME"] = "\(folder.path)/nobody"
        #expect(try found(nil) == nil)
        #expect(try found("/dev/null") == nil)
    }

    @Test(arguments: [0o640, 0o604, 0o644, 0o660])
    func aFileThatOthersCanReadIsRefused(mode: Int) throws {
        let folder = try TemporaryFolder()
        let file = try folder.write(Self.text("1"), to: "token", mode: mode)
        let message = failure { _ = try FoundToken.find(file: file) { _ in nil } }?.message
        #expect(message?.contains("chmod 600 \(file)") == true)
    }

    @Test(arguments: ["", "\n", "hunter2", "raftd_0123456789abcdef_hunter2"])
    func whatIsNoTokenIsNotShown(text: String) throws {
        let folder = try TemporaryFolder()
        let file = try folder.write(text, to: "token")
        let ofFile = failure { _ = try FoundToken.find(file: file) { _ in nil } }
        #expect(ofFile?.message.contains(file) == true)
        #expect(ofFile?.message.contains("hunter2") == false)
        guard !text.isEmpty else { return }
        let ofVariable = failure { _ = try FoundToken.find(file: nil) { $0 == "RAFTCTL_TOKEN" ? text : nil } }
        #expect(ofVariable?.message.contains("RAFTCTL_TOKEN") == true)
        #expect(ofVariable?.message.contains("hunter2") == false)
    }

    @Test(arguments: [
        ("https://10.0.0.1:7001", false, true), ("127.0.0.1:7001", false, true), ("10.0.0.1:7001", false, false),
        ("10.0.0.1:7001", true, true),
    ])
    func aTokenDoesNotCrossANetworkInPlainText(text: String, isInsecure: Bool, isSent: Bool) throws {
        let found = FoundToken(token: Self.random(), source: "a file")
        let access = try Access(token: found, sendsTokenInPlainText: isInsecure)
        let endpoint = try #require(Endpoint(text))
        var options = HTTPClientOptions()
        access.configure(&options, for: endpoint)
        #expect(options.headers == (isSent ? [found.token.header] : []))
        #expect((options.tls != nil) == endpoint.usesTLS)
        #expect((failure { try access.check(endpoint) } == nil) == isSent)
    }

    /// One that is left out is no reason to fail as long as there are others.
    @Test func nodesToWhichTheTokenMayNotGoAreLeftOut() throws {
        let access = try Access(token: FoundToken(token: Self.random(), source: "a file"))
        let plain = try #require(Endpoint("10.0.0.1:1"))
        let secure = try #require(Endpoint("https://10.0.0.1:1"))
        #expect(try access.permitted([plain, secure]) == [secure])
        #expect(failure { _ = try access.permitted([plain]) }?.message.contains("plain text") == true)
        #expect(try Access().permitted([plain]) == [plain])
    }

    private func failure(_ body: () throws -> Void) -> ToolFailure? {
        do {
            try body()
            return nil
        } catch {
            return error as? ToolFailure
        }
    }
}

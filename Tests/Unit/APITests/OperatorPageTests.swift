import Bytes
import HTTP
import Testing

@testable import API

/// The policy of the page at `/ui`. `Tests/System/page` has a browser obey it.
@Suite struct OperatorPageTests {
    /// Stands in for SHA-256, so that a hash shows what was hashed.
    private static func policy(_ html: String) -> String { OperatorPage.policy(of: Array(html.utf8)) { $0 } }

    private static func hash(_ text: String) -> String { "'sha256-\(Base64.encode(Array(text.utf8)))'" }

    @Test func itNamesWhatThePageHas() {
        let policy = Self.policy(
            "<head><style>\na { }\n</style><script type=\"module\">one</script></head><script>two</script>")
        #expect(policy.contains("script-src \(Self.hash("one")) \(Self.hash("two"));"))
        #expect(policy.contains("style-src \(Self.hash("\na { }\n"));"))
        #expect(policy.hasPrefix("default-src 'none';"))
    }

    /// Browsers hash what the parser has made of a file with Windows line ends.
    @Test func lineEndsAreThoseOfTheParser() {
        #expect(Self.policy("<script>a\r\nb</script>") == Self.policy("<script>a\nb</script>"))
    }

    @Test func thePageCarriesIt() throws {
        let response = OperatorPage { $0 }.response
        let policy = try #require(response.headers.first { $0.name == "Content-Security-Policy" }).value
        #expect(policy == OperatorPage.policy(of: response.body) { $0 })
        let html = String(decoding: response.body, as: UTF8.self)
        #expect(
            html.split(separator: "<script").count == policy.split(separator: ";")[1].split(separator: "sha256").count)
    }
}

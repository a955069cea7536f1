import Bytes
import Testing

@testable import raftctl

@Suite struct EndpointTests {
    @Test(arguments: [
        ("n1:7001", false, "n1:7001"), ("n1:7001", true, "https://n1:7001"),
        ("https://n1:7001", false, "https://n1:7001"), ("http://n1:7001", true, "n1:7001"),
        ("https://[::1]:7001", false, "https://[::1]:7001"), ("http://n1:7001/", true, "n1:7001"),
    ])
    func aSchemeDecidesAboutTLS(text: String, usesTLS: Bool, expected: String) {
        #expect(Endpoint(text, usesTLS: usesTLS)?.description == expected)
    }

    @Test(arguments: [
        "", "https://", "n1", "ftp://n1:1", "https://n1", "https://n1:1/v1", "https://http://n1:1", "HTTPS:n1:1",
    ])
    func whatIsNoEndpoint(text: String) {
        #expect(Endpoint(text) == nil)
    }

    @Test(arguments: [
        ("127.0.0.1:1", true), ("127.9.9.9:1", true), ("[::1]:1", true), ("localhost:1", true), ("LocalHost.:1", true),
        ("10.0.0.1:1", false), ("127.0.0.1.example:1", false), ("localhost.example:1", false), ("[::2]:1", false),
    ])
    func onlyLoopbackStaysOnTheMachine(text: String, expected: Bool) throws {
        #expect(try #require(Endpoint(text)).isLoopback == expected)
    }

    /// Cluster ports speak TLS as the one that tells them; clients' addresses say it themselves.
    @Test func aStatusLeadsToEndpoints() throws {
        let json = #"""
            {"node_id":"n1","peer_addrs":{"n1":"h1:1","n2":"h2:1"},"client_addrs":{"n1":"h1:2","n2":"https://h2:2"}}
            """#
        let document = try #require(JSONObject(reading: Array(json.utf8)))
        for (usesTLS, member) in [(false, "h2:1"), (true, "https://h2:1")] {
            let status = NodeStatus(document: document, usesTLS: usesTLS)
            #expect(status.memberEndpoints.map(\.endpoint.description).last == member)
            #expect(status.clientAddresses.map(\.endpoint.description) == ["h1:2", "https://h2:2"])
            #expect(status.clientAddress?.endpoint.description == "h1:2")
        }
    }
}

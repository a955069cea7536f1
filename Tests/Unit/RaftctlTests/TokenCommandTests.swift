import ArgumentParser
import Bytes
import HTTP
import Testing

@testable import raftctl

/// What the commands of `raftctl token` ask of a node.
@Suite struct TokenCommandTests {
    /// Runs a command against a node with this answer.
    /// - Returns: the last request.
    private func request(of words: String, answering status: HTTPStatus = .ok) throws -> HTTPRequest {
        let nodes = try NodeClients(Access())
        let answer = HTTPResponse.json(status, Array(#"{"name":"ci","revision":7,"deleted":true}"#.utf8))
        let node = try FakeNode(on: nodes.loop, [.answer(answer)])
        defer {
            node.close()
            nodes.close()
        }
        let command = try RaftctlCommand.parseAsRoot(words.split(separator: " ").map(String.init))
        let client = ClusterClient(nodes, endpoints: [try node.address], timeoutSeconds: 60)
        try #require(command as? any ClusterCommand).run(on: client)
        #expect(node.requests.count == 1)
        return try #require(node.requests.last)
    }

    private func line(_ request: HTTPRequest) -> String {
        let query = request.query.map { "?" + String(decoding: $0, as: UTF8.self) } ?? ""
        return "\(request.methodText) \(String(decoding: request.path, as: UTF8.self))\(query)"
    }

    /// The cluster gets the digest of a secret that stays here.
    @Test func aNewTokenIsKnownByItsDigest() throws {
        let request = try request(
            of: "token create ci --read metrics --write kv/app/* --write sessions/alpha --expires 90d",
            answering: .created)
        #expect(line(request) == "POST /v1/tokens")
        var body = try #require(JSONObject(reading: request.body))
        #expect(try #require(body["id"]?.string).utf8.count == 16)
        #expect(try #require(body["sha256"]?.string).utf8.count == 64)
        #expect(!String(decoding: request.body, as: UTF8.self).contains("raftd_"))
        (body["id"], body["sha256"]) = (nil, nil)
        #expect(
            body
                == JSONObject(
                    reading: Array(
                        #"""
                        {"name":"ci","read":["metrics"],"write":["kv/app/*","sessions/alpha"],"admin":false,"expires_in":7776000}
                        """#.utf8)))
    }

    @Test func thoseWithoutATokenHaveNoSecret() throws {
        let body = try #require(JSONObject(reading: try request(of: "token create anonymous --read *").body))
        #expect(body.members.map(\.key) == ["name", "read", "write", "admin"])
    }

    @Test func aNewSecretIsKnownByItsDigest() throws {
        let request = try request(of: "token rotate ci --overlap 10m")
        #expect(line(request) == "POST /v1/tokens/ci/rotate")
        let body = try #require(JSONObject(reading: request.body))
        #expect(body.members.map(\.key) == ["id", "sha256", "overlap"])
        #expect(body["overlap"]?.uint64 == 600)
    }

    @Test(arguments: [
        ("token list", "GET /v1/tokens"), ("token revoke a/b", "DELETE /v1/tokens/a%2Fb"),
        ("token open --yes", "DELETE /v1/tokens?confirm=open"),
    ])
    func requestsWithoutABody(words: String, expected: String) throws {
        #expect(line(try request(of: words)) == expected)
    }

    @Test(arguments: [("90d", 7_776_000), ("12h", 43_200), ("1m", 60), ("0s", 0)])
    func times(text: String, seconds: UInt64) {
        #expect(TimeSpan(argument: text)?.seconds == seconds)
    }
}

import HTTP
import Testing

/// Bodies that a handler reads in parts, and ranges.
@Suite struct BodyPartTests {
    private struct Server {
        var connection: ServerConnection
        var requests: [ServerConnection.RequestID] = []
        var parts: [String] = []

        init(_ text: String) {
            var policy = RequestPolicy(bodyBytes: 2)
            policy.takesParts = true
            connection = ServerConnection(policy: { _ in policy }, now: 0)
            send("PUT / HTTP/1.1\r\nHost: a\r\n" + text)
        }

        mutating func send(_ text: String) {
            let bytes = Array(text.utf8)
            for event in connection.receive(bytes.span, now: 0) {
                if case .request(let id, _) = event { requests.append(id) }
                if case .part(let bytes, let isLast) = event {
                    parts.append(String(decoding: bytes, as: UTF8.self) + (isLast ? "." : ""))
                }
            }
        }

        mutating func read(_ count: Int) {
            let isTaken = connection.readPart(of: requests[0], count: count, now: 0)
            #expect(isTaken)
            send("")
        }

        mutating func output() -> String { String(decoding: connection.takeOutput(), as: UTF8.self) }
    }

    @Test(arguments: [
        "Content-Length: 7\r\n\r\nabcdefg", "Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n5\r\ncdefg\r\n0\r\n\r\n",
    ])
    func partsComeAsTheyAreAskedForAndTheNextRequestAfterTheAnswer(body: String) {
        var server = Server(body + "GET / HTTP/1.1\r\nHost: a\r\n\r\n")
        #expect(server.parts.isEmpty && !server.connection.wantsRead && server.connection.deadline == nil)
        for _ in 0..<3 { server.read(3) }
        #expect(server.parts == ["abc", "def", "g."] && server.requests.count == 1)
        server.connection.respond(server.requests[0], HTTPResponse(.ok), now: 0)
        server.send("")
        #expect(server.requests.count == 2)
    }

    @Test func continueWaitsForTheHandler() {
        var server = Server("Expect: 100-continue\r\nConnection: close\r\nContent-Length: 3\r\n\r\n")
        #expect(server.output() == "")
        server.read(9)
        #expect(server.output() == "HTTP/1.1 100 Continue\r\n\r\n")
        server.send("abc")
        #expect(server.parts == ["abc."])
    }

    @Test func theRestOfARefusedBodyIsNoRequest() {
        var server = Server("Content-Length: 99\r\n\r\nGET / HTTP/1.1\r\nHost: a\r\n\r\n")
        server.connection.respond(server.requests[0], HTTPResponse(.forbidden), now: 0)
        server.send("")
        #expect(server.output().contains("Connection: close"))
        #expect(server.requests.count == 1 && server.connection.isFinished && server.connection.hasUnreadBody)
    }

    @Test(arguments: [400, 408]) func aBodyThatIsCutOffNeverLooksWhole(status: Int) {
        var server = Server("Content-Length: 9\r\n\r\nabc")
        server.read(9)
        if status == 400 { server.connection.receiveEnd() } else { #expect(server.connection.expire(now: .max) != nil) }
        #expect(server.output().hasPrefix("HTTP/1.1 \(status)"))
        #expect(server.parts.isEmpty && server.connection.isFinished)
    }

    @Test func ranges() {
        let cases: [(String, ByteRange)] = [
            ("bytes=0-3", .part(0..<4)), ("Bytes=7-", .part(7..<10)), ("bytes=-3", .part(7..<10)),
            ("bytes=-30", .part(0..<10)),
            ("bytes=9-99999999999999999999", .part(9..<10)), ("bytes=10-", .unsatisfiable),
            ("bytes=-0", .unsatisfiable),
            ("bytes=3-2", .whole), ("bytes=0-1,4-5", .whole), ("lines=1-2", .whole), ("bytes=-", .whole),
        ]
        for (header, range) in cases { #expect(ByteRange(header, of: 10) == range, "\(header)") }
        #expect(ByteRange("bytes=0-", of: 0) == .unsatisfiable)
    }
}

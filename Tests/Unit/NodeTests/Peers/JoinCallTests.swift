import HTTP
import Members
import Testing

@testable import Node

/// What a node that wants to join makes of an answer.
@Suite struct JoinCallTests {
    private func answer(_ status: String, _ body: String) throws -> JoinAnswer {
        let text = "HTTP/1.1 \(status)\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)"
        var (parser, offset) = (ResponseParser(), 0)
        let response = try parser.next(Array(text.utf8).span, from: &offset, isHead: false)
        return JoinCall.answer(from: .success(try #require(response)))
    }

    @Test func aPortForClientsIsToldFromOneForNodes() throws {
        let client = try answer("404 Not Found", #"{"error":"there is nothing here","code":"not_found"}"#)
        guard case .refused(let message, isFinal: true) = client else {
            Issue.record("\(client)")
            return
        }
        #expect(message.contains("--cluster-port"))
        let proxy = try answer("404 Not Found", "<html>")
        #expect(proxy == .refused(message: "it responded with status 404", isFinal: false))
        let busy = try answer("503 Service Unavailable", #"{"error":"no leader","code":"unavailable"}"#)
        #expect(busy == .refused(message: "no leader", isFinal: false))
    }
}

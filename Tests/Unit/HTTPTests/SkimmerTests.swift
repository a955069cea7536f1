import HTTP
import Testing

@Suite("A body that is too large to be kept")
struct SkimmerTests {
    private static let fixed = "POST /skim HTTP/1.1\r\nHost: a\r\nContent-Length: 20\r\n\r\n"
    private static let chunked = "POST /skim HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n"

    /// What the answer to a request was made of: the status, and the body as the refusal sees it.
    private func refusal(_ pieces: [[UInt8]], skimmedBytes: Int = 1000) -> String? {
        var limits = HTTPLimits()
        limits.bodyBytes = 8
        limits.skimmedBytes = skimmedBytes
        var refusal: String?
        var connection = ServerConnection(
            limits: limits,
            policy: { request in
                var policy = RequestPolicy(bodyBytes: limits.bodyBytes)
                guard request.pathIs("/skim") else { return policy }
                policy.skimmer = { $0.contains(UInt8(ascii: "!")) ? Array("found".utf8) : nil }
                return policy
            },
            refusal: { error, request in
                refusal = "\(error.status.code) \(text(request?.body[...] ?? []))"
                return error.response
            }, now: 0)
        for piece in pieces {
            for event in connection.receive(piece.span, now: 0) {
                if case .request(_, let request) = event { return "taken \(text(request.body[...]))" }
            }
        }
        return refusal
    }

    static let cases: [(message: String, outcome: String?)] = [
        (fixed + "1234567890123456789!", "413 found"), (fixed + "12345678901234567890", "413 "),
        (fixed + "123456789012345!", "413 found"), (fixed + "1234567890", nil),
        (chunked + "5\r\n12345\r\n6\r\n12345!\r\n0\r\n\r\n", "413 found"),
        (chunked + "5\r\n12345\r\n6\r\n123456\r\n0\r\n\r\n", "413 "),
        (chunked + "4\r\n123!\r\n4\r\n1234\r\n0\r\n\r\n", "taken 123!1234"),
        ("POST /skim HTTP/1.1\r\nHost: a\r\nContent-Length: 8\r\n\r\n1234567!", "taken 1234567!"),
        ("POST /other HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n", "413 "),
    ]

    @Test("is read on until its refusal can be written, however it is cut", arguments: cases)
    func readsOn(message: String, outcome: String?) {
        for pieces in cuts(of: Array(message.utf8)) { #expect(refusal(pieces) == outcome, "\(pieces.map(\.count))") }
    }

    @Test("is read so far and no further")
    func givesUp() {
        for pieces in cuts(of: Array((Self.fixed + "123456789012345").utf8)) {
            #expect(refusal(pieces, skimmedBytes: 15) == "413 ")
        }
    }

    @Test("is asked for when the client waits")
    func continues() throws {
        var parser = RequestParser { _ in
            var policy = RequestPolicy(bodyBytes: 1 << 20)
            policy.skimmer = { _ in nil }
            return policy
        }
        var offset = 0
        let head = Array("PUT / HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 9999999\r\n\r\n".utf8)
        let event = try parser.next(head.span, from: &offset)
        guard case .needContinue? = event else {
            Issue.record("the client waits for ever")
            return
        }
    }
}

import HTTP
import Testing
import Tiers
import Transport

/// Each client sends fixed frames and never opens a window. The exchange returns when the server closes.
@Suite struct HTTP2ServerTests {
    private static func frame(_ type: UInt8, flags: UInt8, stream: UInt8, _ payload: [UInt8]) -> [UInt8] {
        [0, 0, UInt8(payload.count), type, flags, 0, 0, 0, stream] + payload
    }

    /// `POST http://a/`.
    private static func head(_ stream: UInt8, flags: UInt8) -> [UInt8] {
        frame(1, flags: flags, stream: stream, [0x83, 0x86, 0x84, 0x01, 1, 0x61])
    }

    private func exchange(_ frames: [UInt8], _ handler: @escaping HTTPServer.Handler) throws -> String {
        let bench = try TestBench()
        var options = HTTPServerOptions()
        options.servesHTTP2 = true
        options.sweepMilliseconds = 5
        options.timeouts.headMilliseconds = 20
        options.timeouts.bodyMilliseconds = 20
        // It also runs before the first byte is read, so it must outlast a stall.
        options.timeouts.idleMilliseconds = 3_500
        options.writeStallMilliseconds = 20
        options.lingerMilliseconds = 20
        let server = try bench.server(options: options, handler)
        var received = ""
        let opening = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8) + Self.frame(4, flags: 0, stream: 0, [])
        bench.exchange(opening + frames, with: server) {
            received = $0
            bench.finish(closing: server)
        }
        try bench.run()
        return received
    }

    @Test(.slow) func aBodyThatStallsGets408AndOtherStreamsAreServed() throws {
        let received = try exchange(Self.head(1, flags: 4) + Self.head(3, flags: 5)) { _, handle in
            handle.respond(HTTPResponse(.ok, body: Array("served".utf8)))
        }
        #expect(received.contains("request_timeout") && received.contains("served"))
    }

    @Test(.slow) func aWriterWaitsForTheWindowAndIsToldOfAStall() throws {
        var written = 0
        var events: [ResponseStream.Event] = []
        _ = try exchange(Self.head(1, flags: 5)) { _, handle in
            let stream = handle.stream(HTTPResponse(.ok)) { events.append($0) }
            while stream.isWritable, written < 1 << 20 {
                stream.write(Array(repeating: 0x61, count: 1024))
                written += 1024
            }
        }
        #expect(written == HTTPServerOptions().streamBytes && events == [.stalled, .closed])
    }
}

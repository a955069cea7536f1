import HTTP
import Reactor
import Testing
import Transport

@Suite struct LargeBodyTests {
    /// The first request is answered only once a small one has passed all large ones that wait.
    @Test func largeBodiesTakeTurnsAndSmallOnesPass() throws {
        let bench = try TestBench()
        var options = HTTPServerOptions()
        options.maxLargeBodies = 1
        options.policy = { _, _ in RequestPolicy(bodyBytes: 8 << 20) }
        func request(_ size: Int) -> [UInt8] {
            Array("PUT / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: \(size)\r\n\r\n".utf8)
                + [UInt8](repeating: 0x61, count: size)
        }
        var (held, sizes, ended): (ResponseHandle?, [Int], Int) = (nil, [], 0)
        var send: (Int) -> Void = { _ in }
        let server = try bench.server(options: options) { request, handle in
            sizes.append(request.body.count)
            if sizes.count == 1 {
                held = handle
                for _ in 0..<2 { send(4 << 20) }
                return send(3 << 20)
            }
            // Without the limit, the large bodies would be complete long before the last of these.
            if sizes.count < 6 { send(3 << 20) } else { held.take()?.respond(HTTPResponse(.ok)) }
            handle.respond(HTTPResponse(.ok))
        }
        send = { size in
            bench.exchange(request(size), with: server) { output in
                #expect(output.hasPrefix("HTTP/1.1 200"))
                ended += 1
                guard ended == 8 else { return }
                bench.finish(closing: server)
            }
        }
        send(4 << 20)
        try bench.run()
        send = { _ in }
        #expect(sizes.map { $0 >> 20 } == [4, 3, 3, 3, 3, 3, 4, 4])
    }
}

import HTTP
import Reactor
import Testing
import Tiers
import Transport

/// A client cannot know what became of a request on a connection that is closed just then.
@Suite("Idle connections of a server that stops, or is taken over", .serialized)
struct IdleConnectionTests {
    private static let idleMilliseconds: UInt64 = 1_000

    @Test("they stay open while others end, since a proxy uses up its pool one by one", .slow)
    func pool() throws {
        let bench = try TestBench()
        var events: [String] = []
        var held: ResponseHandle?
        let server = try bench.server { request, handle in
            if request.pathIs("/held") { held = handle } else { handle.respond(echo(request)) }
        }
        let clients = (0..<3).map { _ in bench.client(server.address.port) }
        let (busy, late, unused) = (clients[0], clients[1], clients[2])
        let afterIdleTime = Timer(on: bench.loop) { ask(late, "/late") { events.append($0) } }
        ask(late, "/") { _ in ask(unused, "/") { _ in ask(busy, "/held") { events.append($0) } } }
        Waiter(bench.loop) { held != nil }.then {
            server.drain(withinMilliseconds: 60_000, idleMilliseconds: Self.idleMilliseconds) {
                events.append("drained")
                for client in clients { client.close() }
                afterIdleTime.close()
                bench.finish()
            }
            held?.respond(HTTPResponse(.ok, body: Array("/held".utf8)))
            afterIdleTime.start(afterMilliseconds: Self.idleMilliseconds + 20)
        }
        try bench.run()
        #expect(events == ["200 /held, close", "200 /late, close", "drained"])
    }

    @Test("their next request is answered as before, and the one after it in the new way")
    func takeOver() throws {
        let bench = try TestBench()
        var events: [String] = []
        let server = try bench.server { request, handle in handle.respond(echo(request)) }
        let client = bench.client(server.address.port)
        ask(client, "/") { _ in
            server.replace(options: HTTPServerOptions(), idleMilliseconds: 60_000) { _, handle in
                handle.respond(HTTPResponse(.ok, body: Array("new".utf8)))
            }
            ask(client, "/old") { answer in
                events.append(answer)
                client.close()
                let next = bench.client(server.address.port)
                ask(next, "/") { answer in
                    events.append(answer)
                    next.close()
                    bench.finish(closing: server)
                }
            }
        }
        try bench.run()
        #expect(events == ["200 /old, close", "200 new, goes on"])
    }
}

/// Tells the answer, and what it says of its connection.
private func ask(_ client: HTTPClient, _ path: String, then step: @escaping (String) -> Void) {
    client.send(HTTPClientRequest(.get, path), timeoutMilliseconds: 60_000) { result in
        guard case .success(let response) = result else { return step(summary(result)) }
        step("\(summary(result)), \(response.headers.first("connection") ?? "goes on")")
    }
}

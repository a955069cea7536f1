import HTTP
import Reactor
import TLS
import Testing
import Tiers
import Transport

/// HTTP over TLS on real sockets.
@Suite struct TLSTransportTests {
    private static let now: Int64 = 1_800_000_000

    /// An authority, and the two sides of connections that it vouches for. Its clock stands still, so time is not checked.
    private struct Authority {
        let authority: CertificateAuthority

        init() throws {
            authority = try CertificateAuthority(pem: CertificateAuthority.makePEM(name: "test", now: now))
        }

        func server(_ name: String = "node1") throws -> TLSContext {
            let key = try authority.issue(names: [name, "127.0.0.1"], days: 1, now: now)
            return try .server(key, clientAuthority: authority, checksTime: false)
        }

        func client(_ name: String? = "node2", serverName: String? = nil, mayFallBack: Bool = false) throws -> ClientTLS
        {
            let key = try name.map { try authority.issue(names: [$0], days: 1, now: now) }
            let context = try TLSContext.client(trusting: authority, key: key, checksTime: false)
            return ClientTLS(context, serverName: serverName, mayFallBack: mayFallBack)
        }
    }

    private func options(_ tls: ClientTLS?) -> HTTPClientOptions {
        var options = HTTPClientOptions()
        options.tls = tls
        options.limits.bodyBytes = 4 << 20
        return options
    }

    private static func server(_ configure: (inout HTTPServerOptions) -> Void) -> HTTPServerOptions {
        var options = HTTPServerOptions()
        configure(&options)
        return options
    }

    /// Sends one request, and tells its result in a word.
    private func exchange(
        _ tls: ClientTLS?, with context: TLSContext?,
        serverOptions: HTTPServerOptions = HTTPServerOptions(),
        body: [UInt8] = [], handler: @escaping HTTPServer.Handler = { $1.respond(echo($0)) }
    ) throws -> Result<HTTPClientResponse, HTTPClientError> {
        let bench = try TestBench()
        let server = try bench.server(options: serverOptions, handler)
        server.tls = context
        let client = bench.client(server.address.port, options: options(tls))
        var answer: Result<HTTPClientResponse, HTTPClientError>?
        client.send(HTTPClientRequest(.put, "/", body: body), timeoutMilliseconds: 60_000) { result in
            answer = result
            bench.finish(closing: client, server)
        }
        try bench.run()
        return try #require(answer)
    }

    @Test func bothSidesLearnWhoTheOtherIs() throws {
        let authority = try Authority()
        let result = try exchange(try authority.client(), with: try authority.server()) { request, handle in
            let names = handle.client.certificateNames.joined(separator: ",")
            handle.respond(HTTPResponse(.ok, body: Array(names.utf8)))
        }
        #expect(summary(result) == "200 node2")
        let withoutCertificate = try exchange(try authority.client(nil), with: try authority.server()) {
            request, handle in
            handle.respond(HTTPResponse(handle.client.certificateNames.isEmpty ? .ok : .forbidden))
        }
        #expect(summary(withoutCertificate) == "200 ")
    }

    @Test(.slow) func largeBodiesArriveWhole() throws {
        let authority = try Authority()
        let body = (0..<3_000_000).map { UInt8(truncatingIfNeeded: $0 &* 7 ^ $0 >> 8) }
        let result = try exchange(
            try authority.client(), with: try authority.server(),
            serverOptions: Self.server { $0.limits.bodyBytes = 4 << 20 },
            body: body)
        guard case .success(let response) = result else {
            Issue.record("\(result)")
            return
        }
        #expect(response.body == [UInt8(ascii: "/")] + body)
    }

    /// In TLS 1.3 the client has sent its request by then. It was not processed, so it may be sent again.
    @Test func aRefusedCertificateMeansThatNothingWasSent() throws {
        let (ours, others) = (try Authority(), try Authority())
        let key = try others.authority.issue(names: ["node2"], days: 1, now: Self.now)
        let stranger = ClientTLS(
            try .client(trusting: ours.authority, key: key, checksTime: false), serverName: nil)
        #expect(summary(try exchange(stranger, with: try ours.server())) == "not sent")
        #expect(summary(try exchange(try others.client(), with: try ours.server())) == "not sent")
        #expect(summary(try exchange(try ours.client(serverName: "127.0.0.1"), with: try ours.server())) == "200 /")
        #expect(summary(try exchange(try ours.client(serverName: "other"), with: try ours.server())) == "not sent")
    }

    @Test func whoeverSpeaksWithoutTLSIsToldSo() throws {
        let answer = "HTTP/1.1 400 Bad Request\r\nContent-Length: 3\r\n\r\nTLS"
        let result = try exchange(
            nil, with: try Authority().server(),
            serverOptions: Self.server { $0.plainText = .refuse(answer: Array(answer.utf8)) })
        #expect(summary(result) == "400 TLS")
        #expect(
            summary(
                try exchange(nil, with: try Authority().server(), serverOptions: Self.server { $0.plainText = .accept })
            )
                == "200 /")
    }

    @Test func aServerWithoutTLSIsServedOnlyWhoMayFallBack() throws {
        let authority = try Authority()
        #expect(summary(try exchange(try authority.client(), with: nil)) == "not sent")

        let bench = try TestBench()
        let server = try bench.server { request, handle in handle.respond(echo(request)) }
        let client = bench.client(server.address.port, options: options(try authority.client(mayFallBack: true)))
        var results: [String] = []
        func ask() {
            client.send(HTTPClientRequest(.get, "/"), timeoutMilliseconds: 60_000) { result in
                results.append(summary(result))
                if results.count < 3 { return ask() }
                bench.finish(closing: client, server)
            }
        }
        ask()
        try bench.run()
        #expect(results == ["not sent", "200 /", "200 /"])
    }

    @Test func newCertificatesCostNoRequest() throws {
        let bench = try TestBench()
        let (old, new) = (try Authority(), try Authority())
        let server = try bench.server { request, handle in
            handle.respond(HTTPResponse(.ok, body: Array(handle.client.certificateNames.joined().utf8)))
        }
        server.tls = try old.server()
        let client = bench.client(server.address.port, options: options(try old.client("old")))
        let renewed = try new.client("new")
        let newServer = try new.server()
        var results: [String] = []
        for number in 0..<40 {
            client.send(HTTPClientRequest(.get, "/"), timeoutMilliseconds: 60_000) { result in
                results.append(summary(result))
                if number == 0 {
                    server.tls = newServer
                    client.tls = renewed
                    client.send(HTTPClientRequest(.get, "/"), timeoutMilliseconds: 60_000) { result in
                        results.append(summary(result))
                        bench.finish(closing: client, server)
                    }
                }
            }
        }
        try bench.run()
        #expect(results == [String](repeating: "200 old", count: 40) + ["200 new"])
        #expect(server.counters.connectionsAccepted == 2)
    }

    @Test func whoSaysNothingIsClosed() throws {
        let bench = try TestBench()
        var serverOptions = HTTPServerOptions()
        serverOptions.handshakeMilliseconds = 20
        serverOptions.sweepMilliseconds = 10
        let server = try bench.server(options: serverOptions) { _, _ in }
        server.tls = try Authority().server()
        let received = try bench.run(exchanging: [], with: server)
        #expect(received == "")
    }

    /// The write waits for the read before it, and the end of TLS is there already.
    @Test func whatCameBeforeTheEndIsAnswered() throws {
        let bench = try TestBench()
        let authority = try Authority()
        let server = try bench.server { [loop = bench.loop] request, handle in
            loop.defer { handle.respond(echo(request)) }
        }
        server.tls = try authority.server()
        let requests = "GET /a HTTP/1.1\r\nHost: a\r\n\r\nPUT /b HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nc"
        let received = try bench.run(
            exchanging: Array(requests.utf8), with: server, tls: try authority.client().context)
        #expect(received.contains("\r\n\r\n/a") && received.hasSuffix("\r\n\r\n/bc"))
    }

    /// Somebody on the way could cut a connection: only close_notify tells that all was sent (RFC 8446, section 6.1).
    @Test func anAnswerThatEndsWithTheConnectionNeedsTheEndOfTLS() throws {
        for isWhole in [true, false] {
            let authority = try Authority()
            let bench = try TestBench()
            let context = try authority.server()
            let server = CuttingServer(context, isWhole: isWhole)
            let address = try #require(SocketAddress(ip: "127.0.0.1", port: 0))
            let listener = try TCPListener(on: bench.loop, address: address) { server.accept($0) }
            let client = bench.client(listener.address.port, options: options(try authority.client()))
            var result = ""
            client.send(HTTPClientRequest(.get, "/"), timeoutMilliseconds: 60_000) { answer in
                result = summary(answer)
                client.close()
                listener.close()
                server.connection?.close()
                bench.finish()
            }
            try bench.run()
            #expect(result == (isWhole ? "200 whole?" : "lost"))
        }
    }
}

/// Answers without a length, then ends the connection with or without telling TLS.
private final class CuttingServer: TCPConnectionDelegate {
    private let context: TLSContext
    private let isWhole: Bool
    private(set) var connection: TCPConnection?

    init(_ context: TLSContext, isWhole: Bool) {
        self.context = context
        self.isWhole = isWhole
    }

    func accept(_ tcp: TCPConnection) {
        connection = tcp
        do {
            try tcp.beginTLS(server: context, plainText: .accept)
        } catch {
            Issue.record("\(error)")
        }
        tcp.delegate = self
        tcp.startReading()
    }

    func received(_: UnsafeRawBufferPointer, on connection: TCPConnection) {
        // So that `drained` comes when all was sent.
        connection.highWaterMark = 8
        connection.write(Array("HTTP/1.1 200 OK\r\nConnection: close\r\n\r\nwhole?".utf8))
        if isWhole { connection.closeAfterWrites() }
    }

    func receivedEnd(on connection: TCPConnection) { connection.close() }
    func drained(_ connection: TCPConnection) { if !isWhole { connection.close() } }
    func closed(_: TCPConnection, error _: ReactorError?) {}
}

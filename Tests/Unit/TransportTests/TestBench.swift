import Bytes
import HTTP
import Reactor
import TLS
import Testing
import Transport

/// A client or a server that keeps the loop running until it is closed.
protocol Closable { func close() }

extension HTTPClient: Closable {}
extension HTTPServer: Closable {}

/// A loop with what a test needs around it; `run()` fails the test when it takes implausibly long or leaks a handle.
final class TestBench {
    let loop: EventLoop
    let resolver: NameResolver
    private var watchdog: Timer?

    init() throws {
        SignalWatcher.ignorePipe()
        loop = try EventLoop()
        resolver = NameResolver(on: loop)
    }

    /// Runs until every handle is closed: each test closes what it opened, so a leak shows as a loop that goes on.
    func run(sourceLocation: SourceLocation = #_sourceLocation) throws {
        var isStuck = false
        let watchdog = Timer(on: loop) { [loop] in
            isStuck = true
            loop.stop()
        }
        watchdog.start(afterMilliseconds: 150_000)
        self.watchdog = watchdog
        loop.run()
        watchdog.close()
        #expect(!isStuck, "the loop did not come to its end", sourceLocation: sourceLocation)
        guard !isStuck else { return }
        try loop.close()
        #expect(loop.openHandles == 0, sourceLocation: sourceLocation)
    }

    /// To be called when the test has seen everything: nothing but leaks keeps the loop going now.
    func finish(closing ends: any Closable...) {
        for end in ends { end.close() }
        watchdog?.close()
    }

    /// Runs one `exchange`, closes the server, and returns what it sent.
    func run(
        exchanging bytes: [UInt8], with server: HTTPServer, tls: TLSContext? = nil,
        sourceLocation: SourceLocation = #_sourceLocation
    ) throws -> String {
        var output: String?
        exchange(bytes, with: server, tls: tls) {
            output = $0
            self.finish(closing: server)
        }
        try run(sourceLocation: sourceLocation)
        return try #require(output, sourceLocation: sourceLocation)
    }

    func server(
        port: UInt16 = 0, options: HTTPServerOptions = HTTPServerOptions(), _ handler: @escaping HTTPServer.Handler
    ) throws -> HTTPServer {
        let address = try #require(SocketAddress(ip: "127.0.0.1", port: port))
        return try HTTPServer(on: loop, address: address, options: options, handler: handler)
    }

    func client(_ port: UInt16, options: HTTPClientOptions = HTTPClientOptions()) -> HTTPClient {
        var options = options
        options.connectTimeoutMilliseconds = 60_000
        return HTTPClient(
            on: loop, resolver: resolver, host: "127.0.0.1", port: port, options: options, random: SeededRandom(seed: 1)
        )
    }

    /// Writes `bytes` on a raw connection and hands over all that came back until the server closed it.
    /// - Parameter tls: for a connection that ends its sending side with the bytes.
    func exchange(
        _ bytes: [UInt8], with server: HTTPServer, tls: TLSContext? = nil, completion: @escaping (String) -> Void
    ) {
        TCPConnection.connect(on: loop, to: server.address, timeoutMilliseconds: 60_000) { result in
            guard case .success(let tcp) = result else { return completion("no connection: \(result)") }
            tcp.delegate = RawClient(completion)
            do { if let tls { try tcp.beginTLS(client: tls, serverName: nil) } } catch { Issue.record("\(error)") }
            tcp.write(bytes)
            if tls != nil { tcp.shutdownAfterWrites() }
            tcp.startReading()
        }
    }
}

/// Collects what a server sends.
private final class RawClient: TCPConnectionDelegate {
    private let completion: (String) -> Void
    private var bytes: [UInt8] = []

    init(_ completion: @escaping (String) -> Void) { self.completion = completion }

    func received(_ bytes: UnsafeRawBufferPointer, on _: TCPConnection) { self.bytes.append(contentsOf: bytes) }

    func receivedEnd(on connection: TCPConnection) { connection.close() }

    func drained(_: TCPConnection) {}

    func closed(_: TCPConnection, error: ReactorError?) {
        completion(String(decoding: bytes, as: UTF8.self) + (error.map { " \($0.name)" } ?? ""))
    }
}

/// A server that accepts and does with each connection what the test says.
final class RawServer: TCPConnectionDelegate, Closable {
    private(set) var listener: TCPListener?
    private var connections: [TCPConnection] = []
    private let onBytes: (TCPConnection) -> Void

    init(on loop: EventLoop, onBytes: @escaping (TCPConnection) -> Void) throws {
        self.onBytes = onBytes
        let address = try #require(SocketAddress(ip: "127.0.0.1", port: 0))
        listener = try TCPListener(on: loop, address: address) { [unowned self] tcp in
            tcp.delegate = self
            connections.append(tcp)
            tcp.startReading()
        }
    }

    var port: UInt16 { listener?.address.port ?? 0 }

    func close() {
        listener?.close()
        for connection in connections { connection.close() }
    }

    func received(_: UnsafeRawBufferPointer, on connection: TCPConnection) { onBytes(connection) }
    func receivedEnd(on connection: TCPConnection) { connection.close() }
    func drained(_: TCPConnection) {}
    func closed(_: TCPConnection, error _: ReactorError?) {}
}

/// A result as a word, to compare.
func summary(_ result: Result<HTTPClientResponse, HTTPClientError>) -> String {
    switch result {
    case .success(let response): "\(response.status.code) \(String(decoding: response.body, as: UTF8.self))"
    case .failure(.overloaded): "overloaded"
    case .failure(.refused): "refused"
    case .failure(.notSent): "not sent"
    case .failure(.lost): "lost"
    case .failure(.timedOut(let wasSent)): wasSent ? "timed out, sent" : "timed out, not sent"
    case .failure(.malformed): "malformed"
    }
}

func echo(_ request: HTTPRequest) -> HTTPResponse {
    HTTPResponse(.ok, contentType: "text/plain", body: Array(request.path) + request.body)
}

import Bytes
import HTTP
import Reactor
import Transport

/// Blocking HTTP requests to several nodes. Each call runs the event loop until it has its answers.
final class NodeClients {
    let loop: EventLoop
    let resolver: NameResolver
    let access: Access
    /// True if the timeouts of further requests limit the time without progress, instead of the whole exchange.
    var allowsSlowTransfers: Bool = false
    private var clients: [Connection: HTTPClient] = [:]

    private struct Connection: Hashable {
        let endpoint: Endpoint
        /// Of the token that it sends.
        let tokenID: UInt64?
        let number: Int
        let allowsSlowTransfers: Bool
    }

    init(_ access: Access) throws(ReactorError) {
        self.access = access
        SignalWatcher.ignorePipe()
        loop = try EventLoop()
        resolver = NameResolver(on: loop)
    }

    /// A client of its own for one node; the caller closes it.
    func client(at endpoint: Endpoint, _ configure: (inout HTTPClientOptions) -> Void = { _ in }) -> HTTPClient {
        var options = HTTPClientOptions()
        // An entry of 32 MiB, with escapes.
        options.limits.bodyBytes = 256 << 20
        options.maxBytes = 256 << 20
        access.configure(&options, for: endpoint)
        configure(&options)
        let address = endpoint.address
        return HTTPClient(
            on: loop, resolver: resolver, host: address.host, port: address.port, options: options,
            random: SeededRandom(seed: UInt64(address.port)))
    }

    /// Sends one request to each address concurrently and waits for all responses, or until `isEnough`.
    ///
    /// - Parameters:
    ///   - graceMilliseconds: how long to wait for others once it `isEnough`.
    ///   - connections: to each node. A node executes the writes of one connection one at a time.
    ///   - isEnough: called after each response; true ends the wait, and the missing ones count as failures.
    func ask(
        _ requests: [(address: Endpoint, request: HTTPClientRequest)], timeoutMilliseconds: UInt64 = 3_000,
        graceMilliseconds: UInt64 = 0, sendsToken: Bool = true, connections: Int = 1,
        until isEnough: @escaping (Result<HTTPClientResponse, HTTPClientError>) -> Bool = { _ in false }
    ) -> [Result<HTTPClientResponse, HTTPClientError>] {
        let round = Round(count: requests.count)
        let grace = Timer(on: loop) { [loop] in
            round.isOver = true
            loop.stop()
        }
        defer { grace.close() }
        for (place, (address, request)) in requests.enumerated() {
            send(
                request, to: address, timeoutMilliseconds: timeoutMilliseconds, sendsToken: sendsToken,
                connection: place % connections
            ) {
                [loop] result in
                // Ignore responses that come after the end of their round.
                guard !round.isOver else { return }
                let isEnough = isEnough(result)
                round.take(result, at: place, isEnough: isEnough && graceMilliseconds == 0)
                if round.isOver { loop.stop() } else if isEnough { grace.start(afterMilliseconds: graceMilliseconds) }
            }
        }
        // Responses to earlier requests stop the loop, too.
        while !round.isOver { loop.run() }
        return round.results.map { $0 ?? .failure(.notSent("another node responded first")) }
    }

    /// Sends one request; the loop must run for `completion` to be called.
    func send(
        _ request: HTTPClientRequest, to address: Endpoint, timeoutMilliseconds: UInt64, sendsToken: Bool = true,
        connection number: Int = 0, completion: @escaping HTTPClient.Completion
    ) {
        let connection = Connection(
            endpoint: address, tokenID: sendsToken ? access.token?.id : nil, number: number,
            allowsSlowTransfers: allowsSlowTransfers)
        let client = clients[connection] ?? client(at: address) { if !sendsToken { $0.headers = [] } }
        if allowsSlowTransfers, client.progress == nil { client.progress = ProgressTimeouts(roundTrips: 0) }
        clients[connection] = client
        client.send(request, timeoutMilliseconds: timeoutMilliseconds, completion: completion)
    }

    /// Requests that were sent together.
    private final class Round {
        var results: [Result<HTTPClientResponse, HTTPClientError>?]
        var isOver: Bool
        private var missing: Int

        init(count: Int) {
            results = Array(repeating: nil, count: count)
            missing = count
            isOver = count == 0
        }

        func take(_ result: Result<HTTPClientResponse, HTTPClientError>, at place: Int, isEnough: Bool) {
            results[place] = result
            missing -= 1
            isOver = missing == 0 || isEnough
        }
    }

    func pause(milliseconds: UInt64) {
        let timer = Timer(on: loop) { [loop] in loop.stop() }
        timer.start(afterMilliseconds: milliseconds)
        loop.run()
        timer.close()
    }

    func close() {
        for client in clients.values { client.close() }
        clients = [:]
    }
}

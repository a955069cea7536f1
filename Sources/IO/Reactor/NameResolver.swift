/// Resolves host names.
///
/// At most two look-ups run at once. Requests for the same host share a
/// look-up, and results are cached. A host that was found once is found for good: when a later
/// look-up fails or takes long, its last addresses are given.
public final class NameResolver {
    public typealias Completion = (Result<[SocketAddress], ReactorError>) -> Void

    /// The number of look-ups that run at once.
    static let maximumLookups = 2
    /// The size limit of the cache, which is cleared when full.
    private static let maximumCached = 1024
    /// The time for which a host with known addresses is looked up before these are given.
    private static let patienceMilliseconds: UInt64 = 100

    private struct Answer {
        /// The addresses, with port 0.
        let result: Result<[SocketAddress], ReactorError>
        let expiryNanoseconds: UInt64
    }

    private struct Request {
        let port: UInt16
        /// True if the last known addresses are no answer.
        let needsLookup: Bool
        let completion: Completion

        func finish(_ result: Result<[SocketAddress], ReactorError>) {
            completion(result.map { $0.map { $0.with(port: port) } })
        }
    }

    /// The number of look-ups made, without requests that shared one or used the cache.
    public private(set) var lookupCount = 0

    private let loop: EventLoop
    private let goodForMilliseconds: UInt64
    private let badForMilliseconds: UInt64
    private var cache: [String: Answer] = [:]
    /// The last addresses of each host, with port 0.
    private var lastKnown: [String: [SocketAddress]] = [:]
    private var waiting: [String] = []
    private var running: [NameLookup] = []
    private var isClosed = false
    /// The requests of each host whose look-up waits or runs; none once they got the last known addresses.
    private var requests: [String: [Request]] = [:]
    /// Ends the wait for look-ups of hosts with known addresses.
    private var patience: [String: Timer] = [:]

    /// - Parameters:
    ///   - goodForMilliseconds: how long addresses are cached.
    ///   - badForMilliseconds: how long failures are cached.
    public init(on loop: EventLoop, goodForMilliseconds: UInt64 = 10_000, badForMilliseconds: UInt64 = 1_000) {
        self.loop = loop
        self.goodForMilliseconds = goodForMilliseconds
        self.badForMilliseconds = badForMilliseconds
    }

    /// Resolves `host`, a name or an IP address, to addresses in the system's order of preference.
    /// - Parameters:
    ///   - port: the port of the resulting addresses.
    ///   - needsLookup: true to get the result of a look-up, even if that is slow or fails, and never older addresses.
    ///   - completion: called once from the loop, never within this call. A success has at least one address.
    public func resolve(host: String, port: UInt16, needsLookup: Bool = false, completion: @escaping Completion) {
        if let numeric = SocketAddress(ip: host, port: port) {
            return loop.defer { completion(.success([numeric])) }
        }
        if needsLookup { cache[host] = nil }
        if let answer = cache[host], loop.nowNanoseconds < answer.expiryNanoseconds {
            return loop.defer { completion(answer.result.map { $0.map { $0.with(port: port) } }) }
        }
        if requests[host] == nil {
            waiting.append(host)
            if lastKnown[host] != nil { beginWait(for: host) }
        }
        requests[host, default: []].append(Request(port: port, needsLookup: needsLookup, completion: completion))
        startLookups()
        // The look-up that runs has taken too long already.
        if lastKnown[host] != nil, patience[host] == nil { loop.defer { self.losePatience(with: host) } }
    }

    private func beginWait(for host: String) {
        let timer = Timer(on: loop) { [weak self] in self?.losePatience(with: host) }
        timer.start(afterMilliseconds: Self.patienceMilliseconds)
        patience[host] = timer
    }

    /// Passes the last known addresses of a host to the requests that accept them. Its look-up continues.
    private func losePatience(with host: String) {
        patience.removeValue(forKey: host)?.close()
        guard let addresses = lastKnown[host], let asked = requests[host] else { return }
        requests[host] = asked.filter(\.needsLookup)
        for request in asked where !request.needsLookup { request.finish(.success(addresses)) }
    }

    private func startLookups() {
        while !isClosed, running.count < Self.maximumLookups, !waiting.isEmpty {
            let host = waiting.removeFirst()
            lookupCount += 1
            running.append(NameLookup(of: host, on: loop) { self.ended(host, $0) })
        }
    }

    /// Abandons all look-ups, so that the loop can end. Their requests, and later ones that need one, never complete.
    public func close() {
        isClosed = true
        for lookup in running { lookup.abandon(on: loop) }
        for timer in patience.values { timer.close() }
        patience = [:]
        requests = [:]
    }

    /// Caches the result and passes it to all requests of the host.
    private func ended(_ host: String, _ result: Result<[SocketAddress], ReactorError>) {
        running.removeAll { $0.host == host }
        patience.removeValue(forKey: host)?.close()
        let known = remember(host, result)
        let asked = requests.removeValue(forKey: host) ?? []
        startLookups()
        for request in asked { request.finish(request.needsLookup ? result : known) }
    }

    /// Caches a result like that of a look-up.
    /// - Returns: the last known addresses in place of a failure, if there are any.
    @discardableResult
    public func remember(
        _ host: String, _ result: Result<[SocketAddress], ReactorError>
    ) -> Result<[SocketAddress], ReactorError> {
        if cache.count >= Self.maximumCached { (cache, lastKnown) = ([:], [:]) }
        var (found, milliseconds) = (result, badForMilliseconds)
        switch result {
        case .success(let addresses): (lastKnown[host], milliseconds) = (addresses, goodForMilliseconds)
        case .failure: found = lastKnown[host].map { .success($0) } ?? result
        }
        cache[host] = Answer(result: found, expiryNanoseconds: loop.nowNanoseconds + milliseconds * 1_000_000)
        return found
    }
}

import CLibUV

/// Resolves host names, on libuv's thread pool, which nothing else uses.
///
/// At most two look-ups run at once, half of the pool. Requests for the same host share a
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
    private var running = 0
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
        while running < Self.maximumLookups, !waiting.isEmpty {
            let host = waiting.removeFirst()
            running += 1
            lookupCount += 1
            start(Lookup(of: host, for: self))
        }
    }

    private func start(_ lookup: Lookup) {
        if let error = lookup.start(on: loop) {
            loop.defer { self.ended(lookup.host, .failure(error)) }
        }
    }

    /// Caches the result and passes it to all requests of the host.
    fileprivate func ended(_ host: String, _ result: Result<[SocketAddress], ReactorError>) {
        running -= 1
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

/// One call of `getaddrinfo`.
private final class Lookup {
    let host: String
    private let resolver: NameResolver

    init(of host: String, for resolver: NameResolver) {
        self.host = host
        self.resolver = resolver
    }

    /// Starts the look-up; the resolver is told the result.
    /// - Returns: an error if it did not start.
    func start(on loop: EventLoop) -> ReactorError? {
        // `getaddrinfo` would ignore everything after a zero byte.
        guard !host.isEmpty, !host.utf8.contains(0) else { return error(UV_EAI_NONAME.rawValue) }
        let request = UnsafeMutablePointer<uv_getaddrinfo_t>.allocate(capacity: 1)
        request.pointee.data = Unmanaged.passRetained(self).toOpaque()
        var hints = addrinfo()
        hints.ai_family = AF_UNSPEC
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        let status = uv_getaddrinfo(
            loop.pointer,
            request,
            { request, status, found in
                guard let request else { preconditionFailure("libuv ended a look-up of nobody") }
                let lookup = Lookup.taken(from: request)
                lookup.ended(status, found)
                uv_freeaddrinfo(found)
            },
            host,
            nil,
            &hints
        )
        guard status != 0 else { return nil }
        return Lookup.taken(from: request).error(status)
    }

    /// Frees the request and returns its look-up, which it kept alive.
    private static func taken(from request: UnsafeMutablePointer<uv_getaddrinfo_t>) -> Lookup {
        guard let data = request.pointee.data else { preconditionFailure("a libuv request without its look-up") }
        request.deallocate()
        return Unmanaged<Lookup>.fromOpaque(data).takeRetainedValue()
    }

    private func ended(_ status: Int32, _ found: UnsafeMutablePointer<addrinfo>?) {
        guard status == 0 else { return resolver.ended(host, .failure(error(status))) }
        let addresses = sequence(first: found, next: { $0?.pointee.ai_next })
            .prefix { $0 != nil }
            .compactMap { $0?.pointee.ai_addr.flatMap { SocketAddress($0) } }
        resolver.ended(host, addresses.isEmpty ? .failure(error(UV_EAI_NONAME.rawValue)) : .success(addresses))
    }

    private func error(_ status: Int32) -> ReactorError {
        ReactorError(status: status, operation: "resolve \(host)")
    }
}

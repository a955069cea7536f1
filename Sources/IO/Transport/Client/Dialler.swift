import Reactor

/// Connects to one host: resolves its name, then tries its addresses in turn, first the one that worked last.
final class Dialler {
    typealias Completion = (Result<TCPConnection, HTTPClientError>) -> Void

    private enum State {
        case idle, resolving
        case connecting(PendingConnection)
    }

    private let loop: EventLoop
    private let resolver: NameResolver
    private let host: String
    private let port: UInt16
    private let timeoutMilliseconds: UInt64
    private var state = State.idle
    /// The address to try first.
    var preferredAddress: SocketAddress?
    /// The address of the last connection.
    private(set) var reached: SocketAddress?
    /// The result of the last look-up.
    private(set) var addresses: [SocketAddress] = []

    /// - Parameters:
    ///   - host: a name or an IP address, without brackets.
    ///   - timeoutMilliseconds: the time limit for each address.
    init(on loop: EventLoop, resolver: NameResolver, host: String, port: UInt16, timeoutMilliseconds: UInt64) {
        self.loop = loop
        self.resolver = resolver
        self.host = host
        self.port = port
        self.timeoutMilliseconds = timeoutMilliseconds
    }

    /// The reason why there is no connection yet, if that is the name server. `Enrollment` recognizes the wording.
    var pendingLookup: HTTPClientError? {
        if case .resolving = state { .notSent("the DNS look-up of \(host) has not finished") } else { nil }
    }

    /// Connects to the host. The completion is called once, from the loop, unless `cancel()` was called.
    func dial(completion: @escaping Completion) {
        state = .resolving
        resolver.resolve(host: host, port: port) { [weak self] result in
            guard let self, case .resolving = state else { return }
            switch result {
            case .failure(let error): finish(.failure(.notSent("\(error)")), completion)
            case .success(let found):
                addresses = found
                let first = preferredAddress.flatMap(found.firstIndex) ?? 0
                connect(to: Array(found[first...] + found[..<first]), completion: completion)
            }
        }
    }

    /// Calls `step` from the loop if the name no longer stands for the address of the last connection.
    func ifNameHasMoved(_ step: @escaping () -> Void) {
        resolver.resolve(host: host, port: port) { [weak self] result in
            if case .success(let addresses) = result, let reached = self?.reached, !addresses.contains(reached) {
                step()
            }
        }
    }

    func cancel() {
        if case .connecting(let pending) = state { pending.cancel() }
        state = .idle
    }

    /// Tries the next address. The result is `refused` only if all addresses refused.
    /// - Parameters:
    ///   - tried: the number of addresses that have failed.
    ///   - isRefused: true if all of them refused.
    private func connect(
        to addresses: [SocketAddress], tried: Int = 0, isRefused: Bool = true, completion: @escaping Completion
    ) {
        let pending = TCPConnection.connect(on: loop, to: addresses[tried], timeoutMilliseconds: timeoutMilliseconds) {
            [weak self] result in
            guard let self else { return discard(result) }
            switch result {
            case .success(let tcp):
                preferredAddress = addresses[tried]
                reached = preferredAddress
                finish(.success(tcp), completion)
            case .failure(let error):
                let isRefused = isRefused && error.isConnectionRefused
                guard tried + 1 == addresses.count else {
                    return connect(to: addresses, tried: tried + 1, isRefused: isRefused, completion: completion)
                }
                finish(.failure(isRefused ? .refused(error) : .notSent("\(error)")), completion)
            }
        }
        state = .connecting(pending)
    }

    private func finish(_ result: Result<TCPConnection, HTTPClientError>, _ completion: Completion) {
        state = .idle
        completion(result)
    }
}

/// Closes a connection that was made after the dialler had gone.
private func discard(_ result: Result<TCPConnection, ReactorError>) {
    if case .success(let tcp) = result { tcp.close() }
}

/// Exponential back-off with jitter: a random time between half and all of a limit that doubles.
struct Backoff {
    private let minimum: UInt64
    private let maximum: UInt64
    private var failures = 0
    private var random: any RandomNumberGenerator

    init(minMilliseconds: UInt64, maxMilliseconds: UInt64, random: any RandomNumberGenerator) {
        minimum = minMilliseconds
        maximum = maxMilliseconds
        self.random = random
    }

    mutating func succeeded() { failures = 0 }

    /// - Returns: the pause before the next attempt, in milliseconds.
    mutating func failed() -> UInt64 {
        let span = min(maximum, minimum << UInt64(min(failures, 16)))
        failures += 1
        return span / 2 + random.next() % (span - span / 2 + 1)
    }
}

import HTTP
import Reactor
import Replica

/// Checks whether a process listens at a node's address. It does not only if all addresses of the host refuse.
struct LeaderProbe {
    let loop: EventLoop
    let resolver: NameResolver
    /// The time limit for the look-up, and again for the connection.
    let timeoutMilliseconds: UInt64

    /// - Parameter completion: called once, from the loop.
    func dial(_ address: String, completion: @escaping (ProbeResult) -> Void) {
        guard let target = HostPort(address) else { return loop.defer { completion(.failed) } }
        var pending: ((ProbeResult) -> Void)? = completion
        let timeout = Timer(on: loop) { pending.take()?(.failed) }
        timeout.start(afterMilliseconds: timeoutMilliseconds)
        // The node may have moved, so a refusal at its last known IP address proves nothing.
        resolver.resolve(host: target.host, port: target.port, needsLookup: true) { result in
            timeout.close()
            guard let completion = pending.take() else { return }
            guard case .success(let addresses) = result else { return completion(.failed) }
            dial(addresses, completion: completion)
        }
    }

    func dial(_ addresses: [SocketAddress], completion: @escaping (ProbeResult) -> Void) {
        var results: [ProbeResult] = []
        for address in addresses {
            PortProbe.start(on: loop, to: address, timeoutMilliseconds: timeoutMilliseconds) { result in
                results.append(result)
                if results.count == addresses.count { completion(LeaderProbe.verdict(results)) }
            }
        }
    }

    private static func verdict(_ results: [ProbeResult]) -> ProbeResult {
        if results.contains(.connected) { return .connected }
        return results.contains(.failed) ? .failed : .refused
    }
}

import Glibc
import Reactor
import Replica
import Testing
import Tiers

@testable import Node

/// What dialling a leader's address tells of its process.
@Suite(.serialized, .timeLimit(.minutes(30)))
struct LeaderProbeTests {
    private let loop: EventLoop
    private let resolver: NameResolver

    init() throws {
        SignalWatcher.ignorePipe()
        loop = try EventLoop()
        resolver = NameResolver(on: loop, goodForMilliseconds: 3_600_000)
    }

    /// - Parameter completion: closes what the test has opened.
    private func dial(
        _ host: String, _ port: UInt16, timeoutMilliseconds: UInt64 = 60_000, completion: @escaping () -> Void
    ) throws -> [ProbeResult] {
        var results: [ProbeResult] = []
        let probe = LeaderProbe(loop: loop, resolver: resolver, timeoutMilliseconds: timeoutMilliseconds)
        probe.dial("\(host):\(port)") { result in
            results.append(result)
            completion()
        }
        loop.run()
        try loop.close()
        return results
    }

    /// The kernel may close the connections of a process that dies before its listener: what is dialled in between is made, and breaks.
    @Test(arguments: 1...3)
    func aProcessThatDiesRefuses(acceptsBefore: Int) throws {
        let process = try ListeningProcess(on: loop)
        process.onAccept = { connection in
            connection.abort()
            if process.accepted == acceptsBefore { process.close() }
        }
        #expect(try dial("127.0.0.1", process.port) {} == [.refused])
        #expect(process.accepted == acceptsBefore)
    }

    @Test(.slow) func aProcessThatLivesHoldsTheConnection() throws {
        let process = try ListeningProcess(on: loop)
        // The timeout ends the probe, but must outlast a stall while it connects.
        let results = try dial("127.0.0.1", process.port, timeoutMilliseconds: 3_500, completion: process.close)
        #expect(results == [.connected])
        #expect(process.accepted == 1)
    }

    /// One that has too many connections does so.
    @Test func aProcessThatBreaksEveryConnectionLives() throws {
        let process = try ListeningProcess(on: loop)
        process.onAccept = { $0.abort() }
        let results = try dial("127.0.0.1", process.port, completion: process.close)
        #expect(results == [.connected])
    }

    /// A node may listen at some addresses of its name only. An address without a way to it refuses nothing.
    @Test(
        arguments: [
            (["127.0.0.2", "127.0.0.1"], .connected),
            (["127.0.0.1", "127.0.0.2"], .connected),
            (["255.255.255.255", "127.0.0.1"], .connected),
            (["127.0.0.2", "127.0.0.3"], .refused),
            (["255.255.255.255", "127.0.0.2"], .failed),
            (["127.0.0.2", "255.255.255.255"], .failed),
        ] as [([String], ProbeResult)])
    func aPortRefusesWhenAllAddressesDo(addresses: [String], expected: ProbeResult) throws {
        let process = try ListeningProcess(on: loop)
        // A byte ends the probe before its timeout.
        process.onAccept = { $0.write([1]) }
        let found = addresses.compactMap { SocketAddress(ip: $0, port: process.port) }
        var results: [ProbeResult] = []
        LeaderProbe(loop: loop, resolver: resolver, timeoutMilliseconds: 60_000).dial(found) { result in
            results.append(result)
            process.close()
        }
        loop.run()
        try loop.close()
        #expect(results == [expected])
    }

    /// Nobody accepts, and the kernel drops what it has no room for.
    @Test func aFullBacklogIsSilence() throws {
        let hung = try EventLoop()
        let address = try #require(SocketAddress(ip: "127.0.0.1", port: 0))
        let listener = try TCPListener(on: hung, address: address, backlog: 0) { $0.close() }
        let waiting = TCPConnection.connect(on: hung, to: listener.address, timeoutMilliseconds: 0) { _ in }
        #expect(try dial("127.0.0.1", listener.address.port, timeoutMilliseconds: 100) {} == [.failed])
        waiting.cancel()
        listener.close()
        try hung.close()
    }

    /// Somebody else may have the old address by now, and refuse.
    @Test(arguments: [false, true]) func theNameIsLookedUpAnew(isSlow: Bool) throws {
        let process = try ListeningProcess(on: loop)
        // A byte ends the probe before its timeout.
        process.onAccept = { $0.write([1]) }
        resolver.remember("localhost", .success([try #require(SocketAddress(ip: "127.0.0.2", port: 0))]))
        // The look-up queues behind others, whose callers stall the loop for longer than the resolver waits.
        let others = isSlow ? ["", "\0", "a" + Self.invalidName, "b" + Self.invalidName] : []
        for host in others { resolver.resolve(host: host, port: 1) { _ in usleep(150_000) } }
        #expect(try dial("localhost", process.port, completion: process.close) == [.connected])
        #expect(resolver.lookupCount == others.count + 1)
    }

    /// The system rejects a label of over 63 bytes without asking a name server.
    private static let invalidName = String(repeating: "a", count: 64) + ".invalid"
}

/// A process with a port, which holds its connections unless the test says otherwise.
private final class ListeningProcess: TCPConnectionDelegate {
    private(set) var accepted = 0
    var onAccept: (TCPConnection) -> Void = { _ in }
    private var listener: TCPListener?

    init(on loop: EventLoop) throws {
        let address = try #require(SocketAddress(ip: "127.0.0.1", port: 0))
        listener = try TCPListener(on: loop, address: address) { [self] connection in
            accepted += 1
            connection.delegate = self
            connection.startReading()
            onAccept(connection)
        }
    }

    var port: UInt16 { listener?.address.port ?? 0 }

    func close() { listener?.close() }

    func received(_: UnsafeRawBufferPointer, on _: TCPConnection) {}
    func receivedEnd(on connection: TCPConnection) { connection.close() }
    func drained(_: TCPConnection) {}
    func closed(_: TCPConnection, error _: ReactorError?) {}
}

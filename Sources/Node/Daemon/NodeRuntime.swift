import API
import Logging
import Raft
import Reactor
import Replica
import Startup
import Transport

/// A running node: the replica's driver and its servers, on ports or stdin and stdout.
final class NodeRuntime {
    let driver: ReplicaDriver
    private let server: APIServer
    /// Nil without TLS.
    private(set) var certificates: CertificateReload?
    private(set) var stdio: StdioTransport?
    /// Called after each flush of the replica.
    var onFlushed: (() -> Void)?

    /// Serves on these ports, or on stdin and stdout if there are none.
    /// - Throws: if stdin and stdout cannot be used.
    init(
        _ driver: ReplicaDriver, _ options: Options, on ports: StartupPorts, _ found: NodeCertificates?,
        connections: ConnectionLimit, operatorToken: OperatorToken
    ) throws(StartFailure) {
        self.driver = driver
        server = APIServer(
            on: driver.loop, replica: driver, options: options, connections: connections,
            operatorToken: operatorToken)
        driver.timeline?.countConnections = { [unowned server] in server.clientPort?.openConnections ?? 0 }
        driver.timeline?.onStatus = { [unowned server] in server.announceMembers(of: $0) }
        server.meter.onSlowRequest = { [log = driver.log] in log.logger.notice("\($0)") }
        server.onShipper = { [unowned driver] in driver.noteShipper(on: $0) }
        for port in [ports.cluster, ports.client].compactMap(\.self) {
            port.onAcceptPaused = { [unowned driver] in driver.reportAcceptPaused(because: $0) }
        }
        if options.servesStdio { stdio = try NodeRuntime.openStdio(driver, options) }
        if let port = ports.cluster { server.serveCluster(on: port) }
        if let port = ports.client, let client = options.client {
            server.serveClients(on: port, client.transport, instance: driver.replica.identity.instance)
        }
        if let found {
            certificates = CertificateReload(on: driver.loop, found, options: options, logger: driver.log.logger) {
                [server, driver] certificates in
                server.use(certificates)
                driver.links.use(
                    certificates.peers.map {
                        ClientTLS($0, serverName: nil, mayFallBack: options.security.isInsecure)
                    })
            }
            server.certificates = certificates
            driver.certificateTrouble = { [weak certificates] in certificates?.trouble }
        }
        driver.onExit = { [stdio] in stdio?.restoreModes() }
        driver.hasReaders = { [calls = server.openCalls, isStdio = stdio != nil] in isStdio || calls.count > 0 }
        driver.onFlushed = { [unowned self] in
            server.applied()
            stdio?.applied()
            onFlushed?()
        }
    }

    private static func openStdio(
        _ driver: ReplicaDriver, _ options: Options
    ) throws(StartFailure) -> StdioTransport {
        do throws(ReactorError) {
            return StdioTransport(
                on: driver.loop, try StandardStreams(on: driver.loop), replica: driver,
                maxValueSize: options.maxValueSize, sessionLog: options.stdioSessionLog)
        } catch {
            throw StartFailure("\(error): give --http-port to serve clients without stdin and stdout")
        }
    }

    /// The node's address for clients; nil without a client port.
    var clientAddress: String? { server.clientAddress }

    /// The bound ports, for the log.
    var metadata: Logger.Metadata {
        var metadata: Logger.Metadata = [:]
        if let port = server.clientPort { metadata["client"] = "\(port.address)" }
        if let port = server.clusterPort { metadata["cluster"] = "\(port.address)" }
        return metadata
    }

    // MARK: Stopping

    /// Accepts no new requests and finishes the pending ones. `completion` runs when all are answered, or after `milliseconds`.
    func drainClients(withinMilliseconds milliseconds: UInt64, completion: @escaping () -> Void) {
        if let stdio {
            stdio.drain(withinMilliseconds: milliseconds, completion: completion)
        } else {
            server.drainClients(withinMilliseconds: milliseconds, completion: completion)
        }
    }

    /// Closes everything, so that the event loop ends.
    func close(completion: @escaping () -> Void) {
        server.close()
        driver.close()
        certificates?.close()
        onFlushed = nil
        guard let port = server.clusterPort else { return completion() }
        port.drain(withinMilliseconds: 100, completion: completion)
    }
}

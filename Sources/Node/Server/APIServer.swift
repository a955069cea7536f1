import API
import Bytes
import EtcdAPI
import HTTP
import MCP
import Members
import PeerProtocol
import Raft
import Reactor
import ReplicaTypes
import Startup
import TLS
import Transport

/// The HTTP servers of a node, on the client port and the cluster port. It executes requests according to `API.Routes`.
final class APIServer {
    /// The time for which idle connections stay open when a port is taken over or closed: enough for requests on their way.
    private static let idleMilliseconds: UInt64 = 300

    let loop: EventLoop
    let workers: Workers
    let replica: any ReplicaAccess
    let options: Options
    private let connections: ConnectionLimit
    private let times: StreamTimes
    let authenticator: Authenticator
    let openCalls: OpenCalls
    /// Looks for expired tokens while a port is served.
    private var expiryTimer: Timer?
    /// Ends the calls that have not completed shortly before a stopping node closes their connections.
    private var graceTimer: Timer?
    let etcd: EtcdServer
    let transfers: HeapTransfers
    let streams: EventStreams
    let logStreams: LogStreams
    let leaseWaits: LeaseWaits
    let jobWaits: JobWaits
    /// Nil without TLS.
    var certificates: CertificateReload?
    /// Called with the host of a shipper that reads the log.
    var onShipper: ((String) -> Void)?
    /// See ``metrics()``.
    var metricsOfTurn: HTTPResponse?
    let hasTLS: (client: Bool, cluster: Bool)
    let meter: TrafficMeter
    let traffic: ClientTraffic
    /// See ``reportClients(to:)``.
    var waitingForClients: [ResponseHandle] = []
    /// Present with `--http-port`.
    private(set) var mcp: StreamableHTTPTransport?
    /// Present with `--sse-port`.
    private(set) var sse: SSETransport?
    private(set) var clientPort: HTTPServer?
    private(set) var clusterPort: HTTPServer?

    init(
        on loop: EventLoop, replica: any ReplicaAccess, options: Options, connections: ConnectionLimit,
        operatorToken: OperatorToken? = nil, times: StreamTimes = StreamTimes()
    ) {
        self.loop = loop
        workers = loop.workers
        self.replica = replica
        self.options = options
        self.connections = connections
        self.times = times
        hasTLS = (options.security.hasTLS(onClientPort: true), options.security.hasTLS(onClientPort: false))
        meter = TrafficMeter(on: loop)
        traffic = meter.traffic
        authenticator = Authenticator(
            replica, operatorToken: operatorToken,
            wantsCertificates: options.security.clusterAuthority != nil && !options.security.isInsecure)
        openCalls = OpenCalls(replica: replica, tokens: authenticator.tokens, connections: connections.clients)
        streams = EventStreams(on: loop, replica: replica, openCalls: openCalls, idleMilliseconds: times.idle)
        logStreams = LogStreams(replica: replica, openCalls: openCalls, environment: LoopEnvironment(on: loop))
        leaseWaits = LeaseWaits(on: loop, replica: replica, openCalls: openCalls)
        jobWaits = JobWaits(on: loop, replica: replica, openCalls: openCalls)
        transfers = HeapTransfers(on: loop, replica: replica, openCalls: openCalls)
        etcd = EtcdServer(
            replica: replica, tokens: authenticator.tokens, openCalls: openCalls,
            environment: LoopEnvironment(on: loop), settings: EtcdSettings(options))
    }

    // MARK: Ports

    /// Uses these certificates for new connections.
    func use(_ certificates: NodeCertificates) {
        clientPort?.tls = certificates.clientPort
        clusterPort?.tls = certificates.clusterPort
    }

    /// Serves clients on this port.
    /// - Parameter instance: the instance id of this node.
    func serveClients(on port: HTTPServer, _ transport: ClientOptions.Transport, instance: InstanceID) {
        switch transport {
        case .streamableHTTP:
            mcp = StreamableHTTPTransport(
                on: loop, replica: replica, streams: streams, maxValueSize: options.maxValueSize,
                streamMilliseconds: times.session)
        case .serverSentEvents:
            sse = SSETransport(
                on: loop, replica: replica, streams: streams, instance: instance, maxValueSize: options.maxValueSize)
        }
        var server = HTTPServerOptions()
        server.maxConnections = connections.clients
        server.connectionLimitAdvice = connections.advice
        server.maxLingering = connections.lingering
        server.admission = PortProtection.admission(options.security, isProtected: { [replica] in replica.isClosed })
        server.responseHeaders = Routes.clientPortHeaders
        server.plainText = .refuse(answer: PortProtection.tlsHint(Routes.clientPortHeaders))
        server.servesHTTP2 = true
        server.maxLargeBodies = 8
        server.http2Service = GRPCChannel.service(of: etcd)
        clientPort = port
        etcd.clientAddress = clientAddress
        etcd.traffic = traffic
        etcd.onSlowCall = { [meter] in meter.reportSlow($0, by: $1.countedName, from: $2.address, nanoseconds: $3) }
        serve(.client, on: port, server)
    }

    /// Serves nodes and operators on this port.
    func serveCluster(on port: HTTPServer) {
        var server = HTTPServerOptions()
        server.limits.pipelinedRequests = 1024
        // Messages between nodes are pipelined, and do not depend on the order of execution.
        server.limits.runsUnsafeInParallel = true
        server.timeouts.idleMilliseconds = 600_000
        server.maxConnections = connections.peers
        server.maxLingering = connections.lingering
        server.maxConnectionsPerAddress = max(128, connections.peers / 8)
        server.prefersKnownClients = true
        server.isUrgent = true
        let hasAuthority = options.security.clusterAuthority != nil
        server.admission = PortProtection.admission(options.security, isProtected: { hasAuthority })
        // While a cluster goes over to TLS, some of its nodes still speak without.
        server.plainText = options.security.isInsecure ? .accept : .refuse(answer: PortProtection.tlsHint())
        clusterPort = port
        serve(.cluster, on: port, server)
        port.onClientGone = { [unowned self] tag in
            if let instance = tag.base as? InstanceID { replica.connectionClosed(by: instance) }
        }
        port.onSlowTransfer = { [unowned self] tag, transfer in
            guard let instance = tag.base as? InstanceID else { return }
            replica.noteSlowTransfer(with: instance, isCongested: transfer.isCongested)
        }
    }

    private func serve(_ port: Route.Ports, on server: HTTPServer, _ options: HTTPServerOptions) {
        if expiryTimer == nil {
            expiryTimer = Timer(on: loop) { [openCalls] in openCalls.checkExpiries() }
            let interval = max(1, times.idle / 10)
            expiryTimer?.start(afterMilliseconds: interval, repeatingMilliseconds: interval)
        }
        let routes = Routes(
            of: port, origins: self.options.originValidator, maxValueSize: self.options.maxValueSize,
            maxAppendSize: self.options.maxAppendSize, maxHeapSize: self.options.maxHeapSize,
            clusterAddress: self.options.cluster.map { "\($0.advertiseAddress)" }, process: .random(in: 0 ... .max))
        if port == .client { meter.observe(server, routes) }
        var options = options
        options.policy = { [unowned self] request, client in
            var policy = routes.policy(for: request)
            if routes.speaksJSONRPC(policy.route) { policy.skimmer = RPCText.skimmer() }
            // The body of somebody who may do nothing is not received.
            policy.bodyRefusal =
                authenticator.refusal(of: request, from: client, for: routes.access(policy.route)) ?? policy.bodyRefusal
            return policy
        }
        options.refusal = { [unowned self] error, request, client in
            if [.unauthorized, .forbidden].contains(error.status) {
                replica.audit(.refused(error.message, from: client.ip))
            }
            if port == .client {
                let tally: RequestTally = beginRejected(request, error.status, from: client, routes)
                tally.finish(RequestTally.Result(error.status), nanoseconds: 0)
            }
            if routes.access(request?.route) == .etcd { return Gateway.response(to: error) }
            guard let request else { return error.response }
            guard routes.speaksJSONRPC(request.route) else { return routes.response(to: error, of: request) }
            return sse?.refuse(request, APIError(error)) ?? MCPEndpoint.response(to: error, of: request)
        }
        server.replace(options: options, idleMilliseconds: APIServer.idleMilliseconds) {
            [unowned self] request, handle in
            self.handle(request, handle, routes)
        }
    }

    /// Accepts no new client requests; `completion` runs when all client connections are closed.
    func drainClients(withinMilliseconds milliseconds: UInt64, completion: @escaping () -> Void) {
        openCalls.beginStopping()
        guard let clientPort else { return completion() }
        graceTimer = Timer(on: loop) { [openCalls] in openCalls.finishStopping() }
        graceTimer?.start(afterMilliseconds: milliseconds - milliseconds / 20)
        clientPort.drain(withinMilliseconds: milliseconds, idleMilliseconds: APIServer.idleMilliseconds) { [self] in
            mcp?.close()
            close()
            completion()
        }
    }

    /// Ends the remaining calls, and closes the timers.
    func close() {
        openCalls.finishStopping()
        expiryTimer.take()?.close()
        graceTimer.take()?.close()
        meter.close()
        leaseWaits.close()
        jobWaits.close()
        etcd.close()
    }

    /// Serves what has waited for the replica. Must be called after each of its turns.
    func applied() {
        // First, so that nothing more is sent to a caller whose token is revoked.
        openCalls.applied()
        logStreams.applied()
        streams.applied()
        leaseWaits.applied()
        jobWaits.applied()
        etcd.applied()
        // Deferred, so that another turn of the replica follows for what they ask.
        if authenticator.tokens.hasNeedlessWaits { loop.defer(authenticator.tokens.endNeedlessWaits) }
    }

    /// The node's address for clients, with `https://` if it speaks TLS; nil without a client port.
    var clientAddress: String? {
        clientPort.map { port in
            if let url = options.clientURLs.first { return url.clientAddress }
            let scheme = options.security.clientCertificate == nil ? "" : "https://"
            return scheme + options.reachableAddress(of: port.address)
        }
    }
}

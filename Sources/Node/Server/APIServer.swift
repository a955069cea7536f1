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

    /// The largest body that the worker for short jobs parses.
    private static let shortParseBytes: Int = 2 << 20

    private let loop: EventLoop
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
    private let transfers: HeapTransfers
    private static let page: OperatorPage = OperatorPage(sha256: SHA256.digest)
    let streams: EventStreams
    let logStreams: LogStreams
    private let leaseWaits: LeaseWaits
    private let jobWaits: JobWaits
    /// Nil without TLS.
    var certificates: CertificateReload?
    /// Called with the host of a shipper that reads the log.
    var onShipper: ((String) -> Void)?
    /// See ``metrics(on:)``.
    var metricsOfTurn: HTTPResponse?
    /// Present with `--http-port`.
    private var mcp: StreamableHTTPTransport?
    /// Present with `--sse-port`.
    private var sse: SSETransport?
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
        var options = options
        options.policy = { [unowned self] request, client in
            var policy = routes.policy(for: request)
            if routes.speaksJSONRPC(policy.route) { policy.skimmer = RPCText.skimmer() }
            // The body of somebody who may do nothing is not received.
            policy.bodyRefusal =
                authenticator.refusal(of: request, from: client, for: routes.access(policy.route)) ?? policy.bodyRefusal
            return policy
        }
        options.refusal = { [unowned self] error, request in
            if [.unauthorized, .forbidden].contains(error.status) { replica.audit(.refused(error.message)) }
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

    // MARK: Requests

    /// - Parameters:
    ///   - mayInquire: false if the leader was asked for the tokens already.
    ///   - isCurrent: true if the tokens are to be taken as they are known here.
    private func handle(
        _ request: HTTPRequest, _ handle: ResponseHandle, _ routes: Routes, mayInquire: Bool = true,
        isCurrent: Bool = false
    ) {
        do throws(APIError) {
            if let response = try routes.preflight(request) { return handle.respond(response) }
            try routes.checkOrigin(of: request)
            let access = routes.access(request.route)
            switch try authenticator.identify(request, from: handle.client, for: access, isCurrent: isCurrent) {
            case .caller(let caller):
                if !replica.isClosed, !options.security.hasTLS(onClientPort: routes.isOpenToPages) {
                    try routes.checkHost(of: request) { replica.memberAddress }
                }
                try perform(request, by: caller, handle, routes)
            case .unknownToken where !mayInquire: throw .unknownToken
            case .unknownToken:
                authenticator.tokens.inquire { [self] failure in
                    if let failure { return refuse(request, failure, handle, routes) }
                    self.handle(request, handle, routes, mayInquire: false, isCurrent: true)
                }
            case .outdated:
                // Without a leader the health of the cluster must still be told, and an open cluster gives stale reads.
                let needsNobody = routes.needsNoLeader(request, isClosed: replica.isClosed)
                let tokens = replica.tokenStanding
                // A member that is catching up reports its health at once, but serves no data by old tokens.
                let isAboutHealth = routes.needsNoLeader(request, isClosed: true)
                if needsNobody && tokens == .leaderless || isAboutHealth && tokens == .lagging {
                    return self.handle(request, handle, routes, isCurrent: true)
                }
                authenticator.tokens.inquire(needsLeader: !needsNobody) { [self] failure in
                    if let failure, !needsNobody { return refuse(request, failure, handle, routes) }
                    self.handle(request, handle, routes, mayInquire: failure != nil, isCurrent: true)
                }
            }
        } catch {
            refuse(request, error, handle, routes)
        }
    }

    private func refuse(_ request: HTTPRequest, _ error: APIError, _ handle: ResponseHandle, _ routes: Routes) {
        if [.unauthorized, .forbidden].contains(error.response.status) {
            replica.audit(
                .refused(
                    "\(handle.client.ip): \(request.methodText) \(String(decoding: request.path, as: UTF8.self)): \(error.reason?.message ?? "")"
                ))
        }
        if routes.isLogStream(request.route) { return handle.respond(StreamRequest.response(to: error, of: request)) }
        guard routes.speaksJSONRPC(request.route) else { return handle.respond(error.response) }
        handle.respond(sse?.refuse(request, error) ?? MCPEndpoint.response(to: error, of: request))
    }

    private func perform(
        _ request: HTTPRequest, by caller: Caller, _ handle: ResponseHandle, _ routes: Routes
    ) throws(APIError) {
        let (route, admitted) = try routes.admit(request, by: caller, clock: { WallClock.milliseconds })
        loop.begin(route.path.text)
        guard let digests = try BodyDigests(of: request, route) else {
            return try perform(route, admitted, handle, routes)
        }
        digests.verify(request.body, on: workers, while: { handle.isConnected }) { [self] mismatch in
            do throws(APIError) {
                if let mismatch { throw mismatch }
                try perform(route, admitted, handle, routes)
            } catch {
                refuse(request, error, handle, routes)
            }
        }
    }

    private func perform(
        _ route: Route, _ admitted: APIRequest, _ handle: ResponseHandle, _ routes: Routes
    ) throws(APIError) {
        let caller = admitted.caller
        let size = admitted.http.body.count
        switch route.action {
        case .ask(let read):
            guard route.body == .document || route.body == .conversation, size > JSONParser.inlineBytes
            else {
                return try submit(try admitted.call(read), by: caller, handle)
            }
            workers.run(size > Self.shortParseBytes ? .long : .short, while: { handle.isConnected }) {
                Result { () throws(APIError) in try admitted.call(read) }
            } then: { [self] call in
                do throws(APIError) {
                    try submit(try call.get(), by: caller, handle)
                } catch {
                    refuse(admitted.http, error, handle, routes)
                }
            }
        case .administer(let read):
            let change = try read(admitted)
            try authenticator.check(change, by: caller, from: handle.client)
            replica.administer(change, by: caller, handle)
        case .tell(let response): handle.respond(response(replica.nodeState(clientAddress: clientAddress)))
        case .probe(let response): handle.respond(response(admitted, replica.nodeState(clientAddress: clientAddress)))
        case .handler(let handler): try perform(handler, admitted, handle, routes)
        }
    }

    private func submit(_ call: APICall, by caller: Caller, _ handle: ResponseHandle) throws(APIError) {
        try checkTokenChange(call.question)
        if let wait = call.wait { return leaseWaits.begin(call, wait, for: caller, handle) }
        if let wait = call.jobWait { return jobWaits.begin(call, wait, for: caller, handle) }
        if let followUp = call.followUp { return replica.submit(call, then: followUp, by: caller, handle) }
        replica.submit(call.question, by: caller, for: .response(handle, call.respond))
    }

    /// The node's address for clients, with `https://` if it speaks TLS; nil without a client port.
    var clientAddress: String? {
        clientPort.map { port in
            if let url = options.clientURLs.first { return url.clientAddress }
            let scheme = options.security.clientCertificate == nil ? "" : "https://"
            return scheme + options.reachableAddress(of: port.address)
        }
    }

    private func perform(
        _ handler: Route.Handler, _ request: APIRequest, _ handle: ResponseHandle, _ routes: Routes
    ) throws(APIError) {
        switch handler {
        case .watch: try watch(request, handle)
        case .logStream: try LogStreamChannel.serve(request, handle, by: logStreams)
        case .backup: try Backup.take(of: replica, request, handle, openCalls)
        case .etcd: GatewayChannel.serve(request, handle, by: etcd)
        case .upload: try transfers.upload(request, handle)
        case .download: try transfers.download(request, handle)
        case .metrics: handle.respond(metrics(on: loop))
        // The first request builds the page.
        case .page: workers.run(.short, while: { handle.isConnected }, { Self.page.response }) { handle.respond($0) }
        case .cluster: replica.survey(replica.nodeState(clientAddress: clientAddress)) { handle.respond($1) }
        case .timeline: if let timeline = replica.timeline { handle.respond(timeline.response) }
        case .clusterTimeline: replica.timeline?.collect { handle.respond($0) }
        case .stopNotice:
            replica.timeline?.record(try StopNotice(request))
            handle.respond(HTTPResponse(.noContent))
        case .purgeStatus: try reportPurge(request, handle)
        case .log: try readLog(request, handle)
        case .usage: try reportUsage(request, handle)
        case .mcp:
            guard let mcp else { throw routes.notFound(request.http) }
            try mcp.handle(request.http, by: request.leasedCaller(), handle)
        case .sse:
            guard let sse else { throw routes.notFound(request.http) }
            try sse.open(request.http, by: request.leasedCaller(), handle)
        case .message:
            guard let sse else { throw routes.notFound(request.http) }
            try sse.takeMessage(request.http, by: request.leasedCaller(), handle)
        case .relayedMessage: takeRelayed(try RelayedMessage(request.http), by: request.leasedCaller(), handle)
        case .peer(let path):
            let message = try path.message(in: request.http)
            try authenticator.check(message.header.sender, against: handle.client)
            // A check closes its connection, which must not look like the end of its sender's process.
            if handle.connectionTag == nil, !message.isLinkCheck {
                handle.connectionTag = message.header.sender.instance
            }
            if case .administer = message.body, handle.hasClientDisconnected {
                return handle.respond(Administration.response(to: .refused(.disconnected)))
            }
            replica.submit(message, for: handle)
        }
    }

    private func takeRelayed(_ message: RelayedMessage, by caller: Caller, _ handle: ResponseHandle) {
        do throws(APIError) {
            guard let sse else { throw RelayedMessage.unknownSession }
            handle.respond(try sse.receive(message, by: caller))
        } catch {
            handle.respond(message.response(to: error))
        }
    }
}

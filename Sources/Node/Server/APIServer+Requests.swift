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

// The way of a request from its route to its handler.
extension APIServer {
    /// The largest body that the worker for short jobs parses.
    private static let shortParseBytes: Int = 2 << 20
    private static let page: OperatorPage = OperatorPage(sha256: SHA256.digest)

    /// - Parameters:
    ///   - mayInquire: false if the leader was asked for the tokens already.
    ///   - isCurrent: true if the tokens are to be taken as they are known here.
    func handle(
        _ request: HTTPRequest, _ handle: ResponseHandle, _ routes: Routes, mayInquire: Bool = true,
        isCurrent: Bool = false
    ) {
        do throws(APIError) {
            if let response = try routes.preflight(request) { return handle.respond(response) }
            try routes.checkOrigin(of: request)
            let access = routes.access(request.route)
            let client: HTTPClientIdentity = handle.client
            switch try authenticator.identify(request, from: client, for: access, isCurrent: isCurrent) {
            case .caller(let identified):
                if !(routes.isOpenToPages ? hasTLS.client : hasTLS.cluster), !replica.isClosed {
                    try routes.checkHost(of: request) { replica.memberAddress }
                }
                // Peers are neither counted nor audited.
                guard routes.isOpenToPages || access != .node else {
                    return try perform(request, by: identified, handle, routes)
                }
                let origin: ClientOrigin = client.origin
                let caller: Caller = origin.locate(identified)
                let (kind, isTimed) = routes.profile(of: request.route)
                // Calls of etcd's API count themselves.
                guard routes.isOpenToPages, kind != .etcd else {
                    return try perform(request, by: caller, handle, routes)
                }
                let counted: ResponseHandle = handle.counted(
                    in: traffic.begin(kind, by: caller, from: origin), route: request.route,
                    since: isTimed ? EventLoop.nowNanoseconds : nil)
                do throws(APIError) { try perform(request, by: caller, counted, routes) } catch {
                    refuse(request, error, counted, routes)
                }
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

    /// Counts a request that was rejected before its caller was admitted; under its token, if that is valid.
    func beginRejected(_ request: HTTPRequest?, _ status: HTTPStatus, from client: HTTPClientIdentity, _ routes: Routes)
        -> RequestTally
    {
        var caller: Caller = .nobody
        if status != .unauthorized, let request {
            // discarded: without a valid token, it is counted under its address
            let verdict = try? authenticator.identify(request, from: client, for: .permitted, isCurrent: true)
            if case .caller(let known)? = verdict { caller = known }
        }
        return traffic.begin(routes.profile(of: request?.route).kind, by: caller, from: client.origin)
    }

    private func refuse(_ request: HTTPRequest, _ error: APIError, _ handle: ResponseHandle, _ routes: Routes) {
        var handle: ResponseHandle = handle
        if routes.isOpenToPages, handle.tally == nil {
            let tally: RequestTally = beginRejected(request, error.response.status, from: handle.client, routes)
            handle = handle.counted(in: tally, route: request.route, since: nil)
        }
        if [.unauthorized, .forbidden].contains(error.response.status) {
            let target: String = "\(request.methodText) \(String(decoding: request.path, as: UTF8.self))"
            replica.audit(.refused("\(target): \(error.reason?.message ?? "")", from: handle.client.ip))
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
        if let wait = call.wait { return leaseWaits.begin(call, wait, for: caller, handle.untimed) }
        if let wait = call.jobWait {
            return jobWaits.begin(call, wait, for: caller, wait.milliseconds == nil ? handle : handle.untimed)
        }
        if let followUp = call.followUp { return replica.submit(call, then: followUp, by: caller, handle) }
        replica.submit(call.question, by: caller, for: .response(handle, call.respond))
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
        case .metrics: reportMetrics(to: handle)
        // The first request builds the page.
        case .page: workers.run(.short, while: { handle.isConnected }, { Self.page.response }) { handle.respond($0) }
        case .cluster: replica.survey(replica.nodeState(clientAddress: clientAddress)) { handle.respond($1) }
        case .timeline: if let timeline = replica.timeline { handle.respond(timeline.response) }
        case .clusterTimeline: replica.timeline?.collect { handle.respond($0) }
        case .clients: handle.respond(busiestClients().nodeResponse)
        case .clusterClients: reportClients(to: handle)
        case .members: handle.respond(try members().response)
        case .targets: handle.respond(try prometheusTargets(ofClientPorts: routes.isOpenToPages))
        case .changeNotice:
            replica.record(try ChangeNotice(request))
            handle.respond(HTTPResponse(.noContent))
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

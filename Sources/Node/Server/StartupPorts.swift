import Diagnostics
import API
import HTTP
import Reactor
import Startup
import TLS
import Transport

/// The ports of a node while it reads its log: `/livez` says that it lives, `/readyz` how far it is, and any other request is asked to come again.
/// ``APIServer`` takes them over.
final class StartupPorts {
    /// Nil without a client port.
    let client: HTTPServer?
    /// Nil for a standalone node.
    let cluster: HTTPServer?

    /// - Parameters:
    ///   - limit: the numbers of connections.
    ///   - progress: what the node does, in words.
    /// - Throws: if an address cannot be bound.
    init(
        on loop: EventLoop, _ options: Options, _ certificates: NodeCertificates?, limit: ConnectionLimit,
        progress: @escaping () -> String
    ) throws(StartFailure) {
        let open = {
            (address: SocketAddress, connections: Int, tls: TLSContext?, isClientPort: Bool) throws(ReactorError) in
            var settings = HTTPServerOptions()
            settings.maxConnections = connections
            settings.maxLingering = limit.lingering
            settings.servesHTTP2 = isClientPort
            if isClientPort { settings.responseHeaders = Routes.clientPortHeaders }
            settings.policy = { [origins = options.originValidator] request, _ in
                var policy = StartupPorts.policy(for: request, progress())
                if isClientPort { policy.responseHeaders = origins.sharingHeaders(for: request) }
                return policy
            }
            let server = try HTTPServer(on: loop, address: address, options: settings) { request, handle in
                var response = StartupPorts.response(to: request, of: options.nodeID, progress())
                // Only new connections are served when the start is over.
                response.closesConnection = true
                handle.respond(response)
            }
            server.tls = tls
            return server
        }
        do throws(ReactorError) {
            cluster = try options.cluster.map { (port) throws(ReactorError) in
                try open(port.listenAddress, limit.peers, certificates?.clusterPort, false)
            }
            client = try options.client.map { (port) throws(ReactorError) in
                try open(port.listenAddress, limit.clients, certificates?.clientPort, true)
            }
        } catch {
            throw StartFailure("\(error): choose another port, or stop the process that listens on it")
        }
    }

    /// No body is received.
    private static func policy(for request: HTTPRequest, _ progress: String) -> RequestPolicy {
        var policy = RequestPolicy(bodyBytes: 0)
        policy.bodyRefusal = rejection(of: request, progress).parseError
        return policy
    }

    private static func rejection(of request: HTTPRequest, _ progress: String) -> APIError {
        let message = "this node is starting: \(progress)"
        let isFromPeer = PeerPath(rawValue: String(decoding: request.path, as: UTF8.self)) != nil
        return isFromPeer ? .unavailable(message, PeerLinks.startingCode) : .unavailable(message)
    }

    private static func response(to request: HTTPRequest, of nodeID: String, _ progress: String) -> HTTPResponse {
        func text(_ status: HTTPStatus, _ line: String) -> HTTPResponse {
            HTTPResponse(status, contentType: "text/plain; charset=utf-8", body: Array(line.utf8))
        }
        switch String(decoding: request.path, as: UTF8.self) {
        case "/livez", "/livez/serializable_read": return text(.ok, "ok\n")
        case "/readyz": return text(.serviceUnavailable, "log: failed: \(progress)\n")
        case "/raft/report": return MemberReport.starting(nodeID, progress)
        default: return StreamRequest.response(to: rejection(of: request, progress), of: request)
        }
    }
}

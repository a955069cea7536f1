public import HTTP
import PeerProtocol
public import StateMachine

/// The routes of one port.
public struct Routes: Sendable {
    /// The size limit of an operator's request, in bytes.
    private static let administrationBytes = 16 << 10

    /// The headers of every response of the client port, by which a client recognizes it.
    public static let clientPortHeaders: [HTTPHeader] = [HTTPHeader("Raftd-Version", Version.current)]

    private let routes: [Route]
    /// By the raw value of a method: the places of the routes that take it.
    private let places: [[Int]]
    /// Those of the routes, which can be read without retaining one.
    private let profiles: [(kind: RouteKind, isTimed: Bool)]
    private let origins: OriginValidator
    /// False on the cluster port: no page administers a cluster.
    public let isOpenToPages: Bool
    /// `--max-value-size`, in bytes.
    private let maxValueSize: Int
    /// `--max-append-size`, in bytes.
    private let maxAppendSize: Int
    private let appendAdvice: String
    /// `--max-heap-size`, in bytes.
    private let maxHeapSize: UInt64
    /// The advertised address of the cluster port; `nil` for a standalone node.
    private let clusterAddress: String?
    /// Random for each start of the node.
    private let process: UInt64

    public init(
        of port: Route.Ports, origins: OriginValidator, maxValueSize: Int,
        maxAppendSize: Int = SessionWrite.defaultMaximumBytes, maxHeapSize: UInt64 = .max,
        clusterAddress: String? = nil, process: UInt64 = 0
    ) {
        let routes = Routes.all.filter { $0.ports.contains(port) }
        self.routes = routes
        profiles = routes.map { ($0.kind, !$0.isPacedByClient) }
        places = HTTPMethod.allCases.map { method in routes.indices.filter { routes[$0].takes(method) } }
        isOpenToPages = port == .client
        self.origins = origins
        self.maxValueSize = maxValueSize
        self.maxAppendSize = maxAppendSize
        appendAdvice = "; --max-append-size allows \(maxAppendSize) bytes in one write"
        self.maxHeapSize = maxHeapSize
        self.clusterAddress = clusterAddress
        self.process = process
    }

    /// The policy for a request whose head has arrived: its route, body limit and response headers.
    public func policy(for request: HTTPRequest) -> RequestPolicy {
        var policy = RequestPolicy(bodyBytes: 0)
        if isOpenToPages { policy.responseHeaders = origins.sharingHeaders(for: request) }
        // Without a route for the method, another one of the path applies; `admit` then answers 405.
        guard
            let place = places[request.method.rawValue].first(where: { routes[$0].path.matches(request) })
                ?? routes.firstIndex(where: { $0.path.matches(request) })
        else {
            policy.bodyRefusal = notFound(request).parseError
            return policy
        }
        let route = routes[place]
        policy.route = place
        if !route.takes(request.method) {
            // It gets its 405 all the same.
            policy.bodyBytes = Routes.administrationBytes
        } else {
            // Some clients send a body with a GET, which means nothing (RFC 9110, section 9.3.1).
            policy.bodyBytes = request.method.isSafe ? Routes.administrationBytes : bytes(of: route.body)
            if route.body == .conversation { policy.limitAdvice = appendAdvice }
            policy.takesParts = route.body == .contents
        }
        policy.mayStream = route.mayStream
        if request.method.isSafe, !route.mayStream {
            policy.responseHeaders =
                policy.responseHeaders.isEmpty ? Routes.fresh : policy.responseHeaders + Routes.fresh
        }
        return policy
    }

    /// Caches must revalidate before they use a stored response (RFC 9111, section 5.2.2.4).
    private static let fresh = [HTTPHeader("Cache-Control", "no-cache")]

    private func bytes(of body: Route.Body) -> Int {
        switch body {
        case .contents: UploadCall.wholeBytes
        case .value: maxValueSize
        case .document, .unused: Transactions.maxBodySize(maxValueSize: maxValueSize)
        case .conversation: SessionWrites.maxBodySize(maxAppendSize: maxAppendSize)
        case .administration: Routes.administrationBytes
        case .frame: PeerCodec.maximumFrameSize
        }
    }

    /// The response to a request that was rejected before its body had arrived.
    public func response(to error: HTTPParseError, of request: HTTPRequest) -> HTTPResponse {
        guard error.status == .contentTooLarge, let route = request.route.map({ routes[$0] }) else {
            return error.response
        }
        var error: HTTPParseError = error
        error.fields =
            switch route.takes(request.method) ? route.body : nil {
            case .conversation: [.limit(UInt64(maxAppendSize), option: "--max-append-size")]
            case .value: [.limit(UInt64(maxValueSize), option: "--max-value-size")]
            default: [.limit(UInt64(policy(for: request).bodyBytes))]
            }
        return error.response
    }

    /// - Parameter route: its number; see ``policy(for:)``.
    public subscript(route: Int?) -> Route? { route.map { routes[$0] } }

    /// The kind of a route, and whether the time of its requests is counted.
    @inline(__always)
    public func profile(of route: Int?) -> (kind: RouteKind, isTimed: Bool) {
        if let route { profiles[route] } else { (.other, false) }
    }

    /// True if errors of a route are sent as JSON-RPC errors.
    /// - Parameter route: its number; see ``policy(for:)``.
    public func speaksJSONRPC(_ route: Int?) -> Bool { route.map { routes[$0].speaksJSONRPC } ?? false }

    /// The callers whom a route serves. An unknown path is as closed as any.
    /// - Parameter route: its number; see ``policy(for:)``.
    public func access(_ route: Int?) -> Route.Access { route.map { routes[$0].access } ?? .permitted }

    public func isLogStream(_ route: Int?) -> Bool {
        if let route, case .handler(.logStream) = routes[route].action { true } else { false }
    }

    /// True for a request that is answered without a leader: for the health of the cluster, and, as long as that has no tokens, for stale data.
    public func needsNoLeader(_ request: HTTPRequest, isClosed: Bool) -> Bool {
        guard let route = request.route.map({ routes[$0] }) else { return true }
        switch route.action {
        case .tell, .probe, .handler(.cluster), .handler(.metrics), .handler(.page), .handler(.timeline),
            .handler(.clusterTimeline), .handler(.clusterClients), .handler(.members), .handler(.targets):
            return true
        case .ask, .handler(.download):
            let consistency = QueryParameters(request.query)?.first("consistency")
            return !isClosed && request.method.isSafe && consistency == Array("stale".utf8)
        case .administer, .handler: return false
        }
    }

    /// Finds the route of a request and checks its parameters.
    /// - Parameters:
    ///   - caller: its sender, whom the route serves.
    ///   - clock: tells the Unix time in milliseconds.
    /// - Throws: 404, 405, or 400 for an input that the route would ignore.
    public func admit(
        _ request: HTTPRequest, by caller: Caller, clock: @escaping @Sendable () -> UInt64
    ) throws(APIError) -> (Route, APIRequest) {
        guard let route = request.route.map({ routes[$0] }) else { throw notFound(request) }
        guard route.takes(request.method) else { throw .methodNotAllowed(methods(of: request)) }
        let admitted = APIRequest(
            http: request, parameters: try parameters(of: request, route),
            chosenPart: route.path.chosenPart(of: request), member: route.path.member(of: request),
            maxValueSize: maxValueSize, maxAppendSize: maxAppendSize,
            maxHeapSize: maxHeapSize, process: process, caller: caller, clock: clock)
        try route.check(admitted)
        return (route, admitted)
    }

    /// Rejects unknown and conflicting parameters: ignoring one would change the meaning of the request.
    /// - Throws: 400, also for invalid percent-encoding.
    private func parameters(of request: HTTPRequest, _ route: Route) throws(APIError) -> QueryParameters {
        let known = route.parameters ?? []
        guard let given = QueryParameters(route.parameters == nil ? nil : request.query) else {
            throw .badRequest("invalid_query", "the query has invalid percent-encoding")
        }
        // A bit for each known parameter, and one for `name`.
        var seen: UInt64 = 0
        for index in 0..<given.count {
            let parameter = given[index]
            let name = String(decoding: parameter.name, as: UTF8.self)
            // Clients add such ones, to pass by caches.
            if parameter.name.first == UInt8(ascii: "_") { continue }
            let isName = route.path.part == .segment && name == "name"
            if let place = isName ? known.count : known.firstIndex(where: { $0.name == name }) {
                if seen >> place & 1 == 1, isName || !known[place].mayRepeat, given.firstSlice(name) != parameter.value
                {
                    throw .badRequest(
                        "invalid_query", "the query has different values for `\(name)`: send one request for each")
                }
                seen |= 1 << place
                continue
            }
            // The Durable Streams protocol requires that unknown ones are ignored.
            if isLogStream(request.route) { continue }
            let names = known.map(\.name).joined(separator: ", ")
            throw .badRequest(
                "invalid_query",
                "unknown query parameter `\(name)`; \(names.isEmpty ? "this request accepts none" : "expected one of \(names)")"
            )
        }
        return given
    }

    /// - Throws: 403 or 421 for a web page that is not allowed.
    public func checkOrigin(of request: HTTPRequest) throws(APIError) { try origins.check(request) }

    /// Checks a request at a port without TLS or tokens. Peers, probes and scrapers use any name, and get no user data.
    /// - Parameter memberAddress: the address at which the node's cluster knows it.
    /// - Throws: 421 for a host that may belong to a web page.
    public func checkHost(of request: HTTPRequest, memberAddress: () -> String?) throws(APIError) {
        switch access(request.route) {
        case .everybody, .node, .relay, .joiningNode: return
        case .metrics:
            if case .handler(let handler)? = self[request.route]?.action, [.metrics, .targets].contains(handler) {
                return
            }
        case .permitted, .administrator, .etcd: break
        }
        try origins.checkHost(of: request, memberAddress: memberAddress)
    }

    // MARK: What has no route

    static let noMetadata = APIError(
        .notFound, "not_found", "there is no authorization server: send a token in `Authorization: Bearer`"
    ).response

    public func notFound(_ request: HTTPRequest) -> APIError {
        if isOpenToPages,
            Routes.all.contains(where: {
                $0.body == .administration && $0.ports == .cluster && $0.path.matches(request)
            })
        {
            let own = clusterAddress.map { "such as \($0)" } ?? "which this node was started without"
            return APIError(
                .notFound, "not_found",
                "this is the client port: send membership requests to a member's --cluster-port, \(own)"
            )
        }
        let hint = routes.contains { $0.path.hasSlashInName(request) } ? "; a / in a name is written %2F" : ""
        let message: String = "there is nothing at this path\(hint); see \(paths.joined(separator: ", "))"
        return APIError(.notFound, "unknown_route", message, fields: [.port(isOpenToPages ? "client" : "cluster")])
    }

    /// The methods of the request's path, in the format of the `Allow` header; empty for an unknown path.
    private func methods(of request: HTTPRequest) -> String {
        var methods: [HTTPMethod] = []
        for route in routes where route.path.matches(request) {
            methods += (route.methods.isEmpty ? [.get, .post, .delete] : route.methods).filter { !methods.contains($0) }
        }
        return methods.map(\.name).joined(separator: ", ")
    }

    /// The first two segments of every path, for error messages.
    private var paths: [String] {
        var paths: [String] = []
        for route in routes {
            if case .handler(.peer) = route.action { continue }
            let parts = route.path.text.split(whereSeparator: { "/[]".contains($0) }).prefix(2)
            let path = "/" + parts.joined(separator: "/")
            if !paths.contains(path) { paths.append(path) }
        }
        return paths
    }

    /// The response to a CORS preflight request (Fetch standard, "CORS-preflight request").
    /// - Returns: `nil` for every other request.
    /// - Throws: 403 or 421 if the origin is not allowed, 404 for an unknown path.
    public func preflight(_ request: HTTPRequest) throws(APIError) -> HTTPResponse? {
        guard isOpenToPages, request.method == .options, request.headers.contains("access-control-request-method")
        else { return nil }
        try origins.check(request)
        let methods = methods(of: request)
        guard !methods.isEmpty else { throw notFound(request) }
        return OriginValidator.preflight(methods: methods)
    }
}

extension Route {
    fileprivate func takes(_ method: HTTPMethod) -> Bool { methods.isEmpty || methods.contains(method) }
}

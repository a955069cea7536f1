public import HTTP

/// Protects a node from web pages that send requests through a user's browser (DNS rebinding, cross-site requests). A request with `Origin`
/// or `Sec-Fetch-Site` must name this node as its host, and come from the node's own origin or an allowed one.
///
/// A page's same-origin `GET` over plain HTTP has neither header. So on a port without TLS or tokens, every request must
/// name a host that no public DNS zone can point to this node.
///
/// Pages of allowed origins may also read the responses (Fetch standard, "CORS protocol").
public struct OriginValidator: Sendable {
    /// This node's id and its advertised host, in canonical form.
    let ownNames: Set<String>
    /// `https` if the port speaks TLS, else `http`.
    let scheme: String
    /// Further names of this node; IP addresses and `localhost` are always allowed.
    let hosts: AllowList
    /// The allowed origins, such as `https://app.example`.
    let origins: AllowList

    public init(ownNames: [String], hosts: AllowList, origins: AllowList, scheme: String = "http") {
        self.scheme = scheme
        self.ownNames = Set(ownNames.map(Host.canonical))
        self.hosts = hosts
        self.origins = origins
    }

    /// - Throws: 421 for a host that is not this node's, 403 for an origin that is not allowed.
    func check(_ request: HTTPRequest) throws(APIError) {
        let origin = request.headers.first("origin")
        guard origin != nil || request.headers.contains("sec-fetch-site") else { return }
        let authority = request.headers.first("host") ?? ""
        guard isOwn(host: OriginValidator.host(of: authority)) else {
            throw APIError(
                .misdirectedRequest, "host_not_allowed",
                "browsers may not access this node as `\(authority)`; add the name to --allowed-hosts")
        }
        guard let origin else { return }
        guard origin.lowercased() == "\(scheme)://\(authority.lowercased())" || origins.contains(origin) else {
            throw APIError(
                .forbidden, "origin_not_allowed",
                "the origin `\(origin)` may not call this node; add it to --allowed-origins")
        }
    }

    /// Checks a request at a port without TLS or tokens.
    /// - Parameter memberAddress: the address at which the node's cluster knows it.
    /// - Throws: 421 for a name that may belong to a web page.
    func checkHost(of request: HTTPRequest, memberAddress: () -> String?) throws(APIError) {
        guard let authority = request.headers.firstBytes("host"), !Self.isPlain(authority) else { return }
        let host = OriginValidator.host(of: String(decoding: authority, as: UTF8.self))
        guard !isOwn(host: host), host.contains("."), !Self.privateSuffixes.contains(where: host.hasSuffix),
            memberAddress().map(OriginValidator.host) != host
        else { return }
        throw APIError(
            .misdirectedRequest, "host_not_allowed",
            "this port has neither TLS nor tokens, so it does not serve the name `\(host)`; add it to --allowed-hosts")
    }

    /// The top-level domains that are not in the public DNS.
    private static let privateSuffixes: [String] = [".localhost", ".local", ".internal", ".svc"]

    /// True for the usual hosts, an IPv4 address and a single label. It spares those requests a string.
    private static func isPlain(_ authority: ArraySlice<UInt8>) -> Bool {
        !authority.contains(UInt8(ascii: "."))
            || authority.allSatisfy { (UInt8(ascii: "0")...UInt8(ascii: ":")).contains($0) || $0 == UInt8(ascii: ".") }
    }

    // MARK: Sharing answers

    /// The CORS headers that let a page of an allowed origin read the response; none for other requests.
    public func sharingHeaders(for request: HTTPRequest) -> [HTTPHeader] {
        guard let origin = request.headers.first("origin"), origins.contains(origin) else { return [] }
        return [HTTPHeader("Access-Control-Allow-Origin", origin)] + OriginValidator.shared
    }

    private static let shared = [
        HTTPHeader("Vary", "Origin"),
        HTTPHeader(
            "Access-Control-Expose-Headers",
            """
            Allow, Content-Disposition, Content-Range, Date, ETag, Mcp-Session-Id, Raftd-Absent, Raftd-Cluster, \
            Raftd-First-Index, Raftd-Members, Raftd-Node, Raftd-Revision, Raftd-Version, Repr-Digest, Retry-After, \
            Stream-Close-Reason, Stream-Closed, Stream-Cursor, Stream-Next-Offset, Stream-Stopped, Stream-Up-To-Date, \
            Stream-Writer
            """
        ),
    ]

    /// - Parameter methods: the methods of the path, in the format of the `Allow` header.
    static func preflight(methods: String) -> HTTPResponse {
        HTTPResponse(
            .noContent,
            headers: [
                HTTPHeader("Access-Control-Allow-Methods", methods),
                HTTPHeader(
                    "Access-Control-Allow-Headers",
                    """
                    Accept, Authorization, Content-Type, End-Lease, Idempotency-Key, If-Lease, If-Match, If-None-Match, If-Range, Last-Event-ID, \
                    Mcp-Method, Mcp-Name, MCP-Protocol-Version, Mcp-Session-Id, Range, Repr-Digest, X-MCP-Session-Id
                    """),
                // The longest time that Chromium caches it, in seconds.
                HTTPHeader("Access-Control-Max-Age", "7200"),
            ])
    }

    // MARK: Hosts

    private func isOwn(host: String) -> Bool {
        host == "localhost" || OriginValidator.isLiteral(host) || ownNames.contains(host) || hosts.contains(host)
    }

    /// The host of `name:port` or `[::1]:port`, in canonical form.
    private static func host(of authority: String) -> String {
        let host = authority.hasPrefix("[") ? authority.prefix { $0 != "]" } + "]" : authority.prefix { $0 != ":" }
        return Host.canonical(String(host))
    }

    private static func isLiteral(_ host: String) -> Bool {
        if host.hasPrefix("[") { return true }
        let parts = host.split(separator: ".", omittingEmptySubsequences: false)
        return parts.count == 4 && parts.allSatisfy { UInt8($0) != nil }
    }
}

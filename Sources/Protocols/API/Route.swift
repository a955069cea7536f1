import Bytes
public import Diagnostics
public import HTTP
public import PeerProtocol

/// An operation of the HTTP API: its path, its methods, and how its requests are handled. A class, since each request looks at several.
public final class Route: Sendable {
    /// The ports on which a route is served.
    public struct Ports: OptionSet, Sendable {
        public let rawValue: Int

        public init(rawValue: Int) { self.rawValue = rawValue }

        /// `--http-port` or `--sse-port`.
        public static let client = Ports(rawValue: 1)
        /// `--cluster-port`.
        public static let cluster = Ports(rawValue: 2)
        public static let both: Ports = [.client, .cluster]
    }

    /// The callers whom a route serves, once the cluster has tokens.
    public enum Access: Sendable {
        case everybody
        /// Whoever has a token, or may do something without one. What a request asks of the replica is checked by ``Caller/admit(_:)``.
        case permitted
        /// Tokens that may read metrics.
        case metrics
        case administrator
        /// Another node, which shows its certificate if the cluster has an authority.
        case node
        /// An administrator, or the node that shall join.
        case joiningNode
        /// Another node, which forwards a client's request with the client's token.
        case relay
        /// As each call of etcd's API has it.
        case etcd
    }

    /// The size limit of a request's body.
    public enum Body: Sendable {
        /// The route reads none. A write is rejected if its body has content that would be ignored.
        case unused
        /// The value of a key, limited by `--max-value-size`.
        case value
        /// JSON whose content is limited like a value; see ``Transactions``.
        case document
        /// JSON whose content is limited by `--max-append-size`.
        case conversation
        /// The contents of a heap, limited by `--max-heap-size`. Large ones come in parts.
        case contents
        /// An operator's request.
        case administration
        /// A message between nodes.
        case frame
    }

    /// The way a request is handled.
    public enum Action: Sendable {
        /// The replica is asked; its answer becomes the response.
        case ask(@Sendable (APIRequest) throws(APIError) -> APICall)
        /// An operator's request, which the leader executes.
        case administer(@Sendable (APIRequest) throws(APIError) -> AdminRequest)
        /// The response is made from the state of this node.
        case tell(@Sendable (NodeState) -> HTTPResponse)
        /// The same for a health probe, whose parameters select its checks.
        case probe(@Sendable (APIRequest, NodeState) -> HTTPResponse)
        /// A handler in `Node`, for requests that need several responses or several requests to the replica.
        case handler(Handler)
    }

    /// The handlers in `Node`.
    public enum Handler: Sendable, Equatable {
        case watch, logStream, backup, log, metrics, purgeStatus, usage
        /// The contents of a heap.
        case upload, download
        /// A call of etcd's JSON gateway.
        case etcd
        /// See ``OperatorPage``.
        case page
        /// The health of the cluster, for which all members are asked.
        case cluster
        /// The last hour of this node, and of all members.
        case timeline, clusterTimeline
        /// The busiest clients of this node, and of all members.
        case clients, clusterClients
        /// See ``MemberList``.
        case members, targets
        /// See ``StopNotice`` and ``ChangeNotice``.
        case stopNotice, changeNotice
        /// The transports of MCP: Streamable HTTP, and the two paths of HTTP+SSE.
        case mcp, sse, message
        /// A message of HTTP+SSE that another node has forwarded.
        case relayedMessage
        /// A message of another node.
        case peer(PeerPath)
    }

    public let ports: Ports
    /// If empty, the handler checks the method.
    public let methods: [HTTPMethod]
    public let path: PathPattern
    public let access: Access
    /// The known query parameters; `nil` if unknown ones are ignored.
    public let parameters: [QueryParameter]?
    public let body: Body
    /// The conditions that a write honours. ``check(_:)`` rejects all others.
    let conditions: Conditions
    /// The way to make the write conditional, for that rejection.
    let alternative: String?
    public let action: Action
    public let kind: RouteKind

    init(
        _ methods: [HTTPMethod], _ path: PathPattern, _ access: Access, _ action: Action, on ports: Ports = .client,
        body: Body? = nil, parameters: [QueryParameter]? = [], if conditions: Conditions = [],
        else alternative: String? = nil
    ) {
        self.ports = ports
        self.methods = methods
        self.path = path
        self.access = access
        self.parameters = parameters
        self.body = body ?? (methods == [.delete] ? .unused : .document)
        // A DELETE never creates its subject.
        self.conditions = methods == [.delete] ? conditions.union(.impliedMatch) : conditions
        self.alternative = alternative
        self.action = action
        kind = RouteKind(path: path.text)
    }

    /// True if errors are sent as JSON-RPC errors.
    public var speaksJSONRPC: Bool {
        guard case .handler(let handler) = action else { return false }
        return [.mcp, .sse, .message, .relayedMessage].contains(handler)
    }

    /// The methods and the pattern, which contain nothing of a request.
    public var name: String { (methods.prefix(1).map(\.name) + [path.text]).joined(separator: " ") }

    /// True if the client decides how long its request takes.
    var isPacedByClient: Bool {
        guard case .handler(let handler) = action else { return false }
        return handler == .upload || handler == .download || handler == .logStream || handler == .backup
    }

    /// True if the response may be a stream.
    public var mayStream: Bool {
        guard case .handler(let handler) = action else { return false }
        return handler == .watch || handler == .etcd || handler == .backup || handler == .download || handler == .mcp
            || handler == .sse || handler == .logStream
    }
}

/// The path of a route, with its variable parts.
///
/// `/v1/sessions/{name}/entries` has a name without slashes. It may also be in the query (`/v1/sessions/entries?name=…`), for names that a
/// proxy would rewrite. In `/v1/kv/{key...}` the key is all that follows. `/mcp[/]` may end in a slash.
/// `/v1/queues/{name}/jobs/{id}/retry` has a member of a named thing, which may contain slashes.
public final class PathPattern: Sendable, ExpressibleByStringLiteral {
    enum Part {
        case none
        case optionalSlash
        case segment
        case rest
        case member
    }

    private static let nameParameter: [UInt8] = Array("name".utf8)

    /// The pattern as written.
    public let text: String
    private let head: [UInt8]
    /// The text between a name and a member.
    private let middle: [UInt8]
    private let tail: [UInt8]
    let part: Part

    public init(stringLiteral text: String) {
        self.text = text
        let pieces = text.split(omittingEmptySubsequences: false) { "{}[]".contains($0) }
        head = Array(pieces[0].utf8)
        middle = pieces.count == 5 ? Array(pieces[2].utf8) : []
        tail = pieces.count > 1 ? Array(pieces[pieces.count - 1].utf8) : []
        part =
            switch pieces.count > 1 ? pieces[1] : "" {
            case "": .none
            case "/": .optionalSlash
            case _ where pieces.count == 5: .member
            case let name: name.hasSuffix("...") ? .rest : .segment
            }
    }

    /// True if the request's path matches.
    func matches(_ request: HTTPRequest) -> Bool {
        let (slice, head) = (request.path, head)
        let path = slice.span
        // With the name in the query, the slash before it is absent.
        let fixed = head.span.extracting(droppingLast: part == .segment ? 1 : 0)
        guard path.extracting(first: fixed.count).equals(fixed) else { return false }
        let rest = path.extracting(droppingFirst: fixed.count)
        switch part {
        case .none: return rest.isEmpty
        case .rest: return true
        case .member: return member(of: request) != nil
        case .optionalSlash: return rest.isEmpty || rest.count == 1 && rest[0] == UInt8(ascii: "/")
        case .segment:
            let tail = tail
            guard rest.extracting(last: tail.count).equals(tail.span) else { return false }
            let segment = rest.extracting(droppingLast: tail.count)
            // The query is read last: it may be long.
            guard !segment.isEmpty else { return isNamed(in: request) }
            return segment[0] == UInt8(ascii: "/") && segment.firstIndex(of: UInt8(ascii: "/"), from: 1) == nil
                && !isNamed(in: request)
        }
    }

    /// True if the path would match if it had `%2F` in place of slashes.
    func hasSlashInName(_ request: HTTPRequest) -> Bool {
        guard part == .segment, request.path.starts(with: head) else { return false }
        let rest = request.path.dropFirst(head.count)
        return rest.suffix(tail.count).elementsEqual(tail) && rest.dropLast(tail.count).contains(UInt8(ascii: "/"))
    }

    /// The variable part of the path, still percent-encoded; `nil` if the query has it.
    /// - Precondition: the request's path matches.
    func chosenPart(of request: HTTPRequest) -> ArraySlice<UInt8>? {
        if part == .member { return request.path.dropFirst(head.count).prefix { $0 != UInt8(ascii: "/") } }
        return request.path.count < head.count + tail.count
            ? nil : request.path.dropFirst(head.count).dropLast(tail.count)
    }

    /// The member in a path that begins like the pattern, still percent-encoded; `nil` if it has none.
    func member(of request: HTTPRequest) -> ArraySlice<UInt8>? {
        guard part == .member else { return nil }
        let rest = request.path.dropFirst(head.count).drop { $0 != UInt8(ascii: "/") }
        guard rest.count > middle.count + tail.count, rest.starts(with: middle),
            rest.suffix(tail.count).elementsEqual(tail)
        else { return nil }
        return rest.dropFirst(middle.count).dropLast(tail.count)
    }

    private func isNamed(in request: HTTPRequest) -> Bool {
        request.query.map { QueryParameters.contains(Self.nameParameter, in: $0) } ?? false
    }
}

import HTTP
public import ReplicaTypes
public import StateMachine

/// The sender of a request, and what it may do. A class, since each request hands it on several times.
public final class Caller: Sendable {
    /// The proof of who the sender is.
    public enum Proof: Sendable, Equatable {
        /// None: the cluster has no tokens, and serves everybody.
        case notNeeded
        /// None, and the rules of the token `anonymous` apply.
        case anonymous
        /// A token, by the id of its secret.
        case secret(id: UInt64)
        /// A certificate of the clients' authority, whose common name is that of a token.
        case certificate
        /// The token in this node's data directory, or access to its stdin.
        case operatorToken
    }

    /// The name of its token. It stands in the audit log, and keeps the idempotency keys and MCP sessions of callers apart.
    public let name: String
    public let proof: Proof
    public let rules: AccessRules
    /// The IP address that it has connected from; `nil` for the node itself and for stdin.
    public let address: String?
    /// The `If-Lease` or `End-Lease` of an MCP request.
    public let lease: (claim: LeaseClaim, ends: Bool)?
    /// True if these headers are malformed or contradict each other. Only writes fail for that.
    public let hasInvalidLease: Bool

    public init(
        name: String, _ proof: Proof, _ rules: AccessRules, address: String? = nil,
        lease: (claim: LeaseClaim, ends: Bool)? = nil,
        hasInvalidLease: Bool = false
    ) {
        self.address = address
        self.lease = lease
        self.hasInvalidLease = hasInvalidLease
        self.name = name
        self.proof = proof
        self.rules = rules
    }

    /// The sender of a request that asks nothing of the replica.
    public static let nobody = Caller(name: "", .notNeeded, .nothing)
    /// Anybody, while the cluster has no tokens.
    public static let anybody = Caller(name: "", .notNeeded, .everything)
    /// The operator of this node, who can read its data directory. The node's own requests are made in its name, too.
    public static let nodeOperator = Caller(name: "operator", .operatorToken, .everything)

    /// The name under which its requests are counted; empty if it has shown no token.
    public var countedName: String { if case .anonymous = proof { "" } else { name } }

    /// The beginning of the scope of its idempotency keys: a key of another caller is another key.
    public var keyScope: [UInt8] { proof == .notNeeded ? [] : Array("\(name) ".utf8) }
}

/// The reason why a caller may not do something.
public struct Forbidden: Error, Sendable, CustomStringConvertible {
    public let description: String
    /// The kind of rule that the caller lacks; `nil` if no rule for data would help.
    var resource: AccessRules.Resource?

    static let firstToken = Forbidden(
        description: "creating the first token requires this node's operator-token, a file in its data directory")
}

extension APIError {
    public init(_ refusal: Forbidden) {
        let fields: [ErrorField] = refusal.resource.map { [.resource($0.description)] } ?? []
        self.init(.forbidden, "forbidden", refusal.description, fields: fields)
    }

    /// A 401, which names the scheme but no authorization server: that would send clients of MCP into an OAuth flow (RFC 6750, section 3).
    public static func unauthorized(_ message: String, isInvalidToken: Bool = false) -> APIError {
        let challenge = "Bearer realm=\"raftd\"\(isInvalidToken ? ", error=\"invalid_token\"" : "")"
        return APIError(.unauthorized, "unauthorized", message, [HTTPHeader("WWW-Authenticate", challenge)])
    }

    public static let unknownToken = unauthorized("the token is unknown, or was revoked", isInvalidToken: true)
}

// MARK: - The permission that each request to the replica needs

extension Caller {
    /// Checks a request to the replica. Every operation and query has its rule here.
    /// - Returns: the request, narrowed to what the caller may read if it is a list.
    /// - Throws: if the caller may not make it.
    public func admit(_ question: ClientRequest.Body) throws(Forbidden) -> ClientRequest.Body {
        if rules.isAdministrator {
            // Else whoever is first could lock out all others.
            if proof == .notNeeded, case .write(.token, _) = question { throw Forbidden.firstToken }
            return question
        }
        switch question {
        case .write(let operation, let key) where operation.deletionWithAttachedLogs != nil:
            try check(operation)
            return .write(operation.replacingAttachedLogs { $1.narrowed(of: $0.session, to: rules) }, key: key)
        case .write(let operation, _), .contents(.store(_, let operation, _)),
            .contents(.finish(_, _, let operation, _)):
            try check(operation)
            return question
        case .read(let query, let consistency): return .read(try admit(query), consistency)
        // A digest is no permission.
        case .contents: throw forbidden("access chunks")
        }
    }

    /// - Throws: if the caller may not have it carried out.
    public func check(_ operation: Operation) throws(Forbidden) {
        guard !rules.isAdministrator else { return }
        switch operation {
        case .put(let key, _, _), .delete(let key, _): try require(.write, .keys, key)
        case .transaction(let transaction):
            for comparison in transaction.compare { try require(.read, .keys, comparison.key) }
            for step in transaction.then + transaction.otherwise {
                if case .get(let key) = step {
                    try require(.read, .keys, key)
                } else {
                    try require(.write, .keys, step.key)
                }
            }
        case .session(let command):
            switch command.action {
            case .fork(let target, _), .copy(let target):
                try require(.read, .sessions, command.session)
                try require(.write, .sessions, target)
            case .write(let write):
                try require(.write, .sessions, command.session)
                for step in write.keys { try require(.write, .keys, step.key) }
            case .append, .trim, .delete, .deleteIf, .stage, .discardStage:
                try require(.write, .sessions, command.session)
                if let heap = command.tagging?.heap { try require(.write, .heaps, heap) }
            }
        case .heap(let command): try require(.write, .heaps, command.heap)
        case .contents(.put(let heap, _, _, _)), .contents(.delete(let heap, _)): try require(.write, .heaps, heap)
        case .contents(.compose(let heap, let parts, _, _)):
            try require(.write, .heaps, heap)
            for part in parts { try require(.read, .heaps, part) }
        case .etcd(let command): try check(command)
        case .lease(.grant(let name, _, _, _)): try requireLease(.write, name)
        case .lease(.release(let claim)): try requireLease(.write, claim.name)
        case .underLease(let claim, let ends, let operation):
            try requireLease(ends ? .write : .read, claim.name)
            try check(operation)
        case .expiring(let expiry, let operation):
            if case .with(let claim) = expiry { try requireLease(.write, claim.name) }
            try check(operation)
        case .deleteAll(let prefix): try requireWriteAll(.keys, prefix: prefix)
        case .deleteSessions(let prefix): try requireWriteAll(.sessions, prefix: prefix)
        case .queue(let command):
            try requireWriteAll(.keys, prefix: command.queue.root)
            if case .claim = command.action { try requireWriteAll(.leases, prefix: command.queue.root) }
        // A caller finds only its own sessions.
        case .mcpSession: break
        case .token, .backup, .lease(.expire), .contents(.sweep), .contents(.archive), .announce, .publishSettings,
            .compareHashes,
            .reportHash, .upgrade, .expireSessions, .purge, .keyClock:
            throw forbidden("administer the cluster")
        }
    }

    private func admit(_ query: Query) throws(Forbidden) -> Query {
        switch query {
        case .get(let key), .etcdKey(let key): try require(.read, .keys, key)
        case .list(let prefix, let startAfter, let limit, let maxBytes):
            return .list(
                prefix: try narrowed(.keys, prefix), startAfter: startAfter, limit: limit, maxBytes: maxBytes)
        case .level(let prefix, let delimiter, let startAfter, let limit):
            return .level(
                prefix: try narrowed(.keys, prefix), delimiter: delimiter, startAfter: startAfter, limit: limit)
        case .changes(let prefix, let position, let limit, let maxBytes):
            return .changes(prefix: try narrowed(.keys, prefix), after: position, limit: limit, maxBytes: maxBytes)
        case .withRevision(let query): return .withRevision(try admit(query))
        case .session(let query): return .session(try admit(query))
        case .heap(.heaps(let tags, let prefix, let startAfter, let limit, let maxBytes)):
            return .heap(
                .heaps(
                    with: tags, prefix: try narrowed(.heaps, prefix), startAfter: startAfter, limit: limit,
                    maxBytes: maxBytes))
        case .heap(.withContents(let tags, let prefix, let startAfter, let limit, let maxBytes)):
            return .heap(
                .withContents(
                    with: tags, prefix: try narrowed(.heaps, prefix), startAfter: startAfter, limit: limit,
                    maxBytes: maxBytes))
        case .excerpt(let excerpt): try require(.read, .heaps, excerpt.heap)
        case .heap(.tags(let heap)), .heap(.heap(let heap)): try require(.read, .heaps, heap)
        case .lease(.get(let name)): try requireLease(.read, name)
        case .lease(.list(let prefix, let startAfter, let limit, let maxBytes)):
            let isOfKeys = prefix.starts(with: Lease.keyPrefix)
            let narrowed =
                isOfKeys
                ? Lease.name(ofKey: try narrowed(.keys, Array(prefix.dropFirst(Lease.keyPrefix.count))))
                : try narrowed(.leases, prefix)
            return .lease(.list(prefix: narrowed, startAfter: startAfter, limit: limit, maxBytes: maxBytes))
        case .renew(let claims), .confirmRenewal(let claims):
            for claim in claims { try requireLease(.write, claim.name) }
        case .queue(let query): try check(query)
        case .etcd(let operation): try check(operation)
        case .dryRun(let operation): try check(operation)
        case .revision, .regrant, .leaseTime: break
        case .snapshot: throw forbidden("read the whole state")
        case .tokens: throw forbidden("list tokens")
        }
        return query
    }

    private func admit(_ query: SessionQuery) throws(Forbidden) -> SessionQuery {
        switch query {
        case .names(let prefix, let startAfter, let limit, let maxBytes):
            return .names(
                prefix: try narrowed(.sessions, prefix), startAfter: startAfter, limit: limit, maxBytes: maxBytes)
        case .summaries(let prefix, let startAfter, let limit, let maxBytes, let withState):
            return .summaries(
                prefix: try narrowed(.sessions, prefix), startAfter: startAfter, limit: limit, maxBytes: maxBytes,
                withState: withState)
        case .recent(let prefix, let startAfter, let limit, let maxBytes, let withState):
            return .recent(
                prefix: try narrowed(.sessions, prefix), startAfter: startAfter, limit: limit, maxBytes: maxBytes,
                withState: withState)
        case .matches(var search):
            search.prefix = try narrowed(.sessions, search.prefix)
            return .matches(search)
        case .summarized(let inner, let session, let withState):
            try require(.read, .sessions, session)
            return .summarized(try admit(inner), session: session, withState: withState)
        case .entries(let session, _, _, _, _), .search(let session, _, _, _, _, _), .latest(let session),
            .tail(let session, _, _), .summary(let session):
            try require(.read, .sessions, session)
            return query
        }
    }

    private func check(_ query: QueueQuery) throws(Forbidden) {
        switch query {
        case .hasWork(let queue, let claim, _): try check(.queue(QueueCommand(queue, .claim(claim, outcomes: []))))
        case .stats(let queue, _), .jobs(let queue, _, _, _, _, _, _), .job(let queue, _, _), .claimed(let queue, _):
            guard !rules.mayReadAll(.keys, prefix: queue.root) else { return }
            throw forbidden("read \(AccessRules.Scope(resource: .keys, name: queue.root, isPrefix: true).text)", .keys)
        case .queues:
            // The query omits what the caller may not read, but an empty list would say that there are no jobs.
            let prefix = QueueLayout.prefix
            let isPartly = (rules.read + rules.write).contains { $0.resource == .keys && $0.name.starts(with: prefix) }
            guard isPartly || rules.mayReadAll(.keys, prefix: prefix) else { throw forbidden("read any queue", .keys) }
        }
    }

    // MARK: Rules

    private func requireWriteAll(_ resource: AccessRules.Resource, prefix: [UInt8]) throws(Forbidden) {
        guard rules.mayWriteAll(resource, prefix: prefix) else {
            throw forbidden(
                "write \(AccessRules.Scope(resource: resource, name: prefix, isPrefix: true).text)", resource)
        }
    }

    public func requireRead(_ resource: AccessRules.Resource, _ name: [UInt8]) throws(Forbidden) {
        try require(.read, resource, name)
    }

    private enum Access: String { case read, write }

    private func require(
        _ access: Access, _ resource: AccessRules.Resource, _ name: [UInt8]
    ) throws(Forbidden) {
        let isAllowed = access == .read ? rules.mayRead(resource, name) : rules.mayWrite(resource, name)
        guard isAllowed else {
            let scope = AccessRules.Scope(resource: resource, name: name, isPrefix: false)
            throw forbidden("\(access.rawValue) \(scope.text)", resource)
        }
    }

    /// A key's own lease falls under the rules for the key.
    private func requireLease(_ access: Access, _ name: [UInt8]) throws(Forbidden) {
        guard name.starts(with: Lease.keyPrefix) else { return try require(access, .leases, name) }
        try require(access, .keys, Array(name.dropFirst(Lease.keyPrefix.count)))
    }

    /// The prefix of a list that has only what the caller may read.
    private func narrowed(_ resource: AccessRules.Resource, _ prefix: [UInt8]) throws(Forbidden) -> [UInt8] {
        let scope = try readable(resource, prefix: prefix)
        // A list has no way to show one name alone.
        guard scope.isPrefix else { throw forbidden("list more than \(scope.text)", resource) }
        return scope.name
    }

    /// The part of all names with a prefix that the caller may read.
    /// - Throws: if that is nothing, or more than one rule allows.
    public func readable(
        _ resource: AccessRules.Resource, prefix: [UInt8]
    ) throws(Forbidden) -> AccessRules.Scope {
        if rules.isAdministrator { return AccessRules.Scope(resource: resource, name: prefix, isPrefix: true) }
        guard let scope = rules.narrowed(resource, prefix: prefix) else {
            throw forbidden(
                "read \(AccessRules.Scope(resource: resource, name: prefix, isPrefix: true).text) as a whole", resource)
        }
        return scope
    }

    public func forbidden(_ what: String, _ resource: AccessRules.Resource? = nil) -> Forbidden {
        let sender = proof == .anonymous ? "a request without a token" : "the token `\(name)`"
        return Forbidden(description: "\(sender) may not \(what); it may \(rules.summary)", resource: resource)
    }
}

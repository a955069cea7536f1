import API
import Bytes
import HTTP
import Raft
import Replica
import StateMachine
import TLS
import Transport

/// Finds out who sends a request: by its bearer token (RFC 6750), or by the certificate of its connection.
final class Authenticator {
    enum Verdict {
        case caller(Caller)
        /// This node does not know the token. Another one may have made it a moment ago.
        case unknownToken
        /// The tokens may have changed since this node last asked the leader.
        case outdated
    }

    /// The proofs that come with a request. A token counts before a certificate.
    struct Credentials {
        let authorization: HTTPRequest.Authorization
        /// In a certificate of `--client-ca`.
        let commonName: String?
    }

    private struct Inquiry {
        let needsLeader: Bool
        let completion: (APIError?) -> Void
    }

    private let replica: any ReplicaAccess
    private let operatorToken: OperatorToken?
    /// True if every node must show its certificate on the cluster port.
    private let wantsCertificates: Bool
    /// The requests that wait for the next question to the leader, and for the one under way. There is one question at a time for all of them.
    private var waiting: [Inquiry] = []
    private var asking: [Inquiry] = []
    private var isInquiring = false

    init(_ replica: any ReplicaAccess, operatorToken: OperatorToken?, wantsCertificates: Bool) {
        self.replica = replica
        self.operatorToken = operatorToken
        self.wantsCertificates = wantsCertificates
    }

    /// Identifies the sender of a request.
    /// - Parameter isCurrent: true if the tokens are to be taken as they are known here.
    /// - Throws: 401 or 403 if the route does not serve it.
    func identify(
        _ request: HTTPRequest, from client: HTTPClientIdentity, for access: Route.Access, isCurrent: Bool = false
    ) throws(APIError) -> Verdict {
        let isNode = !client.certificateNames.isEmpty
        var credentials: Credentials {
            Credentials(authorization: request.authorization, commonName: client.commonName)
        }
        switch access {
        case .everybody, .etcd: return .caller(.nobody)
        case .node:
            try requireNode(isNode)
            return .caller(.nobody)
        case .relay:
            try requireNode(isNode)
            return try identify(credentials, isCurrent: isCurrent)
        case .joiningNode, .metrics:
            if isNode, case .none = request.authorization { return .caller(.nobody) }
            return try permitted(try identify(credentials, isCurrent: isCurrent), access)
        case .permitted, .administrator:
            return try permitted(try identify(credentials, isCurrent: isCurrent), access)
        }
    }

    private func requireNode(_ isNode: Bool) throws(APIError) {
        guard isNode || !wantsCertificates else {
            throw APIError(
                .forbidden, "no_certificate", "only nodes talk here, with a certificate of the cluster's authority")
        }
    }

    private func permitted(_ verdict: Verdict, _ access: Route.Access) throws(APIError) -> Verdict {
        guard case .caller(let caller) = verdict, !caller.rules.isAdministrator else { return verdict }
        switch access {
        case .metrics where !caller.rules.readsMetrics: throw APIError(caller.forbidden("read metrics"))
        case .administrator, .joiningNode: throw APIError(caller.forbidden("administer the cluster"))
        default: return verdict
        }
    }

    /// The error for a request whose body need not be received, since its route does not serve the sender.
    func refusal(
        of request: HTTPRequest, from client: HTTPClientIdentity, for access: Route.Access
    ) -> HTTPParseError? {
        guard !request.method.isSafe, wantsCertificates || replica.isClosed else { return nil }
        do throws(APIError) {
            let etcd = Credentials(
                authorization: .init(etcd: access == .etcd ? request.headers.firstBytes("authorization") : nil),
                commonName: client.commonName)
            let verdict =
                try access == .etcd && request.contentLength ?? 0 > 64 << 10
                ? identify(etcd, isCurrent: true) : identify(request, from: client, for: access, isCurrent: true)
            guard case .unknownToken = verdict,
                request.mayBeLarge
            else { return nil }
            // So that it is known when it comes again, if there is such a token.
            inquire { _ in }
            throw .unauthorized("the token is unknown here: if it was just created, ask again", isInvalidToken: true)
        } catch {
            return error.parseError
        }
    }

    /// Checks that a message comes from the node that it names.
    /// - Throws: 403 if the certificate names another one.
    func check(_ sender: Identity, against client: HTTPClientIdentity) throws(APIError) {
        guard !client.certificateNames.isEmpty,
            !client.certificateNames.contains(sender.nodeID.lowercased())
        else { return }
        throw APIError(
            .forbidden, "wrong_certificate",
            "the certificate is of \(client.certificateNames.joined(separator: ", ")), not of \(sender.nodeID)")
    }

    /// Checks an operator's request.
    /// - Throws: 403 unless an administrator sends it, or the node itself that shall join.
    func check(_ change: AdminRequest, by caller: Caller, from client: HTTPClientIdentity) throws(APIError) {
        guard !caller.rules.isAdministrator else { return }
        if case .join(let nodeID, _, _) = change, client.certificateNames.contains(nodeID.lowercased()) { return }
        throw APIError(
            .forbidden, "wrong_certificate",
            "a node may add only itself, and the certificate is of \(client.certificateNames.joined(separator: ", "))")
    }

    // MARK: Tokens

    func identify(_ credentials: Credentials, isCurrent: Bool) throws(APIError) -> Verdict {
        let authorization = credentials.authorization
        if case .bearer(let token) = authorization, operatorToken?.matches(token) == true {
            return .caller(.nodeOperator)
        }
        if !isCurrent {
            switch replica.tokenStanding {
            case .current: break
            case .aging: if !isInquiring { inquire { _ in } }
            case .outdated, .leaderless: return .outdated
            }
        }
        let isClosed = replica.isClosed
        switch authorization {
        case .bearer(let token):
            return isClosed ? try identify(token) : .caller(.anybody)
        case .none where isClosed:
            if let name = credentials.commonName {
                guard let token = replica.stateMachine.token(named: Array(name.utf8)),
                    token.isValid(at: WallClock.milliseconds)
                else {
                    throw .unauthorized(
                        "the certificate is of `\(Printable.text(name))`, and no token has that name: create one")
                }
                return .caller(Caller(token, .certificate))
            }
            guard let token = replica.stateMachine.token(named: AccessToken.anonymousName),
                token.isValid(at: WallClock.milliseconds)
            else { throw .unauthorized("this cluster wants a token: send `Authorization: Bearer TOKEN`") }
            return .caller(Caller(token, .anonymous))
        case .invalid where isClosed:
            throw .unauthorized("the Authorization header has no token of raftd", isInvalidToken: true)
        case .none, .invalid: return .caller(.anybody)
        }
    }

    private func identify(_ token: BearerToken) throws(APIError) -> Verdict {
        guard let (known, secret) = replica.stateMachine.token(bySecret: token.id) else { return .unknownToken }
        let now = WallClock.milliseconds
        guard SHA256.areEqual(SHA256.digest(token.text), secret.digest) else { throw .unknownToken }
        guard known.isValid(at: now), secret.isValid(at: now) else {
            throw .unauthorized("the token has expired: get a new one", isInvalidToken: true)
        }
        return .caller(Caller(known, .secret(id: token.id)))
    }

    /// Learns of all tokens that were acknowledged before, to identify the sender of a request again.
    /// - Parameters:
    ///   - needsLeader: false for a request that is served without one, too. It waits only until this node knows that there is none.
    ///   - completion: called with an error if the leader cannot be asked.
    func inquire(needsLeader: Bool = true, completion: @escaping (APIError?) -> Void) {
        waiting.append(Inquiry(needsLeader: needsLeader, completion: completion))
        if !isInquiring { inquire() }
    }

    /// True if requests that need no leader wait for one, though there has been none for a while.
    var hasNeedlessWaits: Bool {
        guard isInquiring, case .leaderless = replica.tokenStanding else { return false }
        return asking.contains { !$0.needsLeader } || waiting.contains { !$0.needsLeader }
    }

    func endNeedlessWaits() {
        let released = (asking + waiting).filter { !$0.needsLeader }
        asking.removeAll { !$0.needsLeader }
        waiting.removeAll { !$0.needsLeader }
        for inquiry in released { inquiry.completion(APIError(Answer.unavailable(reason: "there is no leader"))) }
    }

    private func inquire() {
        (asking, waiting) = (waiting, [])
        isInquiring = true
        replica.ask(.read(.revision, .linearizable)) { [self] answer in
            let served = asking
            (asking, isInquiring) = ([], false)
            var failure: APIError?
            if case .revision = answer {} else { failure = APIError(answer) }
            for inquiry in served { inquiry.completion(failure) }
            if !waiting.isEmpty, !isInquiring { inquire() }
        }
    }

    /// True while the proof of a caller holds: a stream outlives the request that began it.
    func isPermitted(_ caller: Caller) -> Bool {
        switch caller.proof {
        case .operatorToken: return true
        case .notNeeded: return !replica.isClosed
        case .anonymous, .secret, .certificate:
            guard let token = replica.stateMachine.token(named: Array(caller.name.utf8)),
                token.isValid(at: WallClock.milliseconds),
                token.rules == caller.rules
            else { return false }
            guard case .secret(let id) = caller.proof else { return true }
            return token.secrets.contains { $0.id == id && $0.isValid(at: WallClock.milliseconds) }
        }
    }
}

extension HTTPRequest {
    /// True unless its body has at most 64 KiB.
    fileprivate var mayBeLarge: Bool {
        guard let length = headers.first("content-length") else { return headers.contains("transfer-encoding") }
        return Int(length).map { $0 > 64 << 10 } ?? true
    }
}

extension Caller {
    convenience init(_ token: AccessToken, _ proof: Proof) {
        self.init(name: String(decoding: token.name, as: UTF8.self), proof, token.rules)
    }
}

extension AccessToken {
    /// - Parameter now: Unix time in milliseconds.
    func isValid(at now: UInt64) -> Bool { expiresAt.map { now < $0 } ?? true }
}

extension AccessToken.Secret {
    /// - Parameter now: Unix time in milliseconds.
    func isValid(at now: UInt64) -> Bool { expiresAt.map { now < $0 } ?? true }
}

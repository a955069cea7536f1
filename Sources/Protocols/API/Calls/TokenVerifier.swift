import Bytes
public import HTTP
import ReplicaTypes
import StateMachine

/// Finds the caller of a request among the cluster's tokens, and asks the leader when they may have changed.
public final class TokenVerifier {
    public enum Verdict {
        case caller(Caller)
        /// This node does not know the token. Another one may have made it a moment ago.
        case unknownToken
        /// The tokens may have changed since this node last asked the leader.
        case outdated
    }

    /// The proofs that come with a request. A token counts before a certificate.
    public struct Credentials {
        public let authorization: HTTPRequest.Authorization
        /// In a certificate of `--client-ca`.
        public let commonName: String?

        public init(authorization: HTTPRequest.Authorization, commonName: String?) {
            self.authorization = authorization
            self.commonName = commonName
        }
    }

    private struct Inquiry {
        let needsLeader: Bool
        let completion: (APIError?) -> Void
    }

    private let replica: any ReplicaClient
    private let wallClock: () -> UInt64
    private let isOperatorToken: (BearerToken) -> Bool
    private let hasDigest: (BearerToken, [UInt8]) -> Bool
    /// The requests that wait for the next read barrier, and for the one in flight. All of them share one at a time.
    private var waiting: [Inquiry] = []
    private var asking: [Inquiry] = []
    private var isInquiring = false

    /// - Parameters:
    ///   - wallClock: returns Unix time in milliseconds.
    ///   - hasDigest: compares the SHA-256 of a token with a stored one, in constant time.
    public init(
        _ replica: any ReplicaClient, wallClock: @escaping () -> UInt64,
        isOperatorToken: @escaping (BearerToken) -> Bool, hasDigest: @escaping (BearerToken, [UInt8]) -> Bool
    ) {
        self.replica = replica
        self.wallClock = wallClock
        self.isOperatorToken = isOperatorToken
        self.hasDigest = hasDigest
    }

    /// True if this node requires tokens but has none, as on an empty disk. Only the leader can tell which are valid.
    public var areMissing: Bool { replica.isClosed && !replica.sharedState.value.isClosed }

    /// - Parameter isCurrent: true if the tokens are to be taken as they are known here.
    /// - Throws: 401 for credentials that are missing, wrong or expired.
    public func identify(_ credentials: Credentials, isCurrent: Bool) throws(APIError) -> Verdict {
        let authorization = credentials.authorization
        if case .bearer(let token) = authorization, isOperatorToken(token) {
            return .caller(.nodeOperator)
        }
        if !isCurrent {
            switch replica.tokenStanding {
            case .current: break
            case .aging: if !isInquiring { inquire { _ in } }
            case .outdated, .lagging, .leaderless: return .outdated
            }
        }
        let isClosed = replica.isClosed
        switch authorization {
        case .bearer(let token):
            return isClosed ? try identify(token) : .caller(.anybody)
        case .none where isClosed:
            if let name = credentials.commonName {
                guard let token = replica.sharedState.read({ $0.token(named: Array(name.utf8)) }),
                    token.isValid(at: wallClock())
                else {
                    throw .unauthorized(
                        "the certificate is for `\(Printable.text(name))`, but no token has that name: create one")
                }
                return .caller(Caller(token, .certificate))
            }
            guard let token = replica.sharedState.read({ $0.token(named: AccessToken.anonymousName) }),
                token.isValid(at: wallClock())
            else { throw .unauthorized("this cluster requires a token: send `Authorization: Bearer TOKEN`") }
            return .caller(Caller(token, .anonymous))
        case .invalid where isClosed:
            throw .unauthorized("the Authorization header does not contain a raftd token", isInvalidToken: true)
        case .none, .invalid: return .caller(.anybody)
        }
    }

    private func identify(_ token: BearerToken) throws(APIError) -> Verdict {
        guard let (known, secret) = replica.sharedState.read({ $0.token(bySecret: token.id) }) else {
            return .unknownToken
        }
        let now = wallClock()
        guard hasDigest(token, secret.digest) else { throw .unknownToken }
        guard known.isValid(at: now), secret.isValid(at: now) else {
            throw .unauthorized("the token has expired: get a new one", isInvalidToken: true)
        }
        return .caller(Caller(known, .secret(id: token.id)))
    }

    /// Learns of all tokens that were acknowledged before, to identify the sender of a request again.
    /// - Parameters:
    ///   - needsLeader: false for a request that is served without one, too. It waits only until this node knows that there is none.
    ///   - completion: called with an error if the leader cannot be asked.
    public func inquire(needsLeader: Bool = true, completion: @escaping (APIError?) -> Void) {
        waiting.append(Inquiry(needsLeader: needsLeader, completion: completion))
        if !isInquiring { inquire() }
    }

    /// True if requests that need no leader wait for one, though there has been none for a while.
    public var hasNeedlessWaits: Bool {
        guard isInquiring, case .leaderless = replica.tokenStanding else { return false }
        return asking.contains { !$0.needsLeader } || waiting.contains { !$0.needsLeader }
    }

    public func endNeedlessWaits() {
        let released = (asking + waiting).filter { !$0.needsLeader }
        asking.removeAll { !$0.needsLeader }
        waiting.removeAll { !$0.needsLeader }
        for inquiry in released { inquiry.completion(.unavailable("there is no leader")) }
    }

    private func inquire() {
        (asking, waiting) = (waiting, [])
        isInquiring = true
        replica.readBarrier { [self] result in
            let served = asking
            (asking, isInquiring) = ([], false)
            var failure: APIError?
            if case .failure(let reason) = result { failure = APIError(reason) }
            for inquiry in served { inquiry.completion(failure) }
            if !waiting.isEmpty, !isInquiring { inquire() }
        }
    }

    /// A value that changes whenever a token or a secret expires.
    struct Expiries: Equatable {
        let tokenRevision: UInt64
        let count: Int
    }

    var expiries: Expiries {
        let (state, now) = (replica.stateMachine, wallClock())
        let count = state.allTokens.reduce(0) { count, token in
            count + (token.isValid(at: now) ? 0 : 1) + token.secrets.count { !$0.isValid(at: now) }
        }
        return Expiries(tokenRevision: state.tokenRevision, count: count)
    }

    /// True while the proof of a caller holds: a stream outlives the request that began it.
    public func isPermitted(_ caller: Caller) -> Bool {
        switch caller.proof {
        case .operatorToken: return true
        case .notNeeded: return !replica.isClosed
        case .anonymous, .secret, .certificate:
            guard let token = replica.sharedState.read({ $0.token(named: Array(caller.name.utf8)) }),
                token.isValid(at: wallClock()),
                token.rules == caller.rules
            else { return false }
            guard case .secret(let id) = caller.proof else { return true }
            return token.secrets.contains { $0.id == id && $0.isValid(at: wallClock()) }
        }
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

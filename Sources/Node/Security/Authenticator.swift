import API
import HTTP
import PeerProtocol
import Raft
import Reactor
import StateMachine
import TLS
import Transport

/// Finds out who sends a request: by its bearer token (RFC 6750), or by the certificate of its connection.
final class Authenticator {
    typealias Verdict = TokenVerifier.Verdict
    typealias Credentials = TokenVerifier.Credentials

    let tokens: TokenVerifier
    private let replica: any ReplicaAccess
    /// True if every node must show its certificate on the cluster port.
    private let wantsCertificates: Bool

    init(_ replica: any ReplicaAccess, operatorToken: OperatorToken?, wantsCertificates: Bool) {
        self.replica = replica
        self.wantsCertificates = wantsCertificates
        tokens = TokenVerifier(
            replica, wallClock: { WallClock.milliseconds }, isOperatorToken: { operatorToken?.matches($0) == true },
            hasDigest: { SHA256.areEqual(SHA256.digest($0.text), $1) })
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
            return try tokens.identify(credentials, isCurrent: isCurrent)
        case .joiningNode, .metrics:
            if isNode, case .none = request.authorization { return .caller(.nobody) }
            return try permitted(try tokens.identify(credentials, isCurrent: isCurrent), access)
        case .permitted, .administrator:
            return try permitted(try tokens.identify(credentials, isCurrent: isCurrent), access)
        }
    }

    private func requireNode(_ isNode: Bool) throws(APIError) {
        guard isNode || !wantsCertificates else {
            throw APIError(
                .forbidden, "no_certificate",
                "this path is for traffic between nodes, and requires a certificate from the cluster CA")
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
                ? tokens.identify(etcd, isCurrent: true) : identify(request, from: client, for: access, isCurrent: true)
            guard case .unknownToken = verdict,
                request.mayBeLarge
            else { return nil }
            // So that it is known when it comes again, if there is such a token.
            tokens.inquire { _ in }
            throw .unauthorized(
                "the token is unknown on this node: if it was just created, retry", isInvalidToken: true)
        } catch {
            return error.response.status == .unauthorized && tokens.areMissing ? nil : error.parseError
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
            "the certificate is for \(client.certificateNames.joined(separator: ", ")), not for \(sender.nodeID)")
    }

    /// Checks an operator's request.
    /// - Throws: 403 unless an administrator sends it, or the node itself that shall join.
    func check(_ change: AdminRequest, by caller: Caller, from client: HTTPClientIdentity) throws(APIError) {
        guard !caller.rules.isAdministrator else { return }
        if case .join(let nodeID, _, _) = change, client.certificateNames.contains(nodeID.lowercased()) { return }
        throw APIError(
            .forbidden, "wrong_certificate",
            "a node may add only itself, and the certificate is for \(client.certificateNames.joined(separator: ", "))")
    }
}

extension HTTPRequest {
    /// True unless its body has at most 64 KiB.
    fileprivate var mayBeLarge: Bool {
        guard let length = headers.first("content-length") else { return headers.contains("transfer-encoding") }
        return Int(length).map { $0 > 64 << 10 } ?? true
    }
}

extension HTTPClientIdentity {
    var ip: String { address?.ip ?? "an unknown address" }
}

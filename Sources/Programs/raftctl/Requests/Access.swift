import Bytes
import HTTP
import Raft
import TLS
import Transport

/// The trust and the identity of a request: who is trusted, and the token that says who asks.
struct Access {
    private let context: TLSContext
    private let hasOwnAuthority: Bool
    private let found: FoundToken?
    private let sendsTokenInPlainText: Bool
    /// True if the token is from a node's data directory, so that only this node accepts it.
    let hasOperatorToken: Bool

    /// - Parameters:
    ///   - authority: whose certificates are trusted; nil for the system's authorities.
    ///   - sendsTokenInPlainText: true if the token may go over a network without TLS.
    init(
        trusting authority: CertificateAuthority? = nil, token: FoundToken? = nil, sendsTokenInPlainText: Bool = false
    ) throws(ToolFailure) {
        do {
            context = try TLSContext.client(trusting: authority)
        } catch {
            throw ToolFailure("cannot use TLS: \(error)")
        }
        hasOwnAuthority = authority != nil
        found = token
        hasOperatorToken = token?.isOperatorToken ?? false
        self.sendsTokenInPlainText = sendsTokenInPlainText
    }

    /// A node replaces its operator token at each start, and would audit a request with the previous one.
    var token: BearerToken? { found?.reread.token }

    /// Makes a client speak to this endpoint. The token stays here if it must not go there.
    func configure(_ options: inout HTTPClientOptions, for endpoint: Endpoint) {
        if endpoint.usesTLS { options.tls = ClientTLS(context, serverName: endpoint.address.host) }
        if let token, maySendToken(to: endpoint) { options.headers.append(token.header) }
    }

    private func maySendToken(to endpoint: Endpoint) -> Bool {
        endpoint.usesTLS || endpoint.isLoopback || sendsTokenInPlainText
    }

    /// The endpoints to which the token may go; all without a token.
    /// - Throws: if it may go to none of them.
    func permitted(_ endpoints: [Endpoint]) throws(ToolFailure) -> [Endpoint] {
        let permitted = endpoints.filter { found == nil || maySendToken(to: $0) }
        if permitted.isEmpty, let first = endpoints.first { try check(first) }
        return permitted
    }

    /// - Throws: if there is a token that must not go to this endpoint.
    func check(_ endpoint: Endpoint) throws(ToolFailure) {
        guard let found, !maySendToken(to: endpoint) else { return }
        throw ToolFailure(
            """
            the token from \(found.source) would be sent to \(endpoint) in plain text: use https://, --insecure to send it \
            anyway, or --token-file /dev/null to send none
            """)
    }
}

/// The report of nodes that refuse.
extension Access {
    /// The error of a node's refusal; exit 77 if it is about the token.
    func failure(_ error: ServerError, from endpoint: Endpoint) -> ToolFailure {
        let sender = found.map { "the token \($0.token.idText) from \($0.source)" }
        switch error.status.code {
        case 401:
            let cure =
                "give one with --token-file, or save it in ~/.config/raftctl/token; on a node, root can give the operator-token in its data directory"
            let what = sender.map { "does not accept \($0)" } ?? "requires a token: \(cure)"
            return ToolFailure("\(endpoint) \(what): \(error.message)", ToolExit.accessDenied)
        case 403:
            return ToolFailure(
                "\(endpoint) denied permission to \(sender ?? "requests without a token"): \(error.message)",
                ToolExit.accessDenied)
        default: return ToolFailure("\(endpoint) responded: \(error.message)", error.failure.status)
        }
    }

    /// The reason for which a node could not be asked, in one line.
    func reason(_ error: HTTPClientError, at endpoint: Endpoint) -> String {
        let text = "\(endpoint): \(error)"
        guard !hasOwnAuthority, text.contains("not trusted here") else { return text }
        return "\(text) (only the system's CAs are trusted: give the cluster's CA file with --ca)"
    }

    /// The status in a response to `GET /raft/status`.
    func status(
        _ answer: Result<HTTPClientResponse, HTTPClientError>, of endpoint: Endpoint
    ) -> Result<NodeStatus, ToolFailure> {
        document(answer, of: endpoint).map { NodeStatus(document: $0, usesTLS: endpoint.usesTLS) }
    }

    /// The JSON object that a node has answered with.
    func document(
        _ answer: Result<HTTPClientResponse, HTTPClientError>, of endpoint: Endpoint
    ) -> Result<JSONObject, ToolFailure> {
        switch answer {
        case .success(let response) where response.status == .ok:
            if let document = JSONObject(reading: response.body) { return .success(document) }
            return .failure(ToolFailure("\(endpoint) returned an unexpected response: check that it is a raftd port"))
        case .success(let response) where response.status.hundreds == 5:
            return .failure(
                ToolFailure("\(endpoint) responded: \(ServerError(response).message)", ToolExit.unavailable))
        case .success(let response): return .failure(failure(ServerError(response), from: endpoint))
        case .failure(let error): return .failure(ToolFailure(reason(error, at: endpoint), ToolExit.unavailable))
        }
    }
}

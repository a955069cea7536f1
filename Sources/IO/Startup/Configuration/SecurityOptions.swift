/// The certificates of a node's ports, and who is served without any proof.
public struct SecurityOptions: Sendable, Equatable {
    /// The certificate of the client port.
    public enum ClientCertificate: Sendable, Equatable {
        /// Issued by the node with the key of the cluster's authority.
        case issued
        /// Files with the chain and the key.
        case files([String])
    }

    /// The file of the authority that issues the nodes' certificates; nil for a cluster without TLS between its nodes.
    public let clusterAuthority: String?
    /// The files with this node's certificate and key; empty if the node issues its own.
    let clusterCertificate: [String]
    /// Nil for a client port without TLS.
    public let clientCertificate: ClientCertificate?
    /// The file of the authority that issues the certificates of clients; nil if they have none.
    let clientAuthority: String?
    /// True to serve also public addresses without tokens, and on the cluster port nodes without TLS.
    public let isInsecure: Bool
    /// `--require-tokens`
    public let requiresTokens: Bool

    /// True if any port has TLS.
    public var usesTLS: Bool { clusterAuthority != nil || clientCertificate != nil }

    /// True if that port, or else the cluster port, accepts only TLS.
    public func hasTLS(onClientPort: Bool) -> Bool {
        onClientPort ? clientCertificate != nil : clusterAuthority != nil && !isInsecure
    }

    /// - Throws: for a certificate without an authority.
    init(_ settings: Settings) throws(StartFailure) {
        clusterAuthority = try settings.path(.clusterCA)
        clusterCertificate = try settings.paths(.clusterCert)
        isInsecure = try settings.isOn(.insecure)
        requiresTokens = try settings.isOn(.requireTokens)
        let files = try settings.paths(.httpCert)
        clientCertificate = files.isEmpty ? nil : files == ["auto"] ? .issued : .files(files)
        clientAuthority = try settings.path(.clientCA)
        if clientCertificate == nil, let setting = settings[.clientCA] {
            throw setting.refusal("needs TLS on the client port: give --http-cert")
        }
        guard clusterAuthority == nil else { return }
        if let setting = settings[.clusterCert] {
            throw setting.refusal("needs --cluster-ca: give the CA that issued it")
        }
        if clientCertificate == .issued, let setting = settings[.httpCert] {
            throw setting.refusal(
                "needs --cluster-ca, whose key issues the certificate: give both, or a certificate file")
        }
    }

    /// Checks for the variable with which mcp-js protects its cluster port. raftd does not use it.
    /// - Returns: a warning if it is set, and operators' requests may need no token.
    /// - Throws: if it is set, and the port accepts nodes without a certificate.
    func checkClusterToken(_ settings: Settings) throws(StartFailure) -> String? {
        let name = "MCP_V8_CLUSTER_TOKEN"
        guard settings[.clusterPort] != nil, settings.surroundings.variable(name)?.isEmpty == false else { return nil }
        guard hasTLS(onClientPort: false) else {
            throw StartFailure(
                """
                \(name) is set, but raftd does not use it, so the cluster port would be unprotected: give \
                --cluster-ca without --insecure, and create a token (docs/operations/security.md). To run without \
                protection, unset the variable
                """, status: .usage)
        }
        return requiresTokens
            ? nil : "\(name) is ignored: joins and leaves need a token only after raftctl token create"
    }
}

import Bytes
import HTTP
import Raft
import Reactor
public import TLS

/// The TLS of a node, made from the files that its flags name.
public struct NodeCertificates: Sendable {
    /// The time for which a certificate is valid that the node issues to itself, and the age at which it makes a new one.
    private static let issuedDays = 365
    private static let renewalSeconds: Int64 = 30 * 86_400
    private static let maximumFileSize = 1 << 20

    /// For accepting connections at each port; nil without TLS.
    public private(set) var clientPort: TLSContext?
    public private(set) var clusterPort: TLSContext?
    /// For connections to other nodes; nil without TLS.
    public private(set) var peers: TLSContext?
    /// The ends of the certificates in use.
    public private(set) var expiries: [Expiry] = []
    /// When a new revocation list is due; see ``CertificateAuthority/nextRevocationList``.
    public private(set) var nextRevocationList: Int64?
    /// A hash of all files, to notice that one has changed.
    private let digest: [UInt8]
    /// The same of `--cluster-ca` and `--cluster-cert`.
    private let clusterDigest: [UInt8]
    /// When they were made, in seconds since 1970; nil if the node has issued none.
    private var issuedAt: Int64?

    /// The end of a certificate, or of the authority that has issued it if that comes first.
    public struct Expiry: Sendable {
        /// `client` or `cluster`
        public let port: String
        public let subject: String
        /// In seconds since 1970.
        public let time: Int64
    }

    /// Reads the files, and issues what is to be issued.
    /// - Parameters:
    ///   - now: seconds since 1970.
    ///   - present: the certificates in use, at a reload.
    /// - Throws: for a file that cannot be read or used, or a certificate that the other nodes would reject.
    public init(for options: Options, replacing present: NodeCertificates? = nil, now: Int64) throws(StartFailure) {
        let files = try Files(options.security)
        digest = files.digest
        clusterDigest = files.clusterDigest
        let authority = try files.authority.map { (file) throws(StartFailure) in
            try file.use { (pem) throws(TLSError) in try CertificateAuthority(pem: pem) }
        }
        nextRevocationList = authority?.nextRevocationList
        var issued: CertifiedKey?
        if let authority, authority.canIssue {
            issued = try NodeCertificates.usable("the certificate of this node") { () throws(TLSError) in
                try authority.issue(names: options.certificateNames, days: NodeCertificates.issuedDays, now: now)
            }
            issuedAt = now
        }
        if let authority, options.cluster != nil {
            guard let key = try files.clusterKey(of: options.nodeID) ?? issued else {
                throw NodeCertificates.withoutKey(options.security, "a node")
            }
            try useBetweenNodes(authority, key)
            // Files that have expired in use must not keep the client port from getting new ones.
            if clusterDigest != present?.clusterDigest { try verifyAsPeer(key, options.security, now: now) }
        }
        let clients = try files.clientAuthority?.use { (pem) throws(TLSError) in try CertificateAuthority(pem: pem) }
        if let clients, let authority, clients.certificates.contains(where: authority.certificates.contains) {
            throw StartFailure(
                "--client-ca contains the CA of --cluster-ca, so clients could impersonate nodes: use a separate CA for clients"
            )
        }
        switch options.security.clientCertificate {
        case nil: break
        case .files: if let key = try files.clientKey() { try useForClients(key, clients) }
        case .issued:
            guard let issued else { throw NodeCertificates.withoutKey(options.security, "--http-cert auto") }
            try useForClients(issued, clients)
        }
        if let present { try checkExpiry(against: present, now: now) }
    }

    private func verifyAsPeer(_ key: CertifiedKey, _ options: SecurityOptions, now: Int64) throws(StartFailure) {
        do throws(TLSError) {
            try peers?.verifyAsPeer(key, now: now)
        } catch {
            let what =
                options.clusterCertificate.isEmpty ? "the certificate that --cluster-ca issues" : "--cluster-cert"
            throw StartFailure(
                """
                the other nodes would reject \(what): \(error). A node needs a valid certificate for client and \
                server authentication, followed by any intermediate CAs that lead to --cluster-ca
                """)
        }
    }

    private mutating func useBetweenNodes(_ authority: CertificateAuthority, _ key: CertifiedKey) throws(StartFailure) {
        // Whoever has the authority's key can make a fresh certificate: then expiry would protect from nothing, and only stop the cluster.
        let checksTime = !authority.canIssue
        (clusterPort, peers) = try NodeCertificates.usable("the certificate of this node") { () throws(TLSError) in
            (
                try .server(key, clientAuthority: authority, checksTime: checksTime),
                try .client(trusting: authority, key: key, checksTime: checksTime)
            )
        }
        guard checksTime else { return }
        let end = key.certificate.notAfter
        // An authority that was renewed stands there twice, under one name.
        let issuers = authority.certificates.filter { $0.subject == key.certificate.issuer }.map(\.notAfter)
        if let last = issuers.max(), last < end {
            expiries.append(Expiry(port: "cluster", subject: "the CA in --cluster-ca", time: last))
        } else {
            expiries.append(Expiry(port: "cluster", subject: "the certificate of the cluster port", time: end))
        }
    }

    private mutating func useForClients(_ key: CertifiedKey, _ authority: CertificateAuthority?) throws(StartFailure) {
        clientPort = try NodeCertificates.usable("--http-cert") { () throws(TLSError) in
            try .server(key, clientAuthority: authority, isForClients: true)
        }
        expiries.append(
            Expiry(port: "client", subject: "the certificate of the client port", time: key.certificate.notAfter))
    }

    private static func usable<Value>(
        _ what: String, _ make: () throws(TLSError) -> Value
    ) throws(StartFailure) -> Value {
        do throws(TLSError) {
            return try make()
        } catch {
            throw StartFailure("\(what) cannot be used: \(error)")
        }
    }

    private static func withoutKey(_ options: SecurityOptions, _ user: String) -> StartFailure {
        StartFailure(
            "\(options.clusterAuthority ?? "") contains no private key, so \(user) has no certificate: give --cluster-cert, or the file with the key"
        )
    }

    /// True if a file has changed, or a certificate that the node has issued is old, or of a time to come: the clock was wrong then.
    public func isOutdated(for options: Options, now: Int64) throws(StartFailure) -> Bool {
        try Files(options.security).digest != digest
            || issuedAt.map { !(0..<NodeCertificates.renewalSeconds).contains(now - $0) } ?? false
    }

    /// - Throws: if a port had an expired certificate with these, and has a valid one with the present ones.
    func checkExpiry(against present: NodeCertificates, now: Int64) throws(StartFailure) {
        let valid = present.expiries.filter { $0.time > now }.map(\.port)
        guard let expired = expiries.first(where: { $0.time <= now && valid.contains($0.port) }) else { return }
        throw StartFailure("\(expired.subject) has expired")
    }

    // MARK: Files

    /// A file that a flag names, and what it holds.
    private struct File {
        let path: String
        let contents: [UInt8]

        func use<Value>(_ read: ([UInt8]) throws(TLSError) -> Value) throws(StartFailure) -> Value {
            do throws(TLSError) {
                return try read(contents)
            } catch {
                throw StartFailure("\(path) cannot be used: \(error)")
            }
        }
    }

    private struct Files {
        let authority: File?
        let clientAuthority: File?
        let cluster: [File]
        let client: [File]

        init(_ options: SecurityOptions) throws(StartFailure) {
            authority = try options.clusterAuthority.map(Files.read)
            clientAuthority = try options.clientAuthority.map(Files.read)
            cluster = try Files.read(all: options.clusterCertificate)
            if case .files(let paths)? = options.clientCertificate {
                client = try Files.read(all: paths)
            } else {
                client = []
            }
        }

        var digest: [UInt8] { Files.digest(of: [authority, clientAuthority].compactMap(\.self) + cluster + client) }
        var clusterDigest: [UInt8] { Files.digest(of: [authority].compactMap(\.self) + cluster) }

        private static func digest(of files: [File]) -> [UInt8] {
            SHA256.digest(files.flatMap { SHA256.digest($0.contents) })
        }

        /// - Throws: also if the certificate is another node's: no other node would answer to it.
        func clusterKey(of nodeID: String) throws(StartFailure) -> CertifiedKey? {
            guard let key = try Files.key(in: cluster) else { return nil }
            let names = key.certificate.names
            guard names.contains(nodeID.lowercased()) else {
                throw StartFailure(
                    "--cluster-cert is for \(names.joined(separator: ", ")), not for \(nodeID): give the certificate with this node's id"
                )
            }
            return key
        }
        func clientKey() throws(StartFailure) -> CertifiedKey? { try Files.key(in: client) }

        /// The certificate and its key may be in one file or in several.
        private static func key(in files: [File]) throws(StartFailure) -> CertifiedKey? {
            guard !files.isEmpty else { return nil }
            let whole = File(
                path: files.map(\.path).joined(separator: ", "),
                contents: files.flatMap { $0.contents + [UInt8(ascii: "\n")] })
            return try whole.use { (pem) throws(TLSError) in try CertifiedKey(pem: pem) }
        }

        private static func read(all paths: [String]) throws(StartFailure) -> [File] {
            var files: [File] = []
            for path in paths { files.append(try read(path)) }
            return files
        }

        private static func read(_ path: String) throws(StartFailure) -> File {
            do {
                return File(path: path, contents: try TextFile.readPEM(path, maximumSize: maximumFileSize))
            } catch {
                throw StartFailure("\(path) cannot be read: \(error)")
            }
        }
    }
}

extension Options {
    /// The names in the certificate that a node issues to itself: its id, which others check, and all by which clients may reach it.
    fileprivate var certificateNames: [String] {
        var names = [nodeID] + (cluster.map { [$0.advertiseAddress.host] } ?? []) + ["localhost", "127.0.0.1", "::1"]
        for address in [client?.listenAddress, cluster?.listenAddress].compactMap(\.self) {
            names += address.isWildcard ? SocketAddress.ofThisMachine : [address.ip]
        }
        names += clientURLs.map(\.address.host)
        if case .only(let hosts) = allowedHosts { names += hosts.sorted() }
        var unique: [String] = []
        for name in names.map({ Host.canonical($0) }) where !unique.contains(name) { unique.append(name) }
        return unique
    }
}

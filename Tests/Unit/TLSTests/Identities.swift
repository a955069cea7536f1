import Glibc
import TLS

/// An authority and certificates of it, made once: making keys takes time.
enum Identities {
    static let now = Int64(time(nil))
    static let authority = Result {
        try CertificateAuthority(pem: CertificateAuthority.makePEM(name: "ours", now: now))
    }
    static let stranger = Result {
        try CertificateAuthority(pem: CertificateAuthority.makePEM(name: "theirs", now: now))
    }
    static let server = Result {
        try authority.get().issue(names: ["server.example", "127.0.0.1", "::1"], days: 30, now: now)
    }
    static let client = Result { try authority.get().issue(names: ["node_1", "10.0.0.1"], days: 30, now: now) }

    /// A conversation between a client and a server that trust each other's authority.
    static func conversation() throws -> Conversation {
        try Conversation(
            .client(trusting: authority.get(), key: client.get()),
            .server(server.get(), clientAuthority: authority.get()), serverName: "server.example")
    }
}

import HTTP
import Reactor
import Startup

/// The refusal of clients that a port does not serve at all.
enum PortProtection {
    /// The answer to a client that speaks HTTP at a port with TLS.
    static func tlsHint(_ headers: [HTTPHeader] = []) -> [UInt8] {
        let text = "This port requires TLS: begin the address with https://\n"
        var answer: [UInt8] = []
        ResponseEncoder.append(
            HTTPResponse(.badRequest, contentType: "text/plain", body: Array(text.utf8)), headers, isHead: false,
            connection: .close, to: &answer)
        return answer
    }

    /// A port that asks nobody for a proof serves only this machine and private networks.
    /// - Parameter isProtected: true if clients need a token, or nodes a certificate.
    static func admission(
        _ options: SecurityOptions, isProtected: @escaping () -> Bool
    ) -> ((SocketAddress?) -> HTTPResponse?)? {
        guard !options.isInsecure else { return nil }
        return { address in
            guard let address, !address.isPrivate, !isProtected() else { return nil }
            return .error(
                .forbidden, code: "private_only",
                message: """
                    this port has no authentication, so it serves private networks only, and \(address.ip) is not in \
                    one: create a token (for the cluster port: give --cluster-ca), or start the node with --insecure
                    """)
        }
    }
}

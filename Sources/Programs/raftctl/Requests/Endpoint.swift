import Bytes
import HTTP

/// The address of a node, and whether it speaks TLS there.
struct Endpoint: Hashable, CustomStringConvertible {
    let address: HostPort
    let usesTLS: Bool

    /// Parses `host:port`, `https://host:port` or `http://host:port`, with an optional final slash; else nil.
    /// - Parameter usesTLS: what holds for text without a scheme.
    init?(_ text: String, usesTLS: Bool = false) {
        let schemes = [("https://", true), ("http://", false)]
        let scheme = schemes.first { text.hasPrefix($0.0) } ?? ("", usesTLS)
        let authority = text.dropFirst(scheme.0.count).dropLast(text.hasSuffix("/") ? 1 : 0)
        guard let address = HostPort(String(authority)) else { return nil }
        self.address = address
        self.usesTLS = scheme.1
    }

    /// As nodes announce it: without a scheme if it is plain.
    var description: String { usesTLS ? "https://\(address)" : address.description }

    /// True if what is sent there does not leave this machine.
    var isLoopback: Bool {
        let host = Host.canonical(address.host)
        return host == "localhost" || host == "::1" || IPAddress.isV4(host) && host.hasPrefix("127.")
    }
}

import Bytes
public import HTTP
import StateMachine

/// An element of `--advertise-client-urls`.
public struct ClientURL: Sendable, Equatable, CustomStringConvertible {
    public let usesTLS: Bool
    public let address: HostPort

    /// Parses `http://host[:port]` or `https://host[:port]`, with an optional final slash.
    init?(_ text: String) {
        let lowered: String = text.lowercased()
        usesTLS = lowered.hasPrefix("https://")
        guard usesTLS || lowered.hasPrefix("http://") else { return nil }
        let authority: String = String(lowered.dropFirst(usesTLS ? 8 : 7).dropLast(lowered.hasSuffix("/") ? 1 : 0))
        guard let parsed = HostPort(authority) ?? HostPort("\(authority):\(usesTLS ? 443 : 80)") else { return nil }
        address = parsed
    }

    public var description: String { "\(usesTLS ? "https" : "http")://\(address)" }

    /// The form of `client_addrs` in `/raft/status`, which names only the scheme `https`.
    public var clientAddress: String { usesTLS ? description : address.description }

    static func list(_ settings: Settings) throws(StartFailure) -> [ClientURL] {
        guard let setting = settings[.advertiseClientURLs] else { return [] }
        var urls: [ClientURL] = []
        for element in try settings.list(.advertiseClientURLs) {
            guard let url = ClientURL(element) else {
                throw setting.refusal(
                    "lists \(Printable.text(element)), which is not a URL: give http://host:port or https://host:port")
            }
            guard url.address.host != "0.0.0.0", url.address.host != "::" else {
                throw setting.refusal("lists \(url), which no client can reach: give a name or an address of this node")
            }
            if !urls.contains(url) { urls.append(url) }
        }
        guard urls.count <= MemberSettings.maximumURLs else {
            throw setting.refusal("lists \(urls.count) URLs: give at most \(MemberSettings.maximumURLs)")
        }
        guard urls.isEmpty || settings[.httpPort] != nil || settings[.ssePort] != nil else {
            throw setting.refusal("needs a client port: give --http-port, or omit it")
        }
        return urls
    }
}

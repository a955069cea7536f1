import ArgumentParser
import Bytes
import HTTP
import Reactor
import Startup

/// The settings that make a node a secured member of a new cluster, which returns by itself after the loss of its disk.
struct MemberConfiguration {
    private let peers: [(id: String, address: HostPort)]
    let nodeID: String
    let address: HostPort

    /// - Parameters:
    ///   - list: comma-separated `id@host` or `id@host:port`.
    ///   - nodeID: `nil` for the one in the configuration file.
    /// - Throws: if the file or the list is invalid, or the list lacks this node.
    init(peers list: String, nodeID: String?, file: String) throws {
        let port: UInt16 = try MemberOptions(file: file, nodeID: nodeID).clusterPort ?? 7001
        peers = try list.split(separator: ",").map { SavedText.trimmed(String($0)) }.filter { !$0.isEmpty }.map {
            guard case (let id?, let address)? = MemberOptions.peer($0) ?? MemberOptions.peer("\($0):\(port)"),
                SocketAddress(ip: address.host, port: port)?.isWildcard != true
            else {
                throw ValidationError(
                    "--peers: \(Printable.text($0)) is not id@host or id@host:port, such as db1@10.0.0.1")
            }
            return (id, address)
        }
        let complete: String = peers.map { "\($0.id)@\($0.address)" }.joined(separator: ",")
        let options: MemberOptions = try MemberOptions(file: file, nodeID: nodeID, peers: complete)
        guard let own = options.address else {
            throw ValidationError(
                "--peers does not list this node, whose node-id is \(options.nodeID): add it, or select its entry with --node-id"
            )
        }
        guard peers.count > 1 else { throw ValidationError("--peers must list at least 2 members; use three or five") }
        guard own.port != options.clientPort else {
            throw ValidationError(
                "--peers lists \(own), which is this node's client port: give the cluster port, \(port)")
        }
        self.nodeID = options.nodeID
        address = own
    }

    /// False if this node's address is on no interface of this machine, or does not resolve.
    var isLocal: Bool {
        SocketAddress.all(of: address.host).contains { $0.isLoopback || SocketAddress.ofThisMachine.contains($0.ip) }
    }

    var names: [String] { peers.map(\.id) }

    /// True if this node's address is an IPv6 address. If it is a name, the other members' names count too, since
    /// /etc/hosts often maps a machine's own to 127.0.1.1.
    private var needsIPv6: Bool {
        guard SocketAddress(ip: address.host, port: address.port) == nil else { return address.host.contains(":") }
        return peers.map { SocketAddress.all(of: $0.address.host) }.contains { !$0.isEmpty && $0.allSatisfy(\.isIPv6) }
    }

    /// The text of a configuration file, with one setting on each line. Unrelated settings are kept.
    func merged(into old: JSONObject, authorityPath: String) -> String {
        var settings: JSONObject = old
        let everywhere: JSONValue = needsIPv6 ? "::" : "0.0.0.0"
        settings["node-id"] = .string(nodeID)
        settings["cluster-port"] = JSONValue(UInt64(address.port))
        for name in ["cluster-host", "http-host"] {
            // An operator's own choice of an interface stays.
            if ["127.0.0.1", "::1", nil].contains(old[name]?.string) { settings[name] = everywhere }
        }
        settings["advertise-addr"] = .string(address.description)
        settings["peers"] = .array(peers.map { .string("\($0.id)@\($0.address)") })
        settings["auto-join"] = true
        settings["replace-after"] = old["replace-after"] ?? "1m"
        settings["cluster-ca"] = .string(authorityPath)
        settings["http-cert"] = old["http-cert"] ?? "auto"
        settings["require-tokens"] = true
        let lines: [String] = settings.members.filter { !["join", "insecure"].contains($0.key) }.map {
            "  \(JSONValue.string($0.key).text): \($0.value.text)"
        }
        return "{\n\(lines.joined(separator: ",\n"))\n}\n"
    }
}

import Bytes
import Glibc
import HTTP
import Storage

/// The node of this machine, as its configuration file describes it.
struct LocalNode {
    let path: String
    let settings: JSONObject

    /// `RAFTCTL_NODE_CONFIG`, or the file of the Debian package.
    static var defaultPath: String { StandardIO.variable("RAFTCTL_NODE_CONFIG") ?? "/etc/raftd/raftd.json" }

    init(_ path: String) throws(ToolFailure) {
        let bytes: [UInt8] = try StandardIO.readText(file: path)
        let document: JSONValue = try Result { () throws(SavedText.Failure) in try SavedText.json(bytes) }
            .mapError { ToolFailure("\(path) is not JSON: \($0)") }.get()
        guard let settings = document.object else {
            throw ToolFailure("\(path) is not a JSON object: give the --config file of raftd")
        }
        self.path = StandardIO.resolved(path)
        self.settings = settings
    }

    /// A setting as text; `nil` if it is absent or empty.
    subscript(name: String) -> String? {
        settings[name].map { SavedText.trimmed($0.string ?? $0.text) }.flatMap { $0.isEmpty ? nil : $0 }
    }

    var nodeID: String { self["node-id"] ?? "node1" }
    var dataRoot: String? { (self["session-db-path"] ?? self["data-dir"]).map(StandardIO.resolved) }
    var dataDirectory: String? { dataRoot.map { NodeDirectory.path(sessionDBPath: $0, memberID: nodeID) } }

    /// The path of a file in the folder of the configuration.
    func file(_ name: String) -> String { "\(PrivateFolder.parent(of: path))/\(name)" }
}

/// The defaults of a command that names neither endpoints nor a CA, on a machine whose node requires TLS. Such a command
/// would fail without them, so they change no command that works.
struct LocalDefaults {
    let endpoint: String
    let authorityPath: String
    /// `nil` unless the client port has TLS.
    private let operatorTokenPath: String?

    /// The operator token, if this user may read it now. A node that is starting may not have written it yet.
    var tokenPath: String? { operatorTokenPath.flatMap { Self.isReadable($0) ? $0 : nil } }

    /// `nil` if this machine has no such node.
    static let current: LocalDefaults? = LocalDefaults()

    private init?() {
        // discarded: most machines have no node, and raftd reports an invalid file
        guard let node = try? LocalNode(LocalNode.defaultPath), let authority = node["cluster-ca"],
            !["true", "1"].contains(node["insecure"]?.lowercased()),
            let port = node["cluster-port"].flatMap({ UInt16($0) })
        else { return nil }
        // Other users than root cannot read the file with the key.
        guard let readable = [authority, node.file("ca.pem")].first(where: Self.isReadable) else { return nil }
        let listening: String = node["cluster-host"] ?? "0.0.0.0"
        let host: String = ["0.0.0.0": "127.0.0.1", "::": "::1", "[::]": "::1"][listening] ?? listening
        endpoint = host.hasPrefix("[") ? "\(host):\(port)" : HostPort(host: host, port: port).description
        authorityPath = readable
        let token: String? = node.dataDirectory.map { "\($0)/\(NodeDirectory.operatorToken)" }
        operatorTokenPath = node["http-cert"] == nil ? nil : token
    }

    private static func isReadable(_ path: String) -> Bool { access(path, R_OK) == 0 }
}

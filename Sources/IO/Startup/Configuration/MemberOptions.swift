public import HTTP

/// The options that `raftctl setup` needs, as the daemon reads them from a configuration file.
public struct MemberOptions {
    public let nodeID: String
    public let clusterPort: UInt16?
    public let clientPort: UInt16?
    /// This node's entry in the peers.
    public let address: HostPort?

    /// `nodeID` and `peers` override the file, as flags do. The environment is not the daemon's, and is ignored.
    public init(file: String, nodeID: String?, peers: String = "") throws(StartFailure) {
        var surroundings: Surroundings = .ofThisProcess(readFile: ConfigurationFile.read)
        surroundings.variable = { _ in nil }
        let flags: [FlagName: String?] = [.config: file, .nodeID: nodeID, .peers: peers]
        let settings: Settings = try Settings(commandLine: flags.compactMapValues(\.self), surroundings)
        self.nodeID = try Options.nodeID(settings)
        clusterPort = try settings.port(.clusterPort, lowest: 1)
        clientPort = try settings.port(settings[.ssePort] == nil ? .httpPort : .ssePort, lowest: 0)
        address = try PeerList(settings, nodeID: self.nodeID).ownAddress
    }

    /// Parses `id@host:port` or `host:port`, without validating the ID.
    public static func peer(_ text: String) -> (id: String?, address: HostPort)? {
        let parts: [Substring] = text.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
        return HostPort(String(parts[parts.count - 1])).map { (parts.count == 2 ? String(parts[0]) : nil, $0) }
    }
}

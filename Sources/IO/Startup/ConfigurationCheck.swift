import Bytes
import Reactor

/// `raftd --check-config`: the checks of a start that need neither ports nor the lock of the data directory.
public enum ConfigurationCheck {
    /// - Parameter now: seconds since 1970.
    /// - Returns: the warnings, then the result.
    /// - Throws: if the node would not start.
    public static func report(on options: Options, now: Int64) throws(StartFailure) -> [String] {
        if let client = options.client?.listenAddress, let cluster = options.cluster?.listenAddress,
            overlap(client, cluster)
        {
            throw StartFailure(
                "the client port and the cluster port are both \(client.port): change one of them", status: .usage)
        }
        if options.security.usesTLS {
            // discarded: only the validation counts
            _ = try NodeCertificates(for: options, now: now)
        }
        let path = try options.dataRoot.find(options.directoryName)
        let link = [options.dataRoot.strayLink(options.directoryName, besides: path)].compactMap(\.self)
        let warnings = options.warnings + link + (try DataDirectory.check(path, options))
        let data = try DataDirectory.hasData(at: path) ? "has its data in" : "would start empty in"
        return warnings.map { "warning: \($0)" }
            + ["The configuration is valid. \(options.nodeID) \(data) \(Printable.text(path))."]
    }

    /// True if one process cannot listen on both addresses.
    private static func overlap(_ first: SocketAddress, _ second: SocketAddress) -> Bool {
        guard first.port == second.port, first.isIPv6 == second.isIPv6 else { return false }
        return first == second || [first.ip, second.ip].contains { $0 == "0.0.0.0" || $0 == "::" }
    }
}

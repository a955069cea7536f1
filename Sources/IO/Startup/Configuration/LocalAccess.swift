import HTTP
import Reactor
import Storage

/// The way from a program on a node's machine to the node's client port, as the node's settings define it.
///
/// Other settings are not validated, since they may depend on flags and variables that only the node has.
public struct LocalAccess {
    /// `nil` without a client port.
    public let url: String?
    public let usesTLS: Bool
    public let clusterAuthority: String?
    /// True if the client port's certificate is from a file, so that another CA may have issued it.
    public let hasExternalCertificate: Bool
    public let operatorToken: String

    /// - Throws: if the file, or one of these settings, is invalid.
    public init(configurationPath: String) throws(StartFailure) {
        let settings = try Settings(
            commandLine: [.config: configurationPath], .ofThisProcess(readFile: ConfigurationFile.read))
        let nodeID = try Options.nodeID(settings)
        let cluster = try ClusterOptions(settings, nodeID: nodeID)
        let data = try settings.dataPath(nodeID: nodeID, isMember: cluster != nil).root
        let name = NodeDirectory.name(memberID: cluster == nil ? nil : nodeID)
        // discarded: the caller may have another token, and no home directory
        let directory = (try? data.find(name)) ?? NodeDirectory.path(name, in: data.path)
        operatorToken = "\(directory)/\(NodeDirectory.operatorToken)"
        clusterAuthority = try settings.path(.clusterCA)
        let certificate = try settings.paths(.httpCert)
        usesTLS = !certificate.isEmpty
        hasExternalCertificate = usesTLS && certificate != ["auto"]
        // A certificate from another CA rarely names loopback.
        let advertised = hasExternalCertificate ? try settings.address(.advertiseAddress) : nil
        url = try ClientOptions(settings).map { client in
            let address = client.listenAddress
            let host = advertised?.host ?? ["0.0.0.0": "127.0.0.1", "::": "::1"][address.ip] ?? address.ip
            return "\(certificate.isEmpty ? "http" : "https")://\(HostPort(host: host, port: address.port))"
        }
    }
}

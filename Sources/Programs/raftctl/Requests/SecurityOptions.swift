import ArgumentParser
import TLS

/// The options that say whom to trust, and who asks.
struct SecurityOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The CA file to trust, such as cluster.pem. By default RAFTCTL_CA, or else the system's CAs.",
            valueName: "file"))
    var ca: String?

    @Option(
        help: ArgumentHelp(
            "The file that contains the token. By default RAFTCTL_TOKEN_FILE, RAFTCTL_TOKEN, or ~/.config/raftctl/token.",
            valueName: "file"))
    var tokenFile: String?

    @Flag(help: "Send the token even without TLS.")
    var insecure = false

    /// The file of `--ca`.
    var authorityPath: String? { ca ?? StandardIO.variable("RAFTCTL_CA") }
}

extension CertificateAuthority {
    /// Reads an authority's certificate, and its key if the file has it.
    init(file path: String) throws(ToolFailure) {
        let text = try StandardIO.readPEM(file: path)
        do {
            try self.init(pem: text)
        } catch {
            throw ToolFailure("\(path): \(error)")
        }
    }
}

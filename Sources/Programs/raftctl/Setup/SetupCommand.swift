import ArgumentParser
import Backups
import Bytes
import Console
import HTTP
import Startup
import Storage
import TLS

/// `raftctl setup`: writes the configuration of a new, secured member
/// (docs/internals/security.md#secured-installation).
struct SetupCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "setup",
        abstract:
            "Configures this machine's new node as a member of a cluster, with TLS, authentication and automatic healing.",
        discussion: """
            Run it as root on every machine, with the same options, while raftd is stopped. It updates the \
            configuration file, and writes cluster.pem and ca.pem beside it. With a repository, it also sets \
            RAFTCTL_REPO in backup.env. It deletes nothing: an unused data directory is renamed to before-setup, and \
            the command fails if the node has data. The cluster forms when all members have started, and only once: \
            each node records its membership in raftd.json.state.
            """)

    @Option(
        help: ArgumentHelp(
            "All members, as comma-separated id@host or id@host:port. The Debian package names a node after its machine.",
            valueName: "list"))
    var peers: String

    @Option(help: ArgumentHelp("This machine's ID in --peers. (default: the configured node-id)", valueName: "id"))
    var nodeId: String?

    @Option(help: ArgumentHelp("The file from `raftctl cert new`, the same on every machine.", valueName: "file"))
    var ca: String

    @Option(
        help: ArgumentHelp(
            "The backup repository, such as s3:bucket/raftd. (default: RAFTCTL_REPO)", valueName: "location"))
    var repo: String?

    @Option(
        help: ArgumentHelp(
            "The node's configuration file. (default: RAFTCTL_NODE_CONFIG, or /etc/raftd/raftd.json)", valueName: "file"
        ))
    var config: String?

    func run() throws {
        let repository: String? = try repository()
        try ToolFailure.reported {
            let node: LocalNode = try LocalNode(StandardIO.absolute(config ?? LocalNode.defaultPath))
            let member: MemberConfiguration = try MemberConfiguration(peers: peers, nodeID: nodeId, file: node.path)
            guard let root = node.dataRoot, StandardIO.exists(root) else {
                throw ToolFailure(
                    "\(node.path) names no data-dir that exists: create one that belongs to the user of raftd, and set it"
                )
            }
            let unused: [UnusedDirectory] = try Set([node.nodeID, member.nodeID]).sorted().compactMap {
                try UnusedDirectory(at: NodeDirectory.path(sessionDBPath: root, memberID: $0))
            }
            // All files are written before the first is replaced, so that a failure changes nothing.
            var files: [StagedFile] = []
            defer { for file in files { file.discard() } }
            let (secret, certificates) = try authority(for: node)
            files.append(try StagedFile(secret, for: node.file("cluster.pem"), mode: 0o600, like: root))
            files.append(try StagedFile(certificates, for: node.file("ca.pem"), mode: 0o644, like: node.path))
            if let repository { files.append(try backupSettings(of: node, with: repository)) }
            // The node may form one more cluster. A recorded requirement of tokens stays.
            var record: MachineRecord = MachineRecord(beside: node.path)
            if record.wasMember { warn("this node was a member: unless you want an empty cluster, mount its volume") }
            record.wasMember = false
            files.append(try StagedFile(record.bytes, for: record.path, mode: 0o644, like: root))
            let settings: String = member.merged(into: node.settings, authorityPath: node.file("cluster.pem"))
            files.append(try StagedFile(Array(settings.utf8), for: node.path, like: node.path))
            // First, since the new settings would open the old one-node cluster to the network.
            for directory in unused { Console.say("the unused data directory is now \(try directory.moveAway())") }
            for file in files { try file.commit() }
            if !member.isLocal { warn("\(member.address.host) is not an address of this machine: check --peers") }
            Console.say(
                """
                \(member.nodeID) is configured at \(member.address), in a cluster of \(member.names.joined(separator: ", "))
                clients need \(node.file("ca.pem")); keep \(node.file("cluster.pem")) secret
                next: start raftd on every machine, and create the first token with raftctl token create NAME --admin
                """)
        }
    }

    private func warn(_ message: String) { Console.complain("warning: \(message)") }

    /// The value for `backup.env`.
    private func repository() throws -> String? {
        guard let text = (repo ?? StandardIO.variable("RAFTCTL_REPO")).map(SavedText.trimmed) else { return nil }
        guard !text.contains("'"), text.unicodeScalars.allSatisfy({ $0.value >= 0x20 }) else {
            throw ValidationError("--repo cannot contain ' or a control character: define a remote in rclone.conf")
        }
        let location: RepositoryLocation
        do { location = try RepositoryLocation(text) } catch { throw ValidationError("--repo: \(error)") }
        guard case .folder(let path) = location else { return text }
        let folder: String = StandardIO.absolute(path)
        guard folder == StandardIO.resolved(path) else {
            throw ValidationError(
                "--repo would be the folder \(folder): give an absolute path, or a bucket as REMOTE:PATH")
        }
        return folder
    }

    /// The contents of `--ca`, and its certificates without the key.
    private func authority(for node: LocalNode) throws -> (secret: [UInt8], certificates: [UInt8]) {
        guard try CertificateAuthority(file: ca).canIssue else {
            throw ToolFailure("\(ca) has no private key: give the file that raftctl cert new has written")
        }
        func text(of path: String) throws -> String {
            SavedText.trimmed(String(decoding: try StandardIO.readPEM(file: path), as: UTF8.self))
        }
        let secret: String = try text(of: ca)
        let installed: String = node.file("cluster.pem")
        guard try !StandardIO.exists(installed) || text(of: installed) == secret else {
            throw ToolFailure("nothing was changed: \(installed) holds another CA. Give it as --ca, or move it away")
        }
        let blocks = secret.matches(of: /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/)
        return (Array("\(secret)\n".utf8), Array(blocks.map { "\($0.output)\n" }.joined().utf8))
    }

    private func backupSettings(of node: LocalNode, with repository: String) throws -> StagedFile {
        let path: String = node.file("backup.env")
        let exists: Bool = StandardIO.exists(path)
        let text: [UInt8] = exists ? try StandardIO.readText(file: path) : []
        var lines: [Substring] = String(decoding: text, as: UTF8.self)
            .split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
            .filter { $0.prefixMatch(of: /\s*(export\s+)?RAFTCTL_REPO\s*=/) == nil }
        if lines.last?.isEmpty == true { lines.removeLast() }
        let updated: String = (lines + ["RAFTCTL_REPO='\(repository)'\n"]).joined(separator: "\n")
        return try StagedFile(Array(updated.utf8), for: path, like: exists ? path : node.path)
    }
}

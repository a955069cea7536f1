import ArgumentParser
import HTTP

/// The validated options of `raftd recover --force-single`.
public struct RecoverOptions: Sendable, Equatable {
    let sessionDBPath: String
    let nodeID: String
    /// The node's new cluster address; nil keeps the old one.
    let advertiseAddress: HostPort?
    /// False for a dry run, which only reports what would change.
    let isConfirmed: Bool

    /// - Throws: for an invalid value, or without `--force-single`.
    init(_ settings: Settings, _ flags: RecoverFlags) throws(StartFailure) {
        nodeID = try Options.nodeID(settings)
        sessionDBPath = try settings.dataPath(nodeID: nodeID).path
        advertiseAddress = try settings.address(.advertiseAddress)
        isConfirmed = flags.yes
        guard flags.forceSingle else {
            throw StartFailure(
                "recover needs --force-single: it makes a cluster of one out of what this node has, for when the majority is lost for good",
                status: .usage)
        }
    }
}

/// The command line of `raftd recover`, and its help.
struct RecoverFlags: SettingsCommand {
    static let name = "recover"

    static let configuration = CommandConfiguration(
        commandName: "raftd recover",
        abstract: "Makes a cluster of one out of what this node has, when the majority is lost for good.",
        usage: "raftd recover --force-single --node-id ID [--session-db-path DIR] [--advertise-addr HOST:PORT] [--yes]",
        discussion: """
            Stop every node first. Without --yes nothing is changed: it tells the last term and index of the directory. Ask every \
            directory that is left, and take the one with the highest term, then the highest index. All that is in its log counts as \
            committed from then on; what only the lost members had is gone. The cluster and the instance get new ids, so that old members \
            cannot rejoin: give them empty directories and --join. The old directory is kept.
            """
    )

    @Flag(help: "Say that the majority is lost for good.")
    var forceSingle = false

    @Flag(help: "Do it; without this it is only told what would be done.")
    var yes = false

    @Option(name: FlagName.dataDirectoryNames, help: FlagName.dataDirectoryHelp)
    var sessionDBPath: String?

    @Option(help: "This node's name. (default: node1)", value: "id")
    var nodeID: String?

    @Option(help: "The cluster address that others are told. (default: as it was)", value: "host:port")
    var advertiseAddr: String?

    @Option(help: "A JSON file with flags, by name.", value: "file")
    var config: String?

    var given: [FlagName: String?] {
        [.sessionDBPath: sessionDBPath, .nodeID: nodeID, .advertiseAddress: advertiseAddr, .config: config]
    }

    func launch(_ settings: Settings) throws(StartFailure) -> Launch { .recover(try RecoverOptions(settings, self)) }
}

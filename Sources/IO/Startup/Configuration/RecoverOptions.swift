import ArgumentParser
import HTTP

/// The validated options of `raftd recover --force-single`.
public struct RecoverOptions: Sendable, Equatable {
    let dataRoot: DataRoot
    let nodeID: String
    /// The node's new cluster address; nil keeps the old one.
    let advertiseAddress: HostPort?
    /// False for a dry run, which only reports what would change.
    let isConfirmed: Bool

    /// - Throws: for an invalid value, or without `--force-single`.
    init(_ settings: Settings, _ flags: RecoverFlags) throws(StartFailure) {
        nodeID = try Options.nodeID(settings)
        dataRoot = try settings.dataPath(nodeID: nodeID, isMember: true).root
        advertiseAddress = try settings.address(.advertiseAddress)
        isConfirmed = flags.yes
        guard flags.forceSingle else {
            throw StartFailure(
                "recover needs --force-single: it creates a single-node cluster from this node's data after the majority is permanently lost",
                status: .usage)
        }
    }
}

/// The command line of `raftd recover`, and its help.
struct RecoverFlags: SettingsCommand {
    static let name = "recover"

    static let configuration = CommandConfiguration(
        commandName: "raftd recover",
        abstract: "Creates a single-node cluster from this node's data after the majority is permanently lost.",
        usage: "raftd recover --force-single --node-id ID [--data-dir DIR] [--advertise-addr HOST:PORT] [--yes]",
        discussion: """
            Stop every node first. Without --yes, this only reports the last term and index in the data directory. Run \
            it on every remaining directory, and choose the one with the highest term, then the highest index.

            Recovery treats every entry in that log as committed. Writes that only the lost members had are lost. The \
            cluster and the instance get new IDs, so old members cannot rejoin: start them with empty data directories \
            and --join. The old directory is kept.
            """
    )

    @Flag(help: "Confirm that the majority is permanently lost.")
    var forceSingle = false

    @Flag(help: "Perform the recovery. Without this flag, only report what would change.")
    var yes = false

    @Option(name: FlagName.dataDirectoryNames, help: FlagName.dataDirectoryHelp)
    var sessionDBPath: String?

    @Option(help: "This node's ID. (default: node1)", value: "id")
    var nodeID: String?

    @Option(help: "The cluster address advertised to other nodes. (default: as it was)", value: "host:port")
    var advertiseAddr: String?

    @Option(help: "A JSON configuration file whose keys are flag names.", value: "file")
    var config: String?

    func given(_ flag: FlagName) -> String? {
        switch flag {
        case .sessionDBPath: sessionDBPath
        case .nodeID: nodeID
        case .advertiseAddress: advertiseAddr
        case .config: config
        default: nil
        }
    }

    func launch(_ settings: Settings) throws(StartFailure) -> Launch { .recover(try RecoverOptions(settings, self)) }
}

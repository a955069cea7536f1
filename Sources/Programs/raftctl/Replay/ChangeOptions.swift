import ArgumentParser
import Replay

/// The options that `changes` and `undo` share.
struct ChangeOptions: ParsableArguments {
    @Option(
        name: [.long, .customLong("repo")],
        help: ArgumentHelp(
            "The backup repository or file from which the log is replayed. (default: RAFTCTL_REPO)",
            valueName: "location"))
    var from: String?

    @Option(help: ArgumentHelp("The directory written by `raftctl backup --contents`.", valueName: "dir"))
    var contents: String?

    @Option(help: ArgumentHelp("Only the session logs and keys whose names begin with this text.", valueName: "text"))
    var prefix: String?

    @Flag(help: "Also the writes that replaced a key's value, or a conversation's state or TTL.")
    var overwrites: Bool = false

    @OptionGroup var memory: MemoryOptions
    @OptionGroup var rclone: RcloneOptions

    var filter: ChangeFilter {
        var filter = ChangeFilter()
        filter.prefix = Array((prefix ?? "").utf8)
        filter.includesOverwrites = overwrites
        return filter
    }

    func validate() throws {
        // An unset shell variable must not select everything.
        guard from != "", prefix != "" else { throw ValidationError("--from and --prefix cannot be empty") }
    }

    func source(from goal: ReplayGoal, live: ClusterClient) throws -> ReplaySource {
        let text: String? = from ?? StandardIO.variable("RAFTCTL_REPO")
        let location = try text.map { try BackupLocation($0, contents: contents, rclone) }
        return try ReplaySource(location, selection: nil, from: goal, live: live, memory: memory.budget)
    }
}

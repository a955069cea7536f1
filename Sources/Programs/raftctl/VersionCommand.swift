import ArgumentParser
import Bytes
import Console
import StateMachine

/// `raftctl version`: the same as `--version`.
struct VersionCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "version", abstract: "Prints the version of raftctl.",
        discussion: "`raftctl status` shows the versions of the nodes.")

    @Option(name: OutputFormat.names, help: OutputFormat.help)
    var output: OutputFormat = .table

    func run() {
        let document: JSONValue = ["version": .string("\(Version.current)")]
        Console.say(output == .json ? document.text : RaftctlCommand.configuration.version)
    }
}

import ArgumentParser
import Console

/// The task that the command line gives the process.
public enum Launch: Sendable, Equatable {
    case run(Options)
    /// `--check-config`
    case check(Options)
    case recover(RecoverOptions)
    /// Print this text (help or version) to stdout, then exit 0.
    case print(String)
    /// Print this error to stderr, then exit with its status.
    case refuse(StartFailure)
}

/// A command whose flags may also be set in the environment and a file.
protocol SettingsCommand: ParsableCommand {
    /// The value of a flag on the command line; nil if it is not there.
    func given(_ flag: FlagName) -> String?
    /// The task that these settings give the process.
    /// - Throws: if one of them is invalid.
    func launch(_ settings: Settings) throws(StartFailure) -> Launch
}

extension Options {
    /// Reads the command line, the environment and the configuration file.
    /// - Parameter arguments: without the program's name.
    public static func parse(arguments: [String], _ surroundings: Surroundings) -> Launch {
        var words = arguments.flatMap(separated)
        let isRecovery = words.first == RecoverFlags.name
        if isRecovery { words.removeFirst() }
        let command: any SettingsCommand.Type = isRecovery ? RecoverFlags.self : DaemonFlags.self
        let flags: any SettingsCommand
        do {
            flags = try command.parse(words)
        } catch {
            // The parser throws help and version as errors, too.
            guard command.exitCode(for: error).isSuccess else {
                let message = oneLine(command.message(for: error))
                return .refuse(StartFailure("\(message): see raftd --help", status: .usage))
            }
            return .print(command.fullMessage(for: error, columns: 100))
        }
        let lists: Set<String> = ["--peers", "--advertise-client-urls", "--allowed-hosts", "--allowed-origins"]
        let repeated: [String] = RepeatedOptions.errors(in: words, lists: lists) { try command.parse($0) }
        guard repeated.isEmpty else { return .refuse(StartFailure(repeated.joined(separator: "; "), status: .usage)) }
        do throws(StartFailure) {
            let given: [FlagName: String] = FlagName.allCases.reduce(into: [:]) { $0[$1] = flags.given($1) }
            return try flags.launch(Settings(commandLine: given, surroundings))
        } catch {
            return .refuse(error)
        }
    }

    /// Reads the arguments and the environment of this process.
    public static func launch(
        readFile: @escaping (String) throws(StartFailure) -> [UInt8] = ConfigurationFile.read
    ) -> Launch {
        parse(arguments: Arguments.texts, .ofThisProcess(readFile: readFile))
    }

    /// Splits `--peers=` into two arguments, since the parser would report an empty value as missing.
    private static func separated(_ argument: String) -> [String] {
        let isEmpty = argument.hasPrefix("--") && argument.firstIndex(of: "=") == argument.indices.last
        return isEmpty ? [String(argument.dropLast()), ""] : [argument]
    }

    /// A message of the argument parser on one line, without the full stop.
    private static func oneLine(_ message: String) -> String {
        let line = message.split(whereSeparator: \.isNewline).joined(separator: " ")
        return line.hasSuffix(".") ? String(line.dropLast()) : line
    }
}

import ArgumentParser
import Bytes
import Console
import Startup
import StateMachine

/// `raftctl`: the administration and benchmark tool.
struct RaftctlCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "raftctl",
        abstract: "The command-line client of raftd, a replicated store for AI agents.",
        discussion: """
            --endpoints and the other options shared by all cluster commands can also come before the command. \
            Durations are in seconds, or take the unit ms, s, m, h or d. `lease list`, `member list` and `key list` \
            stand for `leases`, `members` and `list`.

            Without --endpoints and --ca, on a machine whose node requires TLS, raftctl takes the address and the CA from \
            /etc/raftd/raftd.json, or from the file in RAFTCTL_NODE_CONFIG. If it finds no other token, it then uses \
            that node's operator-token.

            Exit status: 0 success, 1 failure, 2 key not found, 3 comparison failed, 64 usage error, 69 no reachable \
            node or no leader, 75 outcome of a write unknown, 77 token invalid or permission denied.
            """,
        version: "raftctl \(Version.current)",
        subcommands: [LocalAccessCommand.self],
        groupedSubcommands: [
            CommandGroup(
                name: "Cluster",
                subcommands: [
                    StatusCommand.self, HealthCommand.self, EventsCommand.self, TopCommand.self, MembersCommand.self,
                    JoinCommand.self, LeaveCommand.self, ReplaceCommand.self, TransferCommand.self,
                ]),
            CommandGroup(
                name: "Data",
                subcommands: [
                    GetCommand.self, PutCommand.self, DeleteCommand.self, ListCommand.self, TransactionCommand.self,
                    WatchCommand.self, UsageCommand.self, PurgeDataCommand.self,
                ]),
            CommandGroup(
                name: "Agents",
                subcommands: [
                    SessionsCommand.self, SessionGroupCommand.self, LogCommand.self, SearchCommand.self,
                    ForkCommand.self,
                    HeapGroupCommand.self, HeapsCommand.self,
                    TagCommand.self,
                    LeasesCommand.self, ReleaseCommand.self, LockCommand.self, JobsCommand.self,
                ]),
            CommandGroup(name: "Security", subcommands: [TokensCommand.self, CertificateCommand.self]),
            CommandGroup(
                name: "Backup",
                subcommands: [
                    TakeBackupCommand.self, ListBackupsCommand.self, VerifyCommand.self, PruneCommand.self,
                    RestoreCommand.self, ExportCommand.self, ImportCommand.self, ChangesCommand.self, UndoCommand.self,
                ]),
            CommandGroup(name: "Offline", subcommands: [SetupCommand.self, InspectCommand.self, VersionCommand.self]),
            CommandGroup(name: "Load", subcommands: [BenchCommand.self]),
        ]
    )
}

extension RaftctlCommand {
    /// Executes the command line, then ends the process.
    static func start() -> Never {
        let words = Arguments.words
        if let order = LockGuard.Order(words.map { String(decoding: $0, as: UTF8.self) }) {
            var lockGuard = LockGuard(order)
            lockGuard.run()
        }
        do {
            var command = try parse(words)
            let repeated: [String] = repeatedOptions(in: words.map(ByteArgument.text), of: command)
            guard repeated.isEmpty else { throw ValidationError(repeated.joined(separator: "; ")) }
            try command.run()
        } catch {
            end(error, words: words)
        }
        exit()
    }

    /// Parses the arguments.
    /// - Throws: also ``NotText`` for invalid UTF-8, which only the value of `put` may contain.
    static func parse(_ words: [[UInt8]]) throws -> any ParsableCommand {
        let command = try parseAsRoot(CommandPath.normalized(words.map(ByteArgument.text), root: self))
        let strange = words.filter { !UTF8Text.isValid($0) }
        let value = (command as? PutCommand)?.value?.bytes
        guard strange.isEmpty || strange == [value] else { throw NotText(word: strange[0]) }
        return command
    }

    private static func repeatedOptions(in words: [String], of command: any ParsableCommand) -> [String] {
        guard type(of: command).configuration.commandName != "help" else { return [] }
        var lists: Set<String> = ["--endpoints", "--tag", "--read", "--write", "--names"]
        if command is ExportCommand || command is ImportCommand { lists.formUnion(["--prefix", "--session"]) }
        return RepeatedOptions.errors(in: words, lists: lists) {
            try parseAsRoot(CommandPath.normalized($0, root: self))
        }
    }

    /// Prints an error or the requested help, then ends the process.
    private static func end(_ error: any Error, words: [[UInt8]]) -> Never {
        if let line = usageLine(for: error, words: words.map(ByteArgument.text)) {
            Console.complain(line)
            exit(withError: ExitCode.validationFailure)
        }
        guard exitCode(for: error).isSuccess else { exit(withError: error) }
        Console.say(fullMessage(for: error))
        exit()
    }

    /// A usage error in one line, with a hint to the help; `nil` for other errors.
    static func usageLine(for error: any Error, words: [String] = []) -> String? {
        if error is NotText || error is CommandPath.UnknownCommand { return "\(error)" }
        guard exitCode(for: error) == .validationFailure else { return nil }
        let line = ByteArgument.shown(message(for: error)).split(whereSeparator: \.isNewline).joined(separator: " ")
        // The last line of the parser's message quotes the command that was misused.
        let quoted = fullMessage(for: error).split(whereSeparator: \.isNewline).last?.split(separator: "'")
        let help = quoted.flatMap { $0.count > 1 ? String($0[1]) : nil } ?? "raftctl --help"
        return
            "\(line.hasSuffix(".") ? String(line.dropLast()) : line)\(dashHint(for: line, words: words)): see \(help)"
    }

    /// The advice for an error that a value with a leading dash, or an option after `--`, may have caused; otherwise
    /// empty.
    private static func dashHint(for message: String, words: [String]) -> String {
        let hasLateOption: Bool = words.drop { $0 != "--" }.contains { $0.prefixMatch(of: /--[a-z]|-o/) != nil }
        if hasLateOption, message.lowercased().contains("unexpected argument") { return " (options go before --)" }
        // Options other than -o have exactly two dashes, and `-` alone is standard input.
        let hasDashedValue: Bool = words.prefix { $0 != "--" }.contains {
            $0.prefixMatch(of: /-([^-]|--)/) != nil && CommandPath.globalOptionLength($0) == nil
        }
        guard hasDashedValue else { return "" }
        if message.hasPrefix("Missing value") { return " (write a value that begins with - as --option=-value)" }
        let isAboutArguments: Bool = message.hasPrefix("Unknown option") || message.hasPrefix("Missing expected")
        return isAboutArguments ? " (put -- before a key or value that begins with -)" : ""
    }
}

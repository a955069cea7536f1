import ArgumentParser

/// Locates the command in a command line before it is parsed, to accept options before it and `NOUN list`, and to report
/// an unknown one, which the parser would pass to the default command of its group.
enum CommandPath {
    /// A word that is not a command of its group.
    struct UnknownCommand: Error, CustomStringConvertible {
        /// The group as it is typed, such as `raftctl token`.
        let group: String
        let word: String

        var description: String { "Unknown command '\(ByteArgument.shown(word))'. See \(group) --help" }
    }

    /// The options of ``ClusterOptions``, with true for those that take a value.
    static let globalOptions: [String: Bool] = [
        "--endpoints": true, "--output": true, "--timeout": true, "--ca": true, "--token-file": true,
        "--insecure": false,
    ]

    static let listVerbs: Set<String> = ["list", "ls"]

    /// The command that `NOUN list` stands for. Commands that take `list` as their argument, such as `sessions`, cannot
    /// be here.
    private static let listings: [String: [String]] = [
        "member": ["members"], "members": ["members"], "node": ["members"], "nodes": ["members"],
        "event": ["events"], "events": ["events"], "key": ["list"], "keys": ["list"], "kv": ["list"],
        "lease": ["leases"], "locks": ["leases"], "conversation": ["sessions"], "conversations": ["sessions"],
        "logs": ["sessions"], "tags": ["heaps"], "tokens": ["token", "list"], "backups": ["backups"],
    ]

    /// The number of words in the global option that begins with `word`; nil if it is none.
    static func globalOptionLength(_ word: String) -> Int? {
        if OutputFormat.isJoinedOption(word) { return 1 }
        let name: String = String(word.prefix { $0 != "=" })
        return globalOptions[name == "-o" ? "--output" : name].map { $0 && name == word ? 2 : 1 }
    }

    /// Returns the words with `NOUN list` resolved, and the global options moved from before the command to after it.
    /// - Throws: if a word is not a command. The parser reports all other errors.
    static func normalized(_ words: [String], root: any ParsableCommand.Type) throws(UnknownCommand) -> [String] {
        var rest: ArraySlice<String> = words[...]
        var path: [String] = []
        var options: [String] = takeGlobalOptions(from: &rest)
        var commands: [any ParsableCommand.Type] = root.configuration.subcommands
        var hasDefault: Bool = false
        while !commands.isEmpty, let word = rest.first, !word.hasPrefix("-"), word != "help" {
            rest.removeFirst()
            options += takeGlobalOptions(from: &rest)
            let listing: [String]? = path.isEmpty ? listings[word] : nil
            if let listing, listVerbs.contains(rest.first ?? "") { return listing + options + rest.dropFirst() }
            guard let command = commands.first(where: { $0.names.contains(word) }) else {
                throw UnknownCommand(group: (root.names + path).joined(separator: " "), word: word)
            }
            path.append(word)
            commands = command.configuration.subcommands
            hasDefault = command.configuration.defaultSubcommand != nil
        }
        // Without a command, the error should be about the next word, not about the options.
        return commands.isEmpty || hasDefault ? path + options + rest : path + rest
    }

    private static func takeGlobalOptions(from words: inout ArraySlice<String>) -> [String] {
        var options: [String] = []
        while let count: Int = words.first.flatMap(globalOptionLength) {
            options += words.prefix(count)
            words = words.dropFirst(count)
        }
        return options
    }
}

extension ParsableCommand {
    /// The command's name, then its aliases.
    static var names: [String] { [configuration.commandName].compactMap { $0 } + configuration.aliases }
}

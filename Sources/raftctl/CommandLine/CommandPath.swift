import ArgumentParser
import Console

/// Locates the command in a command line before it is parsed, to accept options before it and to suggest a name for a
/// misspelled one.
enum CommandPath {
    /// A word that is not a command of its group.
    struct UnknownCommand: Error, CustomStringConvertible {
        /// The group as it is typed, such as `raftctl token`.
        let group: String
        let word: String
        let suggestion: String

        var description: String {
            "Unknown command '\(ByteArgument.shown(word))'. Did you mean '\(group) \(suggestion)'? See \(group) --help"
        }
    }

    /// The options of ``ClusterOptions``, with true for those that take a value.
    static let globalOptions: [String: Bool] = [
        "--endpoints": true, "--output": true, "--timeout": true, "--ca": true, "--token-file": true,
        "--insecure": false,
    ]

    /// Words that other tools use for the same command.
    private static let synonyms: [Set<String>] = [
        ["del", "delete", "rm", "remove", "revoke"], ["list", "ls"], ["create", "new", "add"], ["put", "set", "write"],
        ["get", "show", "read"], ["backup", "snapshot"],
    ]

    /// Returns the words with the global options moved from before the command to after it.
    /// - Throws: if a word is not a command but resembles one. The parser reports all other errors.
    static func normalized(_ words: [String], root: any ParsableCommand.Type) throws(UnknownCommand) -> [String] {
        var rest: ArraySlice<String> = words[...]
        var path: [String] = []
        var options: [String] = []
        var commands: [any ParsableCommand.Type] = root.configuration.subcommands
        while !commands.isEmpty, let word = rest.first {
            if let takesValue = globalOptions[String(word.prefix { $0 != "=" })] {
                let count: Int = takesValue && !word.contains("=") ? 2 : 1
                options += rest.prefix(count)
                rest = rest.dropFirst(count)
            } else if let command = commands.first(where: { names(of: $0).contains(word) }) {
                path.append(rest.removeFirst())
                commands = command.configuration.subcommands
            } else {
                guard let suggestion = suggestion(for: word, among: commands.flatMap(names)) else { break }
                let group: String = (names(of: root) + path).joined(separator: " ")
                throw UnknownCommand(group: group, word: word, suggestion: suggestion)
            }
        }
        // Without a command, the error should be about the next word, not about the options.
        return commands.isEmpty ? path + options + rest : path + rest
    }

    private static func names(of command: any ParsableCommand.Type) -> [String] {
        [command.configuration.commandName].compactMap { $0 } + command.configuration.aliases
    }

    private static func suggestion(for typed: String, among names: [String]) -> String? {
        guard !typed.hasPrefix("-"), typed != "help", typed.utf8.count <= 32 else { return nil }
        let word: String = typed.lowercased()
        if let synonym = names.first(where: { name in synonyms.contains { $0.isSuperset(of: [name, word]) } }) {
            return synonym
        }
        let nearest: String? = names.min { Spelling.distance(word, $0) < Spelling.distance(word, $1) }
        return nearest.flatMap { Spelling.distance(word, $0) <= (word.count < 5 ? 1 : 2) ? $0 : nil }
    }
}

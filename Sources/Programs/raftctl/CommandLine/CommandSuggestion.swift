import ArgumentParser
import Console

/// Finds the command that an unknown word may have meant.
enum CommandSuggestion {
    /// The groups, and the commands that neither delete nor overwrite anything, nor change the membership. Only these
    /// are suggested for a typo.
    private static let harmless: Set<String> = [
        "status", "health", "events", "members", "get", "list", "watch", "usage", "sessions", "session", "show", "log",
        "fork", "heap", "heaps", "leases", "token", "create", "cert", "new", "issue", "backup", "backups", "verify",
        "export", "changes", "search", "inspect", "version",
    ]

    /// Words that other tools use for the same command.
    private static let synonyms: [Set<String>] = [
        ["list", "ls"], ["create", "new", "add"], ["get", "show", "read"], ["backup", "snapshot"],
    ]

    /// Within a group these are no typos: `token delete` states both the intent and the object.
    private static let deletions: Set<String> = ["del", "delete", "rm", "remove", "revoke"]

    /// - Returns: nil if no command is similar, or if the most similar one is destructive.
    static func name(for typed: String, among commands: [any ParsableCommand.Type], isInGroup: Bool) -> String? {
        guard typed.utf8.count <= 32 else { return nil }
        let word: String = typed.lowercased()
        let names: [String] = commands.flatMap { $0.names }
        if isInGroup, deletions.contains(word) { return names.first(where: deletions.contains) }
        if let words = synonyms.first(where: { $0.contains(word) }), let name = names.first(where: words.contains) {
            return name
        }
        guard let least: Int = names.map({ Spelling.distance(word, $0) }).min(), least <= (word.count < 5 ? 1 : 2)
        else { return nil }
        return names.first { harmless.contains($0) && Spelling.distance(word, $0) == least }
    }
}

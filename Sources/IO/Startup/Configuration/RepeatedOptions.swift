/// Finds single-valued options that are given with different values. The argument parser silently keeps the last.
public enum RepeatedOptions {
    private typealias Use = (index: Int, name: String, value: String)

    /// The names that mean the same option in some command.
    private static let aliases: [String: String] = [
        "--data-dir": "--session-db-path", "--repo": "--from", "-o": "--output",
    ]

    /// One error message for each such option. It omits the values, since a repository's address may contain a secret.
    /// - Parameters:
    ///   - words: a command line that `parse` accepts.
    ///   - lists: the options that collect all their values.
    public static func errors(in words: [String], lists: Set<String>, parse: ([String]) throws -> Any) -> [String] {
        let options = Dictionary(grouping: uses(in: words)) { aliases[$0.name] ?? $0.name }
        return options.sorted { $0.key < $1.key }.compactMap { name, uses in
            // As bytes, since strings are equal even if their Unicode normalization differs.
            guard !lists.contains(name), Set(uses.map { Array($0.value.utf8) }).count > 1,
                let use = uses.first(where: { !$0.value.isEmpty })
            else { return nil }
            var probe = words
            probe.insert("\(use.name)=\(use.value)", at: use.index)
            // discarded: the parser rejects the value of a switch, which may be repeated
            guard (try? parse(probe)) != nil else { return nil }
            let names: String = Set(uses.map(\.name)).sorted().joined(separator: " or ")
            return "\(names) is given \(uses.count) times, with different values: give it once"
        }
    }

    /// Splits `--name value`, `--name=value` and `-nvalue`. The value of a switch is meaningless.
    private static func uses(in words: [String]) -> [Use] {
        let words: [String] = Array(words.prefix { $0 != "--" })
        return words.enumerated().compactMap { index, word in
            guard word.hasPrefix("-"), word != "-" else { return nil }
            let name: Substring = word.hasPrefix("--") ? word.prefix { $0 != "=" } : word.prefix(2)
            let rest: Substring = word[name.endIndex...]
            let value: Substring = rest.dropFirst(rest.hasPrefix("=") ? 1 : 0)
            return (index, String(name), value.isEmpty ? words.dropFirst(index + 1).first ?? "" : String(value))
        }
    }
}

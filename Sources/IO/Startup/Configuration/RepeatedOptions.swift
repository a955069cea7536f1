public import ArgumentParser
import Bytes

/// Finds single-valued options that are given with different values. The argument parser silently keeps the last.
public enum RepeatedOptions {
    /// The names that mean the same option in some command.
    private static let aliases: [String: String] = [
        "--data-dir": "--session-db-path", "--repo": "--from", "-o": "--output",
    ]

    /// One error message for each such option. It omits the values, since a repository's address may contain a secret.
    /// - Parameter words: a command line that the parser has accepted for `command`.
    public static func errors(in words: [String], of command: any ParsableCommand.Type) -> [String] {
        let given: [(name: String, value: String)] = options(in: words)
        // Reading the command's definitions takes milliseconds, which an ordinary command line is spared.
        guard Set(given.map { aliases[$0.name] ?? $0.name }).count < given.count else { return [] }
        return singleValuedOptions(of: command).compactMap { names in
            let uses = given.filter { names.contains($0.name) }
            // As bytes, since strings are equal even if their Unicode normalization differs.
            guard Set(uses.map { Array($0.value.utf8) }).count > 1 else { return nil }
            let name: String = Set(uses.map(\.name)).sorted().joined(separator: " or ")
            return "\(name) is given \(uses.count) times, with different values: give it once"
        }
    }

    /// Splits `--name value`, `--name=value` and `-nvalue`. The value of a switch is meaningless.
    private static func options(in words: [String]) -> [(name: String, value: String)] {
        let words: [String] = Array(words.prefix { $0 != "--" })
        return zip(words, words.dropFirst() + [""]).compactMap { word, next in
            guard word.hasPrefix("-") else { return nil }
            let name: Substring = word.hasPrefix("--") ? word.prefix { $0 != "=" } : word.prefix(2)
            let rest: Substring = word[name.endIndex...]
            let value: Substring = rest.dropFirst(rest.hasPrefix("=") ? 1 : 0)
            return (String(name), value.isEmpty ? next : String(value))
        }
    }

    /// The names of each option that takes one value. The parser exposes its definitions only as JSON.
    private static func singleValuedOptions(of command: any ParsableCommand.Type) -> [[String]] {
        // discarded: a change of the parser's format must not stop the program, and the tests detect it
        let help: JSONValue? = try? SavedText.json(Array(command._dumpHelp().utf8))
        let arguments: [JSONValue] = help?.object?["command"]?.object?["arguments"]?.array ?? []
        return arguments.compactMap(\.object).compactMap { argument in
            guard argument["kind"]?.string == "option", argument["isRepeating"]?.bool == false else { return nil }
            return argument["names"]?.array?.compactMap(\.object).compactMap(spelling)
        }
    }

    private static func spelling(of name: JSONObject) -> String? {
        let dashes: String = name["kind"]?.string == "long" ? "--" : "-"
        return name["name"]?.string.map { dashes + $0 }
    }
}

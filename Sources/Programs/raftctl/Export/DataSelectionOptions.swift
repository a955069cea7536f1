import ArgumentParser
import Bytes
import Export

/// `--prefix`, `--session` and `--only`.
struct DataSelectionOptions: ParsableArguments {
    enum Kind: String { case sessions, keys, heaps }

    /// Kinds, separated by commas.
    struct Kinds: ExpressibleByArgument {
        let all: [Kind]

        init?(argument: String) {
            let names: [Substring] = argument.split(separator: ",", omittingEmptySubsequences: false)
            all = names.compactMap { Kind(rawValue: SavedText.trimmed(String($0))) }
            guard all.count == names.count else { return nil }
        }
    }

    // Arrays, so that a repeated option is rejected instead of replacing the first.
    @Option(
        help: ArgumentHelp(
            "Only the session logs, keys and heaps whose names begin with this text, and the heaps that those logs name.",
            valueName: "text"))
    var prefix: [String] = []

    @Option(
        help: ArgumentHelp(
            "Only the session log with exactly this name, and the heaps that it names.", valueName: "name"))
    var session: [String] = []

    @Option(
        help: ArgumentHelp("Only these kinds of data, separated by commas: sessions, keys, heaps.", valueName: "kinds"))
    var only: Kinds?

    /// The prefix or the name; `nil` without one.
    var name: String? { (prefix + session).first }

    var selection: Selection {
        var selection = Selection()
        selection.prefix = Array((name ?? "").utf8)
        selection.isExact = !session.isEmpty
        selection.includesSessions = includes(.sessions)
        selection.includesKeys = includes(.keys) && session.isEmpty
        selection.includesHeaps = includes(.heaps)
        return selection
    }

    private func includes(_ kind: Kind) -> Bool { only?.all.contains(kind) ?? true }

    func validate() throws {
        guard prefix.count + session.count <= 1 else { throw ValidationError("give one --prefix or one --session") }
        // An unset shell variable must not select everything.
        guard name != "" else {
            throw ValidationError("--prefix and --session cannot be empty: omit them for all data")
        }
        guard session.isEmpty || includes(.sessions) else {
            throw ValidationError("--session cannot be combined with an --only that lacks sessions")
        }
    }

    /// - Throws: exit 2 if a name was given and nothing has matched.
    func checkMatches(_ count: UInt64, in source: String, advice: String = "") throws {
        guard count == 0, let name else { return }
        let option = session.isEmpty ? "--prefix" : "--session"
        throw ToolFailure(
            "nothing in \(source) matches \(option) \(ShownText.shown(name))\(advice)", ToolExit.keyAbsent)
    }
}

extension Totals {
    var text: String {
        let logs = "\(ShownText.count(sessions, "conversation")) with \(entries) \(entries == 1 ? "entry" : "entries")"
        let keys: String = ShownText.count(keys, "key")
        return heaps == 0 ? "\(logs), and \(keys)" : "\(logs), \(keys) and \(ShownText.count(heaps, "heap"))"
    }

    var fields: JSONObject {
        var fields = JSONObject()
        fields["conversations"] = JSONValue(sessions)
        fields["entries"] = JSONValue(entries)
        fields["keys"] = JSONValue(keys)
        fields["heaps"] = JSONValue(heaps)
        return fields
    }
}

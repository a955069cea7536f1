import ArgumentParser
import Bytes
import Export

/// `--prefix`, `--session` and `--only`.
struct DataSelectionOptions: ParsableArguments {
    enum Kind: String, ExpressibleByArgument, CaseIterable { case sessions, keys }

    // Arrays, so that a repeated option is rejected instead of replacing the first.
    @Option(help: ArgumentHelp("Only the session logs and keys whose names begin with this text.", valueName: "text"))
    var prefix: [String] = []

    @Option(help: ArgumentHelp("Only the session log with exactly this name.", valueName: "name"))
    var session: [String] = []

    @Option(help: ArgumentHelp("Only this kind of data.", valueName: "sessions|keys"))
    var only: Kind?

    /// The prefix or the name; `nil` without one.
    var name: String? { (prefix + session).first }

    var selection: Selection {
        var selection = Selection()
        selection.prefix = Array((name ?? "").utf8)
        selection.isExact = !session.isEmpty
        selection.includesSessions = only != .keys
        selection.includesKeys = only != .sessions && session.isEmpty
        return selection
    }

    func validate() throws {
        guard prefix.count + session.count <= 1 else { throw ValidationError("give one --prefix or one --session") }
        // An unset shell variable must not select everything.
        guard name != "" else {
            throw ValidationError("--prefix and --session cannot be empty: omit them for all data")
        }
        guard session.isEmpty || only != .keys else {
            throw ValidationError("--session cannot be combined with --only keys")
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
        "\(ShownText.count(sessions, "conversation")) with \(entries) \(entries == 1 ? "entry" : "entries"), and \(ShownText.count(keys, "key"))"
    }

    var fields: JSONObject {
        var fields = JSONObject()
        fields["conversations"] = JSONValue(sessions)
        fields["entries"] = JSONValue(entries)
        fields["keys"] = JSONValue(keys)
        return fields
    }
}

import Bytes
import Console
import HTTP
import Reactor

/// The value of each flag. The command line takes precedence over the environment, and that over the file.
struct Settings {
    let surroundings: Surroundings
    private var values: [FlagName: Setting] = [:]

    /// An empty variable counts as absent.
    /// - Throws: if the file is unreadable or invalid; exit 78.
    init(commandLine: [FlagName: String], _ surroundings: Surroundings) throws(StartFailure) {
        self.surroundings = surroundings
        for flag in FlagName.allCases {
            if let text = commandLine[flag] {
                values[flag] = Setting(flag, text, from: .commandLine)
            } else if let text = surroundings.variable(flag.environmentName), !text.allSatisfy(\.isNewline) {
                values[flag] = Setting(flag, text, from: .environment)
            }
        }
        if let setting = values[.config], setting.text.isEmpty {
            throw setting.refusal("names no file: give the path of a JSON file")
        }
        guard let path = try path(.config) else { return }
        for (flag, text) in try ConfigurationFile.parse(try surroundings.readFile(path), path: path)
        where values[flag] == nil {
            values[flag] = Setting(flag, text, from: .file(path: path))
        }
    }

    /// - Throws: if one of them is a misspelling of a setting that nothing else provides.
    func unknownVariables() throws(StartFailure) -> [UnknownVariable] {
        let variables: [UnknownVariable] = UnknownVariable.all(in: surroundings) { values[$0] != nil }
        guard let misspelled = variables.first(where: { $0.intended != nil }) else { return variables }
        throw StartFailure(misspelled.description, status: .usage)
    }

    /// The setting of a flag; nil if the default applies.
    subscript(flag: FlagName) -> Setting? { values[flag] }

    /// The value of a flag for error messages; `fallback` is its default.
    func describe(_ flag: FlagName, fallback: some CustomStringConvertible) -> String {
        self[flag]?.description ?? "--\(flag.rawValue) \(fallback) (the default)"
    }

    /// An error about a combination of flags: exit 78 if one of them is from the file, else 64.
    func refusal(of flags: [FlagName], _ message: String) -> StartFailure {
        let isInFile = flags.contains { self[$0]?.source.status == .configuration }
        return StartFailure(message, status: isInFile ? .configuration : .usage)
    }
}

/// A flag's value as written, and its source.
struct Setting: Sendable, Equatable {
    enum Source: Sendable, Equatable {
        case commandLine
        case environment
        case file(path: String)

        /// The exit status for an invalid value from here.
        var status: ExitStatus { if case .file = self { .configuration } else { .usage } }
    }

    let flag: FlagName
    /// The value without what a script or an env file has left around it.
    let text: String
    let literal: String
    let source: Source
    /// The environment variable, if it is not the flag's own.
    var variable: String?

    init(_ flag: FlagName, _ literal: String, from source: Source) {
        (self.flag, self.literal, self.source) = (flag, literal, source)
        text =
            switch source {
            case .commandLine: String(literal.reversed().drop(while: \.isNewline).reversed())
            case .environment: SavedText.variable(literal)
            case .file: SavedText.trimmed(literal)
            }
    }

    /// The setting in error messages: `--http-port abc`, `RAFTD_HTTP_PORT=abc` or `raftd.json: http-port abc`.
    var description: String {
        let value = Printable.text(text)
        return switch source {
        case .commandLine: flag.isSwitch ? "--\(flag.rawValue)" : "--\(flag.rawValue) \(value)"
        case .environment: "\(variable ?? flag.environmentName)=\(value)"
        case .file(let path): "\(path): \(flag.rawValue) \(value)"
        }
    }

    /// An error that starts with the setting, followed by `reason`.
    func refusal(_ reason: String) -> StartFailure {
        StartFailure("\(description) \(reason)", status: source.status)
    }
}

/// Converts settings to their types. Absent ones are nil, invalid ones an error.
extension Settings {
    func isOn(_ flag: FlagName) throws(StartFailure) -> Bool {
        guard let setting = self[flag] else { return false }
        switch setting.text.lowercased() {
        case "true", "1": return true
        case "false", "0": return false
        default: throw setting.refusal("must be true or false")
        }
    }

    /// An integer of digits alone, within `range`.
    func number(_ flag: FlagName, in range: ClosedRange<UInt64>) throws(StartFailure) -> UInt64? {
        guard let setting = self[flag] else { return nil }
        guard let number = Decimal.number(setting.text), range.contains(number) else {
            throw setting.refusal("is invalid: give a whole number from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    /// A duration within `range`, in milliseconds. A number without a unit means milliseconds.
    func milliseconds(_ flag: FlagName, in range: ClosedRange<UInt64>) throws(StartFailure) -> UInt64? {
        guard let setting = self[flag] else { return nil }
        guard let milliseconds = DurationText.milliseconds(setting.text, bareUnit: 1) else {
            throw setting.refusal("is not a duration: give milliseconds, or a whole number with ms, s, m, h or d")
        }
        guard range.contains(milliseconds) else {
            throw setting.refusal("is out of range: give \(range.lowerBound) to \(range.upperBound) milliseconds")
        }
        return milliseconds
    }

    /// A long duration within `range`, in milliseconds. It needs a unit, since the API and `raftctl` would assume seconds.
    func delay(_ flag: FlagName, in range: ClosedRange<UInt64>) throws(StartFailure) -> UInt64? {
        if let setting = self[flag], let count = Decimal.number(setting.text), count > 0 {
            throw setting.refusal("has no unit: write \(count)s for seconds, or use ms, m, h or d")
        }
        return try milliseconds(flag, in: range)
    }

    func port(_ flag: FlagName, lowest: UInt64) throws(StartFailure) -> UInt16? {
        guard let setting = self[flag] else { return nil }
        guard let number = Decimal.number(setting.text), let port = UInt16(exactly: number), number >= lowest else {
            if setting.source == .environment, setting.text.contains("://") {
                let service = "raftd-\(flag.rawValue.replacing("-port", with: ""))"
                throw setting.refusal(
                    "comes from Kubernetes, for a Service called \(service): set enableServiceLinks to false in the pod, or rename the Service"
                )
            }
            throw setting.refusal("is not a port: give a number from \(lowest) to 65535")
        }
        return port
    }

    /// A size in bytes, or with the unit KiB, MiB or GiB.
    func size(_ flag: FlagName, in range: ClosedRange<UInt64>) throws(StartFailure) -> UInt64? {
        guard let setting = self[flag] else { return nil }
        guard let size = ByteSize.bytes(setting.text) else {
            throw setting.refusal("is not a size: give bytes, or a number with KiB, MiB or GiB, such as 64MiB")
        }
        guard range.contains(size) else {
            let bounds = "\(ByteSize.text(range.lowerBound)) to \(ByteSize.text(range.upperBound))"
            throw setting.refusal("is out of range: give \(bounds)")
        }
        return size
    }

    func address(_ flag: FlagName) throws(StartFailure) -> HostPort? {
        guard let setting = self[flag] else { return nil }
        guard let address = HostPort(setting.text) else {
            throw setting.refusal("is not an address: give host:port, such as node2:4000 or [::1]:4000")
        }
        return address
    }

    /// The IP address to listen on; `localhost` means 127.0.0.1.
    func listenAddress(_ flag: FlagName, fallback: String, port: UInt16) throws(StartFailure) -> SocketAddress {
        let text = self[flag]?.text ?? fallback
        let ip =
            text.lowercased() == "localhost"
            ? "127.0.0.1" : text.hasPrefix("[") && text.hasSuffix("]") ? String(text.dropFirst().dropLast()) : text
        guard let address = SocketAddress(ip: ip, port: port) else {
            guard let setting = self[flag] else { invariantFailure("the default \(fallback) is no IP address") }
            throw setting.refusal("is not an IP address: give one of this machine, 0.0.0.0 for all, or localhost")
        }
        return address
    }

    /// The trimmed elements of a comma-separated list; an empty text is an empty list.
    func list(_ flag: FlagName) throws(StartFailure) -> [String] {
        guard let setting = self[flag], !setting.text.allSatisfy({ $0 == " " }) else { return [] }
        let elements = setting.text.split(separator: ",", omittingEmptySubsequences: false).map {
            SavedText.trimmed(String($0))
        }
        guard elements.allSatisfy({ !$0.isEmpty }) else {
            throw setting.refusal("has an empty element: separate elements by single commas")
        }
        return elements
    }

    /// One of several words, in any case.
    /// - Parameter synonyms: other words for some of them.
    func choice<Choice: RawRepresentable & CaseIterable>(
        _ flag: FlagName, synonyms: [String: Choice] = [:]
    ) throws(StartFailure) -> Choice? where Choice.RawValue == String {
        guard let setting = self[flag] else { return nil }
        let word = setting.text.lowercased().filter { $0 != " " }
        guard let choice = Choice(rawValue: word) ?? synonyms[word] else {
            let choices = Choice.allCases.map(\.rawValue)
            throw setting.refusal(
                "is unknown: give \(choices.dropLast().joined(separator: ", ")) or \(choices.last ?? "")")
        }
        return choice
    }
}

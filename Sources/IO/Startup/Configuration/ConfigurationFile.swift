import Bytes
import Glibc

/// Parses a `--config` file: a JSON object whose keys are flag names without `--`.
///
/// Values are strings or integers, for switches `true` or `false`, for lists also arrays of strings.
public enum ConfigurationFile {
    /// Parses the contents of a file.
    /// - Throws: the first error; exit 78.
    static func parse(_ bytes: [UInt8], path: String) throws(StartFailure) -> [FlagName: String] {
        let document = try Result { () throws(SavedText.Failure) in try SavedText.json(bytes) }
            .mapError { refusal(path, "is not JSON: \($0)") }.get()
        guard let object = document.object else {
            throw refusal(path, "is not a JSON object: write {\"http-port\": 8080}, with the names of flags as keys")
        }
        var values: [FlagName: String] = [:]
        for member in object.members {
            let isAlias: Bool = member.key == FlagName.dataDirectoryAlias
            guard !isAlias || object[FlagName.sessionDBPath.rawValue] == nil else {
                throw refusal(path, "has both data-dir and session-db-path, which are the same setting: remove one")
            }
            guard let flag = isAlias ? .sessionDBPath : FlagName(rawValue: member.key), flag != .config else {
                let name = Printable.text(member.key)
                throw refusal(
                    path, "has an unknown key \(name): raftd --help lists the flags; write their names without --")
            }
            values[flag] = try text(of: member.value, for: flag, path: path)
        }
        return values
    }

    private static func text(of value: JSONValue, for flag: FlagName, path: String) throws(StartFailure) -> String {
        switch value {
        case .string(let text): return text
        case .integer(let number) where !flag.isSwitch: return String(number)
        case .unsigned(let number) where !flag.isSwitch: return String(number)
        case .bool(let isOn) where flag.isSwitch: return isOn ? "true" : "false"
        case .array(let elements) where flag.isList:
            let texts = elements.compactMap(\.string)
            if texts.count == elements.count { return texts.joined(separator: ",") }
        case .number(let number) where !flag.isSwitch:
            // Some tools write 8001 as 8001.0.
            if let whole = UInt64(exactly: number) { return String(whole) }
        default: break
        }
        let wanted =
            flag.isSwitch
            ? "true or false" : flag.isList ? "a string or an array of strings" : "a string or a whole number"
        throw refusal(path, "has an invalid value for \(flag.rawValue): give \(wanted)")
    }

    static func refusal(_ path: String, _ reason: String) -> StartFailure {
        StartFailure("\(Printable.text(path)) \(reason)", status: .configuration)
    }
}

extension ConfigurationFile {
    /// The size limit of a file, in bytes.
    private static let maximumSize = 1 << 20

    /// Reads a file.
    /// - Throws: if it cannot be read; exit 78.
    public static func read(_ path: String) throws(StartFailure) -> [UInt8] {
        try Result { () throws(SavedText.Failure) in try TextFile.read(path, maximumSize: maximumSize) }
            .mapError { refusal(path, "cannot be read: \($0)") }.get()
    }

    /// Reads a file again. Fails for a pipe, which would block.
    public static func readAgain(_ path: String) throws(StartFailure) -> [UInt8] {
        var status = stat()
        if stat(path, &status) == 0, status.st_mode & S_IFMT != S_IFREG {
            throw refusal(path, "is not a file that can be reloaded: restart the node to change its configuration")
        }
        return try read(path)
    }
}

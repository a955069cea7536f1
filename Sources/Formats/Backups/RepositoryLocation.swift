/// The location of a repository: an rclone remote if a colon comes before the first slash, else a local folder.
public enum RepositoryLocation: Sendable, Equatable, CustomStringConvertible {
    case folder(String)
    /// `name:path` or `:backend,option=value:path`. It may contain credentials.
    case remote(String)

    /// - Throws: for an empty text or a URL.
    public init(_ text: String) throws {
        guard !text.isEmpty else {
            throw BackupFailure("the repository location is empty: give a directory or an rclone remote")
        }
        let name: Substring = text.prefix { !"/:,".contains($0) }
        let rest: Substring = text.dropFirst(name.count)
        guard !rest.hasPrefix("://") else {
            throw BackupFailure(
                "\(name)://… is a URL, not an rclone remote: define one with rclone config, and give REMOTE:BUCKET/PATH"
            )
        }
        self = rest.hasPrefix(":") || rest.hasPrefix(",") && rest.contains(":") ? .remote(text) : .folder(text)
    }

    /// Without the options of a connection string.
    public var description: String {
        switch self {
        case .folder(let path): return path
        case .remote(let text):
            let (name, path) = RepositoryLocation.parts(of: text)
            // An unquoted colon in an option leaves the other options in the path.
            return "\(name):\(path.contains(where: "=@".contains) ? "…" : path)"
        }
    }

    /// True if two locations in a cluster's record are equal, or one directory on two machines (`PATH on HOST`).
    public static func areAlike(_ left: String, _ right: String) -> Bool {
        left == right
            || left.hasPrefix("/") && left.split(separator: " ").dropLast() == right.split(separator: " ").dropLast()
    }

    /// Replaces the connection string and the values of its options in a message of rclone.
    public func redacting(_ message: String) -> String {
        guard case .remote(let text) = self else { return message }
        var redacted: String = message.replacing(text, with: description)
        for option in text.split(separator: ",").dropFirst() {
            let pair: [Substring] = option.split(separator: "=", maxSplits: 1)
            guard pair.count == 2, !["provider", "region", "type"].contains(pair[0]) else { continue }
            let quote: Character? = pair[1].first.flatMap { "'\"".contains($0) ? $0 : nil }
            let value: Substring = pair[1].dropFirst(quote == nil ? 0 : 1).prefix { $0 != quote ?? ":" }
            if value.count >= 6 { redacted.replace(value, with: "…") }
        }
        return redacted
    }

    /// As it was given, with any credentials.
    public var root: String {
        switch self {
        case .folder(let text), .remote(let text): text
        }
    }

    /// The path of a folder within the repository.
    public func path(of folder: Folder) -> String {
        root + (root.hasSuffix(":") || root.hasSuffix("/") ? "" : "/") + folder.rawValue
    }

    private static func parts(of remote: String) -> (name: String, path: String) {
        let name: String = String(remote.prefix(1)) + remote.dropFirst().prefix { $0 != "," && $0 != ":" }
        var rest: Substring = remote.dropFirst(name.count)
        var quote: Character?
        while let next = rest.popFirst(), next != ":" || quote != nil {
            if next == quote { quote = nil } else if quote == nil, "'\"".contains(next) { quote = next }
        }
        return (name, String(rest))
    }
}

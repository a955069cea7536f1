import Bytes
import DataFiles
import Glibc
import HTTP
import Storage

/// A token, and where it was found.
struct FoundToken: Equatable {
    let token: BearerToken
    /// A file or a variable, for messages.
    let source: String
    /// True if `source` is a regular file, which can be read again.
    var isFile: Bool = false

    /// Looks for a token: in `file`, then in the file of `RAFTCTL_TOKEN_FILE`, then in `RAFTCTL_TOKEN`, then in
    /// `~/.config/raftctl/token`. The first of them that is there decides.
    ///
    /// - Parameter variable: the environment.
    /// - Returns: nil if there is none.
    /// - Throws: if the place that decides has no usable token.
    static func find(file: String?, variable: (String) -> String?) throws(ToolFailure) -> FoundToken? {
        func value(_ name: String) -> String? { variable(name).flatMap { $0.isEmpty ? nil : $0 } }
        if let path = file ?? value("RAFTCTL_TOKEN_FILE") { return try read(path) }
        if let text = value("RAFTCTL_TOKEN") { return try parse(text, source: "RAFTCTL_TOKEN") }
        guard let path = savedPath(variable: value) else { return nil }
        return try read(path)
    }

    /// True if the environment or the home directory names a token.
    static func isConfigured(variable: (String) -> String?) -> Bool {
        variable("RAFTCTL_TOKEN_FILE") ?? variable("RAFTCTL_TOKEN") ?? savedPath(variable: variable) != nil
    }

    /// The token that its file has now; itself if that cannot be read.
    var reread: FoundToken {
        guard isFile else { return self }
        // discarded: a node that starts is rewriting the file
        return (try? FoundToken.read(source)) ?? self
    }

    /// True if its file is the one that a node keeps in its data directory, by whatever path or link it was named.
    var isOperatorToken: Bool {
        guard isFile, let resolved = realpath(StandardIO.resolved(source), nil) else { return false }
        defer { free(resolved) }
        let path = String(cString: resolved)
        let directory = PrivateFolder.parent(of: path)
        return path == "\(directory)/\(NodeDirectory.operatorToken)"
            && StandardIO.exists("\(directory)/\(FormatFile.path)")
    }

    private static func savedPath(variable: (String) -> String?) -> String? {
        variable("HOME").map { "\($0)/.config/raftctl/token" }.flatMap { StandardIO.exists($0) ? $0 : nil }
    }

    /// Reads the token in a file; nil for a device without content, such as `/dev/null`.
    private static func read(_ path: String) throws(ToolFailure) -> FoundToken? {
        guard let bytes = try StandardIO.readSecret(file: path) else { return nil }
        let text = try StandardIO.text(of: path) { () throws(SavedText.Failure) in try SavedText.utf8(bytes) }
        var found = try parse(String(decoding: text, as: UTF8.self), source: path)
        var status = stat()
        found.isFile = stat(StandardIO.resolved(path), &status) == 0 && status.st_mode & S_IFMT == S_IFREG
        return found
    }

    private static func parse(_ text: String, source: String) throws(ToolFailure) -> FoundToken {
        // As editors save it: with blanks, line ends or a byte order mark around it.
        let words = text.unicodeScalars.split { $0.properties.isWhitespace || $0 == "\u{FEFF}" }
        guard words.count == 1, let token = BearerToken(Array(String(words[0]).utf8)[...]) else {
            // The text may be another secret.
            throw ToolFailure(
                "\(source) contains no valid token: expected raftd_, 16 hex digits, _ and 32 hex digits, as printed by `token create`"
            )
        }
        return FoundToken(token: token, source: source)
    }
}

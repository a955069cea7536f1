import ArgumentParser
import Backups
import Bytes

/// The value of `--from`.
enum BackupLocation {
    /// - Parameter 0: a path as the user gave it; `-` for standard input.
    case file(String, contents: String?)
    case repository(Repository)

    /// An existing file is a backup file, even if its name has a colon.
    init(_ text: String, contents: String?, _ rclone: RcloneOptions) throws {
        let path = StandardIO.resolved(text)
        let isDirectory = StandardIO.exists("\(path)/.")
        let location = StandardIO.exists(path) ? .folder(path) : try RepositoryLocation(SavedText.trimmed(text))
        if case .folder = location, !isDirectory {
            self = .file(text, contents: contents)
            return
        }
        guard contents == nil else { throw ValidationError("--contents needs a backup file, not a repository") }
        self = .repository(try rclone.open(location))
    }
}

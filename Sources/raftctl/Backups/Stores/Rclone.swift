import Backups
import Console
import Glibc

/// One running `rclone` command. Its output goes to files, so it never waits for a reader.
final class Rclone {
    /// rclone's exit statuses for a directory and a file that do not exist.
    private static let notFound: Set<Int32> = [3, 4]
    /// Used unless the environment sets them. rclone's own retries would take many minutes for an unreachable server.
    private static let defaults: [String: String] = [
        "RCLONE_TRANSFERS": "16", "RCLONE_CHECKERS": "16", "RCLONE_RETRIES": "2", "RCLONE_LOW_LEVEL_RETRIES": "4",
        "RCLONE_CONTIMEOUT": "10s", "RCLONE_TIMEOUT": "2m", "RCLONE_BUFFER_SIZE": "1M",
    ]
    /// Variables that would hide objects, skip work or change the output.
    private static let ignored: [String] = [
        "INCLUDE", "EXCLUDE", "FILTER", "FILES_FROM", "MIN_", "MAX_AGE", "MAX_SIZE", "MAX_DEPTH", "DRY_RUN",
        "INTERACTIVE",
        "PROGRESS", "VERBOSE", "QUIET", "LOG_", "USE_JSON_LOG", "SYSLOG", "DUMP", "IGNORE_ERRORS", "COMPARE_DEST",
        "ERROR_ON_NO",
    ]

    private let location: RepositoryLocation
    private let action: String
    private let outputPath: String
    private let errorPath: String
    private var pid: pid_t?

    /// - Parameter action: what the command does, for messages, such as `list`.
    init(_ arguments: [String], to action: String, _ location: RepositoryLocation, _ staging: StagingFolder) throws {
        self.location = location
        self.action = action
        outputPath = staging.newPath()
        errorPath = staging.newPath()
        var files = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&files)
        defer { posix_spawn_file_actions_destroy(&files) }
        posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0)
        posix_spawn_file_actions_addopen(&files, STDOUT_FILENO, outputPath, O_WRONLY | O_CREAT, 0o600)
        posix_spawn_file_actions_addopen(&files, STDERR_FILENO, errorPath, O_WRONLY | O_CREAT, 0o600)
        let words: [String] = ["rclone", "--ask-password=false", "--log-level=ERROR"] + arguments
        let argv: [UnsafeMutablePointer<CChar>?] = words.map { strdup($0) } + [nil]
        let environment: [UnsafeMutablePointer<CChar>?] = Rclone.environment.map { strdup($0) } + [nil]
        defer { for text in argv + environment { free(text) } }
        var child: pid_t = 0
        let code: Int32 = posix_spawnp(&child, "rclone", &files, nil, argv, environment)
        guard code == 0 else {
            let reason: String =
                code == ENOENT ? "it is not installed, or not in PATH" : String(cString: strerror(code))
            throw BackupFailure(
                "\(location) needs rclone, but \(reason): apt install rclone. For a local directory, start the path with ./"
            )
        }
        pid = child
    }

    deinit {
        if let pid {
            kill(pid, SIGKILL)
            waitpid(pid, nil, 0)
        }
        unlink(outputPath)
        unlink(errorPath)
    }

    /// Waits for the command.
    /// - Parameter allowsMissing: true if a source that does not exist is not an error.
    /// - Returns: its standard output.
    @discardableResult
    func wait(allowsMissing: Bool = false) throws -> [UInt8] {
        guard let pid = pid.take() else { preconditionFailure("rclone was already waited for") }
        var status: Int32 = 0
        while waitpid(pid, &status, 0) < 0 {
            guard errno == EINTR else {
                throw BackupFailure("cannot wait for rclone: \(String(cString: strerror(errno)))")
            }
        }
        if status == 0 { return try FileSource(outputPath).readAll() }
        let signal: Int32 = status & 0x7F
        if allowsMissing, signal == 0, Rclone.notFound.contains(status >> 8) { return [] }
        let reason: String =
            signal == 0 ? try lastMessage() ?? "exit status \(status >> 8)" : "killed by signal \(signal)"
        throw BackupFailure(
            "cannot \(action) \(location): check that it is reachable, and rclone's credentials. rclone: \(reason)")
    }

    /// The last log entry, which may span lines, without its timestamp.
    private func lastMessage() throws -> String? {
        let text: String = String(decoding: try FileSource(errorPath).readAll(), as: UTF8.self)
        let entry: Substring? = text.suffix(8192).split(separator: #/\d{4}/\d\d/\d\d \d\d:\d\d:\d\d\s/#).last
        return entry.map {
            ShownText.line(location.redacting($0.split(whereSeparator: \.isWhitespace).joined(separator: " ")))
        }
    }

    private static var environment: [String] {
        var variables: [String: String] = defaults
        for name in Arguments.variableNames
        where name != "RAFTCTL_TOKEN" && !ignored.contains(where: { name.hasPrefix("RCLONE_\($0)") }) {
            variables[name] = getenv(name).map { String(cString: $0) }
        }
        return variables.map { "\($0)=\($1)" }
    }
}

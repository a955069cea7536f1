import Backups
import Bytes
import Console
import Glibc
import Reactor

/// One running `rclone` command.
final class Rclone {
    /// rclone's exit statuses for a directory and a file that do not exist.
    private static let notFound: Set<Int32> = [3, 4]
    /// Used unless the environment sets them. rclone's own retries would take many minutes for an unreachable server.
    private static let defaults: [String: String] = [
        "RCLONE_TRANSFERS": "16", "RCLONE_CHECKERS": "16", "RCLONE_RETRIES": "2", "RCLONE_LOW_LEVEL_RETRIES": "4",
        "RCLONE_CONTIMEOUT": "10s", "RCLONE_TIMEOUT": "2m", "RCLONE_BUFFER_SIZE": "1M",
        // From rclone 1.63 on, the rest of a corrupt encrypted object is readable. raftctl verifies all data itself.
        "RCLONE_CRYPT_PASS_BAD_BLOCKS": "true",
    ]
    /// Variables that would hide objects, skip work or change the output.
    private static let ignored: [String] = [
        "INCLUDE", "EXCLUDE", "FILTER", "FILES_FROM", "MIN_", "MAX_AGE", "MAX_SIZE", "MAX_DEPTH", "DRY_RUN",
        "INTERACTIVE",
        "PROGRESS", "VERBOSE", "QUIET", "LOG_", "USE_JSON_LOG", "SYSLOG", "DUMP", "IGNORE_ERRORS", "COMPARE_DEST",
        "ERROR_ON_NO", "NO_TRAVERSE",
    ]

    /// Stop rclone from creating the bucket before each upload, which needs another permission.
    private static let bucketChecks: [String] = [
        "S3_NO_CHECK_BUCKET", "GCS_NO_CHECK_BUCKET", "OOS_NO_CHECK_BUCKET", "AZUREBLOB_NO_CHECK_CONTAINER",
    ]
    /// The messages of `crypt` about a corrupt or truncated object.
    private static let corruptions: [String] = [
        "failed to authenticate decrypted block", "bad magic string", "too short to be encrypted",
        "truncated block header",
    ]
    /// The errors of S3 and Azure for an archived object.
    private static let archivals: [String] = ["InvalidObjectState", "restore first", "archive tier"]
    /// The errors for a write to a full disk. rclone reserves a file's space first, and has its own message for that.
    static let fullDisks: [String] = ["no space left", "disk quota", "remaining disk space"]
    /// Also those of MinIO, Ceph and B2, in lower case.
    private static let shortages: [String] =
        Rclone.fullDisks + ["quota exceeded", "storagefull", "quotaexceeded", "storage_cap_exceeded"]
    /// With other errors for this many objects the command is abandoned: rclone would slowly retry each of the rest.
    static let maximumFailures: Int = 8

    /// Each object's last error.
    private(set) var objectErrors: [String: String] = [:]
    private(set) var corruptObjects: Set<String> = []
    private(set) var end: ChildProcess.End?
    private let location: RepositoryLocation
    private let action: String
    private let stallSeconds: Int
    private let totalSeconds: Int
    private let process: ChildProcess
    private var failedObjects: Set<String> = []
    private var lastMessage: String?

    /// - Parameter action: what the command does, for messages, such as `list`.
    /// - Parameter variables: options that an older rclone would reject as flags.
    init(
        _ arguments: [String], to action: String, _ location: RepositoryLocation, stallSeconds: Int, bucketExists: Bool,
        variables: [String: String]
    ) throws {
        self.location = location
        self.action = action
        self.stallSeconds = stallSeconds
        // A faulty server can repeat a page of a listing forever.
        totalSeconds = ["lsf", "backend"].contains(arguments[0]) ? 20 * stallSeconds : .max
        do {
            process = try ChildProcess(
                ["rclone", "--ask-password=false", "--log-level=ERROR", "--use-json-log"] + arguments,
                environment: Rclone.environment(bucketExists: bucketExists).merging(variables) { $1 })
        } catch {
            let reason: String =
                error.code == ENOENT ? "it is not installed, or not in PATH" : String(cString: strerror(error.code))
            throw BackupFailure(
                "\(location) needs rclone, but \(reason): apt install rclone. For a local directory, start the path with ./"
            )
        }
    }

    /// Waits for the command.
    /// - Parameter allowsMissing: true if a source that does not exist is not an error.
    /// - Returns: its standard output; `nil` for such a source.
    @discardableResult
    func wait(allowsMissing: Bool = false) throws -> [UInt8]? {
        defer { process.stop() }
        let reason: String
        let end = process.wait(stallSeconds: stallSeconds, totalSeconds: totalSeconds, onErrorLine: take)
        self.end = end
        switch end {
        case .exited(0): return process.output
        case .exited(let status) where allowsMissing && Rclone.notFound.contains(status): return nil
        case .exited(let status): reason = lastMessage ?? "exit status \(status)"
        case .killed(let signal): reason = "killed by signal \(signal)"
        case .abandoned: reason = lastMessage ?? ""
        case .stalled:
            reason = "no progress for \(stallSeconds) s (--stall-timeout)\(lastMessage.map { " after: \($0)" } ?? "")"
        }
        let isFull: Bool = action == "write to" && Rclone.shortages.contains { reason.lowercased().contains($0) }
        let advice: String = isFull ? "it is full" : "check that it is reachable, and rclone's credentials"
        throw BackupFailure("cannot \(action) \(location): \(advice). rclone: \(reason)", isOutOfSpace: isFull)
    }

    /// Takes a line of the log. Fatal errors are not JSON, and may span lines.
    private func take(_ line: [UInt8]) -> Bool {
        let entry = JSONObject(reading: line)
        let text: String = entry?["msg"]?.string ?? String(decoding: line, as: UTF8.self)
        let stamp = text.prefixMatch(of: #/\d{4}/\d\d/\d\d \d\d:\d\d:\d\d\s/#)
        let words = text.dropFirst(stamp?.count ?? 0).split(whereSeparator: \.isWhitespace)
        let message = ShownText.line(location.redacting(words.joined(separator: " ")))
        let earlier = entry == nil && stamp == nil ? lastMessage.map { "\($0.prefix(2048)) " } : nil
        lastMessage = (earlier ?? "") + message
        guard let object = entry?["object"]?.string, !object.isEmpty else { return true }
        objectErrors[object] = message
        // In rclone 1.60, this is a corrupt last block or a lost connection.
        let mayBeCorrupt = entry?["objectType"]?.string == "*crypt.Object" && text.hasSuffix("unexpected EOF")
        if Rclone.corruptions.contains(where: { text.contains($0) }) {
            corruptObjects.insert(object)
        } else if !mayBeCorrupt, !Rclone.archivals.contains(where: { text.contains($0) }) {
            failedObjects.insert(object)
        }
        return failedObjects.count < Rclone.maximumFailures
    }

    private static func environment(bucketExists: Bool) -> [String: String] {
        var variables: [String: String] = defaults
        for name in bucketChecks where bucketExists { variables["RCLONE_\(name)"] = "true" }
        for name in Arguments.variableNames
        where name != "RAFTCTL_TOKEN" && !ignored.contains(where: { name.hasPrefix("RCLONE_\($0)") }) {
            variables[name] = getenv(name).map { String(cString: $0) }
        }
        return variables
    }
}

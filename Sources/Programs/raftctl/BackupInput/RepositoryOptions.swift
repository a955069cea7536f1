import ArgumentParser
import Backups
import Bytes

/// `--repo`.
struct RepositoryOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "A backup repository: a directory, or an rclone remote such as s3:bucket/raftd. (default: RAFTCTL_REPO)",
            valueName: "location"))
    var repo: String?

    @OptionGroup var rclone: RcloneOptions

    /// - Returns: `nil` if neither the flag nor the variable is set.
    func location() throws -> RepositoryLocation? {
        guard let text = repo ?? StandardIO.variable("RAFTCTL_REPO") else { return nil }
        do {
            let location: RepositoryLocation = try RepositoryLocation(SavedText.trimmed(text))
            guard case .folder(let path) = location else { return location }
            return .folder(StandardIO.resolved(path))
        } catch {
            throw ValidationError("--repo: \(error)")
        }
    }

    /// - Parameter mayCreate: false to reject a local folder that does not exist.
    func open(mayCreate: Bool = false) throws -> Repository {
        guard let location = try location() else {
            throw ValidationError("give a repository with --repo or RAFTCTL_REPO")
        }
        if case .folder(let path) = location, !mayCreate, !StandardIO.exists(path) {
            throw ToolFailure("the repository \(path) does not exist: check the path")
        }
        return try rclone.open(location)
    }
}

/// `--stall-timeout`.
struct RcloneOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Stop rclone and fail if it transfers nothing for this long. (default: RAFTCTL_STALL_TIMEOUT, or 3m)",
            valueName: "time"))
    var stallTimeout: TimeSpan?

    func open(_ location: RepositoryLocation) throws -> Repository {
        if case .folder(let path) = location { return Repository(FolderStore(path), progress: StandardIO.progress) }
        guard let timeout = stallTimeout ?? TimeSpan(argument: StandardIO.variable("RAFTCTL_STALL_TIMEOUT") ?? "3m"),
            1...86_400 ~= timeout.seconds
        else { throw ValidationError("--stall-timeout and RAFTCTL_STALL_TIMEOUT must be 1s to 1d") }
        return Repository(RcloneStore(location, stallSeconds: Int(timeout.seconds)), progress: StandardIO.progress)
    }
}

/// `--cluster`, `--backup` and `--before`.
struct SelectionOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Only backups of the cluster whose ID has this prefix.", valueName: "id"))
    var cluster: String?

    @Option(help: ArgumentHelp("Only the backup whose ID has this prefix.", valueName: "id"))
    var backup: String?

    @Option(
        help: ArgumentHelp(
            "Only backups taken before this time, such as 2026-12-24T18:00Z or 2026-12-24T19:00+01:00. The zone is optional only on a machine that uses UTC.",
            valueName: "time"))
    var before: String?

    var isGiven: Bool { cluster != nil || backup != nil || before != nil }

    var selection: BackupSelection {
        BackupSelection(cluster: cluster, backup: backup, before: before.flatMap(TimeArgument.milliseconds))
    }

    func validate() throws {
        try TimeArgument.validate(before, of: "--before")
        // An unset shell variable must not select everything.
        guard cluster != "", backup != "" else { throw ValidationError("--cluster and --backup cannot be empty") }
    }
}

/// `--keep-last` and `--keep-days`.
struct RetentionOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Keep this many of the newest backups of each cluster.", valueName: "n"))
    var keepLast: Int?

    @Option(help: ArgumentHelp("Also keep all backups younger than this many days.", valueName: "n"))
    var keepDays: Int?

    @Flag(
        help:
            "Keep the backups that look rolled back, as long as a copy of the cluster may still be writing. Implied by --every and --follow."
    )
    var waitForCopies: Bool = false

    /// `nil` without `--keep-last` and `--keep-days`.
    var retention: Retention? {
        guard keepLast != nil || keepDays != nil else { return nil }
        return Retention(count: keepLast, days: keepDays, waitsForCopies: waitForCopies)
    }

    func validate() throws {
        guard keepLast ?? 0 >= 0, keepDays ?? 0 >= 0 else {
            throw ValidationError("--keep-last and --keep-days cannot be negative")
        }
    }
}

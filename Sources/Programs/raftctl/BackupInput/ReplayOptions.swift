import ArgumentParser
import Replay
import Storage

/// `--at`, `--revision` and `--latest`.
struct GoalOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Replay the log up to this time, such as 2026-12-24T18:00:30Z or 2026-12-24T19:00+01:00. The zone is optional only on a machine that uses UTC.",
            valueName: "time"))
    var at: String?

    @Option(help: ArgumentHelp("Replay the log up to and including this revision.", valueName: "n"))
    var revision: UInt64?

    @Flag(help: "Replay the whole log. This is the default for a repository, unless --backup or --before is given.")
    var latest: Bool = false

    /// `nil` without one of the options.
    var goal: ReplayGoal? {
        at.flatMap(TimeArgument.milliseconds).map(ReplayGoal.time) ?? revision.map(ReplayGoal.revision)
            ?? (latest ? .latest : nil)
    }

    func validate() throws {
        guard [at != nil, revision != nil, latest].count(where: \.self) <= 1 else {
            throw ValidationError("give only one of --at, --revision and --latest")
        }
        try TimeArgument.validate(at, of: "--at")
        guard revision != 0 else { throw ValidationError("--revision must be at least 1") }
    }
}

/// `--max-memory`.
struct MemoryOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Reject a replay of the log that needs more memory than this. (default: the unused memory)",
            valueName: "size"))
    var maxMemory: SizeArgument?

    var budget: MemoryBudget { MemoryBudget(bytes: maxMemory.map { UInt64($0.bytes) } ?? MemoryLimit.unused) }
}

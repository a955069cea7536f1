import ArgumentParser
import EtcdImport
import Storage

/// The options of `raftctl restore` that apply only to a file of etcd.
struct ImportOptions: ParsableArguments {
    enum Authentication: String, ExpressibleByArgument, CaseIterable {
        case on, off
    }

    @Option(
        help: ArgumentHelp(
            "Whether clients need a token. Required if etcd has authentication enabled or serves clients over TLS; its users are not imported.",
            valueName: "on|off"))
    var authentication: Authentication?

    @Option(help: ArgumentHelp("The maximum size of the history to import; 256MiB by default.", valueName: "size"))
    var maxHistorySize: SizeArgument?

    @Option(help: ArgumentHelp("The nodes' --max-value-size; 1MiB by default.", valueName: "size"))
    var maxValueSize: SizeArgument?

    @Option(
        help: ArgumentHelp(
            "The nodes' --max-state-size; a quarter of the available memory by default.", valueName: "size"))
    var maxStateSize: SizeArgument?

    @Flag(help: "Check that the file can be imported, without writing anything.")
    var dryRun: Bool = false

    var isGiven: Bool {
        authentication != nil || maxHistorySize != nil || maxValueSize != nil || maxStateSize != nil || dryRun
    }

    func validate() throws {
        guard (1...32 << 20).contains(maxValueSize?.bytes ?? 1) else {
            throw ValidationError("--max-value-size must be 1 to 32MiB")
        }
    }

    var settings: ImportSettings {
        var settings: ImportSettings = ImportSettings()
        if let maxHistorySize { settings.maximumHistorySize = maxHistorySize.bytes }
        // The limit of a request to etcd's API. A larger pair could never be written again.
        settings.maximumPairSize = (maxValueSize?.bytes ?? 1 << 20) * 3 / 2
        settings.maximumStateSize = maxStateSize?.bytes ?? Int(MemoryLimit.available / 4)
        settings.requiresTokens = authentication == .on
        return settings
    }
}

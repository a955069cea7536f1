import ArgumentParser
import Bytes

/// The options that say what a token may do.
struct TokenRights: ParsableArguments, CustomStringConvertible {
    @Option(name: .customLong("read"), help: ArgumentHelp("The paths that the token may read.", valueName: "list"))
    private var readable: [PathList] = []

    @Option(
        name: .customLong("write"),
        help: ArgumentHelp("The paths that the token may read and write.", valueName: "list"))
    private var writable: [PathList] = []

    @Flag(help: "Grant all permissions. Required to manage backups, members and tokens.")
    var admin = false

    private var read: PathList { PathList(paths: readable.flatMap(\.paths)) }
    private var write: PathList { PathList(paths: writable.flatMap(\.paths)) }

    func validate() throws {
        guard admin || !(read.paths + write.paths).isEmpty else {
            throw ValidationError("give the token's permissions: --read, --write or --admin")
        }
        if let rule = (read.paths + write.paths).first(where: PathList.isDoubtful) {
            throw ValidationError(
                "`\(Printable.text(rule))` is not one rule: separate rules by commas or line breaks, omit comments, and percent-encode such characters in a name, as in %20"
            )
        }
    }

    func write(to body: inout JSONObject) {
        body["read"] = .array(read.paths.map { .string($0) })
        body["write"] = .array(write.paths.map { .string($0) })
        body["admin"] = .bool(admin)
    }

    var description: String {
        guard !admin else { return "do everything" }
        return [("write", write), ("read", read)].filter { !$1.paths.isEmpty }.map { "\($0) \($1)" }
            .joined(separator: ", and ")
    }
}

/// Paths of the API, separated by commas or line breaks. White space around a path is ignored.
struct PathList: ExpressibleByArgument, CustomStringConvertible {
    let paths: [String]

    init(paths: [String]) {
        self.paths = paths
    }

    init?(argument: String) {
        let lines: [String] = argument.split(whereSeparator: \.isNewline).map { SavedText.trimmed(String($0)) }
        let list: String = lines.filter { !$0.isEmpty }.reduce("") {
            $0 + ($0.isEmpty || $0.hasSuffix(",") ? "" : ",") + $1
        }
        paths = list.split(separator: ",", omittingEmptySubsequences: false).map { SavedText.trimmed(String($0)) }
        // An unset shell variable leaves an empty one.
        guard paths.allSatisfy({ !$0.isEmpty }) else { return nil }
    }

    /// True if the path has a control character, or seems to continue with another rule or a comment.
    static func isDoubtful(_ path: String) -> Bool {
        path.unicodeScalars.contains { $0.properties.generalCategory == .control || $0 == "\u{FEFF}" }
            || path.contains(/[\s;]((kv|sessions|heaps|leases)\/|metrics$)|\s#|;$/)
    }

    var description: String { paths.joined(separator: ",") }
}

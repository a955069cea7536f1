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

/// Paths of the API, separated by commas.
struct PathList: ExpressibleByArgument, CustomStringConvertible {
    let paths: [String]

    init(paths: [String]) {
        self.paths = paths
    }

    init?(argument: String) {
        paths = argument.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        guard paths.allSatisfy({ !$0.isEmpty }) else { return nil }
    }

    var description: String { paths.joined(separator: ",") }
}

import Console
import DataFiles
import Glibc

/// Everything besides the command line that the configuration depends on.
public struct Surroundings {
    var variableNames: [String]
    var variable: (String) -> String?
    /// Returns the contents of the `--config` file.
    var readFile: (String) throws(StartFailure) -> [UInt8]
    var exists: (_ path: String) -> Bool
    /// The home directory in the user's account.
    var accountHome: () -> String? = { nil }
    /// True for a real directory with a node's data, and false for a link to one.
    var hasData: (_ path: String) -> Bool

    var home: String? { variable("HOME").flatMap { $0.hasPrefix("/") ? $0 : nil } ?? accountHome() }

    public init(
        variableNames: [String], variable: @escaping (String) -> String?,
        readFile: @escaping (String) throws(StartFailure) -> [UInt8], exists: @escaping (String) -> Bool
    ) {
        self.variableNames = variableNames
        self.variable = variable
        self.readFile = readFile
        self.exists = exists
        hasData = { exists("\($0)/\(FormatFile.path)") }
    }

    static func ofThisProcess(readFile: @escaping (String) throws(StartFailure) -> [UInt8]) -> Surroundings {
        var surroundings = Surroundings(
            variableNames: Arguments.variableNames, variable: Arguments.variable, readFile: readFile,
            exists: { access($0, F_OK) == 0 })
        surroundings.accountHome = { getpwuid(geteuid()).map { String(cString: $0.pointee.pw_dir) } }
        surroundings.hasData = DirectoryMove.hasData
        return surroundings
    }
}

import Console
import Glibc

/// Everything besides the command line that the configuration depends on.
public struct Surroundings {
    var variableNames: [String]
    var variable: (String) -> String?
    /// Returns the contents of the `--config` file.
    var readFile: (String) throws(StartFailure) -> [UInt8]
    var exists: (_ path: String) -> Bool

    public init(
        variableNames: [String], variable: @escaping (String) -> String?,
        readFile: @escaping (String) throws(StartFailure) -> [UInt8], exists: @escaping (String) -> Bool
    ) {
        self.variableNames = variableNames
        self.variable = variable
        self.readFile = readFile
        self.exists = exists
    }

    static func ofThisProcess(readFile: @escaping (String) throws(StartFailure) -> [UInt8]) -> Surroundings {
        Surroundings(
            variableNames: Arguments.variableNames, variable: Arguments.variable, readFile: readFile,
            exists: { access($0, F_OK) == 0 })
    }
}

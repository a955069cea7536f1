/// A line for the program's log, not the Raft log.
public struct Report: Sendable, Equatable {
    public enum Level: String, Sendable { case info, warning, error }

    public let level: Level
    public let message: String

    public init(level: Level, message: String) {
        self.level = level
        self.message = message
    }
}

/// An error of a backup operation: what happened, to what, and what to do.
public struct BackupFailure: Error, Equatable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }
}

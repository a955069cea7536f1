/// An error of a backup operation: what happened, to what, and what to do.
public struct BackupFailure: Error, Equatable, CustomStringConvertible {
    public let description: String
    /// True if the storage has rejected a write because it is full.
    public let isOutOfSpace: Bool

    public init(_ description: String, isOutOfSpace: Bool = false) {
        self.description = description
        self.isOutOfSpace = isOutOfSpace
    }
}

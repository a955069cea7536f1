/// The reason why bytes are not a snapshot.
public struct SnapshotFailure: Error, Equatable, Sendable, CustomStringConvertible {
    /// The place of the damaged frame, or the end of the bytes that are there.
    public let offset: UInt64
    public let reason: String

    public init(offset: UInt64, reason: String) {
        self.offset = offset
        self.reason = reason
    }

    public var description: String { "at byte \(offset): \(reason)" }
}

/// A promise of the cluster that was broken.
public struct Violation: Error, Sendable, Equatable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }
}

public import StateMachine

/// A request of one of this node's clients.
public struct ClientRequest: Sendable {
    public typealias ID = UInt64

    public enum Body: Sendable {
        /// - Parameter key: makes a retry return the first outcome, at any node.
        case write(Operation, key: IdempotencyKey? = nil)
        case read(Query, Consistency)
        indirect case contents(ContentsRequest)
    }

    public let id: ID
    public let body: Body

    public init(id: ID, body: Body) {
        self.id = id
        self.body = body
    }
}

public enum Consistency: Sendable {
    /// Reflects every write that was acknowledged before the read arrived, on any node.
    case linearizable
    /// Reflects the writes that this node has applied.
    case stale
}

public import ReplicaTypes
public import StateMachine

/// Produces the events of one stream of server-sent events from the replicated history. It stores a position and no events, so a slow
/// client costs no memory, and any node can continue the stream.
public protocol EventSource: AnyObject {
    /// The changes of which the stream tells. `next` may change it.
    var interest: Interest { get }
    /// Skips changes that do not concern the stream.
    /// - Parameters:
    ///   - position: none between the source's position and this one is in its `interest`.
    ///   - listChange: a position after which a resource came or went; `nil` if none did that the source has not seen.
    func pass(to position: EventPosition, listChange: EventPosition?)
    /// The next events after the current position. Looks at a bounded number of changes.
    /// - Parameter now: a monotonic time in milliseconds.
    func next(_ state: StateMachine, now: UInt64) -> EventStep
    /// The text to send when there was no event for a while. It shows that the connection is alive, and may hold the client's position.
    func idleWord(_ state: StateMachine) -> [UInt8]
    /// The last text of the stream.
    func lastWord(_ reason: EventStreamEnd) -> [UInt8]
    /// True if a stream of this age should end.
    func isOver(afterMilliseconds age: UInt64) -> Bool
    /// Called when the node shuts down.
    /// - Returns: true if the stream may end now; false if the source will end it itself.
    func nodeStops() -> Bool
    /// Called once the stream has ended.
    func ended()
}

extension EventSource {
    public func isOver(afterMilliseconds _: UInt64) -> Bool { false }
    public func nodeStops() -> Bool { true }
    public func ended() {}
}

/// The changes that concern a stream.
public struct Interest: Sendable, Equatable {
    /// Those of these names.
    public var scopes: [AccessRules.Scope]
    /// Session logs and heaps that come or go.
    public var lists: Bool
    /// The subscriptions of this MCP session, and its end.
    public var session: MCPSessionID?

    public init(_ scopes: [AccessRules.Scope] = [], lists: Bool = false, session: MCPSessionID? = nil) {
        self.scopes = scopes
        self.lists = lists
        self.session = session
    }
}

/// The next part of a stream.
public enum EventStep {
    /// Events as text, maybe none.
    case events([UInt8], then: Rest)
    /// Events of about this many bytes, which take too long to encode on the event loop. There may be more.
    case largeEvents(byteCount: Int, encode: @Sendable () -> [UInt8])
    /// The next event needs archived blocks. Pass them to `supply`, and ask again.
    case archived([ArchivedBlock], supply: (Result<LoadedBlocks, RequestFailure>) -> Void)
    /// The stream cannot continue; the last text to send.
    case end([UInt8])

    /// The part of the history that is left.
    public enum Rest {
        /// There may be more events.
        case more
        /// There are no more until something changes.
        case nothing
        /// An event is held back, and due within a second or two.
        case later
    }
}

/// The reason why a node ends a stream.
public enum EventStreamEnd {
    case clientIsTooSlow
    case nodeStops
    /// This node's state is corrupt, or the node was removed from its cluster.
    case unavailable(reason: String)
    /// Its time is over, or what it reports on is gone.
    case isOver
    /// The same client has opened another stream.
    case replaced
    /// The client's token was revoked, or has expired.
    case isForbidden
}

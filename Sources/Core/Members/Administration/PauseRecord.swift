public import Raft

/// The members that a node knew before its process was paused.
///
/// A request that it reads right afterwards may be as old as the pause, and the node may first learn of a later member
/// with the same name.
public struct PauseRecord: Sendable {
    /// The least delay of a turn that counts as a pause.
    private static let pauseMilliseconds: UInt64 = 1_000
    /// The time that a node needs to read the requests in its sockets, with a TLS handshake.
    private static let backlogMilliseconds: UInt64 = 500

    private var members = Configuration.none
    private var end = Instant.zero

    public init() {}

    public static func isPause(turnDue due: Instant, now: Instant) -> Bool {
        now.milliseconds(since: due) >= pauseMilliseconds
    }

    /// - Parameter previous: the members at the end of the turn before the pause.
    public mutating func notePause(after previous: Configuration, now: Instant) {
        if now >= end { members = previous }
        end = now.advanced(byMilliseconds: Self.backlogMilliseconds)
    }

    /// The oldest members that this node may have known when a request that it reads now was sent.
    /// - Parameter previous: those at the end of the last turn.
    public func members(previous: Configuration, now: Instant) -> Configuration { now < end ? members : previous }
}

import Bytes

/// The work that waits for the end of a turn, or for a later turn.
struct TurnQueues {
    /// With the activity that deferred it.
    typealias Work = (work: () -> Void, activity: String?)

    /// For the end of this turn.
    var deferred: Deque<() -> Void> = Deque()
    var dirtyConnections: Deque<TCPConnection> = Deque()

    /// Dirty connections that did not fit into the output slice of their turn.
    var delayedConnections: Deque<TCPConnection> = Deque()
    /// See ``EventLoop/deferLong(isUrgent:_:)`` and ``EventLoop/deferFairly(_:)``.
    var long: Deque<Work> = Deque()
    var fair: Deque<Work> = Deque()

    /// True if the turn needs another round of deferred work and writes.
    var needsRound: Bool { !deferred.isEmpty || !dirtyConnections.isEmpty }
    /// True if work waits for a slice of a turn.
    var hasBacklog: Bool { !long.isEmpty || !fair.isEmpty || !delayedConnections.isEmpty }
    var isEmpty: Bool { !needsRound && !hasBacklog }
}

/// The connections to a peer. HTTP/1.1 answers in order, so messages that must not wait for each other have connections of their own.
public enum Channel: Int, Sendable, CaseIterable {
    /// Heartbeats, votes, hellos: never behind a disk write.
    case control
    /// AppendEntries: answered once durable.
    case log
    /// Proposals: answered once applied.
    case propose
    /// Requests of operators: they take long.
    case administration
    /// ReadIndex: answered once confirmed.
    case read
    /// Chunks of a snapshot: answered once durable.
    case bulk
    /// Chunks of heaps to be held: answered once fetched and durable.
    case hold
    /// Chunks of heaps to be sent: answered once read.
    case fetch
    /// Proposals that the leader may hold back for flow control.
    case proposeLarge
    /// Link checks: each has a new connection.
    case check
}

public import StateMachine

/// The answer to a client's request. What is large and rare is `indirect`, since the others are moved a lot.
public enum Answer: Sendable {
    case outcome(Outcome)
    case value(Versioned?)
    case page(Page)
    case level(KeyLevel)
    case session(SessionAnswer)
    case heap(HeapAnswer)
    case lease(LeaseAnswer)
    /// Some of the contents of a heap.
    indirect case excerpt([UInt8], of: HeapAnswer.Heap)
    /// The bytes of a chunk.
    case bytes([UInt8])
    /// No member that answers has them.
    case chunkMissing(reason: String)
    /// A step of an upload or a download is done.
    case done
    /// The time that each lease lasts from now on, in milliseconds; `nil` for one that is lost.
    case renewed([UInt64?])
    /// In milliseconds; `UInt64.max` if the countdown has not begun.
    case leaseTime(UInt64)
    /// To a read of etcd's API that takes long: whoever has asked is to carry it out on these keys, on another thread.
    indirect case keyspace(Keyspace)
    case revision(UInt64)
    indirect case snapshot(StateMachine)
    /// - Parameter isClosed: true if whoever has none is refused.
    case tokens([AccessToken], isClosed: Bool)
    /// The write may or may not have taken effect.
    case outcomeUnknown(reason: String)
    /// The request had no effect and never will: there is no leader, or no majority that would confirm it.
    case unavailable(reason: String)
    /// The request had no effect and never will: too many requests are under way.
    case overloaded(reason: String)
    /// The write had no effect and never will: no majority has space for it. The reason names the nodes.
    case noSpace(reason: String)
    /// The write had no effect and never will: the state has reached its limit.
    case quotaExceeded(reason: String)
    /// The request had no effect: its client may not do it.
    case forbidden(reason: String)
}

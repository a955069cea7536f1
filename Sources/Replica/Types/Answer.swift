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
    case failed(RequestFailure)
}

/// The share of a turn that one kind of work may take: docs/internals/event-loop.md#bounded-turns.
public struct TimeSlice {
    private let nanoseconds: UInt64

    private var turn: UInt64 = .max
    private var end: UInt64 = 0

    public init(milliseconds: UInt64 = 2) { nanoseconds = milliseconds * 1_000_000 }

    /// True if the work must wait for the next turn. The slice starts with the first call in a turn, which returns
    /// false, so that each kind of work makes progress.
    public mutating func isSpent(on loop: EventLoop) -> Bool {
        guard turn != loop.turn else { return loop.nowNanoseconds >= end }
        turn = loop.turn
        end = loop.nowNanoseconds + nanoseconds
        return false
    }
}

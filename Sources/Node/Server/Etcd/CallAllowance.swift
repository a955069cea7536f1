/// The share of a node that waiting calls may hold. Callers without a valid token have one of their own, so they cannot crowd out the others.
final class CallAllowance {
    private let maximumCalls, maximumBytes: Int
    /// The calls that last: streams, and those that wait for their request, for a leader or for room.
    var calls = 0
    /// The bytes of requests that are not whole yet, or wait for their turn.
    var bytes = 0

    init(calls: Int, bytes: Int) { (maximumCalls, maximumBytes) = (calls, bytes) }

    var hasRoomForCall: Bool { calls < maximumCalls }
    var hasRoomForBytes: Bool { bytes < maximumBytes }
}

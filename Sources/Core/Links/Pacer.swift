public import Raft

/// Spreads a follower's requests to a distant leader over the round trip, so that none waits for the one before it.
public struct Pacer: Sendable {
    /// A request takes two round trips, which two dozen pauses span.
    private static let maximumInFlight: Int = 32

    private var lastSent: Instant = .zero

    public init() {}

    /// The time from which on the next request may be sent; `.never` while that takes a response.
    /// - Parameter unpaced: the number of requests that may be in flight on a LAN, and that need no pause.
    public func nextRequest(inFlight: Int, unpaced: Int, _ roundTrips: RoundTrips) -> Instant {
        guard inFlight >= unpaced else { return .zero }
        guard roundTrips.isDistant, inFlight < Self.maximumInFlight else { return .never }
        return lastSent.advanced(byMilliseconds: roundTrips.pauseMilliseconds)
    }

    public mutating func sent(now: Instant) { lastSent = now }
}

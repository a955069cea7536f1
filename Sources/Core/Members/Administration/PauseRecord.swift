public import Raft

/// The last stall of a node's process. A request that has waited through it may have been given up long ago, and a
/// relay can hide that.
public struct PauseRecord: Sendable {
    /// The shortest time without a turn that counts as a stall.
    public static let stallMilliseconds: UInt64 = 1_000
    /// The time in which a relay delivers what it has held back, for example until a TLS handshake.
    private static let backlogMilliseconds: UInt64 = 500

    private var end = Instant.zero

    mutating func noteResumption(now: Instant) { end = now.advanced(byMilliseconds: Self.backlogMilliseconds) }

    /// True if a request that reached this machine at that time may have waited through a stall.
    public func covers(_ arrival: Instant) -> Bool { arrival < end }
}

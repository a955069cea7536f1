public import Raft
public import StateMachine

/// The log and the chunks that every member keeps for continuous backup. It is advisory: a shipper detects what it
/// has missed, so the limits here always win (docs/internals/backups.md#continuous-backup).
public struct ShippingHold {
    /// The most unshipped log that is kept, in bytes.
    private static let maximumBytes: UInt64 = 1 << 30

    /// An entry that is not shipped yet, and the time since which it waits.
    private var awaited: (index: LogIndex, since: Instant) = (0, .zero)

    public init() {}

    /// - Parameter spareBytes: the disk space that the node does not need otherwise.
    /// - Returns: the entry after which everything is kept; `nil` if nothing is.
    public mutating func update(
        _ shipment: Shipment, applied: LogIndex, unshippedBytes: UInt64, spareBytes: UInt64, isPurging: Bool,
        now: Instant
    ) -> LogIndex? {
        if shipment.through >= awaited.index { awaited = (applied, now) }
        // A purge waits for two takeovers by other shippers.
        let patience: UInt64 = max(isPurging ? 30_000 : 600_000, 12 * shipment.interval)
        let fits: Bool = unshippedBytes <= min(Self.maximumBytes, spareBytes)
        return fits && now.milliseconds(since: awaited.since) < patience ? shipment.through : nil
    }
}

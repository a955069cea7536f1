import Chunks
import Compaction
import Raft
import StateMachine

extension Replica {
    /// Sets `chunks.shippedThrough`, which also limits compaction.
    func updateShippingHold(now: Instant) {
        guard let shipment = stateMachine.backups.shipping?.latest else { return chunks.shippedThrough = nil }
        chunks.shippedThrough = cleanup.hold.update(
            shipment, applied: stateMachine.lastApplied, unshippedBytes: log.bytes(after: shipment.through),
            spareBytes: isDiskFull ? 0 : chunks.freeDiskBytes, isPurging: purge.erasure != nil, now: now)
    }
}

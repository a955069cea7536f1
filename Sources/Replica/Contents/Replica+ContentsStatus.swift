public import Raft

/// The figures of a node's `contents/`. Sizes are in bytes.
public struct ContentsStatus: Sendable, Equatable {
    /// The room that its files take, garbage included, and the most that they may.
    public var size: UInt64 = 0
    public var limit = UInt64.max
    /// The chunks that heaps have and this disk has not.
    public var missing: UInt64 = 0
    /// The chunks that no heap names.
    public var garbage: UInt64 = 0
    /// The number of heaps with chunks that were on no member that answered.
    public var lostHeaps: UInt64 = 0
    /// The number of files that were found damaged or gone since the start.
    public var damaged: UInt64 = 0
}

extension Replica {
    /// A member is a little behind after most uploads. That is a trouble from this time on, in milliseconds, or from this size.
    private static let tolerableLack = (milliseconds: 2_000 as UInt64, bytes: 256 << 20 as UInt64)

    public var contentsStatus: ContentsStatus {
        ContentsStatus(
            size: UInt64(contents.ledger.usedBytes), limit: settings.contents.maxSize,
            missing: UInt64(contents.ledger.missingBytes), garbage: UInt64(contents.ledger.garbageBytes),
            lostHeaps: UInt64(contents.repair.lostHeaps.count), damaged: contents.scrub.damaged)
    }

    /// The worst that can be said of this node's contents; `nil` if all is well.
    public func contentsTrouble(now: Instant) -> Trouble? {
        let (status, name) = (contentsStatus, identity.nodeID)
        guard !admission.isRemoved else { return nil }
        if status.lostHeaps > 0 { return .contentsLost(of: contents.repair.lostHeaps, silent: contents.repair.silent) }
        if let since = contents.repair.missingSince {
            if let (reason, time) = contents.writer.shortage, time >= since,
                now.milliseconds(since: time) < 10 * settings.stallRetryMilliseconds
            {
                return .noRoomForContents(name, missing: status.missing, reason: reason)
            }
            if now.milliseconds(since: since) >= Replica.tolerableLack.milliseconds
                || status.missing >= Replica.tolerableLack.bytes
            {
                return .lacksContents(name, missing: status.missing)
            }
        }
        let percent = Int(100 * Double(status.size - status.garbage) / Double(max(1, status.limit)))
        return percent >= 90 ? .contentsFill(name, percent: percent) : nil
    }
}

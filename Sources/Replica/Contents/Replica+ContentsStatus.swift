public import Raft
import StateMachine

extension Replica {
    /// A member is a little behind after most uploads. That is a trouble from this time on, in milliseconds, or from this size.
    private static let tolerableLack = (milliseconds: 2_000 as UInt64, bytes: 256 << 20 as UInt64)

    public var contentsStatus: ContentsStatus {
        var status: ContentsStatus = ContentsStatus()
        status.size = UInt64(contents.ledger.usedBytes)
        status.limit = settings.contents.maxSize
        status.missing = UInt64(contents.ledger.missingBytes)
        status.garbage = UInt64(contents.ledger.garbageBytes)
        status.lostHeaps = UInt64(contents.repair.loss.heaps.count)
        status.lostSessions = UInt64(contents.repair.loss.sessions.count)
        status.damaged = contents.scrub.damaged
        return status
    }

    /// The most that the files of chunks can take, by the limit and by the disk.
    var contentsCapacity: Int {
        Int(min(settings.contents.maxSize, UInt64(contents.ledger.usedBytes) + min(freeDiskBytes, 1 << 62)))
    }

    /// Archiving fills the disk without any upload, so this warning comes early.
    public var archiveTrouble: Trouble? {
        let percent = 100 * (contents.ledger.usedBytes - contents.ledger.garbageBytes) / max(1, contentsCapacity)
        return percent >= 75 && stateMachine.contents.packCount > 0
            ? .archiveFills(identity.nodeID, percent: percent) : nil
    }

    /// The worst that can be said of this node's contents; `nil` if all is well.
    public func contentsTrouble(now: Instant) -> Trouble? {
        let (status, name) = (contentsStatus, identity.nodeID)
        guard !admission.isRemoved else { return nil }
        if let lost = contents.repair.troubles.first { return lost }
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
        return archiveTrouble ?? (percent >= 90 ? .contentsFill(name, percent: percent) : nil)
    }
}

public import Diagnostics
public import PeerProtocol
public import Raft
import StateMachine

extension ChunkStore {
    /// A member is a little behind after most uploads. That becomes a problem after this time, or at this size.
    private static let tolerableLag: (milliseconds: UInt64, bytes: UInt64) = (2_000, 256 << 20)

    public var status: ContentsStatus {
        var status: ContentsStatus = ContentsStatus()
        status.size = UInt64(ledger.usedBytes)
        status.limit = settings.contents.maxSize
        status.missing = UInt64(ledger.missingBytes)
        status.garbage = UInt64(ledger.garbageBytes)
        status.lostHeaps = UInt64(repair.loss.heaps.count)
        status.lostSessions = UInt64(repair.loss.sessions.count)
        status.damaged = scrubber.corruptCount
        return status
    }

    /// The size of the chunks that no member has; 0 unless all members have responded.
    public var lostBytes: Int { repair.lostBytes }

    /// The response to ``ChunkRequest/inventory``. The ledger of a node with a corrupt state does not count.
    public func inventory(applied: LogIndex, isCorrupt: Bool) -> ChunkResponse {
        isCorrupt ? .missing : .inventory(applied: applied, missingBytes: UInt64(ledger.missingBytes))
    }

    /// The most that the files can take, by the limit and by the disk, in bytes.
    var capacity: Int { Int(min(settings.contents.maxSize, UInt64(ledger.usedBytes) + min(freeDiskBytes, 1 << 62))) }

    /// Archiving fills the disk without any upload, so this warning comes early.
    public func archiveTrouble(hasPacks: Bool) -> Trouble? {
        let percent: Int = 100 * ledger.liveBytes / max(1, capacity)
        return percent >= 75 && hasPacks ? .archiveFills(identity.nodeID, percent: percent) : nil
    }

    /// The most serious problem of the files; `nil` if there is none.
    public func trouble(hasPacks: Bool, now: Instant) -> Trouble? {
        if let lost = repair.troubles.first { return lost }
        let missing: UInt64 = UInt64(ledger.missingBytes)
        if let since = repair.laggingSince {
            if let (reason, time) = writer.shortage, time >= since,
                now.milliseconds(since: time) < 10 * settings.stallRetryMilliseconds
            {
                return .noRoomForContents(identity.nodeID, missing: missing, reason: reason)
            }
            if now.milliseconds(since: since) >= Self.tolerableLag.milliseconds || missing >= Self.tolerableLag.bytes {
                return .lacksContents(identity.nodeID, missing: missing)
            }
        }
        let percent: Int = Int(100 * Double(ledger.liveBytes) / Double(max(1, settings.contents.maxSize)))
        return archiveTrouble(hasPacks: hasPacks)
            ?? (percent >= 90 ? .contentsFill(identity.nodeID, percent: percent) : nil)
    }

    /// The invariants that are too expensive for a precondition.
    /// - Returns: the first one that is broken.
    /// - Complexity: O(chunks).
    public func brokenInvariant() -> String? {
        if !ledger.hasCorrectSums { return "the ledger's sums differ from its entries" }
        let isIdle: Bool =
            !hasWorkInFlight && uploads.all.isEmpty && writer.pendingBytes == 0 && blockReads.isIdle && excerpts.isIdle
        guard isIdle else { return nil }
        if uploads.byteCount != 0 || uploads.windows.values.contains(where: { $0.count != 0 || $0.bytes != 0 }) {
            return "an idle store has uploads in its windows"
        }
        if blockReads.reservedBytes != 0 { return "an idle store has reserved memory for blocks" }
        if !openRequests.isEmpty || openPeerRequests > 0 { return "an idle store has requests without a response" }
        return nil
    }
}

import Raft
import StateMachine

/// The reading of all chunks, over and over, so that rot is found while other members still have good copies.
struct Scrub {
    /// The fastest pace: 8 MiB a second.
    static let bytesPerMillisecond = 8 << 10
    /// The time over which a pass is spread if that pace allows, in milliseconds.
    static let passMilliseconds: UInt64 = 86_400_000
    /// The most chunks that one turn passes over.
    static let maximumLooks = 1000

    var isReading = false
    /// The next chunk: a heap, and a place in it.
    fileprivate var heap: [UInt8] = []
    fileprivate var place = 0
    /// Chunks that were found good since the pass began are passed over.
    fileprivate var passStart = Instant.zero
    fileprivate var next = Instant.zero
    /// The passes that go at the fastest pace, the present one included: the first after a start, and after damage, which seldom comes alone.
    fileprivate var hastyPasses: Int
    /// The files that were found damaged or gone since the start.
    fileprivate(set) var damaged: UInt64 = 0
    fileprivate var nextReport = Instant.zero

    init(isHasty: Bool) { hastyPasses = isHasty ? 1 : 0 }
}

extension Replica {
    func driveScrub(now: Instant) {
        guard !contents.scrub.isReading, stateMachine.contents.heaps.count > 0 else { return }
        guard now >= contents.scrub.next else { return contents.wake(at: contents.scrub.next) }
        let chunk = takeChunkToScrub(now: now)
        let spread = Scrub.passMilliseconds / UInt64(max(1, contents.ledger.count))
        let leisure = contents.scrub.hastyPasses > 0 ? 0 : min(spread, settings.contents.scrubPauseMilliseconds)
        let pause = max(leisure, UInt64(1 + (chunk?.size ?? 0) / Scrub.bytesPerMillisecond))
        contents.scrub.next = now.advanced(byMilliseconds: pause)
        guard let chunk else { return contents.wake(at: contents.scrub.next) }
        contents.scrub.isReading = true
        fetch(chunk.id, for: .scrub, now: now)
    }

    /// - Returns: `nil` at the end of a pass, or when enough was passed over for one turn.
    private func takeChunkToScrub(now: Instant) -> Chunk? {
        var (scrub, found, looks): (Scrub, Chunk?, Int) = (contents.scrub, nil, 0)
        stateMachine.contents.heaps.forEach(from: scrub.heap) { heap, stored in
            if heap != scrub.heap { (scrub.heap, scrub.place) = (heap, 0) }
            for chunk in stored.manifest.chunks.dropFirst(scrub.place) {
                (scrub.place, looks) = (scrub.place + 1, looks + 1)
                let isDue = contents.ledger[chunk.id]?.checkedAt ?? .zero <= scrub.passStart
                if isDue, contents.ledger.has(chunk.id) { found = chunk }
                guard found == nil, looks < Scrub.maximumLooks else { return false }
            }
            return true
        }
        if found == nil, looks < Scrub.maximumLooks {
            (scrub.heap, scrub.passStart, scrub.hastyPasses) = ([], now, max(0, scrub.hastyPasses - 1))
        }
        contents.scrub = scrub
        return found
    }

    /// Books what came of reading a file, for whomever.
    /// - Returns: its bytes, unless they are damaged.
    func judgeFile(of id: Chunk.ID, _ result: ChunkJob.Result, readSince since: Instant, now: Instant) -> [UInt8]? {
        let bytes = result.bytes(of: id)
        // A file that was written meanwhile is another one.
        guard contents.ledger.has(id), contents.ledger[id]?.checkedAt ?? .zero <= since else { return bytes }
        if bytes != nil {
            if case .bytes(_, .some) = result { contents.ledger.change(id) { $0.checkedAt = now } }
            return bytes
        }
        contents.ledger.change(id) { $0.file = .doubtful }
        contents.scrub.damaged += 1
        (contents.scrub.hastyPasses, contents.scrub.next) = (2, now)
        guard now >= contents.scrub.nextReport else { return nil }
        contents.scrub.nextReport = now.advanced(byMilliseconds: 1_000)
        let reason = if case .unreadable(let reason) = result { reason } else { "its digest does not match" }
        report(
            .error,
            """
            \(ChunkFile.path(of: id)) is corrupt: \(reason). It will be fetched from another member, and all other \
            files will be verified. Check the disk (\(contents.scrub.damaged) such files since startup)
            """)
        return nil
    }
}

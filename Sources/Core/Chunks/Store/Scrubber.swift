import DataFiles
import Diagnostics
import Raft
import StateMachine

/// The continuous verification of all files, which finds corruption while other members still have intact copies.
struct Scrubber {
    /// The fastest pace: 8 MiB a second.
    static let bytesPerMillisecond: Int = 8 << 10
    /// The time over which a pass is spread if that pace allows, in milliseconds.
    static let passMilliseconds: UInt64 = 86_400_000
    /// The most chunks that one turn skips.
    static let maximumChecks: Int = 1000

    var isReading: Bool = false
    /// The next chunk: a heap, and a position in it.
    fileprivate var heap: [UInt8] = []
    fileprivate var position: Int = 0
    /// Chunks that were verified since this time are skipped.
    fileprivate var passStart: Instant = .zero
    fileprivate var nextRead: Instant = .zero
    /// The passes at the fastest pace, including the current one: after a start, and after a corrupt file.
    fileprivate var fastPasses: Int
    /// The files that were found corrupt or missing since the start.
    fileprivate(set) var corruptCount: UInt64 = 0
    fileprivate var nextReport: Instant = .zero

    init(fastPasses: Int) { self.fastPasses = fastPasses }
}

extension ChunkStore {
    func driveScrubber(_ view: ClusterView) {
        guard !scrubber.isReading, view.state.contents.heaps.count > 0 else { return }
        guard view.now >= scrubber.nextRead else { return wake(at: scrubber.nextRead) }
        let chunk: Chunk? = takeChunkToScrub(view)
        let spread: UInt64 = Scrubber.passMilliseconds / UInt64(max(1, ledger.count))
        let idle: UInt64 = scrubber.fastPasses > 0 ? 0 : min(spread, settings.contents.scrubPauseMilliseconds)
        let pause: UInt64 = max(idle, UInt64(1 + (chunk?.size ?? 0) / Scrubber.bytesPerMillisecond))
        scrubber.nextRead = view.now.advanced(byMilliseconds: pause)
        guard let chunk else { return wake(at: scrubber.nextRead) }
        scrubber.isReading = true
        fetch(chunk.id, for: .scrubber, view)
    }

    /// - Returns: `nil` at the end of a pass, or when this turn has skipped enough.
    private func takeChunkToScrub(_ view: ClusterView) -> Chunk? {
        var found: Chunk?
        var checks: Int = 0
        let start: [UInt8] = scrubber.heap
        view.state.contents.heaps.forEach(from: start) { heap, stored in
            if heap != scrubber.heap {
                scrubber.heap = heap
                scrubber.position = 0
            }
            for chunk in stored.manifest.chunks.dropFirst(scrubber.position) {
                scrubber.position += 1
                checks += 1
                let isDue: Bool = ledger[chunk.id]?.verifiedAt ?? .zero <= scrubber.passStart
                if isDue, ledger.has(chunk.id) { found = chunk }
                guard found == nil, checks < Scrubber.maximumChecks else { return false }
            }
            return true
        }
        if found == nil, checks < Scrubber.maximumChecks {
            scrubber.heap = []
            scrubber.passStart = view.now
            scrubber.fastPasses = max(0, scrubber.fastPasses - 1)
        }
        return found
    }

    /// Records the result of any read of a file.
    /// - Returns: its bytes, unless they are corrupt.
    func verifyFile(of id: Chunk.ID, _ result: ChunkJob.Result, readSince since: Instant, now: Instant) -> [UInt8]? {
        let bytes: [UInt8]? = result.bytes(of: id)
        // A file that was written meanwhile is a different one.
        guard ledger.has(id), ledger[id]?.verifiedAt ?? .zero <= since else { return bytes }
        if bytes != nil {
            if case .bytes(_, .some) = result { ledger.change(id) { $0.verifiedAt = now } }
            return bytes
        }
        ledger.change(id) { $0.file = .unusable }
        scrubber.corruptCount += 1
        scrubber.fastPasses = 2
        scrubber.nextRead = now
        guard now >= scrubber.nextReport else { return nil }
        scrubber.nextReport = now.advanced(byMilliseconds: 1_000)
        let reason: String = if case .unreadable(let reason) = result { reason } else { "its digest does not match" }
        report(
            .error,
            """
            \(ChunkFile.path(of: id)) is corrupt: \(reason). It will be fetched from another member, and all other \
            files will be verified. Check the disk (\(scrubber.corruptCount) such files since startup)
            """)
        return nil
    }
}

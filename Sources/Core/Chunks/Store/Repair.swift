import Bytes
import DataFiles
import Diagnostics
import Raft
import StateMachine

/// The fetching of chunks that the state refers to and this disk lacks: after downtime, a join, or corruption.
struct Repair {
    /// No further fetch starts while so many, or so many bytes, are being fetched, or so many bytes wait for the disk.
    static let maximumRunning: (count: Int, bytes: Int) = (96, 4 << 20)
    static let maximumPendingBytes: Int = 8 << 20
    /// The most chunks that one turn checks.
    static let maximumChecks: Int = 1000

    var running: (count: Int, bytes: Int) = (0, 0)
    /// The chunks that this pass has tried. Those that are still missing make up the next pass.
    fileprivate var tried: [Chunk.ID] = []
    fileprivate var nextPass: Instant = .zero
    /// The first chunk that the last pass left missing.
    fileprivate var leftOver: Chunk.ID?
    /// The time since which this node has lacked more than the newest uploads.
    fileprivate(set) var laggingSince: Instant?
    /// The chunks that no source had at the last attempt, and the members that were unreachable then.
    fileprivate var lost: Set<Chunk.ID> = []
    private(set) var unreachable: [String] = []
    /// Their size if every member has responded; else 0.
    fileprivate(set) var lostBytes: Int = 0
    /// The data in those chunks, and the time of the next search for it; `nil` while a worker searches.
    fileprivate(set) var loss: ContentsLoss = ContentsLoss()
    fileprivate var nextSearch: Instant? = .zero

    var troubles: [Trouble] {
        let heaps: [String] = loss.heaps.map { String(decoding: $0, as: UTF8.self) }
        return (loss.sessions.isEmpty ? [] : [.archiveLost(of: loss.sessions, silent: unreachable)])
            + (heaps.isEmpty ? [] : [.contentsLost(of: heaps, silent: unreachable)])
    }

    mutating func note(_ id: Chunk.ID, isLost: Bool, unreachable: [String]) {
        if isLost { lost.insert(id) } else { lost.remove(id) }
        if isLost { self.unreachable = unreachable }
    }

    fileprivate mutating func noteNothingMissing() {
        tried = []
        laggingSince = nil
        lost = []
        lostBytes = 0
        loss = ContentsLoss()
    }
}

extension ChunkStore {
    func driveRepair(_ view: ClusterView) {
        guard ledger.missingBytes > 0 else {
            ledger.wanted = Deque()
            return repair.noteNothingMissing()
        }
        if repair.laggingSince == nil { repair.laggingSince = view.now }
        if view.now >= repair.nextPass { beginRepairPass(view) }
        wake(at: repair.nextPass)
        for _ in 0..<Repair.maximumChecks {
            guard repair.running.count < Repair.maximumRunning.count,
                repair.running.bytes < Repair.maximumRunning.bytes,
                writer.pendingBytes < Repair.maximumPendingBytes, !ledger.wanted.isEmpty
            else { return }
            let id: Chunk.ID = ledger.wanted.removeFirst()
            guard let entry = ledger[id], entry.isMissing else { continue }
            repair.tried.append(id)
            guard lackOfSpace(for: Chunk(id: id, size: entry.size), now: view.now) == nil else { continue }
            repair.running = (repair.running.count + 1, repair.running.bytes + entry.size)
            fetch(id, for: .repair(size: entry.size), view)
        }
        wake(at: view.now.advanced(byMilliseconds: settings.retryMilliseconds))
    }

    /// Queues the failed chunks again, and finds the data that is lost. The more chunks there are, the rarer it runs.
    private func beginRepairPass(_ view: ClusterView) {
        let pause: UInt64 = settings.stallRetryMilliseconds * UInt64(1 + ledger.count / 100_000)
        repair.nextPass = view.now.advanced(byMilliseconds: pause)
        let failed: [Chunk.ID] = repair.tried.filter { ledger[$0]?.isMissing == true }
        let isStuck: Bool = repair.leftOver.flatMap { ledger[$0]?.isMissing } ?? false
        if !isStuck, ledger.wanted.count < Uploads.Window.maximumCount { repair.laggingSince = view.now }
        for id in failed { ledger.wanted.append(id) }
        repair.leftOver = failed.first
        repair.tried = []
        let lost: Set<Chunk.ID> = repair.lost.filter { ledger[$0]?.isMissing == true }
        repair.lost = lost
        repair.lostBytes = repair.unreachable.isEmpty ? lost.reduce(0) { $0 + (ledger[$1]?.size ?? 0) } : 0
        // A lagging node refers to chunks that the others have deleted.
        guard !lost.isEmpty, !view.isLagging else { return repair.loss = ContentsLoss() }
        guard let due = repair.nextSearch, view.now >= due else { return }
        repair.nextSearch = nil
        startJob(.archive(.findLoss(view.state.sessionArchive, lost)), for: .loss)
    }

    func lossFound(_ loss: ContentsLoss, _ view: ClusterView) {
        repair.nextSearch = view.now.advanced(byMilliseconds: UInt64(view.state.sessionLogCount / 100))
        guard !repair.lost.isEmpty else { return }
        let known: Int = repair.troubles.count
        repair.loss = loss
        guard repair.troubles.count > known else { return }
        for trouble in repair.troubles { report(.error, "\(trouble)") }
    }
}

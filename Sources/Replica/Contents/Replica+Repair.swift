import Bytes
import Raft
import StateMachine

/// The fetching of what the state names and this disk lacks: after a time away, as a new member, after rot.
struct Repair {
    /// The most chunks that are fetched at once, and the most bytes that wait for the disk when another is begun.
    static let maximumRunning = 4
    static let maximumPendingBytes = 8 << 20
    /// The most chunks that one turn looks at.
    static let maximumLooks = 1000

    var running = 0
    /// The chunks that were tried in this pass. Those that are still missing make up the next one.
    fileprivate var tried: [Chunk.ID] = []
    fileprivate var nextPass = Instant.zero
    /// The first chunk that the last pass has left missing.
    fileprivate var leftOver: Chunk.ID?
    /// The time since which this node has been behind: it lacks more than the newest uploads.
    fileprivate(set) var missingSince: Instant?
    /// The chunks that no source had when they were sought last, and the members that were silent then.
    fileprivate var lost: Set<Chunk.ID> = []
    private(set) var silent: [String] = []
    /// Their size, if every member has responded; else 0.
    fileprivate(set) var lostBytes: Int = 0
    /// The data in such chunks, and the time of the next search for it; `nil` while a worker searches.
    fileprivate(set) var loss: ContentsLoss = ContentsLoss()
    fileprivate var nextSearch: Instant? = .zero

    var troubles: [Trouble] {
        let heaps = loss.heaps.map { String(decoding: $0, as: UTF8.self) }
        return (loss.sessions.isEmpty ? [] : [.archiveLost(of: loss.sessions, silent: silent)])
            + (heaps.isEmpty ? [] : [.contentsLost(of: heaps, silent: silent)])
    }

    mutating func note(_ id: Chunk.ID, isLost: Bool, silent: [String]) {
        if isLost { lost.insert(id) } else { lost.remove(id) }
        if isLost { self.silent = silent }
    }
}

extension Replica {
    func driveRepair(now: Instant) {
        guard contents.ledger.missingBytes > 0 else {
            contents.ledger.wanted = FIFO()
            (contents.repair.tried, contents.repair.missingSince) = ([], nil)
            (contents.repair.lost, contents.repair.lostBytes, contents.repair.loss) = ([], 0, ContentsLoss())
            return
        }
        if contents.repair.missingSince == nil { contents.repair.missingSince = now }
        if now >= contents.repair.nextPass { beginRepairPass(now: now) }
        contents.wake(at: contents.repair.nextPass)
        for _ in 0..<Repair.maximumLooks {
            guard contents.repair.running < Repair.maximumRunning,
                contents.writer.pendingBytes < Repair.maximumPendingBytes,
                !contents.ledger.wanted.isEmpty
            else { return }
            let id = contents.ledger.wanted.removeFirst()
            guard let entry = contents.ledger[id], entry.isMissing else { continue }
            contents.repair.tried.append(id)
            guard roomRefusal(of: Chunk(id: id, size: entry.size), now: now) == nil else { continue }
            contents.repair.running += 1
            fetch(id, for: .repair, now: now)
        }
        contents.wake(at: now.advanced(byMilliseconds: settings.retryDelayMilliseconds))
    }

    /// Puts what was tried in vain behind what is wanted, and finds the data that is lost. The more chunks there are, the rarer.
    private func beginRepairPass(now: Instant) {
        let pause = settings.stallRetryMilliseconds * UInt64(1 + contents.ledger.count / 100_000)
        contents.repair.nextPass = now.advanced(byMilliseconds: pause)
        let left = contents.repair.tried.filter { contents.ledger[$0]?.isMissing == true }
        let isStuck = contents.repair.leftOver.flatMap { contents.ledger[$0]?.isMissing } ?? false
        if !isStuck, contents.ledger.wanted.count < Uploads.Window.maximumCount { contents.repair.missingSince = now }
        for id in left { contents.ledger.wanted.append(id) }
        contents.repair.leftOver = left.first
        contents.repair.tried = []
        let lost = contents.repair.lost.filter { contents.ledger[$0]?.isMissing == true }
        contents.repair.lost = lost
        contents.repair.lostBytes =
            contents.repair.silent.isEmpty ? lost.reduce(0) { $0 + (contents.ledger[$1]?.size ?? 0) } : 0
        // A lagging node refers to chunks that the others have deleted.
        guard !lost.isEmpty, raft.leader == nil || staleness(now: now) == nil else {
            return contents.repair.loss = ContentsLoss()
        }
        guard let due = contents.repair.nextSearch, now >= due else { return }
        contents.repair.nextSearch = nil
        start(.archive(.findLoss(stateMachine.sessionArchive, lost)), .loss)
    }

    func lossFound(_ loss: ContentsLoss, now: Instant) {
        contents.repair.nextSearch = now.advanced(byMilliseconds: UInt64(stateMachine.sessionLogCount / 100))
        guard !contents.repair.lost.isEmpty else { return }
        let known = contents.repair.troubles.count
        contents.repair.loss = loss
        guard contents.repair.troubles.count > known else { return }
        for trouble in contents.repair.troubles { report(.error, "\(trouble)") }
    }
}

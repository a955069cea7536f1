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
    /// The heaps that have such chunks.
    fileprivate(set) var lostHeaps: [String] = []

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
            (contents.repair.lost, contents.repair.lostHeaps) = ([], [])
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

    /// Puts what was tried in vain behind what is wanted, and finds the heaps that are lost. The more chunks there are, the rarer.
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
        var heaps: [String] = []
        stateMachine.contents.heaps.forEach { heap, stored in
            guard !lost.isEmpty else { return false }
            if stored.manifest.chunks.contains(where: { lost.contains($0.id) }) {
                heaps.append(String(decoding: heap, as: UTF8.self))
            }
            return true
        }
        if !heaps.isEmpty, contents.repair.lostHeaps.isEmpty {
            report(.error, "\(Trouble.contentsLost(of: heaps, silent: contents.repair.silent))")
        }
        (contents.repair.lost, contents.repair.lostHeaps) = (lost, heaps)
    }
}

import Reactor

/// The chunks that uploads, or downloads, may have in memory together. A few transfers get several each, and so their speed; many take turns.
final class ChunkBudget {
    /// The part of one transfer.
    final class Share {
        fileprivate var count = 0
        fileprivate var isWaiting = false
        /// The time at which it last got or returned a chunk, or began to wait, in monotonic nanoseconds.
        fileprivate var activeAt: UInt64 = 0
        /// Called when its turn has come: it may ask again.
        var onTurn: (() -> Void)?
        /// Called when it has not moved a chunk for long, and others wait; or has itself waited twice as long. It must end.
        var onOverdue: (() -> Void)?
    }

    private static let maximumShare = 8

    private let loop: EventLoop
    private let capacity: Int
    private let patienceMilliseconds: UInt64
    private var used = 0
    private var holders: [Share] = []
    private var waiting: [Share] = []
    /// Runs while somebody waits.
    private var timer: Timer?

    init(on loop: EventLoop, capacity: Int = 64, patienceMilliseconds: UInt64 = 30_000) {
        self.loop = loop
        self.capacity = capacity
        self.patienceMilliseconds = patienceMilliseconds
    }

    /// Takes room for one more chunk. A share that gets none and has none waits for its turn.
    func take(for share: Share) -> Bool {
        if share.count > 0 {
            guard share.count < ChunkBudget.maximumShare, used < capacity / 2, waiting.isEmpty else { return false }
        } else {
            guard used < capacity, waiting.isEmpty || waiting[0] === share else {
                wait(share)
                return false
            }
            stopWaiting(share)
            holders.append(share)
        }
        (share.count, share.activeAt, used) = (share.count + 1, loop.nowNanoseconds, used + 1)
        return true
    }

    func release(_ count: Int = 1, of share: Share) {
        (share.count, share.activeAt, used) = (share.count - count, loop.nowNanoseconds, used - count)
        if share.count == 0 { holders.removeAll { $0 === share } }
        if !waiting.isEmpty { loop.defer(giveTurns) }
    }

    /// Takes back all of a transfer that has ended.
    func close(_ share: Share) {
        (share.onTurn, share.onOverdue) = (nil, nil)
        stopWaiting(share)
        release(share.count, of: share)
    }

    private func wait(_ share: Share) {
        guard !share.isWaiting else { return }
        (share.isWaiting, share.activeAt) = (true, loop.nowNanoseconds)
        waiting.append(share)
        guard timer == nil else { return }
        timer = Timer(on: loop) { [weak self] in self?.endOverdue() }
        timer?.start(afterMilliseconds: patienceMilliseconds / 10, repeatingMilliseconds: patienceMilliseconds / 10)
    }

    private func stopWaiting(_ share: Share) {
        guard share.isWaiting else { return }
        share.isWaiting = false
        waiting.removeAll { $0 === share }
        if waiting.isEmpty { timer.take()?.close() }
    }

    private func giveTurns() {
        while used < capacity, let first = waiting.first {
            first.onTurn?()
            stopWaiting(first)
        }
    }

    private func endOverdue() {
        let (now, patience) = (loop.nowNanoseconds, patienceMilliseconds * 1_000_000)
        for share in waiting where now - share.activeAt >= 2 * patience { share.onOverdue?() }
        let overdue = holders.filter { now - $0.activeAt >= patience }
        for share in overdue.prefix(waiting.count) { share.onOverdue?() }
    }
}

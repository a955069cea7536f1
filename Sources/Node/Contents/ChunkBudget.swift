import API
import Reactor

/// The chunks that uploads, or downloads, may have in memory together. A few transfers get several each; many take turns.
///
/// While others wait, a transfer that waits for its client is evicted: it gives up its chunks, and asks again once its
/// client has made progress. So the wait for a turn does not depend on the speed of other clients.
final class ChunkBudget {
    /// The part of one transfer.
    final class Share {
        fileprivate var count: Int = 0
        /// Times are monotonic nanoseconds.
        fileprivate var queuedAt: UInt64?
        fileprivate var hasTurn: Bool = false
        fileprivate var wasEvicted: Bool = false
        /// The start of the present wait for the client.
        fileprivate var blockedAt: UInt64?
        /// The earlier waits for the client, since a chunk was last released.
        fileprivate var blockedTime: UInt64 = 0
        /// Called when its turn has come: it may ask again.
        var onTurn: (() -> Void)?
        /// Called to make it release its chunks. Returns false if it cannot do that now.
        var onEviction: (() -> Bool)?
        /// Called when it must end.
        var onRejection: ((Rejection) -> Void)?
    }

    enum Rejection {
        /// Its turn has not come in time.
        case overdue
        /// Too many transfers are evicted, and this one has waited longest for its client.
        case tooSlow
    }

    struct Limits {
        var chunks: Int = 64
        /// Each evicted transfer still has up to 256 KiB in the buffers of its connection.
        var evictedTransfers: Int = 1024
        /// The time that a transfer may wait for its client per chunk while others are queued.
        var graceMilliseconds: UInt64 = 50
        var queueMilliseconds: UInt64 = 60_000
    }

    private static let maximumShare: Int = 8

    private let loop: EventLoop
    private let limits: Limits
    private var used: Int = 0
    private var holders = IdentitySet<Share>()
    /// Those that were evicted and have not had a turn since.
    private var evicted = IdentitySet<Share>()
    /// Transfers that were never evicted, and the others, each in the order of arrival.
    private var queues: [[Share]] = [[], []]
    private var turns: Int = 0
    /// Runs while a transfer is queued.
    private var timer: Timer?

    init(on loop: EventLoop, _ limits: Limits = Limits()) {
        self.loop = loop
        self.limits = limits
    }

    private var queuedCount: Int { queues[0].count + queues[1].count }

    /// Takes room for one more chunk. A share that gets none and has none is queued.
    func take(for share: Share) -> Bool {
        if share.count > 0 {
            guard share.count < ChunkBudget.maximumShare, used < limits.chunks / 2, queuedCount == 0 else {
                return false
            }
        } else if !share.hasTurn, used >= limits.chunks || queuedCount > 0 {
            enqueue(share)
            return false
        }
        split(share)
        return true
    }

    /// Counts one more chunk, whatever the limit, for bytes that are in memory already.
    func split(_ share: Share) {
        holders.insert(share)
        evicted.remove(share)
        (share.count, share.hasTurn, used) = (share.count + 1, false, used + 1)
    }

    func release(_ count: Int = 1, of share: Share) {
        (share.count, share.blockedTime, used) = (share.count - count, 0, used - count)
        if share.count == 0 { holders.remove(share) }
        if queuedCount > 0 { loop.defer(giveTurns) }
    }

    /// Notes whether a transfer waits for its client.
    func setBlocked(_ isBlocked: Bool, _ share: Share) {
        let now = loop.nowNanoseconds
        if isBlocked {
            share.blockedAt = share.blockedAt ?? now
        } else if let start = share.blockedAt.take(), share.count > 0 {
            share.blockedTime += now - start
        }
    }

    /// Takes back all of a transfer that has ended.
    func close(_ share: Share) {
        (share.onTurn, share.onEviction, share.onRejection) = (nil, nil, nil)
        evicted.remove(share)
        dequeue(share)
        release(share.count, of: share)
    }

    private func enqueue(_ share: Share) {
        guard share.queuedAt == nil else { return }
        share.queuedAt = loop.nowNanoseconds
        queues[share.wasEvicted ? 1 : 0].append(share)
        guard timer == nil else { return }
        timer = Timer(on: loop) { [weak self] in self?.makeRoom() }
        timer?.start(afterMilliseconds: 0, repeatingMilliseconds: max(1, limits.graceMilliseconds / 5))
    }

    private func dequeue(_ share: Share) {
        guard share.queuedAt.take() != nil else { return }
        for place in queues.indices { queues[place].removeAll { $0 === share } }
        if queuedCount == 0 { timer.take()?.close() }
    }

    /// Turns go to the oldest of each queue, so that nobody starves, and to the newest transfer, so that it does not wait
    /// behind a burst of others that are not known to be slow yet.
    private var nextInTurn: Share? {
        [queues[0].first, queues[1].first, queues[0].last][turns % 3] ?? queues[0].first ?? queues[1].first
    }

    private func giveTurns() {
        while used < limits.chunks, let share = nextInTurn {
            turns += 1
            dequeue(share)
            share.hasTurn = true
            share.onTurn?()
            share.hasTurn = false
        }
    }

    private func makeRoom() {
        let now = loop.nowNanoseconds
        let blocked: [(share: Share, time: UInt64)] = holders.elements.compactMap { share in
            share.blockedAt.map { (share, share.blockedTime + now - $0) }
        }
        var needed = queuedCount
        for (share, time) in blocked.sorted(by: { $0.time > $1.time }) {
            guard needed > 0, time >= limits.graceMilliseconds * 1_000_000 else { break }
            if evict(share) { needed -= 1 }
        }
        for queue in queues {
            let overdue = queue.prefix { now - ($0.queuedAt ?? now) >= limits.queueMilliseconds * 1_000_000 }
            for share in overdue { share.onRejection?(.overdue) }
        }
    }

    private func evict(_ share: Share) -> Bool {
        guard share.onEviction?() == true else { return false }
        share.wasEvicted = true
        evicted.insert(share)
        if evicted.count > limits.evictedTransfers {
            evicted.elements.min { $0.blockedAt ?? .max < $1.blockedAt ?? .max }?.onRejection?(.tooSlow)
        }
        return true
    }
}

import Bytes

/// Limits the memory of the large responses that a server has encoded and its clients have not read yet.
///
/// A response waits for its turn before it is encoded. There are three pools, so that pages wait neither for unpaged
/// lists nor for watchers that do not read. Within a pool, connections take turns. A response that is larger than its
/// pool is admitted alone.
public final class ResponseBudget {
    /// Frees a large body away from the event loop, and then calls its second argument.
    public typealias Disposal = (_ body: [[UInt8]], _ done: @escaping () -> Void) -> Void

    /// The right to keep a response in memory. Its bytes return to the budget when it is released.
    public final class Permit {
        public private(set) var byteCount: Int
        fileprivate var holds: [Quota.Hold] = []
        fileprivate var estimateHold: Quota.Hold?
        fileprivate var pool: Quota?

        private let dispose: Disposal?
        private var body: [[UInt8]] = []

        fileprivate init(byteCount: Int, dispose: Disposal?) {
            self.byteCount = byteCount
            self.dispose = dispose
        }

        deinit {
            if !body.isEmpty { dispose?(body) { [holds] in withExtendedLifetime(holds) {} } }
        }

        /// Keeps the last reference to a very large body. The allocator returns its memory to the kernel in one
        /// step, which takes a millisecond for each 10 MiB.
        public func keep(_ pieces: [[UInt8]]) {
            if byteCount > 4 * ResponseBudget.pageBytes { body += pieces }
        }

        /// True if another response waits for capacity in this one's pool.
        public var isAwaited: Bool { pool?.hasWaiters ?? false }

        /// Replaces an estimate with the real size.
        public func settle(byteCount: Int) {
            self.byteCount = byteCount
            for hold in holds { hold.resize(to: byteCount) }
            estimateHold = nil
        }
    }

    /// The share of one connection.
    public final class Account {
        private let budget: ResponseBudget
        private let shares: [Quota]

        public init(in budget: ResponseBudget) {
            self.budget = budget
            // One of the largest responses at a time.
            shares = budget.pools.enumerated().map { Quota(limit: $0 == ResponseBudget.largePool ? 0 : $1.limit / 16) }
        }

        /// True if a response waits for memory that this connection may hold.
        public var isContended: Bool { (shares + budget.pools).contains(where: \.hasWaiters) }

        /// Calls `granted` once there is room for a response, possibly at once.
        /// - Parameters:
        ///   - isEstimate: true if the response may turn out much larger. No other estimate is admitted to the pool
        ///     until ``Permit/settle(byteCount:)``.
        ///   - isStreamed: true for a message of a stream.
        ///   - isWanted: false cancels the request.
        ///   - granted: may run while another permit is released, so it should defer its work.
        public func reserve(
            _ byteCount: Int, isEstimate: Bool = false, isStreamed: Bool = false, while isWanted: @escaping () -> Bool,
            then granted: @escaping (Permit) -> Void
        ) {
            let size: Int = byteCount > ResponseBudget.pageBytes ? ResponseBudget.largePool : isStreamed ? 1 : 0
            let permit: Permit = Permit(byteCount: byteCount, dispose: budget.dispose)
            let pool: Quota = budget.pools[size]
            let estimates: Quota = budget.estimates[size]
            let enterPool: () -> Void = {
                pool.acquire(byteCount, while: isWanted) { hold in
                    permit.holds.append(hold)
                    permit.pool = pool
                    granted(permit)
                }
            }
            shares[size].acquire(byteCount, while: isWanted) { hold in
                permit.holds.append(hold)
                guard isEstimate else { return enterPool() }
                estimates.acquire(1, while: isWanted) { hold in
                    permit.estimateHold = hold
                    enterPool()
                }
            }
        }
    }

    /// The largest response in the first two pools, in bytes: a full page of a list.
    private static let pageBytes: Int = 8 << 20
    private static let largePool: Int = 2

    /// For responses, for messages of streams, and for whatever is larger than a page.
    private let pools: [Quota]
    private let estimates: [Quota] = (0..<3).map { _ in Quota(limit: 1) }
    private let dispose: Disposal?

    public init(poolBytes: Int, dispose: Disposal? = nil) {
        pools = (0..<3).map { _ in Quota(limit: poolBytes) }
        self.dispose = dispose
    }

    /// The bytes of all permits.
    public var usedBytes: Int { pools.reduce(0) { $0 + $1.used } }
}

/// A counting semaphore that serves its waiters in order. A request beyond the limit is granted when nothing is held.
private final class Quota {
    final class Hold {
        private let quota: Quota
        private var amount: Int

        init(_ amount: Int, of quota: Quota) {
            self.quota = quota
            self.amount = amount
            quota.used += amount
        }

        deinit { resize(to: 0) }

        func resize(to new: Int) {
            quota.used += new - amount
            amount = new
            quota.grant()
        }
    }

    let limit: Int
    private(set) var used: Int = 0
    private var waiters: Deque<(amount: Int, isWanted: () -> Bool, granted: (Hold) -> Void)> = Deque()
    private var isGranting: Bool = false

    init(limit: Int) { self.limit = limit }

    var hasWaiters: Bool { !waiters.isEmpty }

    func acquire(_ amount: Int, while isWanted: @escaping () -> Bool, then granted: @escaping (Hold) -> Void) {
        waiters.append((amount, isWanted, granted))
        grant()
    }

    private func grant() {
        guard !isGranting else { return }
        isGranting = true
        defer { isGranting = false }
        while let next = waiters.first {
            let isWanted: Bool = next.isWanted()
            guard !isWanted || used == 0 || used + next.amount <= limit else { return }
            waiters.removeFirst()
            if isWanted { next.granted(Hold(next.amount, of: self)) }
        }
    }
}

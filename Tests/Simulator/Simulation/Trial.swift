import Bytes
import Chunks
import Members
import Raft
import Replica
import StateMachine

/// One cluster's life under load and faults, from a seed: empty disks, formation, faults, then peace and convergence.
public struct Trial {
    /// The faults of a trial, and the time for which they go on.
    public struct Faults: Sendable {
        /// The kinds that happen, in every seed and close to each other; `nil` for those that the seed chooses among all.
        let kinds: [FaultKind]?
        let milliseconds: UInt64

        public static func everything(milliseconds: UInt64) -> Faults { Faults(kinds: nil, milliseconds: milliseconds) }
        public static func none(milliseconds: UInt64) -> Faults { Faults(kinds: [], milliseconds: milliseconds) }

        /// Crashes of one node, of all, and during a start.
        public static func crashes(milliseconds: UInt64) -> Faults {
            Faults(kinds: FaultKind.named("crash"), milliseconds: milliseconds)
        }
    }

    public let seed: UInt64
    public let faults: Faults
    public var settings = SimulationSettings()
    /// The numbers of faults that are left out of the plan.
    public var skipped: Set<Int> = []

    /// A trial in a world drawn from `seed`: fast and slow disks and networks, small and large segments and windows.
    public init(seed: UInt64, faults: Faults) {
        self.seed = seed
        self.faults = faults
        var random = SeededRandom(seed: seed)
        settings.diskMicroseconds = random.pick([50...150, 100...600, 500...5_000, 2_000...30_000])
        settings.network.delayMicroseconds = random.pick([20...100, 50...500, 500...5_000])
        settings.replica.log = SegmentedLog.Settings(
            segmentSize: random.pick([4 << 10, 16 << 10, 64 << 10]), maxBatchSize: 8 << 10)
        settings.replica.raft.windowBytes = random.pick([0, 4 << 10, 32 << 20])
        settings.replica.raft.maxBytesPerAppend = random.pick([1 << 10, 16 << 10, 1 << 20])
        settings.replica.snapshotEntries = random.pick([20, 200, 100_000])
        settings.replica.snapshotChunkBytes = random.pick([1 << 10, 1 << 20])
        settings.replica.maxPendingBytes = random.pick([2 << 10, 64 << 20])
        settings.namesPeers = random.pick([true, false])
        if seed.isMultiple(of: 2) { settings.replica.maxHistorySize = 16 << 10 }
        if seed % 5 == 1 { settings.replica.maxInlineChanges = 3 }
        settings.hasShortTurns = seed.isMultiple(of: 3)
        if random.pick([true, false]) {
            (settings.replica.maxLagBytes, settings.replica.smallWriteBytes) = (2 << 10, 0)
            settings.replica.maxBacklogBytes = 1 << 10
        }
        settings.replica.contents.sweepMilliseconds = random.pick([100, 300, 1_000])
        settings.replica.contents.maxSize = random.pick([20 << 12, .max, .max])
        (settings.replica.contents.inlineBytes, settings.replica.contents.scrubPauseMilliseconds) = (64, 300)
        settings.replica.contents.uploadTimeoutMilliseconds = 5_000
        settings.replica.healing.replacementMilliseconds = 1_000
        if seed % 4 >= 2 { settings.replica.healing.learnerExpiryMilliseconds = 1_000 }
        settings.replica.purge.delayMilliseconds = 1_000
        if seed % 7 == 3 || seed % 7 == 4 { settings.replica.purge.deadlineMilliseconds = 12_000 }
        // Tiny packs would exhaust a small limit, since each takes a block of the disk.
        if settings.replica.contents.maxSize == .max {
            settings.replica.archive.idleMilliseconds = random.pick([0, 0, 500])
            settings.replica.archive.scanMilliseconds = random.pick([300, 1_000])
            settings.replica.archive.limits.packBytes = random.pick([512, 16 << 10])
            settings.replica.archive.limits.batchBytes = 4 * settings.replica.archive.limits.packBytes
            settings.replica.archive.limits.takesShortTails = true
            settings.replica.archive.maxLoadedBytes = random.pick([1 << 10, 1 << 20])
        }
    }

    /// The faults by time.
    public var plan: FaultPlan {
        FaultPlan(
            seed: seed, nodes: settings.nodes, founders: settings.founders ?? settings.nodes,
            milliseconds: faults.milliseconds, only: faults.kinds
        ).skipping(skipped)
    }

    /// - Throws: the first promise that was broken.
    public func run() throws(Violation) -> Summary {
        let simulation = Simulation(settings, seed: seed)
        return try run(simulation)
    }

    /// - Parameter simulation: new, with this trial's settings and seed.
    public func run(_ simulation: Simulation) throws(Violation) -> Summary {
        let load = ClientLoad(simulation)
        let leases = LeaseLoad(simulation)
        let contents = ContentsLoad(simulation)
        let etcd = EtcdLoad(simulation)
        let locks = LockLoad(simulation)
        let conversations: ConversationLoad = ConversationLoad(simulation)
        let replies = ReplyLoad(simulation)
        let queues = QueueLoad(simulation)
        let expiring = ExpiringKeyLoad(simulation)
        let purges = PurgeLoad(simulation)
        let operators = Operator(simulation)
        let injector = FaultInjector(simulation, operators)
        simulation.startAll()
        load.start()
        leases.start()
        conversations.start()
        replies.start()
        queues.start()
        expiring.start()
        // Without syncs its check would end the run before those of the log could.
        if !settings.ignoresSync {
            contents.start()
            purges.start()
        }
        etcd.start(within: faults.milliseconds)
        locks.start(within: faults.milliseconds)
        injector.schedule(plan)
        if faults.kinds != [] { operators.schedule() }
        simulation.run(forMilliseconds: faults.milliseconds)
        injector.stop()
        load.stop()
        leases.stop()
        conversations.stop()
        replies.stop()
        queues.stop()
        expiring.stop()
        purges.stop()
        contents.stop()
        etcd.stop()
        locks.stop()
        // A long fault outlasts the load.
        simulation.run(forMilliseconds: injector.lastEnd.milliseconds(since: simulation.now))
        if let violation = simulation.violation { throw violation }
        simulation.restoreLostPacks()
        try simulation.converge { load.isIdle && contents.isIdle && etcd.isIdle && !operators.isWaiting }
        try simulation.awaitEqualContents()
        try conversations.awaitExpiry()
        try replies.check()
        // A node may have joined meanwhile, or moved.
        try simulation.converge { simulation.knowsAllAddresses && !operators.isWaiting }
        try load.checkHistory()
        try leases.check()
        try etcd.check()
        try queues.check()
        try expiring.awaitExpiry()
        try purges.check()
        try simulation.awaitRest()
        withExtendedLifetime((contents, locks, conversations, leases, etcd, operators)) {}
        return summary(of: simulation, load, injector)
    }

    private func summary(of simulation: Simulation, _ load: ClientLoad, _ injector: FaultInjector) -> Summary {
        var counters = simulation.counters
        counters.add(.overtaking, simulation.network.overtakings)
        counters.add(.putNotHeld, simulation.model.contents.refusedPuts)
        counters.add(.diskLogRead, simulation.logReads)
        return Summary(
            crashes: simulation.powerLosses, virtualMilliseconds: simulation.now.nanoseconds / 1_000_000,
            acknowledgedWrites: load.history.acknowledgedWrites, unknownWrites: load.history.unknownWrites,
            linearizableReads: load.history.linearizableReads, staleReads: load.history.staleReads,
            elections: simulation.elections, faults: injector.counts, counters: counters,
            traceHash: simulation.traceHash)
    }
}

/// The figures of a run, or of several.
public struct Summary: Sendable, CustomStringConvertible {
    public var runs = 1
    public var crashes = 0
    public var virtualMilliseconds: UInt64 = 0
    public var acknowledgedWrites = 0
    public var unknownWrites = 0
    public var linearizableReads = 0
    public var staleReads = 0
    public var elections = 0
    public var faults: [FaultKind: Int] = [:]
    public var counters = Counters()
    /// Changes with everything that happened.
    public var traceHash: UInt64 = 0

    static let none = Summary(runs: 0)

    static func += (total: inout Summary, part: Summary) {
        total.runs += part.runs
        total.crashes += part.crashes
        total.virtualMilliseconds += part.virtualMilliseconds
        total.acknowledgedWrites += part.acknowledgedWrites
        total.unknownWrites += part.unknownWrites
        total.linearizableReads += part.linearizableReads
        total.staleReads += part.staleReads
        total.elections += part.elections
        total.faults.merge(part.faults, uniquingKeysWith: +)
        total.counters += part.counters
        total.traceHash = total.traceHash &* 31 &+ part.traceHash
    }

    /// Names and counts of all kinds of faults, always in the same order.
    public var faultRows: [(name: String, count: Int)] { FaultKind.allCases.map { ($0.rawValue, faults[$0] ?? 0) } }

    /// The trace's hash, 16 hexadecimal digits.
    public var trace: String { Hex.encode(traceHash) }

    public var description: String {
        """
        trace \(trace), \(virtualMilliseconds / 1000) s of virtual time, \(crashes) crashes, \(acknowledgedWrites) writes \
        acknowledged, \(unknownWrites) of unknown outcome, \(linearizableReads) linearizable and \(staleReads) stale reads, \
        \(elections) elections
        """
    }
}

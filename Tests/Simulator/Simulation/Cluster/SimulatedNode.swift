import Bytes
import Chunks
import Compaction
public import Members
public import PeerProtocol
public import Raft
public import Replica
import StateMachine

/// A simulated machine: a disk that stays, and a process that may end and start again.
public final class SimulatedNode {
    public let place: Int
    public var nodeID: String
    public var address: String
    /// The address that the node gives to others, if that is not ``address``. It leads nowhere.
    public var advertisedAddress: String?
    /// The directories that it used under earlier node IDs.
    var formerDisks: [SimulatedDisk] = []
    /// Further names of the machine.
    public var aliases: [String] = []
    /// The release of its program.
    public var version = Version.current
    /// `--leader-priority`
    public var leaderPriority: UInt32 = 0
    /// `--max-format`
    public var maxFormat: DiskFormat = .newest
    /// True if `--advertise-addr` gives the address.
    public var isAddressExplicit = false
    /// The `--join` of the node: its way to the cluster instead of `--peers`, or beside it where `peers` are given.
    public var joinSettings: JoinSettings?
    /// `--peers`, instead of the other founders.
    public var peers: [PeerSpecification]?
    /// `--auto-join`, instead of the simulation's setting.
    public var joinsPeers: Bool?
    public var disk = SimulatedDisk()
    /// The end of a slow start. Until then its port responds that it is starting.
    var loadingEnd: Instant?
    /// The running process, if one runs.
    public internal(set) var replica: Replica?
    /// Counts the starts.
    public internal(set) var boot: UInt64 = 0
    /// The reason why the process stopped itself, if it did.
    public internal(set) var stopMessage: String?
    /// Replaces the settings' disk time, in microseconds.
    public var diskMicroseconds: ClosedRange<UInt64>?
    /// The time before which the disk completes nothing that it starts.
    public var diskHangsUntil = Instant.zero
    /// True while nothing on the disk may grow.
    public var hasNoSpace = false
    /// The size of the disk in bytes; `nil` if it is unlimited.
    public var capacity: Int?
    /// The bytes that the file system reports as free beyond ``capacity``, as it does under a quota.
    public var overstatedBytes: Int = 0
    /// The bytes that each job of the disk writes in a microsecond; `nil` if its size does not matter.
    public var diskSpeed: Int?
    /// True if the power goes as soon as the node has sent what its next turn led to.
    public var crashesAfterTurn = false
    /// True if an operator wants it out: if it forms with `--peers` and its disk holds nothing, it finds itself a stranger and stops.
    var isLeaving = false
    /// True if the process ends as soon as its replica is quiet.
    var endsWhenQuiet = false
    /// True if the replica has asked for a restart in this turn.
    var restartsAfterTurn: Bool = false
    /// True if the next sync of a file fails, which ends the process.
    public var failsNextSync = false
    /// True if its directory was lost, or is not to be used any more: nobody starts it before it is out of the cluster.
    public var hasLostDisk = false

    /// The jobs of each class, the first one running.
    var jobs = Array(repeating: [DiskJob](), count: 5)
    /// The snapshot that is being written, and what the disk does for it at present.
    var snapshotStep: (writer: SnapshotWriter, operations: [DiskOperation])?
    /// The time of the next tick.
    var wakeTime = Instant.never
    var isFlushScheduled = false
    var clock: SimulatedClock
    /// The longest round trip that has lengthened its time limits in the last half second, and when it last did.
    var roundTrip: (milliseconds: UInt64, at: Instant) = (0, .zero)
    /// The longest simulated time from one of its pings to the response.
    var longestPingMilliseconds: UInt64 = 0
    /// The time at which the process was stopped, if it is, and at which it last went on.
    var pausedSince: Instant?
    var resumedAt = Instant.zero
    /// The inputs that arrived during the pause.
    var backlog: [Input] = []
    /// The promises to others, and the state that the checks have seen.
    var promises = Promises()
    var observedLog = ObservedLog()
    var observedChunks = ObservedChunks()
    var observedTolerance: ObservedTolerance = ObservedTolerance()
    var invariants = NodeInvariants()
    /// The time at which its status is next rendered, and its last report to the other members.
    var nextDiagnostics = Instant.zero
    var lastReport: [UInt8]?
    /// True if it has truncated its log and not begun a segment since.
    var hasTruncated = false
    /// The base of its log at the last look.
    var logBase: LogIndex = 0
    /// The log on its disk before the disk forgot, until the node has that back.
    var forgottenLog: DurableLog?
    /// The voters that it put in force last, as a leader.
    var votersInForce: [Member.Number] = []
    /// The instance whose directory is on the disk, once the node has started with it.
    var instance: InstanceID?

    init(place: Int, clock: SimulatedClock) {
        self.place = place
        self.clock = clock
        nodeID = "n\(place + 1)"
        address = "n\(place + 1):7000"
    }

    public var isRunning: Bool { replica != nil }
    public var isLeader: Bool { replica?.raft.isLeader ?? false }
    public var isPaused: Bool { pausedSince != nil }
    var durableLog: DurableLog { DurableLog(terms: observedLog.terms, end: promises.persistedIndex) }

    /// True if the process was stopped at some time since.
    func wasPaused(since time: Instant) -> Bool { isPaused || resumedAt >= time }

    /// Performs operations in order, as long as there is space for them. Returns how many.
    func perform(_ operations: [DiskOperation]) -> Int {
        for (place, operation) in operations.enumerated() {
            if hasNoSpace && disk.needsSpace(for: operation) { return place }
            if let capacity, disk.growth(by: operation) > max(0, capacity - disk.usedBytes) { return place }
            if !isGone(operation) { disk.perform(operation) }
        }
        return operations.count
    }

    /// The free space that the file system reports; 0 if it reports none.
    var reportedFreeBytes: UInt64 { UInt64(max(0, (capacity ?? 0) - disk.usedBytes) + overstatedBytes) }

    /// True if the job's segment would take the space of a snapshot.
    func isWithheld(_ job: DiskJob) -> Bool {
        guard let capacity, let reserve = job.snapshotReserve else { return false }
        let written = disk.names[SnapshotFile.writingPath].map { disk.files[$0].contents.count } ?? 0
        return !reserve.admitsSegment(freeBytes: UInt64(max(0, capacity + overstatedBytes - disk.usedBytes + written)))
    }

    /// Reports the free space beyond the daemon's `LogReserve`.
    func measureSpace() {
        guard let capacity, let replica else { return }
        let reserve = 5 * Int(replica.settings.log.segmentSize) + replica.stateMachine.approximateBytes
        replica.chunks.freeDiskBytes = UInt64(max(0, capacity + overstatedBytes - disk.usedBytes - reserve))
    }

    /// True for the removal of a chunk that a fault has taken.
    private func isGone(_ operation: DiskOperation) -> Bool {
        guard case .remove(let path) = operation, let id = SimulatedDisk.chunk(at: path) else { return false }
        return observedChunks.spoilt.contains(id) && disk.names[path] == nil
    }

    /// The process is killed: of the jobs that ran some operations are done, and what is done stays.
    /// - Parameter performing: how many operations of the job of the log class; by chance when `nil`.
    func loseProcess(performing logOperations: Int? = nil, using random: inout SeededRandom) {
        for queue in jobs.indices {
            if let running = jobs[queue].first {
                let chosen = queue == DiskJob.Class.log.queue ? logOperations : nil
                let count = chosen ?? Int.random(in: 0...running.operations.count, using: &random)
                disk.perform(running.operations.prefix(count).filter { !isGone($0) })
            }
            jobs[queue] = []
        }
        if let (_, operations) = snapshotStep {
            disk.perform(operations.prefix(Int.random(in: 0...operations.count, using: &random)))
            snapshotStep = nil
        }
    }

    /// Brings the disk into the state that the loss of power leaves: of what the process had it do, what was synced.
    /// - Parameter performing: as for `loseProcess`.
    func losePower(tearing: Bool, performing logOperations: Int? = nil, using random: inout SeededRandom) {
        loseProcess(performing: logOperations, using: &random)
        if tearing { disk.crash(tearing: &random) } else { disk.crash() }
    }
}

extension DiskJob.Class {
    /// The place of the class's queue.
    var queue: Int {
        switch self {
        case .log: 0
        case .preparation: 1
        case .side: 2
        case .bulk: 3
        case .contents: 4
        }
    }
}

public import Raft
public import StateMachine

/// The facts about its node and cluster that the chunk store may use.
///
/// It is built for one call and never stored, since the state changes afterwards.
public final class ClusterView {
    let now: Instant
    private let shared: SharedState
    /// The latest configuration in the log, which may be uncommitted.
    let configuration: Configuration
    let leader: InstanceID?
    /// True once the state has all entries that were committed before this process started.
    let hasCaughtUp: Bool
    /// True while the state is known to be far behind the leader's.
    let isLagging: Bool
    let isStopping: Bool
    let isRemoved: Bool
    /// The reason why no command about contents may be logged; `nil` if they may.
    let contentsObstacle: String?

    public init(
        now: Instant, state: SharedState, configuration: Configuration, leader: InstanceID?, hasCaughtUp: Bool,
        isLagging: Bool, isStopping: Bool, isRemoved: Bool, contentsObstacle: String?
    ) {
        self.now = now
        shared = state
        self.configuration = configuration
        self.leader = leader
        self.hasCaughtUp = hasCaughtUp
        self.isLagging = isLagging
        self.isStopping = isStopping
        self.isRemoved = isRemoved
        self.contentsObstacle = contentsObstacle
    }

    @inline(__always)
    var state: StateMachine { _read { yield shared.value } }

    /// The number of the last garbage collection round.
    var sweep: UInt64 { state.contents.sweep }

    /// The number of voters that a majority can do without.
    var spareVoters: Int { configuration.voters.count - configuration.quorum }

    func isCorrupt(_ instance: InstanceID) -> Bool { state.comparison.corruptMembers.contains(instance) }
}

/// The facts that only a leader has, for the archiver.
public struct Leadership {
    let unreachable: [Member.Number]
    /// True while a membership change forbids new packs.
    let isFencingUploads: Bool
    /// The smallest `--max-state-size` of the members, in bytes.
    let stateLimit: UInt64
    /// Unix time in milliseconds.
    let wallClock: UInt64

    public init(unreachable: [Member.Number], isFencingUploads: Bool, stateLimit: UInt64, wallClock: UInt64) {
        self.unreachable = unreachable
        self.isFencingUploads = isFencingUploads
        self.stateLimit = stateLimit
        self.wallClock = wallClock
    }
}

import Bytes
import Formation
import Raft

/// `--join`: the cluster that a node shall be taken into.
public struct JoinSettings: Sendable {
    /// `host:port` of any member's cluster port.
    public let target: String
    public let asLearner: Bool

    public init(target: String, asLearner: Bool) {
        self.target = target
        self.asLearner = asLearner
    }
}

/// The answer to a request to join.
public enum JoinAnswer: Sendable, Equatable {
    case accepted
    /// - Parameter isFinal: true if the answer stays the same until somebody does what the message says
    case refused(message: String, isFinal: Bool)
    case unreachable(reason: String)
}

/// The joining of an existing cluster by an empty node (`--join`): it asks again and again until it is a member. Before that it starts no
/// election, since it knows no configuration in which it is a voter.
///
/// It first says hello. A node of a cluster is then asked to let it in. Nodes that are only forming a cluster are helped if they list
/// this node. A node whose id the cluster knows with another disk waits until that disk was replaced, whatever flags it was started with.
struct ClusterJoin {
    /// The pauses between two attempts grow from the first to the longest, in milliseconds.
    private static let firstWait: UInt64 = 100
    private static let longestWait: UInt64 = 5000
    /// The attempts, about a second, for which an invited node expects to be added without an operator.
    static let quietAttempts: UInt64 = 4

    private let settings: JoinSettings?
    /// True while `--auto-join` applies: until a cluster has known this disk, so that an operator's leave is final.
    var isVolunteer: Bool = false
    /// The address in `--join` and the listed peers: each is asked when the one before it was silent or unavailable.
    private var targets: [String]
    private var random: SeededRandom
    private(set) var failures: UInt64 = 0
    private(set) var isAsking = false
    private(set) var nextTry = Instant.zero
    /// The result of the last attempt, for people.
    private(set) var state: String
    /// The address under which nodes that form a cluster list this node.
    var listedAddress: String?
    /// True once a node has told of a cluster: then this node forms none, whatever others say later.
    var hasMetCluster = false
    /// The cluster of the last node that has responded as a member of one.
    var lastCluster: ClusterID?
    /// The cluster in which this node's id belongs to another disk.
    var knownAs: Formation.Cluster?

    /// - Parameters:
    ///   - settings: `--join`, if it was given
    ///   - peers: the other addresses to ask
    init(_ settings: JoinSettings?, peers: [String], seed: UInt64) {
        self.settings = settings
        let target = settings.map { [$0.target] } ?? []
        targets = target + peers.filter { !target.contains($0) }
        random = SeededRandom(seed: seed)
        state = targets.first.map { "asking \($0) to join its cluster" } ?? "give it --peers or --join"
    }

    /// True if the node asks to be added. Otherwise it takes the place that is kept for its id, and no other.
    var isNewcomer: Bool { settings != nil || isVolunteer }

    /// A node that takes its old place again is the learner or voter that the place says.
    var asLearner: Bool { settings?.asLearner ?? !isVolunteer }

    /// The address to ask now.
    var target: String? { targets.first }

    mutating func ask() { isAsking = true }

    /// Asks this address first from now on.
    mutating func prefer(_ address: String) { targets = [address] + targets.filter { $0 != address } }

    mutating func askAnother() { if !targets.isEmpty { targets.append(targets.removeFirst()) } }

    /// Removes the present target, which is this node itself, as in a list that serves all nodes.
    /// - Returns: false if there is no other address
    mutating func passOverItself() -> Bool {
        guard targets.count > 1 else { return false }
        targets.removeFirst()
        isAsking = false
        return true
    }

    /// Notes the result of an attempt.
    /// - Parameter isSlow: true if the result can change only after somebody does something: then the longest pause follows
    /// - Returns: true if the result differs from the last one
    mutating func answered(_ news: String, isSlow: Bool, now: Instant) -> Bool {
        isAsking = false
        let wait =
            isSlow ? ClusterJoin.longestWait : min(ClusterJoin.longestWait, ClusterJoin.firstWait << min(failures, 6))
        failures += 1
        // A random part of the pause, at least a half: so nodes that started together do not go on asking together.
        nextTry = now.advanced(byMilliseconds: UInt64.random(in: wait / 2...wait, using: &random))
        defer { state = news }
        return state != news
    }
}

import Bytes

/// A fault that an operator can mend. The log, `/v1/cluster`, `raftctl` and the alerts in `deploy/prometheus` tell it in the same words.
public struct Trouble: Sendable, Equatable, CustomStringConvertible {
    public enum Severity: String, Sendable {
        /// Clients are served; something may not stay so.
        case degraded
        /// Writes or fresh reads fail.
        case critical
    }

    public let kind: Kind
    /// The members that have the problem; none if it is one of the whole cluster.
    public let members: [String]
    public let severity: Severity
    /// The trouble and its consequences: whole sentences, the first of which begins in lower case.
    public let message: String
    /// The remedy, without a full stop.
    public let cure: String

    public init(_ kind: Kind, of members: [String] = [], _ severity: Severity, _ message: String, cure: String) {
        self.kind = kind
        self.members = members
        self.severity = severity
        self.message = message
        self.cure = cure
    }

    public var description: String { "\(message) \(cure)" }
}

extension Trouble {
    /// A turn of the event loop that was long enough to delay heartbeats beyond an election timeout.
    public static func longTurn(_ nodeID: String, milliseconds: UInt64, activity: String) -> Trouble {
        Trouble(
            .longTurn, of: [nodeID], .degraded,
            "the event loop of \(nodeID) was busy for \(milliseconds) ms, mostly in \(activity). This can cause elections.",
            cure:
                "Make such requests smaller or raise --election-timeout-min and -max, and report this message as a bug")
    }

    // MARK: Members

    /// - Parameters:
    ///   - names: of the members that do not answer, at least one.
    ///   - outlook: `nil` if writes may be failing.
    public static func silent(_ names: [String], outlook: WriteOutlook?) -> Trouble {
        let rest = suffix(outlook)
        let (it, its) = names.count == 1 ? ("it", "its disk") : ("them", "a disk")
        return Trouble(
            .unreachable, of: names, .degraded, "\(list(names)) \(names.count == 1 ? "is" : "are") unreachable.\(rest)",
            cure: "Restart \(it); if \(its) is lost, run raftctl replace \(names.count == 1 ? names[0] : "NODE")")
    }

    /// - Parameters:
    ///   - names: of the members whose places wait for an empty node, at least one.
    ///   - outlook: `nil` if writes may be failing.
    public static func vacant(_ names: [String], outlook: WriteOutlook?) -> Trouble {
        let places = names.count == 1 ? "the slot of \(names[0]) is waiting" : "the slots of \(list(names)) are waiting"
        return Trouble(
            .vacant, of: names, .degraded, "\(places) for an empty node.\(suffix(outlook))",
            cure:
                "Start the node with an empty data directory; if it is running on its old one, stop it and move that away first"
        )
    }

    static func suffix(_ outlook: WriteOutlook?) -> String { outlook.map { " \($0.sentence)" } ?? "" }

    /// A leader that is about to step down.
    /// - Parameter silent: the voters that it does not reach, so many that no majority is left.
    public static func noMajority(for leader: String, silent: [String]) -> Trouble {
        let unreachable: String = "\(list(silent)) \(silent.count == 1 ? "is" : "are") unreachable"
        return Trouble(
            .noMajority, .critical,
            "\(unreachable), so the leader \(leader) has no majority. Writes and linearizable reads fail.",
            cure: noLeader(heardBy: leader, silent: silent).cure)
    }

    /// - Parameter name: a learner that is to be promoted.
    static func joining(_ name: String) -> Trouble {
        Trouble(
            .joining, of: [name], .degraded, "\(name) is joining and does not vote yet.",
            cure: "Wait: it is promoted when it has caught up with the leader")
    }

    /// - Parameter reasons: one clause for each voter that the leader does not rely on.
    static func notRedundant(_ reasons: [String]) -> Trouble {
        let reason: String = reasons.isEmpty ? "the leader has not confirmed all voters yet" : list(reasons)
        return Trouble(
            .notRedundant, .degraded, "\(reason).",
            cure: "Wait, and do not stop or remove another member; if this persists, check the members' logs")
    }

    /// - Parameters:
    ///   - nodeID: the node that hears no leader. One that is cut off may be the only one.
    ///   - silent: the voters that it does not reach.
    public static func noLeader(heardBy nodeID: String, silent: [String]) -> Trouble {
        let reason = silent.isEmpty ? "" : ": \(list(silent)) \(silent.count == 1 ? "is" : "are") unreachable"
        let cure =
            silent.isEmpty
            ? """
            An election takes less than a second. If this persists, check that the other members can reach the \
            cluster port of \(nodeID), or raise --election-timeout-min and -max above the fsync latency
            """
            : """
            Restart the unreachable members, or restore connectivity; if a majority of the disks is permanently lost, \
            see docs/operations/runbook.md, "When the majority is lost for good"
            """
        return Trouble(
            .noLeader, .critical, "\(nodeID) has no leader\(reason). Writes and linearizable reads fail.", cure: cure)
    }

    /// - Parameters:
    ///   - name: the leader.
    ///   - reason: whom its entries do not reach, and why.
    public static func unconfirmed(_ name: String, reason: String) -> Trouble {
        Trouble(
            .notAcknowledged, of: [name], .critical,
            "\(name) is the leader, but its entries are not acknowledged: \(reason). Writes fail.",
            cure: """
                Fix the reported cause, such as a certificate, a host name, a firewall or the MTU: heartbeats still \
                arrive, but entries do not. No acknowledged write is lost
                """)
    }

    /// - Parameters:
    ///   - names: of the nodes that `--peers` names, with their addresses; at least one.
    ///   - cluster: this node's own.
    ///   - isAlone: true if none of the listed nodes was found in this cluster.
    public static func otherClusters(_ names: [String], than cluster: String, isAlone: Bool) -> Trouble {
        let belong = names.count == 1 ? "belongs to another cluster" : "belong to other clusters"
        let consequence = isAlone ? " Each cluster accepts writes that the others never see." : ""
        return Trouble(
            .otherCluster, isAlone ? .critical : .degraded,
            "\(list(names)), listed in --peers or --join, \(belong) than this node, which is in \(cluster).\(consequence)",
            cure: """
                Find out which cluster has your data, and keep that one. Stop the other nodes, move their data \
                directories away, and start them with --join and the address of a remaining node; if they should not \
                be members, remove them from those options
                """)
    }

    /// - Parameters:
    ///   - name: a node that is to become a member.
    ///   - needed: the oldest release that reads the log, such as `0.3`.
    public static func tooOld(_ name: String, at address: String, release: String, needed: String) -> Trouble {
        Trouble(
            .releaseTooOld, of: [name], .degraded,
            "\(name) at \(address) runs raftd \(release), which cannot read the log of this cluster.",
            cure: "Upgrade it to \(needed) or later, and start it with an empty data directory")
    }

    /// The explanation of a node that hears no leader.
    /// - Parameter reason: what came of its attempts to reach the others.
    public static func unready(_ nodeID: String, reason: String) -> Trouble {
        Trouble(
            .notReady, of: [nodeID], .critical, "\(nodeID) reports: \(reason).",
            cure: "Fix the reported cause, such as a certificate or an address, before you treat a member as lost")
    }

    /// - Parameter cluster: the one that the node at the member's address belongs to.
    public static func foreign(_ name: String, cluster: String) -> Trouble {
        Trouble(
            .foreignNode, of: [name], .degraded,
            "the node at the address of \(name) belongs to another cluster, \(cluster).",
            cure: """
                Find out which of the two clusters has your data, and keep that directory. Then stop the other node. \
                If it should be a member of this cluster, move its data directory away; otherwise correct the \
                addresses
                """)
    }

    /// - Parameter addresses: of the nodes that both run as this member.
    public static func copies(_ name: String, at addresses: [String]) -> Trouble {
        Trouble(
            .duplicateMember, of: [name], .critical,
            """
            two nodes are running as \(name), at \(addresses.joined(separator: " and ")), on copies of one data \
            directory. A double vote can lose acknowledged writes.
            """, cure: "Stop the copy immediately, and never start it again")
    }

    /// - Parameters:
    ///   - bytes: about the size of the log that it lacks; `nil` if that is not much.
    ///   - outlook: `nil` if writes may be failing.
    public static func behind(_ name: String, entries: UInt64, bytes: UInt64?, outlook: WriteOutlook?) -> Trouble {
        let size = bytes.map { " (\($0 >> 20) MiB)" } ?? ""
        let rest = suffix(outlook)
        return Trouble(
            .behind, of: [name], .degraded, "\(name) is \(entries) entries\(size) behind.\(rest)",
            cure:
                "It catches up if its disk and network are faster than the write load; do not stop another voter until then"
        )
    }

    // MARK: States

    public static func corrupt(_ name: String) -> Trouble {
        Trouble(
            .stateCorrupt, of: [name], .degraded,
            "the state of \(name) differs from the majority's: it serves no reads.",
            cure: "Stop it, move its data directory away, run raftctl replace \(name), and start it again")
    }

    public static var statesDiffer: Trouble {
        Trouble(
            .statesDiffer, .critical, "the states of the members differ, and no majority agrees on one.",
            cure: "Compare backups of each member: docs/operations/runbook.md, \"A node whose state differs\"")
    }

    /// - Parameter percent: the part of `--max-state-size` that is used.
    public static func stateFills(percent: Int) -> Trouble {
        // A write that would go beyond the limit is refused, so the state stays a little below.
        let isFull = percent >= 99
        return Trouble(
            .stateLimit, isFull ? .critical : .degraded,
            "the state uses \(percent) % of --max-state-size\(isFull ? ": writes that exceed the limit are rejected" : "").",
            cure: "Delete unneeded data, or raise --max-state-size on every member")
    }

    // MARK: Disks

    public static func diskFull(_ name: String) -> Trouble {
        Trouble(
            .diskFull, of: [name], .degraded,
            "the disk of \(name) is full. No data is lost, but the node accepts no writes.",
            cure: "Free up disk space; writes resume automatically")
    }

    /// A write has failed for lack of space, although the file system reports enough.
    /// - Parameter rejectsWrites: true if the node leads, and no majority has space.
    public static func diskQuota(_ name: String, freeBytes: UInt64, rejectsWrites: Bool = false) -> Trouble {
        Trouble(
            .diskQuota, of: [name], rejectsWrites ? .critical : .degraded,
            """
            \(name) has run out of disk space, although its file system reports \(Printable.size(freeBytes)) free. \
            A quota or thin volume is the likely cause.\(rejectsWrites ? " Writes are rejected." : "")
            """, cure: "Raise that limit, and the node resumes automatically: docs/operations/runbook.md, \"Full disk\""
        )
    }

    /// - Parameter mebibytes: the space that is left.
    public static func diskFills(_ name: String, mebibytes: UInt64) -> Trouble {
        Trouble(
            .diskLow, of: [name], .degraded, "the disk of \(name) has only \(mebibytes) MiB left.",
            cure: "Free up disk space before the node stops accepting writes")
    }

    /// - Parameter reserved: the inodes that heap contents leave to the log.
    public static func inodesLow(_ name: String, free: UInt64, reserved: UInt64) -> Trouble {
        Trouble(
            .inodesLow, of: [name], .degraded,
            "the disk of \(name) has only \(free) inodes left. It stores no heap contents below \(reserved).",
            cure: "Delete heaps or other files on that disk, or grow the file system: each small heap uses one inode")
    }

    /// - Parameter names: of the voters whose disks are full, so many that no majority is left.
    public static func noSpace(_ names: [String]) -> Trouble {
        Trouble(
            .noSpace, .critical,
            "no majority has disk space: the disks of \(list(names)) are full. Writes are rejected.",
            cure: "Free up disk space; writes resume automatically")
    }

    public static func diskHangs(_ name: String) -> Trouble {
        Trouble(.diskStalled, of: [name], .degraded, "the disk of \(name) is stalled.", cure: slowDiskCure)
    }

    public static func diskSlow(_ name: String, milliseconds: UInt64) -> Trouble {
        Trouble(
            .diskSlow, of: [name], .degraded,
            "the disk of \(name) is slow: an fsync of the log took \(milliseconds) ms.",
            cure: slowDiskCure)
    }

    private static let slowDiskCure =
        "Check what else uses that disk, or move the data to another disk; if the node is the leader, run raftctl transfer NODE"

    /// - Parameter reason: why no snapshot can be written.
    public static func notCompacted(_ name: String, reason: String) -> Trouble {
        Trouble(
            .notCompacted, of: [name], .degraded, "\(name) cannot compact its log: \(reason).",
            cure: "Free up disk space: the log grows until a snapshot can be written")
    }

    /// - Parameter reason: begins with a verb.
    public static func invalidSnapshot(_ name: String, reason: String) -> Trouble {
        Trouble(
            .invalidSnapshot, of: [name], .degraded, "\(name) \(reason).",
            cure: "Wait: the leader replaces a damaged snapshot. If this persists, check the disk of \(name)")
    }

    // MARK: Contents of heaps

    /// - Parameter missing: in bytes.
    public static func lacksContents(_ name: String, missing: UInt64) -> Trouble {
        Trouble(
            .contentsMissing, of: [name], .degraded,
            "\(name) is missing \(Printable.size(missing)) of heap contents or archived entries and is fetching them. Until then, only other members have them.",
            cure: "Wait, and do not stop or remove another member")
    }

    /// - Parameter missing: in bytes.
    public static func noRoomForContents(_ name: String, missing: UInt64, reason: String) -> Trouble {
        Trouble(
            .contentsNoSpace, of: [name], .degraded,
            "\(name) has no space for heap contents or archived entries \(Printable.parenthesized(reason)): \(Printable.size(missing)) are stored only on other members.",
            cure: roomCure)
    }

    /// - Parameter percent: the part of `--max-contents-size` that heaps take.
    public static func contentsFill(_ name: String, percent: Int) -> Trouble {
        Trouble(
            .contentsLimit, of: [name], .degraded, "heap contents use \(percent) % of --max-contents-size on \(name).",
            cure: roomCure)
    }

    private static let roomCure =
        "Delete heaps or conversations, add disk space, or raise its --max-contents-size; the node resumes automatically"

    /// - Parameters:
    ///   - heaps: their names; none for the heap that a client has asked for.
    ///   - silent: the members that may have them.
    public static func contentsLost(of heaps: [String], silent: [String]) -> Trouble {
        let names = (heaps.prefix(10).map(Printable.text) + (heaps.count > 10 ? ["…"] : [])).joined(separator: ", ")
        let subject = heaps.isEmpty ? "this heap" : "\(heaps.count) heap\(heaps.count == 1 ? "" : "s") (\(names))"
        let last = "copy the files of a backup into contents/ of any member, rewrite the heaps, or delete them"
        return Trouble(
            .contentsLost, .critical, "contents of \(subject) are on no reachable member.",
            cure: silent.isEmpty
                ? "To fix this, \(last)" : "Restart \(list(silent)); if that does not bring them back, \(last)")
    }

    /// `a`, `a and b`, or `a, b and c`.
    static func list(_ names: [String]) -> String {
        guard let last = names.last, names.count > 1 else { return names.first ?? "" }
        return "\(names.dropLast().joined(separator: ", ")) and \(last)"
    }
}

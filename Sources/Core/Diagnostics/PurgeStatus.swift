public import Bytes
import Raft
import StateMachine

/// The progress of a purge on one node.
public struct PurgeStatus: Sendable {
    /// The reason why the node has not completed it, as a clause; `nil` if it has nothing to do.
    public var obstacle: String?
    /// The directories with old data that the operator must remove.
    public var leftovers: [String] = []
    /// On the leader, the reason why packs still have deleted entries.
    public var packObstacle: String?

    public init() {}

    static func document(ofDisk identity: Identity, removedAt timestamp: UInt64) -> JSONValue {
        [
            "node_id": .string(identity.nodeID), "instance_id": .string(identity.instance.description),
            "removed": .string(UTCTime.text(milliseconds: timestamp)),
        ]
    }
}

extension ClusterHealth {
    /// The response to `GET /v1/purge`. Completion follows from `status` alone; the members supply only the reasons.
    public func purgeDocument(index: UInt64, _ status: ReplicaStatus) -> JSONValue {
        let pending = status.purges.pendingMembers(of: status.configuration, through: index)
        let packs = status.leaderID.flatMap { report(of: $0)?.document["purge_pack_obstacle"]?.string }
        let hasRun = status.purges.latest.erasedThrough >= index
        let blocked = packs.flatMap { hasRun ? nil : "archived entries cannot be erased: \($0)" }
        let rows: [JSONValue] = status.configuration.members.map { member in
            let isDone = !pending.contains(member)
            let report = report(of: member.name)
            return [
                "node_id": .string(member.name), "done": .bool(isDone),
                "reason": isDone
                    ? .null : .string(blocked ?? Self.obstacle(of: report, index: index, status.purges.latest)),
                // Clients give up on leftovers, and those of an earlier purge may have just been removed.
                "leftovers": isDone || !hasRun ? [] : report?.document["purge_leftovers"] ?? [],
            ]
        }
        let disks: [JSONValue] = status.removedDisks.outside(status.configuration).map {
            PurgeStatus.document(ofDisk: $0.identity, removedAt: $0.timestamp)
        }
        return [
            "index": JSONValue(index), "done": .bool(pending.isEmpty), "blocked": .bool(blocked != nil),
            "members": .array(rows), "removed_disks": .array(disks),
        ]
    }

    private static func obstacle(of report: MemberReport?, index: UInt64, _ latest: PurgeProgress) -> String {
        guard let report else { return "it is unreachable" }
        if let obstacle = report.document["purge_obstacle"]?.string { return obstacle }
        guard latest.erasedThrough >= index, report.number("last_applied") < latest.entry else {
            return "it has not started yet"
        }
        return "it is behind the leader"
            + (report.troubles.first.map { " \(Printable.parenthesized($0.message))" } ?? "")
    }
}

extension Trouble {
    public static func purgeOverdue(_ nodeID: String, reason: String) -> Trouble {
        Trouble(
            .purgeOverdue, of: [nodeID], .degraded, "\(nodeID) has not erased deleted data in time: \(reason).",
            cure: "Fix the reported cause, or raise --purge-after")
    }

    public static func packsNotErased(reason: String) -> Trouble {
        Trouble(
            .purgeOverdue, .degraded, "deleted entries remain in the archive: \(reason).",
            cure: "Fix the reported cause; the purge then completes automatically")
    }
}

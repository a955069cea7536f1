public import Bytes
import Raft
import StateMachine

// The body of `GET /v1/cluster`.
extension ClusterHealth {
    private static let maximumEvents = 100

    private var formatHold: String? {
        let holders = reports.filter { $0.number("held_format") > 0 }
        return holders.map { $0.number("held_format") }.min().map { format in
            DiskFormat.holdNotice(format, on: holders.compactMap { $0.document["node_id"]?.string }.sorted())
        }
    }

    public var document: JSONValue {
        let troubles = troubles
        var document = JSONObject()
        document["status"] = .string(troubles.first?.severity.rawValue ?? "healthy")
        document["verdict"] = .string(verdict)
        document["cure"] = troubles.first.map { .string($0.cure) } ?? .null
        document["troubles"] = .array(troubles.map(entry))
        document["asked"] = .string(node.status.nodeID)
        document["cluster_id"] = node.status.clusterID == .none ? .null : .string(node.status.clusterID.description)
        document["leader_id"] = leaderID.map { .string($0) } ?? .null
        document["term"] = JSONValue(reports.map { $0.number("term") }.max() ?? 0)
        document["fault_tolerance"] = JSONValue(UInt64(redundancy.faultTolerance))
        document["saturated_links"] = .array(saturatedLinks.map { [.string($0), .string($1)] })
        document["members"] = .array(members.map(row))
        let informed: [MemberReport] = reports.filter { $0.document["backups"] != nil }
        document["backups"] =
            informed.max { $0.number("last_applied") < $1.number("last_applied") }?.document["backups"] ?? .null
        document["format_hold"] = formatHold.map { .string($0) } ?? .null
        let purges = node.status.purges
        let pending = purges.pendingMembers(
            of: node.status.configuration, through: max(purges.requested, purges.latest.erasedThrough))
        document["purge_pending"] = .array(pending.map { .string($0.name) })
        document["events"] = .array(events)
        return .object(document)
    }

    private func entry(_ trouble: Trouble) -> JSONValue {
        var entry: JSONObject = trouble.document.object ?? JSONObject()
        entry["since"] = .string(UTCTime.text(milliseconds: time(secondsAgo: age(of: trouble))))
        return .object(entry)
    }

    private func row(_ member: Member) -> JSONValue {
        let presumed = member.name == leaderID ? "leader" : member.isVoter ? "follower" : "learner"
        var row = JSONObject()
        row["node_id"] = .string(member.name)
        row["address"] = .string(member.address)
        row["role"] = .string(member.report?.role ?? (member.isSilent ? "silent" : presumed))
        row["votes"] = .bool(member.isVoter)
        row["promoting"] = .bool(
            node.status.configuration.members.contains { $0.name == member.name && $0.isToBePromoted })
        row["silent_for"] = member.isSilent ? member.silence.map { .number($0) } ?? .null : .null
        row["lag"] = member.report.flatMap(lag).map { JSONValue($0) } ?? .null
        let link: JSONObject? = member.isSilent ? nil : leaderReport?.link(to: member.name)
        row["round_trip"] = link?["round_trip"] ?? .null
        row["backlog"] = (member.name == leaderID ? leaderReport?.document["backlog"] : link?["backlog"]) ?? .null
        for field in MemberReport.shown { row[field] = member.report?.document[field] ?? .null }
        return .object(row)
    }

    /// Of all members that have answered, the newest first.
    private var events: [JSONValue] {
        let events = reports.flatMap(\.events)
        let sorted = events.sorted { ($0.object?["time"]?.string ?? "") > ($1.object?["time"]?.string ?? "") }
        // A member that was away records a shared event late, so the earliest is kept.
        var seen: Set<String> = []
        let distinct = sorted.reversed().filter { $0.object?["id"]?.string.map { seen.insert($0).inserted } ?? true }
        return Array(distinct.reversed().prefix(ClusterHealth.maximumEvents))
    }
}

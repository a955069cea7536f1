import ArgumentParser
import Bytes
import Console

/// `raftctl status`: says whether the cluster is well, what to do if it is not, and shows each member.
struct StatusCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Shows the cluster's health status and members.",
        discussion: "Exit status 1 if there is a problem, 69 if there is no leader or no node responds.")

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let health = try client.health()
        switch cluster.output {
        case .table: Console.say(StatusReport(health).text)
        case .json:
            var document = health.document
            document["nodes"] = .array(try client.members().map(StatusCommand.node))
            Console.say(JSONValue.object(document).text)
        }
        if health.leaderID == nil { throw ToolExit.unavailable }
        if health.status != .healthy { throw ExitCode.failure }
    }

    /// A member with its own `/raft/status`, which is null if it does not answer.
    private static func node(_ member: FoundMember) -> JSONValue {
        [
            "address": .string(member.endpoint.description), "node_id": member.id.map(JSONValue.string) ?? .null,
            "status": member.status.map { .object($0.document) } ?? .null,
        ]
    }
}

/// The output of `raftctl status`.
struct StatusReport {
    private let health: ClusterHealth

    init(_ health: ClusterHealth) { self.health = health }

    var text: String {
        var lines = [health.verdict] + [health.cure].compactMap(\.self)
        lines += health.otherTroubles.flatMap { ["", $0.message, $0.cure] }
        lines += ["", TextTable([StatusReport.head] + health.members.map(row)).text, ""]
        if health.members.contains(where: {
            $0["contents_size"]?.uint64 ?? 0 > 0 || $0["contents_missing"]?.uint64 ?? 0 > 0
        }) {
            let head = ["NODE", "CONTENTS", "LIMIT", "MISSING", "GARBAGE"]
            lines += [TextTable([head] + health.members.map(contentsRow)).text, ""]
        }
        if let member = health.members.first(where: { $0["node_id"]?.string == asked }),
            let resident = member["sessions_resident"]?.uint64, let archived = member["sessions_archived"]?.uint64,
            resident > 0
        {
            lines.append("conversations: \(Printable.size(resident)) resident, \(Printable.size(archived)) archived")
        }
        if let hold = health.document["format_hold"]?.string { lines.append(ShownText.line(hold)) }
        if let pending = health.document["purge_pending"]?.array, !pending.isEmpty {
            lines.append("purge pending on " + pending.map { ShownText.shown($0.string) }.joined(separator: ", "))
        }
        if let backups = health.document["backups"]?.object {
            lines.append(StatusReport.line(ofBackups: backups))
            if let continuous = backups["continuous"]?.object {
                lines.append(StatusReport.line(ofShipping: continuous))
            }
        }
        let id = health.document["cluster_id"]?.string ?? "not formed yet"
        let leader = health.leaderID.map { "led by \($0)" } ?? "without a leader"
        lines.append("cluster \(id), term \(health.number("term")), \(leader), reported by \(asked)")
        return lines.joined(separator: "\n")
    }

    private static func line(ofBackups backups: JSONObject) -> String {
        let schedule: String =
            backups["interval"]?.double.map { "; scheduled every \(Printable.duration(seconds: $0))" } ?? ""
        guard let last = backups["last"]?.object else { return "last backup: none\(schedule)" }
        return """
            last backup: \(ShownText.shown(last["time"]?.string)), revision \(last["revision"]?.uint64 ?? 0), \
            \(Printable.size(last["size"]?.uint64 ?? 0)), in \(ShownText.line(last["location"]?.string))\(schedule)
            """
    }

    private static func line(ofShipping shipping: JSONObject) -> String {
        let extent: String =
            shipping["restorable_through"]?.string.map {
                "restorable through \(ShownText.shown($0)), revision \(shipping["revision"]?.uint64 ?? 0)"
            } ?? "started"
        return """
            continuous backup: \(extent), in \(ShownText.line(shipping["location"]?.string)); shipped by \
            \(ShownText.shown(shipping["host"]?.string))\(shipping["needs_backup"]?.bool == true ? "; waiting for a backup" : "")
            """
    }

    private var asked: String { health.document["asked"]?.string ?? "?" }

    private static let head = [
        "NODE", "ROLE", "SILENT", "LAG", "SYNC P99", "DISK FREE", "STATE", "UP SINCE", "VERSION", "CLUSTER ADDRESS",
        "CLIENT ADDRESS", "FORMAT", "ROUND TRIP", "BACKLOG",
    ]

    private func contentsRow(_ member: JSONObject) -> [String] {
        [ShownText.shown(member["node_id"]?.string)]
            + ["size", "limit", "missing", "garbage"].map {
                member["contents_\($0)"]?.uint64.map(Printable.size) ?? "-"
            }
    }

    private func row(_ member: JSONObject) -> [String] {
        let text = { (name: String) in ShownText.shown(member[name]?.string) }
        let number = { (name: String) in member[name]?.uint64 }
        let state = number("state_size").flatMap { size in
            number("state_limit").map { "\(Printable.size(size)) (\(Int(100 * Double(size) / Double(max(1, $0)))) %)" }
        }
        return [
            text("node_id"), text("role"), member["silent_for"]?.double.map(Printable.duration(seconds:)) ?? "-",
            number("lag").map(String.init) ?? "-",
            member["sync_p99"]?.double.map { "\(Printable.decimal($0 * 1000)) ms" } ?? "-",
            number("disk_free").map(Printable.size) ?? "-", state ?? "-", String(text("started").prefix(16)),
            text("version"), text("address"), text("client_address"),
            number("log_format").map { number("held_format") == nil ? "\($0)" : "\($0) (held)" } ?? "-",
            member["round_trip"]?.double.map { "\(Printable.decimal($0 * 1000)) ms" } ?? "-",
            number("backlog").map(Printable.size) ?? "-",
        ]
    }
}

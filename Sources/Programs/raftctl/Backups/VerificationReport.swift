import Backups
import Bytes
import Raft
import StateMachine

/// The output of `raftctl verify` for a repository.
struct VerificationReport {
    private let result: Verification
    private let location: String
    private let acceptsPartial: Bool

    init(_ result: Verification, in location: String, acceptsPartial: Bool) {
        self.result = result
        self.location = location
        self.acceptsPartial = acceptsPartial
    }

    var document: JSONValue {
        let backups: [JSONValue] = result.backups.map { backup in
            var fields: JSONObject = backup.id.fields
            fields["conversations"] = backup.sessionCount.map { JSONValue(UInt64($0)) } ?? .null
            fields.add(backup.loss)
            fields["damaged"] = .array(
                (backup.damage + backup.damagedBundles).map {
                    ["object": .string($0.path), "reason": .string($0.reason.rawValue)]
                })
            fields["replayed_to"] = backup.replayed?.document
            fields["log_error"] = backup.logFailure.map(JSONValue.string)
            return .object(fields)
        }
        return [
            "ok": .bool(failure == nil), "verified_bytes": JSONValue(result.verifiedBytes), "backups": .array(backups),
            "conflicts": .array(result.conflicts.values.sorted().map(JSONValue.string)),
            "unknown_index": result.unknownIndex.map(JSONValue.string) ?? .null,
        ]
    }

    var text: String {
        (result.backups.flatMap(lines) + ["\(Printable.size(result.verifiedBytes)) verified"]).joined(separator: "\n")
    }

    /// The clusters that have a damaged backup or log, or conflicting histories.
    var damagedClusters: Set<ClusterID> {
        Set(result.backups.filter { !$0.damage.isEmpty || $0.hasDamagedLog }.map(\.id.cluster)).union(
            result.conflicts.keys)
    }

    /// The worst finding; `nil` if there is none.
    var failure: ToolFailure? {
        let total: String = ShownText.count(result.backups.count, "backup")
        let damagedCount: Int = result.backups.count { !$0.damage.isEmpty }
        let brokenLogs: Int = result.backups.count(where: \.hasDamagedLog)
        let partialCount: Int = acceptsPartial ? 0 : result.backups.count { !$0.loss.isEmpty }
        if let conflict = result.conflicts.values.min() { return ToolFailure("\(location): \(conflict)") }
        if let reason = result.unknownIndex { return ToolFailure(reason) }
        if damagedCount > 0 {
            let advice: String =
                result.backups.flatMap(\.damage).allSatisfy { $0.reason == .unreadable }
                ? "Check the storage and the permissions, and retry. If chunks stay unreadable, delete them"
                : "Delete the corrupt chunks"
            return ToolFailure(
                "damaged in \(location): \(damagedCount) of \(total). \(advice), so that no backup reuses them, and take a new backup"
            )
        }
        if brokenLogs > 0 {
            return ToolFailure(
                "the log in \(location) is damaged after \(ShownText.count(brokenLogs, "backup")): \(logAdvice)"
            )
        }
        guard partialCount > 0 else { return nil }
        return ToolFailure(
            "partial in \(location): \(partialCount) of \(total). Check raftctl status, or accept them with --allow-missing-contents"
        )
    }

    private var logAdvice: String {
        let newer: [(cluster: ClusterID, count: Int)] = damagedClusters.sorted().map { cluster in
            (cluster, result.backups.reversed().filter { $0.id.cluster == cluster }.prefix { !$0.hasDamagedLog }.count)
        }
        guard let (cluster, count) = newer.min(by: { $0.count < $1.count }), count > 0 else {
            return "take a new backup, from which later moments can be restored"
        }
        return """
            the moments since the next backup can be restored. This error ends when the older backups expire, or after \
            raftctl prune --cluster \(cluster) --keep-last \(count)
            """
    }

    private func lines(of backup: Verification.Backup) -> [String] {
        let status: String = !backup.damage.isEmpty ? "DAMAGED" : backup.loss.isEmpty ? "intact" : "PARTIAL"
        let count: String = backup.sessionCount.map { "  \(ShownText.count($0, "conversation"))" } ?? ""
        var lines: [String] = ["\(backup.id.short)  \(UTCTime.text(milliseconds: backup.id.time))  \(status)\(count)"]
        lines += backup.damage.map { "  \($0)" }
        if !backup.loss.isEmpty { lines.append("  it lacks \(ShownText.loss(backup.loss))") }
        if let point = backup.replayed, backup.logFailure == nil { lines.append("  its log replays to \(point)") }
        let problems: [String] = [backup.logFailure].compactMap(\.self) + backup.damagedBundles.map(\.description)
        return lines + problems.map { "  its log is DAMAGED: \($0)" }
    }
}

extension Verification.Backup {
    fileprivate var hasDamagedLog: Bool { logFailure != nil || !damagedBundles.isEmpty }
}

import Raft
import StateMachine

// `--max-format` keeps the cluster readable by an earlier release. A node that holds the format announces that release
// (`MemberAttributes.holding`), so no other member raises its `FORMAT`, and the leader logs no upgrade entry.
extension Replica {
    /// The newest format that this node may write: `--max-format`, unless its directory or cluster is already newer.
    var formatLimit: FormatFile.LogContents { max(settings.maxFormat, recordedLogContents, stateMachine.logContents) }

    /// The format at which this node holds the cluster; `nil` if it does not.
    var heldFormat: FormatFile.LogContents? { formatLimit < .newest ? formatLimit : nil }

    /// Names the members that hold the cluster below `format`, and the remedy; `nil` if there are none.
    func formatHold(below format: FormatFile.LogContents) -> String? {
        let holds: [(name: String, format: FormatFile.LogContents)] = raft.configuration.members.compactMap { member in
            guard let held = heldFormat(of: member), held < format, held >= stateMachine.logContents else { return nil }
            return (member.name, held)
        }
        guard let lowest = holds.map(\.format).min() else { return nil }
        return """
            disk format is held at \(lowest.rawValue) by --max-format (RAFTD_MAX_FORMAT) on \
            \(holds.map(\.name).joined(separator: ", ")). To finish the upgrade, remove the setting and restart one \
            node at a time
            """
    }

    /// Warns if the directory is newer than `--max-format`.
    func reportExceededMaxFormat() {
        let format: FormatFile.LogContents = recordedLogContents
        guard format > settings.maxFormat else { return }
        report(
            .warning,
            """
            --max-format \(settings.maxFormat.rawValue) cannot lower the disk format: this node keeps format \
            \(format.rawValue), which needs release \(format.firstRelease.provisionalText) or later. Remove the \
            setting, or set it to \(format.rawValue)
            """)
    }

    private func heldFormat(of member: Member) -> FormatFile.LogContents? {
        if member.instance == identity.instance { return heldFormat }
        return member.instance.flatMap(stateMachine.attributes)?.heldFormat
    }
}

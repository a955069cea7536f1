import Diagnostics
import Raft
import ReplicaTypes
import StateMachine

// The gate for disk formats. An operation is proposed or forwarded only once this node's state has its
// `requiredFormat`, and only an upgrade entry raises that. So all members change their rules at the same index.
extension Replica {
    /// False until the upgrade entry for ``Raft/DiskFormat/oldestWritable`` is applied.
    var acceptsWrites: Bool { stateMachine.diskFormat >= .oldestWritable }

    /// The newest format that this node proposes as leader.
    private var formatLimit: DiskFormat { max(settings.maxFormat, .oldestWritable, stateMachine.diskFormat) }

    /// The format at which `--max-format` holds the cluster while this node leads; `nil` if it does not.
    var heldFormat: DiskFormat? { formatLimit < .newest ? formatLimit : nil }

    /// The other members that keep the cluster from a format, with the versions that they have announced.
    ///
    /// A member that has announced none does not count for the oldest writable format: a new cluster needs only a
    /// majority, and startup has already closed each member's directory to binaries that would misread the entry.
    /// From format 9 on, no member counts for it: a majority must serve such data, and an older binary stops at the entry.
    private func awaitedMembers(for format: DiskFormat) -> [(name: String, version: String?)] {
        guard format > .oldestWritable || stateMachine.diskFormat < .v9 else { return [] }
        return raft.configuration.members.compactMap { member in
            guard let instance = member.instance, instance != identity.instance else { return nil }
            guard let announced = stateMachine.attributes(of: instance) else {
                return format > .oldestWritable ? (member.name, nil) : nil
            }
            return announced.isAtLeast(format.requiredRelease) ? nil : (member.name, announced.version)
        }
    }

    /// The reason why the cluster cannot reach a format without an operator; `nil` if this node knows none.
    func upgradeObstacle(to format: DiskFormat) -> String? {
        if format > formatLimit {
            return """
                --max-format (RAFTD_MAX_FORMAT) holds the disk format at \(formatLimit.rawValue). To finish the \
                upgrade, remove the setting and restart one node at a time
                """
        }
        let awaited = awaitedMembers(for: format)
        return awaited.contains { $0.version != nil } ? Self.reason(awaiting: awaited, for: format) : nil
    }

    /// The reason why the state does not have a format yet.
    func upgradeDelay(to format: DiskFormat) -> String {
        if let obstacle = upgradeObstacle(to: format) { return obstacle }
        let awaited = awaitedMembers(for: format)
        guard awaited.isEmpty else { return Self.reason(awaiting: awaited, for: format) }
        let hold = format > .oldestWritable ? ", or holds the format by --max-format" : ""
        return "the leader has not committed the upgrade to disk format \(format.rawValue) yet\(hold)"
    }

    /// The failure of a request that needs a later format than the state has.
    func upgradePending(_ format: DiskFormat) -> Answer {
        .failed(.upgradePending(reason: "this needs disk format \(format.rawValue), but \(upgradeDelay(to: format))"))
    }

    private static func reason(awaiting members: [(name: String, version: String?)], for format: DiskFormat) -> String {
        let names = members.map { member in member.version.map { "\(member.name) (\($0))" } ?? member.name }
        return """
            the upgrade to disk format \(format.rawValue) waits for \(names.joined(separator: ", ")) to run raftd \
            \(Version.current). Start it with that release, or remove it with raftctl leave \(members[0].name)
            """
    }

    /// The format of the upgrade entry that is due at this leader.
    private var dueFormat: DiskFormat? {
        // Only with an entry of its own term has it applied every committed announcement.
        guard stateMachine.diskFormat < formatLimit, stateMachine.position.term == raft.currentTerm,
            mayAttempt(.upgrade)
        else { return nil }
        return [formatLimit, .oldestWritable].first { $0 > stateMachine.diskFormat && awaitedMembers(for: $0).isEmpty }
    }

    /// Once in each turn of a leader.
    func driveUpgrade(now: Instant) {
        guard let format = dueFormat, format > proposedFormat || now >= nextAttempt(of: .upgrade) else { return }
        proposedFormat = format
        attempt(.upgrade, .upgrade(to: format), now: now)
    }

    /// The time at which a leader's next step is due without another input.
    var upgradeDeadline: Instant {
        dueFormat.map { $0 > proposedFormat ? .zero : nextAttempt(of: .upgrade) } ?? .never
    }

    /// Warns if the directory is newer than `--max-format`.
    func reportExceededMaxFormat() {
        guard recordedFormat > settings.maxFormat else { return }
        let (limit, format) = (settings.maxFormat.rawValue, recordedFormat.rawValue)
        report(
            .warning,
            "--max-format \(limit) cannot lower the disk format: this node keeps format \(format). Remove the setting")
    }
}

public import Diagnostics
import Raft
import StateMachine

// The members compare the hashes of their states: docs/internals/health.md#state-hashes. The reports are entries of the
// log, so every node comes to the same verdict.

/// This node's part in the comparison of the members' states.
struct CorruptionCheckSchedule {
    /// The time at which this leader has the members compare their states; `nil` on other nodes.
    var nextComparison: Instant?
    /// The entry whose hash was reported last.
    var reportedIndex: LogIndex = 0
}

extension Replica {
    /// Goes on with the comparison. Once a turn.
    func driveCorruptionCheck(now: Instant) {
        startComparison(now: now)
        reportHash(now: now)
    }

    /// Tells the engine which members are corrupt, when that has changed.
    func noteCorruptMembers(now: Instant) {
        let corruptMembers = stateMachine.comparison.corruptMembers
        if raft.corrupt != corruptMembers { raft.step(.corrupt(corruptMembers), now: now) }
    }

    /// The time at which the next step is due without another input; in the past if it is due already.
    var corruptionCheckDeadline: Instant {
        if raft.corrupt != stateMachine.comparison.corruptMembers { return .zero }
        var deadline = Instant.never
        if let next = corruptionCheck.nextComparison, !isPending(.comparison) { deadline = next }
        if let report = wantedReport, raft.leader != nil { deadline = min(deadline, reportTime(of: report)) }
        return deadline
    }

    // MARK: The comparison

    /// Has all members note the hash of their state at one entry, from time to time. Only a leader of two members or more does.
    private func startComparison(now: Instant) {
        guard raft.isLeader, !isStopping, raft.configuration.members.count >= 2 else {
            return corruptionCheck.nextComparison = nil
        }
        guard let next = corruptionCheck.nextComparison, now >= next else {
            if corruptionCheck.nextComparison == nil { scheduleComparison(now: now) }
            return
        }
        guard !isPending(.comparison) else { return }
        scheduleComparison(now: now)
        guard haveMembersOneVersion else { return }
        attempt(.comparison, .compareHashes, now: now)
    }

    private func scheduleComparison(now: Instant) {
        corruptionCheck.nextComparison = now.advanced(byMilliseconds: settings.comparisonIntervalMilliseconds)
    }

    /// True if all members have announced this node's own version. Another version might not know the commands of a comparison, or
    /// apply an entry differently.
    private var haveMembersOneVersion: Bool {
        guard let version = publication.attributes?.version else { return false }
        return raft.configuration.members.compactMap(\.instance).allSatisfy {
            stateMachine.attributes(of: $0)?.version == version
        }
    }

    /// Reports the hash that this node has noted, by a write like a client's.
    private func reportHash(now: Instant) {
        guard let report = wantedReport, raft.leader != nil, now >= reportTime(of: report) else { return }
        corruptionCheck.reportedIndex = report.index
        attempt(.hashReport, .reportHash(report), now: now)
    }

    /// The report on the present comparison, if the state lacks it and no write of it is under way.
    private var wantedReport: HashReport? {
        guard let noted = stateMachine.noted, noted.index == stateMachine.comparison.index,
            stateMachine.comparison.report(of: identity.instance) == nil, !isPending(.hashReport), !isStopping,
            raft.committedConfiguration.configuration.isMember(identity.instance)
        else { return nil }
        return HashReport(instance: identity.instance, index: noted.index, hash: noted.hash)
    }

    /// The time of a report: at once, but after a pause if the last one was lost.
    private func reportTime(of report: HashReport) -> Instant {
        report.index == corruptionCheck.reportedIndex ? nextAttempt(of: .hashReport) : .zero
    }

    // MARK: The verdict

    /// True if this node's state is known to be corrupt. Then it serves no reads, reports no outcomes of writes, sends no snapshots, and
    /// does not lead if another can. Its log is not affected: it votes and acknowledges entries.
    var isCorrupt: Bool { isCorrupt(identity.instance) }

    func isCorrupt(_ instance: InstanceID) -> Bool { stateMachine.comparison.corruptMembers.contains(instance) }

    /// The reason why this node serves no reads, and the remedy; `nil` unless its state is corrupt.
    public var corruptionReason: String? { isCorrupt ? "\(Trouble.corrupt(identity.nodeID))" : nil }

    /// The result of the last comparison, for people.
    public var comparisonStatus: ComparisonStatus {
        let comparison = stateMachine.comparison
        var status = ComparisonStatus()
        status.index = comparison.index
        status.hash = stateMachine.noted.flatMap { $0.index == comparison.index ? $0.hash : nil }
        status.isMismatch = comparison.isMismatch
        status.corruptMembers = comparison.corruptMembers.map(name)
        status.corruptionReason = corruptionReason
        return status
    }

    private func name(_ instance: InstanceID) -> String {
        raft.configuration.member(of: instance)?.name ?? "\(instance)"
    }

    /// Tells the operator when states differ, and when they do not any more.
    func reportComparison() {
        let comparison = stateMachine.comparison
        let isMismatch = comparison.isMismatch
        guard reported.isMismatch != isMismatch || reported.corruptMembers != comparison.corruptMembers else { return }
        (reported.isMismatch, reported.corruptMembers) = (isMismatch, comparison.corruptMembers)
        let troubles = comparisonStatus.troubles
        guard !troubles.isEmpty else { return report(.info, "the states of all members are equal again") }
        let hashes = comparison.reports.map { "\(name($0.instance)) has \($0.hash)" }.joined(separator: ", ")
        for trouble in troubles { report(.error, "\(trouble) (at index \(comparison.index): \(hashes))") }
    }
}

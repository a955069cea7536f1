import Chunks
import Diagnostics
import Links
import PeerProtocol
public import Raft
import StateMachine

/// A leader's record of which voters keep up with the log and have all heap contents:
/// docs/internals/health.md#fault-tolerance.
struct VoterAudit {
    /// The time for which a voter may acknowledge nothing, or lack the contents of recent uploads, in milliseconds.
    static let graceMilliseconds: UInt64 = 2_000
    /// The time between two inventory requests to a voter that has confirmed its contents, in milliseconds.
    static let intervalMilliseconds: UInt64 = 500

    /// The time by which a voter behind a congested link may trail the commit index, in milliseconds.
    static let delayMilliseconds: UInt64 = 5_000

    struct Record {
        /// The index that the voter must have applied before its inventory counts.
        var requiredIndex: LogIndex
        /// True once it had all contents at that index or later. Later uploads are on a majority of these voters.
        var isConfirmed: Bool = false
        /// True while that confirmation is from before the last voter was added.
        var isInherited: Bool = false
        var lackingSince: Instant?
        /// Inventories that were requested earlier are outdated, or were already noted.
        var countsFrom: Instant
        /// Its match index while that is below the commit index, and since when it has not changed.
        var standstill: (index: LogIndex, since: Instant)?
        /// A commit index that it has not reached, and since when. It is delayed if this one or the last took too long.
        var target: (index: LogIndex, since: Instant)?
        var isDelayed: Bool = false
    }

    /// The term and the configuration index to which the records apply.
    var epoch: LogPosition = .zero
    var voters: [Member.Number] = []
    var records: [InstanceID: Record] = [:]
    var nextCheck: Instant = .zero
    /// The result of the last check, which heartbeats carry.
    var faultTolerance: Int = 0

    /// True if the records apply. A change of the learners does not affect them.
    func covers(_ current: [Member], in term: Term) -> Bool {
        epoch.term == term && voters.elementsEqual(current.lazy.map(\.number))
    }

    /// Follows a new term or configuration. Confirmations outlast one added voter: a majority of the former voters
    /// is still more than the cluster may lose.
    mutating func begin(_ next: LogPosition, _ current: [Member], commitIndex: LogIndex, now: Instant) {
        defer { epoch = next }
        guard !covers(current, in: next.term) else { return }
        let numbers = current.map(\.number)
        let addsOne =
            epoch.term == next.term && numbers.count == voters.count + 1 && voters.allSatisfy(numbers.contains)
        let confirmed = addsOne ? records.filter { $0.value.isConfirmed && !$0.value.isInherited } : [:]
        self = VoterAudit()
        voters = numbers
        records = confirmed.mapValues { record in
            var record = record
            record.isInherited = true
            record.requiredIndex = commitIndex
            record.countsFrom = now
            return record
        }
    }
}

extension Replica {
    /// `nil` on a node that does not lead.
    func redundancy(now: Instant) -> Redundancy? {
        guard raft.isLeader else { return nil }
        var result: Redundancy = Redundancy()
        var usable: Int = 0
        var complete: Int = 0
        var lacking: [String] = []
        let voters = raft.configuration.voters
        let isAudited = audit.covers(voters, in: raft.currentTerm)
        for voter in voters {
            let known = audit.epoch.term == raft.currentTerm ? voter.instance.flatMap { audit.records[$0] } : nil
            let record: VoterAudit.Record? = isAudited ? known : nil
            if let shortfall = logShortfall(of: voter, record, now: now) {
                result.shortfalls[voter.name] = shortfall
                continue
            }
            usable += 1
            if record?.isConfirmed != true {
                // While the voters change, none counts, but that is no fault of those that had confirmed.
                let isBlamed = stateMachine.contents.heaps.count > 0 && known?.isConfirmed != true
                if isBlamed { result.shortfalls[voter.name] = .contents }
            } else if isGraceOver(since: record?.lackingSince, now: now) {
                lacking.append(voter.name)
            } else {
                complete += 1
            }
        }
        let isBlocked: Bool = confirmation.obstacle != nil
        result.spareVoters = isBlocked ? -1 : usable - raft.configuration.quorum
        result.completeVoters = isBlocked ? 0 : complete
        // Heaps stay readable while one complete voter is left.
        result.faultTolerance = max(0, min(result.spareVoters, complete - 1))
        if result.faultTolerance < result.spareVoters { for name in lacking { result.shortfalls[name] = .contents } }
        return result
    }

    /// The number of members that can be lost while writes continue and all acknowledged data stay readable.
    public func faultTolerance(now: Instant) -> Int {
        redundancy(now: now)?.faultTolerance ?? raft.faultTolerance(now: now)
    }

    /// The reason why writes cannot rely on a voter; `nil` if they can.
    private func logShortfall(of voter: Member, _ record: VoterAudit.Record?, now: Instant) -> Redundancy.Shortfall? {
        if let instance = voter.instance, isCorrupt(instance) { return .corrupt }
        if voter.instance == identity.instance {
            return storageState == .healthy ? nil : isDiskFull ? .diskFull : .stalled
        }
        guard let progress = raft.progress.first(where: { $0.number == voter.number }), progress.hasResponded,
            !raft.isSilent(voter.number, now: now)
        else { return .unresponsive }
        if !progress.hasSpace { return .diskFull }
        if progress.isMissingEntries || raft.lagging.contains(voter.number) { return .lagging }
        if record?.isDelayed == true, links[voter.instance]?.isDelayed(now: now) == true { return .lagging }
        guard isGraceOver(since: record?.standstill?.since, now: now) else { return nil }
        return progress.state == .snapshot ? .lagging : .stalled
    }

    private func isGraceOver(since start: Instant?, now: Instant) -> Bool {
        start.map { now.milliseconds(since: $0) >= VoterAudit.graceMilliseconds } ?? false
    }

    private var auditEpoch: LogPosition { LogPosition(index: raft.configurationIndex, term: raft.currentTerm) }

    // MARK: The audit

    /// Updates the records: twice per heartbeat interval, and in every turn while the members change.
    func auditVoters(now: Instant) {
        guard raft.isLeader, now >= audit.nextCheck || audit.epoch != auditEpoch else { return }
        // Until the configuration is applied, the members may disagree on who votes, and the heaps are not known.
        guard stateMachine.lastApplied >= raft.configurationIndex else { return audit.faultTolerance = 0 }
        if audit.epoch != auditEpoch {
            audit.begin(auditEpoch, raft.configuration.voters, commitIndex: raft.commitIndex, now: now)
        }
        audit.nextCheck = now.advanced(byMilliseconds: settings.raft.heartbeatIntervalMilliseconds / 2)
        for voter in raft.configuration.voters {
            guard let instance = voter.instance else { continue }
            var record = audit.records[instance] ?? VoterAudit.Record(requiredIndex: raft.commitIndex, countsFrom: now)
            if let progress = raft.progress.first(where: { $0.number == voter.number }) {
                record.note(matchIndex: progress.matchIndex, commitIndex: raft.commitIndex, now: now)
            }
            if stateMachine.contents.heaps.count == 0 {
                record.note(.inventory(applied: stateMachine.lastApplied, missingBytes: 0), now: now)
            } else if instance == identity.instance {
                record.note(ownInventory, now: now)
            } else if raft.isSilent(voter.number, now: now) {
                record.reset(requiredIndex: raft.commitIndex, now: now)
            } else {
                pollInventory(of: voter, instance, &record, now: now)
            }
            audit.records[instance] = record
        }
        audit.faultTolerance = faultTolerance(now: now)
    }

    private func pollInventory(
        of voter: Member, _ instance: InstanceID, _ record: inout VoterAudit.Record, now: Instant
    ) {
        if let inventory = chunks.inventory(of: instance, requestedSince: record.countsFrom) {
            record.countsFrom = inventory.requestedAt.advanced(byMilliseconds: 1)
            if let response = inventory.response {
                record.note(response, now: now)
            } else {
                record.reset(requiredIndex: raft.commitIndex, now: now)
            }
        }
        let isSettled: Bool = record.isConfirmed && !record.isInherited && record.lackingSince == nil
        let pause: UInt64 =
            isSettled ? VoterAudit.intervalMilliseconds : settings.raft.heartbeatIntervalMilliseconds / 2
        requestInventory(of: voter, everyMilliseconds: pause, now: now)
    }
}

extension VoterAudit.Record {
    fileprivate mutating func note(matchIndex: LogIndex, commitIndex: LogIndex, now: Instant) {
        guard matchIndex < commitIndex else { return (standstill, target, isDelayed) = (nil, nil, false) }
        let isLate: Bool = target.map { now.milliseconds(since: $0.since) >= VoterAudit.delayMilliseconds } ?? false
        isDelayed = isDelayed || isLate
        if matchIndex >= target?.index ?? 0 { (target, isDelayed) = ((commitIndex, now), isLate) }
        if standstill?.index != matchIndex { standstill = (matchIndex, now) }
    }

    fileprivate mutating func note(_ inventory: ChunkResponse, now: Instant) {
        guard case .inventory(let applied, missingBytes: 0) = inventory, applied >= requiredIndex else {
            return lackingSince = lackingSince ?? now
        }
        isConfirmed = true
        isInherited = false
        lackingSince = nil
    }

    /// The voter may have restarted or missed uploads, so it must confirm its contents again.
    fileprivate mutating func reset(requiredIndex index: LogIndex, now: Instant) {
        countsFrom = now
        requiredIndex = index
        isConfirmed = false
    }
}

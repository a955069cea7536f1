import Bytes
import Raft
import StateMachine

/// The health of the whole cluster, as one node finds it by asking all members at once: `GET /v1/cluster`.
///
/// It needs no leader. Who is silent is said by the leader if it answers; without one, whoever does not answer and was heard by nobody lately.
public struct ClusterHealth {
    /// The time for which a member may be silent before it is called so, in seconds.
    private static let patience = 0.5
    /// The number of entries from which a member is behind.
    private static let tolerableLag: UInt64 = 10_000

    struct Member {
        let name: String
        let address: String
        let isVoter: Bool
        /// Nil if it did not answer.
        let report: MemberReport?
        /// The seconds since another member has heard it; nil if none has.
        let silence: Double?
        let isSilent: Bool
    }

    let node: NodeState
    let members: [Member]
    /// The reports of the members that have answered.
    let reports: [MemberReport]
    /// The members at whose addresses nodes of another cluster answer.
    private let strangers: [Trouble]
    private let brokenLinks: [BrokenLink]
    /// False for a node that has no part in a cluster, and so cannot judge it.
    let isMember: Bool
    let leaderID: String?
    private let commitIndex: UInt64

    /// - Parameters:
    ///   - node: the node that has asked.
    ///   - answers: the bodies of the others' answers, in the order of `node.status.peers`; nil for those that did not answer.
    public init(_ node: NodeState, answers: [[UInt8]?]) {
        let own = MemberReport(node)
        let survey: Survey = Survey(answers, to: node.status, of: own.clusterID)
        let (answers, answered) = (survey.answers, survey.reports)
        strangers = survey.strangers
        let reports = [own] + answered.compactMap(\.self)
        let leader = reports.filter { $0.role == "leader" }.max { $0.number("term") < $1.number("term") }
        let configuration = node.status.configuration
        let address = configuration.member(named: node.status.nodeID)?.address ?? "-"
        let all =
            [(name: node.status.nodeID, address: address, report: own, hasAnswered: true)]
            + zip(node.status.peers, zip(answers, answered)).map { peer, answer in
                (peer.name, peer.address, answer.1, answer.0 != nil)
            }
        // A new leader calls nobody silent yet, but counts only on those that it has heard.
        let surplus = configuration.voters.count - configuration.quorum
        let isOneMissed =
            leader.map { leader in
                leader.redundancy == nil && Int(clamping: leader.number("fault_tolerance")) < surplus
                    && all.allSatisfy { name, _, report, _ in
                        leader.hears(name, report) != false && leader.lagBytes(of: name) == nil
                    }
            } ?? false
        // A node that cannot reach the leader learns from the others that there is one.
        let unreached: String? =
            leader == nil && own.isLeaderless
            ? reports.first { $0.leaderID != nil && $0.number("term") >= own.number("term") }?.leaderID : nil
        members = all.map { name, address, report, hasAnswered in
            let isMissed = isOneMissed || leader?.redundancy?.shortfalls[name] == .unresponsive
            let isKnown: Bool? =
                unreached == nil ? nil : name == unreached ? true : name == node.status.nodeID ? false : nil
            let isHeard = isMissed && !hasAnswered ? false : isKnown ?? leader?.hears(name, report)
            let silence =
                (isKnown == false ? own.document["leaderless_for"]?.double : nil)
                ?? (isHeard == false ? leader : nil)?.silence(of: name)
                ?? reports.compactMap { $0.silence(of: name) }.min()
            // A node that has lost its disk responds, but not as the member.
            let isEmpty = own.clusterID != nil && report.map { $0.clusterID == nil && $0.role != "starting" } == true
            let isUnheard = (!hasAnswered || isEmpty) && silence.map { $0 >= ClusterHealth.patience } ?? true
            return Member(
                name: name, address: address, isVoter: configuration.isVoter(named: name), report: report,
                silence: silence, isSilent: isHeard.map { !$0 } ?? isUnheard)
        }.sorted { $0.name < $1.name }
        brokenLinks = BrokenLink.all(among: members.filter { !$0.isSilent }.map { ($0.name, $0.report) })
            .filter { link in
                // A read replica needs only its link to the leader.
                let ends = [link.sender, link.recipient]
                return ends.allSatisfy(configuration.isVoter(named:)) || ends.contains { $0 == node.status.leaderID }
            }
        self.node = node
        self.reports = reports
        let newest = reports.filter { $0.leaderID != nil }.max { $0.number("term") < $1.number("term") }
        let silent = members.filter(\.isSilent).map(\.name)
        isMember = !node.status.isRemoved && node.status.clusterID != .none
        leaderID = isMember ? newest?.leaderID.flatMap { silent.contains($0) ? nil : $0 } : nil
        commitIndex = reports.map { $0.number("commit_index") }.max() ?? 0
    }

    func report(of name: String) -> MemberReport? { members.first { $0.name == name }?.report }

    // MARK: What is wrong

    /// The worst first.
    var troubles: [Trouble] {
        if node.status.isSuspended { return [.suspended(node.status.nodeID)] }
        var found = (isMember ? strangers : []) + membersTroubles
        let leader = leaderReport
        for member in members where member.isVoter && !member.isSilent {
            let (lag, bytes) = (member.report.flatMap(lag) ?? 0, leader?.lagBytes(of: member.name))
            guard bytes != nil || lag >= ClusterHealth.tolerableLag else { continue }
            found.append(.behind(member.name, entries: lag, bytes: bytes, outlook: outlook))
        }
        if isMember, leaderID == nil, !node.status.reason.isEmpty {
            found.append(.unready(node.status.nodeID, reason: node.status.reason))
        }
        if let leaderID, leader == nil { found += outages(under: leaderID) }
        for trouble in reports.flatMap(\.troubles) + brokenLinks.map(Trouble.broken) where !found.contains(trouble) {
            found.append(trouble)
        }
        if found.isEmpty { found = redundancyTroubles }
        if found.isEmpty {
            found = members.compactMap { member in
                (member.report?.document["failure"]?.string).map { .notServing(member.name, reason: $0) }
            }
        }
        return found.filter { $0.severity == .critical } + found.filter { $0.severity != .critical }
    }

    /// The critical problems of a leader whose report is missing, as others have heard them or as they follow from theirs.
    private func outages(under leaderID: String) -> [Trouble] {
        let relayed: [Trouble]? = reports.lazy.filter { $0.leaderID == leaderID }.map(\.leaderTroubles).first {
            !$0.isEmpty
        }
        if let relayed { return relayed }
        let voters: [Member] = members.filter(\.isVoter)
        let full: [String] = voters.filter { $0.report?.troubles.contains { $0.kind == .diskFull } == true }.map(\.name)
        let obstacle: String? = reports.lazy.compactMap { $0.document["commit_obstacle"]?.string }.first
        return (voters.count - full.count < node.status.configuration.quorum ? [.noSpace(full)] : [])
            + (obstacle.map { [.unconfirmed(leaderID, reason: $0)] } ?? [])
    }

    var membersTroubles: [Trouble] {
        let silent = members.filter(\.isSilent)
        let silentVoters: [String] = silent.filter(\.isVoter).map(\.name)
        guard isMember else {
            let cure = node.status.isRemoved ? "Query another node" : "Check its log to see what it is waiting for"
            return [Trouble(.notMember, of: [node.status.nodeID], .critical, "\(node.status.reason).", cure: cure)]
        }
        guard let leaderID else {
            let empty: [String] = silent.filter { $0.isVoter && hasEmptyDisk($0) }.map(\.name)
            let unreachable: [String] = silentVoters.filter { !empty.contains($0) }
            let explanation: [Trouble] = empty.isEmpty ? [] : [.emptyDisks(withoutMajority: empty)]
            guard empty.isEmpty || !unreachable.isEmpty else { return explanation }
            let problem = Trouble.noLeader(heardBy: node.status.nodeID, silent: unreachable)
            return explainedByTLS(problem, unreachable: unreachable) + explanation
        }
        // A node that hears the leader, but cannot reach it, is no judge of the others.
        if leaderReport == nil, node.status.leaderID == leaderID,
            let reason = node.status.peers.first(where: { $0.name == leaderID })?.linkFailure
        {
            return [.broken(BrokenLink(sender: node.status.nodeID, recipient: leaderID, reason: reason))]
        }
        guard !silent.isEmpty else { return [] }
        guard members.count(where: { $0.isVoter && !$0.isSilent }) >= node.status.configuration.quorum else {
            return explainedByTLS(.noMajority(for: leaderID, silent: silentVoters), unreachable: silentVoters)
        }
        if silent.count == 1, isCutOff(silent[0]), tlsFailure(of: silent[0].name) == nil {
            return [.cutOff(silent[0].name, leader: leaderID)]
        }
        let diagnoses: [Trouble] = silent.compactMap { diagnosis(of: $0.name)?.adding(outlook) }
        let others: [String] = silent.map(\.name).filter {
            diagnosis(of: $0) == nil && !strangers.contains(Trouble.suspended($0).degraded)
        }
        guard !others.isEmpty else { return diagnoses }
        let areVacant: Bool = others.allSatisfy { node.status.configuration.member(named: $0)?.instance == nil }
        return [areVacant ? .vacant(others, outlook: outlook) : .silent(others, outlook: outlook)] + diagnoses
    }

    /// The leader knows best, but a node that waits for a place may have asked any member.
    private func diagnosis(of name: String) -> Trouble? {
        tlsFailure(of: name) ?? leaderReport?.diagnosis(of: name)
            ?? reports.lazy.compactMap { $0.diagnosis(of: name) }.first
    }

    /// Only the leader's connections count if it has reported: another witness may have the wrong certificates itself.
    private func tlsFailure(of name: String) -> Trouble? {
        let witnesses: [MemberReport] = leaderReport.map { [$0] } ?? reports
        return witnesses.lazy.compactMap { witness in
            (witness.link(to: name)?["tls_failure"]?.string).map {
                .tlsFails(name, at: witness.document["node_id"]?.string ?? "?", reason: $0)
            }
        }.first
    }

    /// A missing majority, followed by the failures of TLS that cause it. If they explain all, the remedy is theirs.
    private func explainedByTLS(_ problem: Trouble, unreachable: [String]) -> [Trouble] {
        let causes: [Trouble] = unreachable.compactMap(tlsFailure)
        guard !causes.isEmpty, causes.count == unreachable.count else { return [problem] + causes }
        return [Trouble(problem.kind, problem.severity, problem.message, cure: Trouble.tlsCure)] + causes
    }

    private func hasEmptyDisk(_ member: Member) -> Bool {
        guard let report = member.report, node.status.configuration.member(named: member.name)?.instance != nil else {
            return false
        }
        return report.clusterID == nil && report.role != "starting" && report.document["node_id"]?.string == member.name
    }

    /// True if a member that the leader does not hear has no leader, although it exchanges pings with a follower.
    private func isCutOff(_ member: Member) -> Bool {
        reports.contains { $0.role != "leader" && $0.link(to: member.name)?["leaderless"] == .bool(true) }
    }

    /// The links that limit transfers, each once. That is no problem in itself, so it does not change the status.
    var saturatedLinks: [(String, String)] {
        func isSaturated(_ from: Member, _ to: Member) -> Bool {
            from.report?.link(to: to.name)?["saturated"] == .bool(true)
        }
        return members.indices.flatMap { place in
            let first: Member = members[place]
            return members[(place + 1)...].filter { isSaturated(first, $0) || isSaturated($0, first) }
                .map { (first.name, $0.name) }
        }
    }

    /// The reasons why a cluster without other problems lacks the fault tolerance that its size allows.
    private var redundancyTroubles: [Trouble] {
        let configuration: Configuration = node.status.configuration
        let joining: [Trouble] = configuration.members.filter(\.isToBePromoted).map { .joining($0.name) }
        let redundancy: Redundancy = redundancy
        let reasons: [String] = members.compactMap { member in
            redundancy.shortfalls[member.name].map { "\(member.name) \($0.phrase)" }
        }
        let isReduced: Bool = redundancy.faultTolerance < configuration.voters.count - configuration.quorum
        return joining + (isReduced || !reasons.isEmpty ? [.notRedundant(reasons)] : [])
    }

    // MARK: Fault tolerance

    var leaderReport: MemberReport? {
        reports.first { $0.role == "leader" && $0.document["node_id"]?.string == leaderID }
    }

    /// The leader's assessment, limited by what this survey found: the two are from different moments.
    var redundancy: Redundancy {
        var redundancy: Redundancy = leaderReport?.redundancy ?? Redundancy()
        if leaderReport?.redundancy == nil {
            // The leader is older than 0.6, or its report is late.
            let reported: Int? = leaderReport.map { Int(clamping: $0.number("fault_tolerance")) }
            redundancy.faultTolerance = reported ?? node.status.faultTolerance
            redundancy.spareVoters = redundancy.faultTolerance
        }
        let serving: Int = members.count { $0.isVoter && !$0.isSilent && $0.report?.role != "starting" }
        let spare: Int = leaderID == nil ? -1 : serving - node.status.configuration.quorum
        redundancy.spareVoters = min(redundancy.spareVoters, spare)
        // The two ends of a broken link may be unable to form a majority together.
        let isLinkBroken = brokenLinks.contains {
            [$0.sender, $0.recipient].allSatisfy(node.status.configuration.isVoter(named:))
        }
        redundancy.faultTolerance = max(0, min(redundancy.faultTolerance, spare - (isLinkBroken ? 1 : 0)))
        return redundancy
    }

    /// `nil` if writes may be failing.
    private var outlook: WriteOutlook? {
        reports.contains { $0.troubles.contains { $0.severity == .critical } } ? nil : redundancy.outlook
    }

    /// Nil for a member that still reads its log.
    func lag(of report: MemberReport) -> UInt64? {
        report.document["last_applied"]?.uint64.map { commitIndex - min($0, commitIndex) }
    }
}

extension Configuration {
    fileprivate func isVoter(named name: String) -> Bool { voters.contains { $0.name == name } }
}

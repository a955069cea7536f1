import Bytes
public import Raft

// The conclusion from the problems, in words and as figures, and the time for which they have lasted.
extension ClusterHealth {
    /// A problem of one member, or of the whole cluster.
    public struct Finding: Sendable {
        public let kind: Trouble.Kind
        public let severity: Trouble.Severity
        /// Empty for the whole cluster.
        public let member: String
        let ageSeconds: Double
        /// Unix time in milliseconds.
        public let start: UInt64
    }

    /// The age from which the verdict states the duration of a problem that is not about missing members.
    private static let lastingSeconds: Double = 30

    /// The worst first. No two have the same kind, severity and member.
    public var findings: [Finding] {
        let known = ProblemAges(merging: reports)
        var findings: [Finding] = []
        for trouble in troubles {
            for member in trouble.subjects
            where !findings.contains(where: {
                ($0.kind, $0.severity, $0.member) == (trouble.kind, trouble.severity, member)
            }) {
                let age: Double = age(of: trouble.kind, member, known)
                findings.append(
                    Finding(
                        kind: trouble.kind, severity: trouble.severity, member: member, ageSeconds: age,
                        start: time(secondsAgo: age)))
            }
        }
        return findings
    }

    /// The critical problems in the leader's own report.
    public var leaderTroubles: [Trouble] { leaderReport?.troubles.filter { $0.severity == .critical } ?? [] }

    public var faultTolerance: Int { redundancy.faultTolerance }

    /// The term, if the node that has asked was the leader.
    public var ledTerm: Term? { node.status.role == .leader ? node.status.term : nil }

    /// One or two sentences, such as `DEGRADED for 4 min: node3 is unreachable. Writes continue; …`
    var verdict: String {
        let links: String = saturatedLinks.map { " The link between \($0) and \($1) is saturated." }.joined()
        guard let worst = troubles.first else { return "Healthy. \(tolerated)\(links)" }
        let age: Double = age(of: worst)
        let silence: Double? = isMember && worst == membersTroubles.first ? silenceSeconds : nil
        let seconds: Double? = silence.map { max($0, age) } ?? (age >= Self.lastingSeconds ? age : nil)
        let duration: String = seconds.map { " for \(Printable.duration(seconds: $0))" } ?? ""
        return "\(worst.severity.rawValue.uppercased())\(duration): \(worst.message)\(links)"
    }

    private var tolerated: String {
        guard members.count(where: \.isVoter) > 1 else { return "Single voter: no fault tolerance." }
        let count: Int = redundancy.faultTolerance
        guard count > 0 else { return "Cannot tolerate the loss of a voter." }
        return "Tolerates the loss of \(count) node\(count == 1 ? "" : "s")."
    }

    // MARK: Ages

    /// In seconds; of the member that has had it longest.
    func age(of trouble: Trouble) -> Double {
        let known = ProblemAges(merging: reports)
        return trouble.subjects.map { age(of: trouble.kind, $0, known) }.max() ?? 0
    }

    /// Unix time in milliseconds.
    func time(secondsAgo seconds: Double) -> UInt64 {
        node.figures.now - UInt64(min(Double(node.figures.now), seconds * 1000))
    }

    /// A survey finds a problem some seconds late, but the time of a member's or a leader's last message is known.
    private func age(of kind: Trouble.Kind, _ member: String, _ known: ProblemAges) -> Double {
        // A member that was cut off has lacked a leader for longer than the cluster.
        guard kind != .noLeader else { return silenceSeconds ?? 0 }
        let silence: Double? = kind.explainsAbsence ? members.first { $0.name == member }?.silence : nil
        return max(known[kind, member], silence ?? 0)
    }

    /// The time for which nobody has led, or else for which the members that are silent have been so.
    private var silenceSeconds: Double? {
        let leaderless = reports.compactMap { $0.document["leaderless_for"]?.double }.min()
        return leaderID == nil ? leaderless : members.filter(\.isSilent).compactMap(\.silence).max()
    }
}

extension ProblemAges {
    public init(_ findings: [ClusterHealth.Finding]) {
        self.init()
        for finding in findings { self[finding.kind, finding.member] = finding.ageSeconds }
    }
}

extension Trouble {
    fileprivate var subjects: [String] { members.isEmpty ? [""] : members }
}

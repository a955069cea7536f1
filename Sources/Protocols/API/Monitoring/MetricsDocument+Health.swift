import Bytes
public import Diagnostics

extension MetricsDocument {
    /// Adds the health status that this node has found for its cluster.
    public mutating func addHealth(_ health: ClusterHealth) {
        let findings: [ClusterHealth.Finding] = health.findings
        let status: UInt64 = findings.first.map { $0.severity == .critical ? 2 : 1 } ?? 0
        add(
            "raftd_health_status", "gauge",
            "The health status of the cluster, as raftctl status finds it at this node: 0 healthy, 1 degraded, 2 critical.",
            status)
        add(
            "raftd_health_fault_tolerance", "gauge", "The members whose loss the cluster tolerates, by that status.",
            UInt64(health.faultTolerance))
        let labels: [String] = findings.map {
            "kind=\"\($0.kind.rawValue)\",severity=\"\($0.severity.rawValue)\",member=\"\(Self.escaped(Array($0.member.utf8)))\""
        }
        add(
            "raftd_health_problem", "gauge",
            "1 for each problem, by kind, severity and member. The member is empty for a problem of the whole cluster.",
            series: labels.map { ($0, 1) })
        add(
            "raftd_health_problem_start_time_seconds", "gauge",
            "Unix time at which the problem with these labels began.",
            series: zip(labels, findings).map { ($0, $1.start / 1000) })
    }
}

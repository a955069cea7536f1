/// The metrics of release 0.1 that have other names since: dashboards and alerts go on with them.
extension MetricsDocument {
    /// Each former name, and the series that are its value now, summed.
    private static let former: [(name: String, series: [String])] = [
        ("raftd_is_leader", ["raftd_raft_is_leader"]),
        ("raftd_has_leader", ["raftd_raft_has_leader"]),
        ("raftd_term", ["raftd_raft_term"]),
        ("raftd_commit_index", ["raftd_raft_commit_index"]),
        ("raftd_last_applied", ["raftd_raft_applied_index"]),
        ("raftd_last_log_index", ["raftd_raft_last_index"]),
        ("raftd_members", [#"raftd_raft_members{kind="voter"}"#, #"raftd_raft_members{kind="learner"}"#]),
        ("raftd_learners", [#"raftd_raft_members{kind="learner"}"#]),
        ("raftd_leader_changes_total", ["raftd_raft_leader_changes_total"]),
        ("raftd_elections_total", ["raftd_raft_elections_total"]),
        ("raftd_forwarded_writes_total", ["raftd_raft_forwarded_writes_total"]),
        ("raftd_retried_writes_total", ["raftd_raft_retried_writes_total"]),
        ("raftd_log_bytes", ["raftd_log_size_bytes"]),
        ("raftd_log_segments", ["raftd_log_files"]),
        ("raftd_keys", [#"raftd_state_objects{kind="key"}"#]),
        ("raftd_mcp_sessions", [#"raftd_state_objects{kind="mcp_session"}"#]),
        ("raftd_state_bytes", ["raftd_state_size_bytes"]),
        ("raftd_snapshots_written_total", [#"raftd_snapshots_total{action="written"}"#]),
        ("raftd_snapshots_loaded_total", [#"raftd_snapshots_total{action="installed"}"#]),
        ("raftd_snapshot_chunks_read_total", ["raftd_snapshot_pieces_sent_total"]),
        ("raftd_disk_healthy", [#"raftd_check_ok{check="disk"}"#]),
        ("raftd_replica_hash_index", ["raftd_state_compared_index"]),
        ("raftd_replica_hash_mismatch", ["raftd_state_differs"]),
        ("raftd_replica_hash_convicted", ["raftd_state_wrong"]),
        ("raftd_http_requests_total", (1...5).map { #"raftd_http_responses_total{class="\#($0)xx"}"# }),
        ("raftd_streams", ["raftd_http_streams"]),
        ("raftd_watches", ["raftd_http_watches"]),
        ("process_resident_memory_max_bytes", ["process_resident_memory_peak_bytes"]),
    ]

    /// Adds those whose successors are in the document.
    public mutating func addFormerMetrics() {
        for (name, series) in MetricsDocument.former {
            let values = series.compactMap { numbers[$0] }
            guard !values.isEmpty else { continue }
            let successor = series[0].prefix { $0 != "{" }
            add(
                name, name.hasSuffix("_total") ? "counter" : "gauge", "The former name of \(successor).",
                values.reduce(0, &+))
        }
    }
}

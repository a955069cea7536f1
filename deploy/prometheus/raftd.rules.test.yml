# promtool test rules raftd.rules.test.yml
#
# Every alert fires when it should, with these words, and not before its time; a healthy day is silent. One sample a minute.
rule_files: [raftd.rules.yml]
evaluation_interval: 1m

tests:
  # Three nodes are restarted one after the other, two minutes each, at minutes 600, 604 and 608; whoever leads is next. At minute 100 a
  # scrape of the leader is lost, at 200 another program slows a disk down for three minutes, at 300 two requests a second fail.
  - name: a healthy day
    interval: 1m
    input_series:
      - {series: 'up{job="raftd", instance="node1"}', values: '1x99 0 1x498 0x1 1x838'}
      - {series: 'up{job="raftd", instance="node2"}', values: '1x603 0x1 1x834'}
      - {series: 'up{job="raftd", instance="node3"}', values: '1x607 0x1 1x830'}
      - {series: 'raftd_raft_has_leader{job="raftd", instance="node1"}', values: '1x99 stale 1x498 stale _ 0 1x837'}
      - {series: 'raftd_raft_has_leader{job="raftd", instance="node2"}', values: '1x599 0 1x2 stale _ 0 1x833'}
      - {series: 'raftd_raft_has_leader{job="raftd", instance="node3"}', values: '1x599 0 1x2 0 1x2 stale _ 0 1x829'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node1"}', values: '1x99 stale 1x498 stale _ 0x5 1x832'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node2"}', values: '0x599 1x3 stale _ 0x834'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node3"}', values: '0x603 1x3 stale _ 0x830'}
      - {series: 'raftd_health_fault_tolerance{job="raftd", instance="node1"}', values: '1x99 stale 1x498 stale _ 0x7 1x830'}
      - {series: 'raftd_health_fault_tolerance{job="raftd", instance="node2"}', values: '0x601 1x1 stale _ 0x834'}
      - {series: 'raftd_health_fault_tolerance{job="raftd", instance="node3"}', values: '0x605 1x1 stale _ 0x830'}
      - {series: 'raftd_raft_members{job="raftd", instance="node1", kind="voter"}', values: '3x99 stale 3x498 stale _ 3x838'}
      - {series: 'raftd_raft_members{job="raftd", instance="node2", kind="voter"}', values: '3x603 stale _ 3x834'}
      - {series: 'raftd_raft_members{job="raftd", instance="node3", kind="voter"}', values: '3x607 stale _ 3x830'}
      - {series: 'raftd_raft_leader_changes_total{job="raftd", instance="node1"}', values: '7x99 stale 7x498 stale _ 1x1 2x3 3x832'}
      - {series: 'raftd_raft_leader_changes_total{job="raftd", instance="node2"}', values: '7x599 8x3 stale _ 1x1 2x832'}
      - {series: 'raftd_certificate_expiry_timestamp_seconds{job="raftd", instance="node1", port="client"}', values: '8640000x1440'}
      - {series: 'raftd_health_status{job="raftd", instance="node1"}', values: '0x99 stale 0x98 1x2 0x396 stale _ 2 0 1x1 0x1 1x1 0x830'}
      - {series: 'raftd_health_status{job="raftd", instance="node2"}', values: '0x599 2 1 0x1 stale _ 2 0 1x1 0x830'}
      - {series: 'raftd_health_status{job="raftd", instance="node3"}', values: '0x599 2 1 0x1 2 1 0x1 stale _ 2 0x829'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="disk_slow", severity="degraded", member="node1"}', values: '_x200 1x2 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node2", kind="no_leader", severity="critical"}', values: '_x600 1 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node2", kind="unreachable", severity="degraded", member="node1"}', values: '_x601 1 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node3", kind="no_leader", severity="critical"}', values: '_x604 1 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node3", kind="unreachable", severity="degraded", member="node2"}', values: '_x605 1 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="unreachable", severity="degraded", member="node3"}', values: '_x608 1x1 stale'}
      - {series: 'raftd_client_requests_total{job="raftd", instance="node1", route="keys"}', values: '0+60000x1440'}
      - {series: 'raftd_client_errors_total{job="raftd", instance="node1", route="keys", class="5xx"}', values: '0x299 0+120x1140'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[1d])', eval_time: 1d, exp_samples: []}

  # A cluster of one or two has no voter to lose, always.
  - name: one node, and two
    interval: 1m
    input_series:
      - {series: 'up{job="raftd-one", instance="node1"}', values: '1x60'}
      - {series: 'raftd_raft_has_leader{job="raftd-one", instance="node1"}', values: '1x60'}
      - {series: 'raftd_raft_is_leader{job="raftd-one", instance="node1"}', values: '1x60'}
      - {series: 'raftd_health_fault_tolerance{job="raftd-one", instance="node1"}', values: '0x60'}
      - {series: 'raftd_raft_members{job="raftd-one", instance="node1", kind="voter"}', values: '1x60'}
      - {series: 'raftd_raft_members{job="raftd-one", instance="node1", kind="learner"}', values: '3x60'}
      - {series: 'raftd_raft_is_leader{job="raftd-two", instance="node1"}', values: '1x60'}
      - {series: 'raftd_health_fault_tolerance{job="raftd-two", instance="node1"}', values: '0x60'}
      - {series: 'raftd_raft_members{job="raftd-two", instance="node1", kind="voter"}', values: '2x60'}
      - {series: 'raftd_raft_has_leader{job="raftd-two", instance="node1"}', values: '1x60'}
      - {series: 'raftd_health_status{job="raftd-one", instance="node1"}', values: '0x60'}
      - {series: 'raftd_health_status{job="raftd-two", instance="node1"}', values: '0x60'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS[1h])', eval_time: 1h, exp_samples: []}

  # node3 is lost at minute 10. At 12 a scrape of the leader, node1, is lost, at 13 it follows, and at 14 node2 is known to lead: no alert
  # waits longer for that. At 20 node1 is lost, and at 30 node2. The other cluster is well; what is no cluster does not matter.
  - name: one node after the other is lost
    interval: 1m
    input_series:
      - {series: 'up{job="raftd", instance="node1"}', values: '1x11 0 1x6 0x20'}
      - {series: 'up{job="raftd", instance="node2"}', values: '1x29 0x10'}
      - {series: 'up{job="raftd", instance="node3"}', values: '1x9 0x30'}
      - {series: 'up{job="raftd-other", instance="node1"}', values: '1x40'}
      - {series: 'up{job="nginx", instance="proxy"}', values: '0x40'}
      - {series: 'raftd_raft_has_leader{job="raftd", instance="node1"}', values: '1x11 stale 1x6 stale'}
      - {series: 'raftd_raft_has_leader{job="raftd", instance="node2"}', values: '1x19 0x9 stale'}
      - {series: 'raftd_raft_has_leader{job="raftd", instance="node3"}', values: '1x9 stale'}
      - {series: 'raftd_raft_has_leader{job="raftd-other", instance="node1"}', values: '1x40'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node1"}', values: '1x11 stale 0x6 stale'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node2"}', values: '0x13 1x5 0x9 stale'}
      - {series: 'raftd_health_fault_tolerance{job="raftd", instance="node1"}', values: '1x9 0x1 stale 0x6 stale'}
      - {series: 'raftd_health_fault_tolerance{job="raftd", instance="node2"}', values: '0x29 stale'}
      - {series: 'raftd_raft_members{job="raftd", instance="node1", kind="voter"}', values: '3x11 stale 3x6 stale'}
      - {series: 'raftd_raft_members{job="raftd", instance="node2", kind="voter"}', values: '3x29 stale'}
      - {series: 'raftd_health_status{job="raftd", instance="node1"}', values: '0x9 1x1 stale 1x6 stale'}
      - {series: 'raftd_health_status{job="raftd", instance="node2"}', values: '0x9 1x1 2 1x6 2x9 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="unreachable", severity="degraded", member="node3"}', values: '_x10 1x1 stale 1x6 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node2", kind="unreachable", severity="degraded", member="node3"}', values: '_x10 1x1 stale 1x6 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node2", kind="no_leader", severity="critical"}', values: '_x12 1 stale _x6 1x9 stale'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 14m, exp_samples: []}
      - expr: 'group by (job, alertname) (last_over_time(ALERTS{severity="critical", alertstate="firing"}[40m]))'
        eval_time: 40m
        exp_samples:
          - {labels: '{job="raftd", alertname="RaftdNoLeader"}', value: 1}
    alert_rule_test:
      - eval_time: 15m
        alertname: RaftdMemberSilent
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, member: node3}
            exp_annotations:
              summary: 'node3 is unreachable from the leader of raftd'
              cure: 'Restart it; if its disk is lost, run raftctl replace node3. If it is running, raftctl status names the cause'
      - eval_time: 15m
        alertname: RaftdNextLossStopsWrites
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd}
            exp_annotations:
              summary: 'raftd cannot tolerate the loss of another member'
              cure: 'Run raftctl status for the cause and its remedy'
      - eval_time: 15m
        alertname: RaftdNotScraped
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: node3}
            exp_annotations:
              summary: 'Prometheus cannot scrape node3 of raftd'
              cure: 'Start the node; if it is running, see the scrape error on the "Targets" page of Prometheus'
      - {eval_time: 21m, alertname: RaftdNoLeader, exp_alerts: []}
      - eval_time: 22m
        alertname: RaftdNoLeader
        exp_alerts: &no_leader
          - exp_labels: {severity: critical, job: raftd}
            exp_annotations:
              summary: 'No node of raftd that responds has a leader: writes and linearizable reads fail'
              cure: >-
                Restart the unreachable members, or restore connectivity; if a majority of the disks is permanently lost, see
                docs/operations/runbook.md, "When the majority is lost for good"
      - {eval_time: 25m, alertname: RaftdNextLossStopsWrites, exp_alerts: []}
      - {eval_time: 40m, alertname: RaftdNoLeader, exp_alerts: *no_leader}

  # node3 finds each cluster critical. In "a" it is cut off, in "b" the leader cannot be scraped either, and in "c" the leader exports no
  # status. In "d" it has lost its disk, and leads a cluster of its own.
  - name: a node that is apart pages nobody
    interval: 1m
    input_series:
      - &up {series: 'up{job="raftd", instance="node1"}', values: '1x100'}
      - {series: 'raftd_health_status{job="raftd-a", instance="node1"}', values: '1x30'}
      - {series: 'raftd_raft_has_leader{job="raftd-a", instance="node1"}', values: '1x30'}
      - {series: 'raftd_raft_is_leader{job="raftd-a", instance="node1"}', values: '1x30'}
      - {series: 'raftd_raft_members{job="raftd-a", instance="node1", kind="voter"}', values: '3x30'}
      - {series: 'raftd_health_status{job="raftd-a", instance="node3"}', values: '2x30'}
      - {series: 'raftd_raft_has_leader{job="raftd-a", instance="node3"}', values: '0x30'}
      - {series: 'raftd_raft_is_leader{job="raftd-a", instance="node3"}', values: '0x30'}
      - {series: 'raftd_raft_members{job="raftd-a", instance="node3", kind="voter"}', values: '3x30'}
      - {series: 'raftd_health_problem{job="raftd-a", instance="node3", kind="no_leader", severity="critical"}', values: '1x30'}
      - {series: 'raftd_health_problem{job="raftd-a", instance="node3", kind="not_ready", severity="critical", member="node3"}', values: '1x30'}
      - {series: 'raftd_health_status{job="raftd-b", instance="node2"}', values: '1x30'}
      - {series: 'raftd_raft_has_leader{job="raftd-b", instance="node2"}', values: '1x30'}
      - {series: 'raftd_raft_is_leader{job="raftd-b", instance="node2"}', values: '0x30'}
      - {series: 'raftd_raft_members{job="raftd-b", instance="node2", kind="voter"}', values: '3x30'}
      - {series: 'raftd_health_status{job="raftd-b", instance="node3"}', values: '2x30'}
      - {series: 'raftd_raft_has_leader{job="raftd-b", instance="node3"}', values: '0x30'}
      - {series: 'raftd_raft_is_leader{job="raftd-b", instance="node3"}', values: '0x30'}
      - {series: 'raftd_raft_members{job="raftd-b", instance="node3", kind="voter"}', values: '3x30'}
      - {series: 'raftd_health_problem{job="raftd-b", instance="node3", kind="no_leader", severity="critical"}', values: '1x30'}
      - {series: 'raftd_health_problem{job="raftd-b", instance="node3", kind="not_ready", severity="critical", member="node3"}', values: '1x30'}
      - {series: 'raftd_raft_has_leader{job="raftd-c", instance="node1"}', values: '1x30'}
      - {series: 'raftd_raft_is_leader{job="raftd-c", instance="node1"}', values: '1x30'}
      - {series: 'raftd_raft_members{job="raftd-c", instance="node1", kind="voter"}', values: '3x30'}
      - {series: 'raftd_health_status{job="raftd-c", instance="node3"}', values: '2x30'}
      - {series: 'raftd_raft_has_leader{job="raftd-c", instance="node3"}', values: '0x30'}
      - {series: 'raftd_raft_is_leader{job="raftd-c", instance="node3"}', values: '0x30'}
      - {series: 'raftd_raft_members{job="raftd-c", instance="node3", kind="voter"}', values: '3x30'}
      - {series: 'raftd_health_problem{job="raftd-c", instance="node3", kind="no_leader", severity="critical"}', values: '1x30'}
      - {series: 'raftd_health_problem{job="raftd-c", instance="node3", kind="not_ready", severity="critical", member="node3"}', values: '1x30'}
      - {series: 'raftd_health_status{job="raftd-d", instance="node2"}', values: '1x30'}
      - {series: 'raftd_raft_has_leader{job="raftd-d", instance="node2"}', values: '1x30'}
      - {series: 'raftd_raft_is_leader{job="raftd-d", instance="node2"}', values: '0x30'}
      - {series: 'raftd_raft_members{job="raftd-d", instance="node2", kind="voter"}', values: '3x30'}
      - {series: 'raftd_health_status{job="raftd-d", instance="node3"}', values: '2x30'}
      - {series: 'raftd_raft_has_leader{job="raftd-d", instance="node3"}', values: '1x30'}
      - {series: 'raftd_raft_is_leader{job="raftd-d", instance="node3"}', values: '1x30'}
      - {series: 'raftd_raft_members{job="raftd-d", instance="node3", kind="voter"}', values: '1x30'}
      - {series: 'raftd_health_problem{job="raftd-d", instance="node3", kind="suspended", severity="critical", member="node3"}', values: '1x30'}
    promql_expr_test:
      - expr: 'group by (job, alertname) (last_over_time(ALERTS{severity="critical", alertstate="firing"}[30m]))'
        eval_time: 30m
        exp_samples: []

  - name: a missing leader pages once, whatever follows from it
    interval: 1m
    input_series:
      - *up
      - {series: 'raftd_health_status{job="raftd", instance="node3"}', values: '2x30'}
      - {series: 'raftd_raft_has_leader{job="raftd", instance="node3"}', values: '0x30'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node3"}', values: '0x30'}
      - {series: 'raftd_raft_members{job="raftd", instance="node3", kind="voter"}', values: '3x30'}
      - {series: 'raftd_health_problem{job="raftd", instance="node3", kind="no_leader", severity="critical"}', values: '1x30'}
      - {series: 'raftd_health_problem{job="raftd", instance="node3", kind="not_ready", severity="critical", member="node3"}', values: '1x30'}
      - {series: 'raftd_health_problem{job="raftd", instance="node3", kind="contents_lost", severity="critical"}', values: '1x30'}
      - {series: 'raftd_health_problem{job="raftd", instance="node3", kind="no_space", severity="critical"}', values: '1x30'}
    promql_expr_test:
      - expr: 'group by (job, alertname) (last_over_time(ALERTS{severity="critical", alertstate="firing"}[30m]))'
        eval_time: 30m
        exp_samples:
          - {labels: '{job="raftd", alertname="RaftdNoLeader"}', value: 1}

  # From minute 10 to 39 all disks are full, and all writes fail.
  - name: a write outage pages once
    interval: 1m
    input_series:
      - *up
      - {series: 'raftd_health_status{job="raftd", instance="node1"}', values: '0x9 2x29 0x20'}
      - {series: 'raftd_raft_has_leader{job="raftd", instance="node1"}', values: '1x60'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node1"}', values: '1x60'}
      - {series: 'raftd_raft_members{job="raftd", instance="node1", kind="voter"}', values: '3x60'}
      - {series: 'raftd_health_fault_tolerance{job="raftd", instance="node1"}', values: '1x9 0x29 1x20'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="no_space", severity="critical"}', values: '_x10 1x29 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="not_acknowledged", severity="critical", member="node1"}', values: '_x10 1x29 stale'}
      - {series: 'raftd_client_requests_total{job="raftd", instance="node1", route="keys"}', values: '0+6000x60'}
      - {series: 'raftd_client_errors_total{job="raftd", instance="node1", route="keys", class="5xx"}', values: '0x9 6000+6000x29 180000x20'}
    promql_expr_test:
      - expr: 'group by (job, alertname) (last_over_time(ALERTS{alertstate="firing"}[60m]))'
        eval_time: 60m
        exp_samples:
          - {labels: '{job="raftd", alertname="RaftdNoSpace"}', value: 1}
    alert_rule_test:
      - {eval_time: 11m, alertname: RaftdNoSpace, exp_alerts: []}
      - eval_time: 12m
        alertname: RaftdNoSpace
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd}
            exp_annotations:
              summary: 'No majority of raftd has disk space: writes are rejected'
              cure: 'Free up disk space; writes resume automatically. For a quota, see docs/operations/runbook.md, "Full disk"'
      - {eval_time: 40m, alertname: RaftdNoSpace, exp_alerts: []}

  # Contents are lost from the start. From minute 10 on there is a second problem, of a kind that the rules do not know.
  - name: every critical problem pages
    interval: 1m
    input_series:
      - *up
      - {series: 'raftd_health_status{job="raftd", instance="node1"}', values: '2x30'}
      - {series: 'raftd_raft_has_leader{job="raftd", instance="node1"}', values: '1x30'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node1"}', values: '1x30'}
      - {series: 'raftd_raft_members{job="raftd", instance="node1", kind="voter"}', values: '3x30'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="contents_lost", severity="critical"}', values: '1x30'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="archive_lost", severity="critical"}', values: '1x30'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="other", severity="critical"}', values: '_x10 1x20'}
    promql_expr_test:
      - expr: 'group by (job, alertname) (last_over_time(ALERTS{severity="critical", alertstate="firing"}[30m]))'
        eval_time: 30m
        exp_samples:
          - {labels: '{job="raftd", alertname="RaftdContentsLost"}', value: 1}
          - {labels: '{job="raftd", alertname="RaftdCritical"}', value: 1}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftdContentsLost, exp_alerts: []}
      - eval_time: 2m
        alertname: RaftdContentsLost
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd}
            exp_annotations:
              summary: 'Contents of heaps of raftd are on no reachable member'
              cure: 'Restart the unreachable members; otherwise copy the files of a backup into contents/ of any member, rewrite the heaps, or delete them'
      - {eval_time: 12m, alertname: RaftdCritical, exp_alerts: []}
      - eval_time: 13m
        alertname: RaftdCritical
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd}
            exp_annotations:
              summary: 'The health status of raftd is critical'
              cure: 'Run raftctl status for the cause and its remedy'

  # No state lasts longer than a minute: no leader, one without space, and a new one that has not noticed yet.
  - name: an outage that keeps changing
    interval: 1m
    input_series:
      - *up
      - {series: 'raftd_health_status{job="raftd", instance="node1"}', values: '2 2 1 2 2 1 2 2 1 2'}
      - {series: 'raftd_raft_has_leader{job="raftd", instance="node1"}', values: '0 1 1 0 1 1 0 1 1 0'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node1"}', values: '0 1 1 0 1 1 0 1 1 0'}
      - {series: 'raftd_raft_members{job="raftd", instance="node1", kind="voter"}', values: '3x9'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="no_leader", severity="critical"}', values: '1 stale _ 1 stale _ 1 stale _ 1'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="no_space", severity="critical"}', values: '_ 1 stale _ 1 stale _ 1 stale'}
    promql_expr_test:
      - expr: 'group by (job, alertname) (last_over_time(ALERTS{severity="critical", alertstate="firing"}[9m]))'
        eval_time: 9m
        exp_samples:
          - {labels: '{job="raftd", alertname="RaftdCritical"}', value: 1}

  # Each begins at minute 10.
  - name: critical problems with alerts of their own
    interval: 1m
    input_series:
      - *up
      - {series: 'raftd_health_status{job="raftd-a", instance="node1"}', values: '0x9 2x30'}
      - {series: 'raftd_raft_has_leader{job="raftd-a", instance="node1"}', values: '1x40'}
      - {series: 'raftd_raft_is_leader{job="raftd-a", instance="node1"}', values: '1x40'}
      - {series: 'raftd_raft_members{job="raftd-a", instance="node1", kind="voter"}', values: '3x40'}
      - {series: 'raftd_health_problem{job="raftd-a", instance="node1", kind="state_limit", severity="critical"}', values: '_x10 1x30'}
      - {series: 'raftd_health_status{job="raftd-b", instance="node1"}', values: '0x9 2x30'}
      - {series: 'raftd_raft_has_leader{job="raftd-b", instance="node1"}', values: '1x40'}
      - {series: 'raftd_raft_is_leader{job="raftd-b", instance="node1"}', values: '1x40'}
      - {series: 'raftd_raft_members{job="raftd-b", instance="node1", kind="voter"}', values: '3x40'}
      - {series: 'raftd_health_problem{job="raftd-b", instance="node1", kind="states_differ", severity="critical"}', values: '_x10 1x30'}
      - {series: 'raftd_health_status{job="raftd-c", instance="node1"}', values: '0x9 2x30'}
      - {series: 'raftd_raft_has_leader{job="raftd-c", instance="node1"}', values: '1x40'}
      - {series: 'raftd_raft_is_leader{job="raftd-c", instance="node1"}', values: '1x40'}
      - {series: 'raftd_raft_members{job="raftd-c", instance="node1", kind="voter"}', values: '3x40'}
      - {series: 'raftd_health_problem{job="raftd-c", instance="node1", kind="archive_lost", severity="critical"}', values: '_x10 1x30'}
    promql_expr_test:
      - expr: 'group by (job, alertname) (last_over_time(ALERTS{alertstate="firing"}[40m]))'
        eval_time: 40m
        exp_samples:
          - {labels: '{job="raftd-a", alertname="RaftdStateFull"}', value: 1}
          - {labels: '{job="raftd-b", alertname="RaftdStatesDiffer"}', value: 1}
          - {labels: '{job="raftd-c", alertname="RaftdArchiveLost"}', value: 1}
    alert_rule_test:
      - {eval_time: 11m, alertname: RaftdStateFull, exp_alerts: []}
      - eval_time: 12m
        alertname: RaftdStateFull
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd-a}
            exp_annotations:
              summary: 'The state of raftd-a is full: writes that grow it are rejected'
              cure: 'Delete unneeded data, or raise --max-state-size on every member'
      - {eval_time: 11m, alertname: RaftdStatesDiffer, exp_alerts: []}
      - eval_time: 12m
        alertname: RaftdStatesDiffer
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd-b}
            exp_annotations:
              summary: 'The states of the members of raftd-b have diverged, and no majority agrees on one'
              cure: 'Compare backups of each member: docs/operations/runbook.md, "A node whose state differs"'
      - {eval_time: 11m, alertname: RaftdArchiveLost, exp_alerts: []}
      - eval_time: 12m
        alertname: RaftdArchiveLost
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd-c}
            exp_annotations:
              summary: 'Archived entries of conversations of raftd-c are on no reachable member'
              cure: 'Restart the unreachable members; otherwise see docs/operations/archiving.md, "Lost packs"'

  # All last from minute 10 to 29. node3 is a follower, and has not learned of the last backup.
  - name: problems that degrade the cluster
    interval: 1m
    input_series:
      - *up
      - {series: 'raftd_health_status{job="raftd", instance="node1"}', values: '0x9 1x19 0x10'}
      - {series: 'raftd_raft_has_leader{job="raftd", instance="node1"}', values: '1x40'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node1"}', values: '1x40'}
      - {series: 'raftd_raft_members{job="raftd", instance="node1", kind="voter"}', values: '3x40'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="behind", severity="degraded", member="node2"}', values: '_x10 1x19 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="state_corrupt", severity="degraded", member="node2"}', values: '_x10 1x19 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="disk_full", severity="degraded", member="node2"}', values: '_x10 1x19 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="disk_low", severity="degraded", member="node2"}', values: '_x10 1x19 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="inodes_low", severity="degraded", member="node2"}', values: '_x10 1x19 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="disk_slow", severity="degraded", member="node2"}', values: '_x10 1x19 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="not_compacted", severity="degraded", member="node2"}', values: '_x10 1x19 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="contents_missing", severity="degraded", member="node2"}', values: '_x10 1x19 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="contents_limit", severity="degraded", member="node2"}', values: '_x10 1x19 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="archive_limit", severity="degraded", member="node2"}', values: '_x10 1x19 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="link_broken", severity="degraded", member="node2"}', values: '_x10 1x19 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="state_limit", severity="degraded"}', values: '_x10 1x19 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="backup_overdue", severity="degraded"}', values: '_x10 1x19 stale'}
      - {series: 'raftd_health_problem{job="raftd", instance="node1", kind="backup_lagging", severity="degraded"}', values: '_x10 1x19 stale'}
      - {series: 'raftd_health_status{job="raftd", instance="node3"}', values: '1x40'}
      - {series: 'raftd_raft_has_leader{job="raftd", instance="node3"}', values: '1x40'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node3"}', values: '0x40'}
      - {series: 'raftd_raft_members{job="raftd", instance="node3", kind="voter"}', values: '3x40'}
      - {series: 'raftd_health_problem{job="raftd", instance="node3", kind="backup_overdue", severity="degraded"}', values: '1x40'}
    promql_expr_test:
      - expr: 'group by (job, alertname) (last_over_time(ALERTS{severity="critical", alertstate="firing"}[40m]))'
        eval_time: 40m
        exp_samples: []
      - {expr: ALERTS, eval_time: 30m, exp_samples: []}
    alert_rule_test:
      - {eval_time: 24m, alertname: RaftdMemberBehind, exp_alerts: []}
      - eval_time: 25m
        alertname: RaftdMemberBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, member: node2}
            exp_annotations:
              summary: 'node2 is behind the leader of raftd'
              cure: 'It catches up if its disk and network are faster than the write load; do not stop another voter until then'
      - {eval_time: 14m, alertname: RaftdStateCorrupt, exp_alerts: []}
      - eval_time: 15m
        alertname: RaftdStateCorrupt
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, member: node2}
            exp_annotations:
              summary: 'The state of node2 differs from that of the majority of raftd: it serves no reads'
              cure: 'Stop it, move its data directory away, run raftctl replace node2, and start it again'
      - {eval_time: 14m, alertname: RaftdDiskFull, exp_alerts: []}
      - eval_time: 15m
        alertname: RaftdDiskFull
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, member: node2}
            exp_annotations:
              summary: 'The disk of node2 is full'
              cure: 'Free up disk space; writes resume automatically'
      - {eval_time: 10m, alertname: RaftdDiskFills, exp_alerts: []}
      - eval_time: 11m
        alertname: RaftdDiskFills
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, member: node2}
            exp_annotations:
              summary: 'The disk of node2 is almost full'
              cure: 'Free up disk space before the node stops accepting writes'
      - {eval_time: 10m, alertname: RaftdInodesLow, exp_alerts: []}
      - eval_time: 11m
        alertname: RaftdInodesLow
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, member: node2}
            exp_annotations:
              summary: 'The disk of node2 has few inodes left'
              cure: 'Delete heaps or other files on that disk, or grow the file system: each small heap uses one inode'
      - {eval_time: 19m, alertname: RaftdDiskSlow, exp_alerts: []}
      - eval_time: 20m
        alertname: RaftdDiskSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, member: node2}
            exp_annotations:
              summary: 'The disk of node2 is slow or stalled'
              cure: 'Check what else uses that disk, or move the data to another disk; if the node is the leader, run raftctl transfer NODE'
      - {eval_time: 14m, alertname: RaftdLogNotCompacted, exp_alerts: []}
      - eval_time: 15m
        alertname: RaftdLogNotCompacted
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, member: node2}
            exp_annotations:
              summary: 'node2 cannot compact its log'
              cure: 'Free up disk space: the log grows until a snapshot can be written'
      - {eval_time: 24m, alertname: RaftdContentsMissing, exp_alerts: []}
      - eval_time: 25m
        alertname: RaftdContentsMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, member: node2}
            exp_annotations:
              summary: 'node2 is missing heap contents or archived entries'
              cure: 'Wait, and do not stop or remove another member; raftctl status reports whether it is out of space'
      - {eval_time: 24m, alertname: RaftdContentsNearLimit, exp_alerts: []}
      - eval_time: 25m
        alertname: RaftdContentsNearLimit
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, member: node2}
            exp_annotations:
              summary: 'Heap contents are near --max-contents-size on node2'
              cure: 'Delete heaps or conversations, add disk space, or raise its --max-contents-size'
      - {eval_time: 24m, alertname: RaftdArchiveNearLimit, exp_alerts: []}
      - eval_time: 25m
        alertname: RaftdArchiveNearLimit
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, member: node2}
            exp_annotations:
              summary: 'Archived conversations and heaps are near the limit of their disk space on node2'
              cure: 'Delete some, or add disk space and raise --max-contents-size'
      - {eval_time: 24m, alertname: RaftdStateNearLimit, exp_alerts: []}
      - eval_time: 25m
        alertname: RaftdStateNearLimit
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd}
            exp_annotations:
              summary: 'The state of raftd is near --max-state-size'
              cure: 'Delete unneeded data, or raise --max-state-size on every member'
      - {eval_time: 14m, alertname: RaftdBackupOverdue, exp_alerts: []}
      - eval_time: 15m
        alertname: RaftdBackupOverdue
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd}
            exp_annotations:
              summary: 'No scheduled backup of raftd has succeeded for two intervals'
              cure: 'Check the log of the backup job (journalctl -u raftd-backup); if it was disabled on purpose: raftctl backup --unschedule'
      - {eval_time: 10m, alertname: RaftdBackupLagging, exp_alerts: []}
      - eval_time: 11m
        alertname: RaftdBackupLagging
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd}
            exp_annotations:
              summary: 'Continuous backup of raftd is lagging, so recent writes cannot be restored'
              cure: 'Check the log of the shipper (journalctl -u raftd-backup-follow); if it was disabled on purpose: raftctl backup --unschedule'
      - {eval_time: 24m, alertname: RaftdDegraded, exp_alerts: []}
      - eval_time: 25m
        alertname: RaftdDegraded
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, kind: link_broken, member: node2}
            exp_annotations:
              summary: 'raftd is degraded: link_broken at node2'
              cure: 'Run raftctl status for the cause and its remedy'

  - name: no target from the start
    interval: 1m
    input_series:
      - {series: 'up{job="nginx", instance="proxy"}', values: '1x10'}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftdNoTargets, exp_alerts: []}
      - eval_time: 2m
        alertname: RaftdNoTargets
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd}
            exp_annotations:
              summary: 'Prometheus knows no node of raftd, so the cluster may be down'
              cure: 'Check that the URL in http_sd_configs leads to a running member, and see the log of Prometheus for the error'

  - name: one of two clusters loses its targets
    interval: 1m
    input_series:
      - {series: 'up{job="raftd", instance="node1"}', values: '1x30'}
      - {series: 'raftd_raft_has_leader{job="raftd", instance="node1"}', values: '1x30'}
      - {series: 'up{job="raftd-b", instance="node1"}', values: '1x9 stale'}
      - {series: 'raftd_raft_has_leader{job="raftd-b", instance="node1"}', values: '1x9 stale'}
    promql_expr_test:
      - expr: 'group by (job, alertname) (last_over_time(ALERTS{severity="critical", alertstate="firing"}[30m]))'
        eval_time: 30m
        exp_samples:
          - {labels: '{job="raftd-b", alertname="RaftdNoTargets"}', value: 1}
    alert_rule_test:
      - {eval_time: 11m, alertname: RaftdNoTargets, exp_alerts: []}
      - eval_time: 12m
        alertname: RaftdNoTargets
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd-b}
            exp_annotations:
              summary: 'Prometheus knows no node of raftd-b, so the cluster may be down'
              cure: 'Check that the URL in http_sd_configs leads to a running member, and see the log of Prometheus for the error'

  # In the first cluster a tenth of the requests fails from minute 10 on. In the second only those of probes, of a shipper and of a client
  # without permission fail.
  - name: requests that fail
    interval: 1m
    input_series:
      - *up
      - {series: 'raftd_client_requests_total{job="raftd", instance="node1", route="keys"}', values: '0+600x100'}
      - {series: 'raftd_client_requests_total{job="raftd", instance="node2", route="etcd"}', values: '0+600x100'}
      - {series: 'raftd_client_errors_total{job="raftd", instance="node2", route="etcd", class="5xx"}', values: '0x9 0+120x90'}
      - {series: 'raftd_client_requests_total{job="raftd-b", instance="node1", route="monitoring"}', values: '0+600x100'}
      - {series: 'raftd_client_errors_total{job="raftd-b", instance="node1", route="monitoring", class="5xx"}', values: '0+600x100'}
      - {series: 'raftd_client_requests_total{job="raftd-b", instance="node1", route="backup"}', values: '0+600x100'}
      - {series: 'raftd_client_errors_total{job="raftd-b", instance="node1", route="backup", class="5xx"}', values: '0+600x100'}
      - {series: 'raftd_client_requests_total{job="raftd-b", instance="node1", route="admin"}', values: '0+600x100'}
      - {series: 'raftd_client_errors_total{job="raftd-b", instance="node1", route="admin", class="5xx"}', values: '0+600x100'}
      - {series: 'raftd_client_requests_total{job="raftd-b", instance="node1", route="keys"}', values: '0+600x100'}
      - {series: 'raftd_client_errors_total{job="raftd-b", instance="node1", route="keys", class="4xx"}', values: '0+600x100'}
    alert_rule_test:
      - {eval_time: 17m, alertname: RaftdRequestsFail, exp_alerts: []}
      - eval_time: 90m
        alertname: RaftdRequestsFail
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd}
            exp_annotations:
              summary: '10% of the requests to raftd fail'
              cure: 'Run raftctl status for the cause and its remedy, and raftctl top for the clients whose requests fail'

  # node1 sees a new leader every other minute from the second hour on. The certificate expires at the end of day 15.
  - name: an unsteady leader, and a certificate
    interval: 1m
    input_series:
      - {series: 'raftd_raft_leader_changes_total{job="raftd", instance="node1"}', values: '4x59 4+0.5x120'}
      - {series: 'raftd_certificate_expiry_timestamp_seconds{job="raftd", instance="node1", port="client"}', values: '1296000x1500'}
    alert_rule_test:
      - {eval_time: 80m, alertname: RaftdLeaderUnsteady, exp_alerts: []}
      - eval_time: 2h
        alertname: RaftdLeaderUnsteady
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: node1}
            exp_annotations:
              summary: 'node1 has seen 30 leader changes in the last hour'
              cure: >-
                Check for a slow disk or network; if it cannot be fixed, raise --election-timeout-min and -max above
                the fsync latency
      - {eval_time: 1d, alertname: RaftdCertificateExpires, exp_alerts: []}
      - eval_time: 24h1m
        alertname: RaftdCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: node1, port: client}
            exp_annotations:
              summary: 'The certificate of the client port of node1 expires in 13d 23h 59m 0s'
              cure: 'Replace the certificate file; it is reloaded automatically'

  - name: damaged contents of heaps
    interval: 1m
    input_series:
      - {series: 'raftd_contents_damaged_total{job="raftd", instance="node1"}', values: '0x9 1x30'}
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftdContentsDamaged, exp_alerts: []}
      - eval_time: 10m
        alertname: RaftdContentsDamaged
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: node1}
            exp_annotations:
              summary: 'node1 has found corrupt or missing heap content files'
              cure: 'Check the disk; the files are fetched from another member'

  # At minute 10 two jobs of "mail" fail, one hangs, and the others wait. node2 takes over the lead at 13. The queue is empty from 40 on.
  # node3 is cut off, and keeps the jobs of a queue that has long been drained. "busy" has short runs and waits.
  - name: jobs fail, hang and wait
    interval: 1m
    input_series:
      - *up
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node1"}', values: '1x11 0x48'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node2"}', values: '0x12 1x47'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node3"}', values: '0x60'}
      - {series: 'raftd_queue_jobs{job="raftd", instance="node1", queue="mail", state="failed"}', values: '0x9 2x29 stale'}
      - {series: 'raftd_queue_jobs{job="raftd", instance="node2", queue="mail", state="failed"}', values: '0x9 2x29 stale'}
      - {series: 'raftd_queue_longest_run_seconds{job="raftd", instance="node2", queue="mail"}', values: '0x9 0+60x29 stale'}
      - {series: 'raftd_queue_oldest_wait_seconds{job="raftd", instance="node2", queue="mail"}', values: '0x9 0+60x29 stale'}
      - {series: 'raftd_queue_jobs{job="raftd", instance="node2", queue="busy", state="waiting"}', values: '5000x60'}
      - {series: 'raftd_queue_longest_run_seconds{job="raftd", instance="node2", queue="busy"}', values: '600x60'}
      - {series: 'raftd_queue_oldest_wait_seconds{job="raftd", instance="node2", queue="busy"}', values: '200x60'}
      - {series: 'raftd_queue_jobs{job="raftd", instance="node3", queue="drained", state="failed"}', values: '1x60'}
      - {series: 'raftd_queue_longest_run_seconds{job="raftd", instance="node3", queue="drained"}', values: '1000+60x60'}
      - {series: 'raftd_queue_oldest_wait_seconds{job="raftd", instance="node3", queue="drained"}', values: '1000+60x60'}
    alert_rule_test:
      - {eval_time: 14m, alertname: RaftdJobsFailed, exp_alerts: []}
      - eval_time: 15m
        alertname: RaftdJobsFailed
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, queue: mail}
            exp_annotations:
              summary: 'Failed jobs in the queue "mail" of raftd: 2'
              cure: 'Fix the cause, then retry or cancel them: docs/operations/runbook.md, "A job is stuck or has failed"'
      - {eval_time: 20m, alertname: RaftdJobsWaiting, exp_alerts: []}
      - eval_time: 21m
        alertname: RaftdJobsWaiting
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, queue: mail}
            exp_annotations:
              summary: 'A job in the queue "mail" of raftd has been waiting for 11m 0s'
              cure: 'Start or add workers: docs/operations/runbook.md, "A job is stuck or has failed"'
      - {eval_time: 30m, alertname: RaftdJobStuck, exp_alerts: []}
      - eval_time: 31m
        alertname: RaftdJobStuck
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, queue: mail}
            exp_annotations:
              summary: 'A job in the queue "mail" of raftd has been running for 21m 0s'
              cure: 'Restart its worker, or cancel it: docs/operations/runbook.md, "A job is stuck or has failed"'
    promql_expr_test:
      - {expr: ALERTS, eval_time: 43m, exp_samples: []}

  - name: more queues than the metrics have
    interval: 1m
    input_series:
      - {series: 'raftd_queues_truncated{job="raftd", instance="node1"}', values: '0x4 1x20'}
      - {series: 'raftd_queues_truncated{job="raftd", instance="node2"}', values: '0x4 1x20'}
    alert_rule_test:
      - {eval_time: 19m, alertname: RaftdQueuesUnmonitored, exp_alerts: []}
      - eval_time: 20m
        alertname: RaftdQueuesUnmonitored
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd}
            exp_annotations:
              summary: 'raftd has more than 100 queues with jobs, and the others have no metrics or alerts'
              cure: 'Check them with raftctl jobs, and use fewer queues'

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
      - {series: 'raftd_raft_fault_tolerance{job="raftd", instance="node1"}', values: '1x99 stale 1x498 stale _ 0x7 1x830'}
      - {series: 'raftd_raft_fault_tolerance{job="raftd", instance="node2"}', values: '0x601 1x1 stale _ 0x834'}
      - {series: 'raftd_raft_fault_tolerance{job="raftd", instance="node3"}', values: '0x605 1x1 stale _ 0x830'}
      - {series: 'raftd_raft_members{job="raftd", instance="node1", kind="voter"}', values: '3x99 stale 3x498 stale _ 3x838'}
      - {series: 'raftd_raft_members{job="raftd", instance="node2", kind="voter"}', values: '3x603 stale _ 3x834'}
      - {series: 'raftd_raft_members{job="raftd", instance="node3", kind="voter"}', values: '3x607 stale _ 3x830'}
      - {series: 'raftd_peer_reachable{job="raftd", instance="node1", peer="node2"}', values: '1x99 stale 1x498 stale _x7 1x832'}
      - {series: 'raftd_peer_reachable{job="raftd", instance="node1", peer="node3"}', values: '1x99 stale 1x498 stale _x7 0x1 1x830'}
      - {series: 'raftd_peer_reachable{job="raftd", instance="node2", peer="node1"}', values: '_x600 0x1 1x1 stale'}
      - {series: 'raftd_peer_reachable{job="raftd", instance="node2", peer="node3"}', values: '_x600 1x3 stale'}
      - {series: 'raftd_peer_reachable{job="raftd", instance="node3", peer="node1"}', values: '_x604 1x3 stale'}
      - {series: 'raftd_peer_reachable{job="raftd", instance="node3", peer="node2"}', values: '_x604 0x1 1x1 stale'}
      - {series: 'raftd_peer_lag_entries{job="raftd", instance="node1", peer="node2"}', values: '40x99 stale 40x498 stale _x7 40x832'}
      - {series: 'raftd_peer_lag_entries{job="raftd", instance="node1", peer="node3"}', values: '40x99 stale 40x498 stale _x7 90000x4 40x827'}
      - {series: 'raftd_raft_leader_changes_total{job="raftd", instance="node1"}', values: '7x99 stale 7x498 stale _ 1x1 2x3 3x832'}
      - {series: 'raftd_raft_leader_changes_total{job="raftd", instance="node2"}', values: '7x599 8x3 stale _ 1x1 2x832'}
      - {series: 'raftd_check_ok{job="raftd", instance="node1", check="leader"}', values: '1x99 stale 1x498 stale _ 0 1x837'}
      - {series: 'raftd_check_ok{job="raftd", instance="node1", check="disk"}', values: '1x99 stale 1x498 stale _ 1x838'}
      - {series: 'raftd_check_ok{job="raftd", instance="node1", check="replica-hash"}', values: '1x99 stale 1x498 stale _ 1x838'}
      - {series: 'raftd_state_differs{job="raftd", instance="node1"}', values: '0x1440'}
      - {series: 'raftd_state_size_bytes{job="raftd", instance="node1"}', values: '1000000+400x1440'}
      - {series: 'raftd_sessions_archivable_bytes{job="raftd", instance="node1"}', values: '0x1440'}
      - {series: 'raftd_state_limit_bytes{job="raftd", instance="node1"}', values: '2000000x1440'}
      - {series: 'raftd_log_sync_seconds_bucket{job="raftd", instance="node1", le="0.1"}', values: '0+600x199 120000+0x2 120600+600x1237'}
      - {series: 'raftd_log_sync_seconds_bucket{job="raftd", instance="node1", le="0.25"}', values: '0+600x1440'}
      - {series: 'raftd_log_sync_seconds_bucket{job="raftd", instance="node1", le="+Inf"}', values: '0+600x1440'}
      - {series: 'raftd_http_responses_total{job="raftd", instance="node1", class="2xx"}', values: '0+60000x1440'}
      - {series: 'raftd_http_responses_total{job="raftd", instance="node1", class="5xx"}', values: '0x299 0+120x1140'}
      - {series: 'raftd_certificate_expiry_timestamp_seconds{job="raftd", instance="node1", port="client"}', values: '8640000x1440'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[1d])', eval_time: 1d, exp_samples: []}

  # A cluster of one or two has no voter to lose, always.
  - name: one node, and two
    interval: 1m
    input_series:
      - {series: 'up{job="raftd-one", instance="node1"}', values: '1x60'}
      - {series: 'raftd_raft_has_leader{job="raftd-one", instance="node1"}', values: '1x60'}
      - {series: 'raftd_raft_is_leader{job="raftd-one", instance="node1"}', values: '1x60'}
      - {series: 'raftd_raft_fault_tolerance{job="raftd-one", instance="node1"}', values: '0x60'}
      - {series: 'raftd_raft_members{job="raftd-one", instance="node1", kind="voter"}', values: '1x60'}
      - {series: 'raftd_raft_members{job="raftd-one", instance="node1", kind="learner"}', values: '3x60'}
      - {series: 'raftd_raft_is_leader{job="raftd-two", instance="node1"}', values: '1x60'}
      - {series: 'raftd_raft_fault_tolerance{job="raftd-two", instance="node1"}', values: '0x60'}
      - {series: 'raftd_raft_members{job="raftd-two", instance="node1", kind="voter"}', values: '2x60'}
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
      - {series: 'raftd_raft_fault_tolerance{job="raftd", instance="node1"}', values: '1x9 0x1 stale 0x6 stale'}
      - {series: 'raftd_raft_fault_tolerance{job="raftd", instance="node2"}', values: '0x29 stale'}
      - {series: 'raftd_raft_members{job="raftd", instance="node1", kind="voter"}', values: '3x11 stale 3x6 stale'}
      - {series: 'raftd_raft_members{job="raftd", instance="node2", kind="voter"}', values: '3x29 stale'}
      - {series: 'raftd_peer_reachable{job="raftd", instance="node1", peer="node2"}', values: '1x11 stale'}
      - {series: 'raftd_peer_reachable{job="raftd", instance="node1", peer="node3"}', values: '1x9 0x1 stale'}
      - {series: 'raftd_peer_reachable{job="raftd", instance="node2", peer="node1"}', values: '_x14 1x5 stale'}
      - {series: 'raftd_peer_reachable{job="raftd", instance="node2", peer="node3"}', values: '_x14 0x5 stale'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 14m, exp_samples: []}
    alert_rule_test:
      - eval_time: 15m
        alertname: RaftdMemberSilent
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, peer: node3}
            exp_annotations:
              summary: 'node3 is unreachable from the leader of raftd'
              cure: 'Restart it; if its disk is lost, run raftctl replace node3'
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

  # The state of node2 of the first cluster is wrong from minute 10 on. It is stopped at 30 to be replaced, and the others still know that
  # states differ. In the second cluster no majority agrees.
  - name: states differ
    interval: 1m
    input_series:
      - {series: 'raftd_state_differs{job="raftd-a", instance="node1"}', values: '0x9 1x90'}
      - {series: 'raftd_check_ok{job="raftd-a", instance="node1", check="replica-hash"}', values: '1x100'}
      - {series: 'raftd_check_ok{job="raftd-a", instance="node2", check="replica-hash"}', values: '1x9 0x19 stale'}
      - {series: 'raftd_state_differs{job="raftd-b", instance="node1"}', values: '0x9 1x90'}
      - {series: 'raftd_state_differs{job="raftd-b", instance="node2"}', values: '0x9 1x90'}
      - {series: 'raftd_check_ok{job="raftd-b", instance="node1", check="replica-hash"}', values: '1x100'}
    alert_rule_test:
      - {eval_time: 11m, alertname: RaftdStatesDiffer, exp_alerts: []}
      - eval_time: 12m
        alertname: RaftdStatesDiffer
        exp_alerts: &states_differ
          - exp_labels: {severity: critical, job: raftd-b}
            exp_annotations:
              summary: 'The states of the members of raftd-b have diverged, and no majority agrees on one'
              cure: 'Compare backups of each member: docs/operations/runbook.md, "A node whose state differs"'
      - {eval_time: 90m, alertname: RaftdStatesDiffer, exp_alerts: *states_differ}
      - {eval_time: 14m, alertname: RaftdCheckFails, exp_alerts: []}
      - eval_time: 15m
        alertname: RaftdCheckFails
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd-a, instance: node2, check: replica-hash}
            exp_annotations:
              summary: 'The check "replica-hash" of node2 is failing: see its /readyz for the reason'
              cure: 'Stop it, move its data directory away, run raftctl replace node2, and start it again'

  - name: a full disk, and a slow one
    interval: 1m
    input_series:
      - {series: 'raftd_check_ok{job="raftd", instance="node1", check="leader"}', values: '0x30'}
      - {series: 'raftd_check_ok{job="raftd", instance="node1", check="membership"}', values: '0x30'}
      - {series: 'raftd_check_ok{job="raftd", instance="node1", check="disk"}', values: '1x9 0x20'}
      - {series: 'raftd_check_ok{job="raftd", instance="node1", check="compaction"}', values: '1x9 0x20'}
      # 100 MiB less a minute, from 700 MiB on.
      - {series: 'raftd_disk_free_bytes{job="raftd", instance="node1"}', values: '734003200-104857600x7 0x23'}
      # node2 has a file system without a fixed number of inodes.
      - {series: 'raftd_disk_free_inodes{job="raftd", instance="node1"}', values: '10000-1000x9 1000x20'}
      - {series: 'raftd_disk_inodes{job="raftd", instance="node1"}', values: '65536x30'}
      - {series: 'raftd_disk_free_inodes{job="raftd", instance="node2"}', values: '0x30'}
      - {series: 'raftd_disk_inodes{job="raftd", instance="node2"}', values: '0x30'}
      # Of 100 syncs a minute, two take between 100 and 250 ms from the beginning.
      - {series: 'raftd_log_sync_seconds_bucket{job="raftd", instance="node2", le="0.1"}', values: '0+98x30'}
      - {series: 'raftd_log_sync_seconds_bucket{job="raftd", instance="node2", le="0.25"}', values: '0+100x30'}
      - {series: 'raftd_log_sync_seconds_bucket{job="raftd", instance="node2", le="+Inf"}', values: '0+100x30'}
    alert_rule_test:
      - {eval_time: 14m, alertname: RaftdCheckFails, exp_alerts: []}
      - eval_time: 15m
        alertname: RaftdCheckFails
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: node1, check: compaction}
            exp_annotations:
              summary: 'The check "compaction" of node1 is failing: see its /readyz for the reason'
              cure: 'Free up disk space: the log grows until a snapshot can be written'
          - exp_labels: {severity: warning, job: raftd, instance: node1, check: disk}
            exp_annotations:
              summary: 'The check "disk" of node1 is failing: see its /readyz for the reason'
              cure: 'Free up disk space; writes resume automatically'
      - {eval_time: 5m, alertname: RaftdDiskFills, exp_alerts: []}
      - eval_time: 6m
        alertname: RaftdDiskFills
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: node1}
            exp_annotations:
              summary: 'The disk of node1 has only 100MiB left'
              cure: 'Free up disk space before the node stops accepting writes'
      - {eval_time: 4m, alertname: RaftdInodesLow, exp_alerts: []}
      - eval_time: 5m
        alertname: RaftdInodesLow
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: node1}
            exp_annotations:
              summary: 'The disk of node1 has only 5000 inodes left'
              cure: 'Delete heaps or other files on that disk, or grow the file system: each small heap uses one inode'
      - {eval_time: 10m, alertname: RaftdDiskSlow, exp_alerts: []}
      - eval_time: 11m
        alertname: RaftdDiskSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: node2}
            exp_annotations:
              summary: 'The disk of node2 is slow: p99 fsync latency is 175ms'
              cure: 'Check what else uses that disk, or move the data to another disk; if the node is the leader, run raftctl transfer NODE'

  # The state of the first cluster grows by 1 % a minute from 50 %. From minute 50 on most writes are refused with 507. In the second cluster
  # a tenth of the requests fails from minute 10 on; in the third all, which are those of a load balancer.
  - name: a state that fills up, and requests that fail
    interval: 1m
    input_series:
      - {series: 'raftd_state_size_bytes{job="raftd-a", instance="node1"}', values: '50+1x50 100x50'}
      - {series: 'raftd_sessions_archivable_bytes{job="raftd-a", instance="node1"}', values: '0x100'}
      - {series: 'raftd_state_limit_bytes{job="raftd-a", instance="node1"}', values: '100x100'}
      - {series: 'raftd_http_responses_total{job="raftd-a", instance="node1", class="2xx"}', values: '0+6000x100'}
      - {series: 'raftd_http_responses_total{job="raftd-a", instance="node1", class="5xx"}', values: '0x49 0+6000x50'}
      - {series: 'raftd_http_responses_total{job="raftd-b", instance="node1", class="2xx"}', values: '0+600x100'}
      - {series: 'raftd_http_responses_total{job="raftd-b", instance="node2", class="2xx"}', values: '0+480x100'}
      - {series: 'raftd_http_responses_total{job="raftd-b", instance="node2", class="5xx"}', values: '0x9 0+120x90'}
      - {series: 'raftd_http_responses_total{job="raftd-c", instance="node1", class="5xx"}', values: '0+60x100'}
    alert_rule_test:
      - {eval_time: 45m, alertname: RaftdStateNearLimit, exp_alerts: []}
      - eval_time: 46m
        alertname: RaftdStateNearLimit
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd-a}
            exp_annotations:
              summary: 'The state of raftd-a uses 96% of --max-state-size'
              cure: 'Delete unneeded data, or raise --max-state-size on every member'
      - {eval_time: 54m, alertname: RaftdStateFull, exp_alerts: []}
      - eval_time: 55m
        alertname: RaftdStateFull
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd-a}
            exp_annotations:
              summary: 'The state of raftd-a is full: writes that grow it are rejected'
              cure: 'Delete unneeded data, or raise --max-state-size on every member'
      - {eval_time: 17m, alertname: RaftdRequestsFail, exp_alerts: []}
      - eval_time: 90m
        alertname: RaftdRequestsFail
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd-b}
            exp_annotations:
              summary: '10% of the requests to raftd-b fail'
              cure: 'Query /v1/cluster on any node for the problem and its fix'

  # node2 is behind from minute 10 on; a new leader, known from 17 on, says the same. node4 is silent, which has its own alert.
  - name: a member that does not keep up
    interval: 1m
    input_series:
      - {series: 'raftd_peer_reachable{job="raftd", instance="node1", peer="node2"}', values: '1x14 stale'}
      - {series: 'raftd_peer_lag_entries{job="raftd", instance="node1", peer="node2"}', values: '5000x9 20000x4 stale'}
      - {series: 'raftd_peer_reachable{job="raftd", instance="node3", peer="node2"}', values: '_x17 1x30'}
      - {series: 'raftd_peer_lag_entries{job="raftd", instance="node3", peer="node2"}', values: '_x17 25000x30'}
      - {series: 'raftd_peer_reachable{job="raftd", instance="node3", peer="node4"}', values: '0x50'}
      - {series: 'raftd_peer_lag_entries{job="raftd", instance="node3", peer="node4"}', values: '90000x50'}
    alert_rule_test:
      - {eval_time: 24m, alertname: RaftdMemberBehind, exp_alerts: []}
      - eval_time: 25m
        alertname: RaftdMemberBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, peer: node2}
            exp_annotations:
              summary: 'node2 is 25k entries behind the leader of raftd'
              cure: 'It catches up if its disk and network are faster than the write load; do not stop another voter until then'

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

  # Archiving stops at 30m, which only the leader, node1, knows.
  - name: a state that archiving can shrink
    interval: 1m
    input_series:
      - {series: 'raftd_state_size_bytes{job="raftd", instance="node1"}', values: '100x60'}
      - {series: 'raftd_state_limit_bytes{job="raftd", instance="node1"}', values: '100x60'}
      - {series: 'raftd_sessions_archivable_bytes{job="raftd", instance="node1"}', values: '60x29 0x30'}
      - {series: 'raftd_state_size_bytes{job="raftd", instance="node2"}', values: '100x60'}
      - {series: 'raftd_state_limit_bytes{job="raftd", instance="node2"}', values: '100x60'}
      - {series: 'raftd_sessions_archivable_bytes{job="raftd", instance="node2"}', values: '60x60'}
    alert_rule_test:
      - {eval_time: 34m, alertname: RaftdStateFull, exp_alerts: []}
      - eval_time: 35m
        alertname: RaftdStateFull
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd}
            exp_annotations:
              summary: 'The state of raftd is full: writes that grow it are rejected'
              cure: 'Delete unneeded data, or raise --max-state-size on every member'
      - {eval_time: 44m, alertname: RaftdStateNearLimit, exp_alerts: []}
      - eval_time: 45m
        alertname: RaftdStateNearLimit
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd}
            exp_annotations:
              summary: 'The state of raftd uses 100% of --max-state-size'
              cure: 'Delete unneeded data, or raise --max-state-size on every member'

  # Both problems begin at 10m. node2 has no packs.
  - name: archived conversations
    interval: 1m
    input_series:
      - {series: 'raftd_archive_lost_sessions{job="raftd", instance="node1"}', values: '0x9 3x50'}
      - {series: 'raftd_archive_packs{job="raftd", instance="node1"}', values: '5x60'}
      - {series: 'raftd_contents_size_bytes{job="raftd", instance="node1"}', values: '840x9 850x19 950x30'}
      - {series: 'raftd_contents_garbage_bytes{job="raftd", instance="node1"}', values: '100x60'}
      - {series: 'raftd_contents_limit_bytes{job="raftd", instance="node1"}', values: '1000x60'}
      - {series: 'raftd_archive_packs{job="raftd", instance="node2"}', values: '0x60'}
      - {series: 'raftd_contents_size_bytes{job="raftd", instance="node2"}', values: '850x60'}
      - {series: 'raftd_contents_garbage_bytes{job="raftd", instance="node2"}', values: '100x60'}
      - {series: 'raftd_contents_limit_bytes{job="raftd", instance="node2"}', values: '1000x60'}
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftdArchiveLost, exp_alerts: []}
      - eval_time: 11m
        alertname: RaftdArchiveLost
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd}
            exp_annotations:
              summary: 'Archived entries of 3 conversations of raftd are on no reachable member'
              cure: 'Restart the unreachable members; otherwise see docs/operations/archiving.md, "Lost packs"'
      - {eval_time: 24m, alertname: RaftdArchiveNearLimit, exp_alerts: []}
      - eval_time: 25m
        alertname: RaftdArchiveNearLimit
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: node1}
            exp_annotations:
              summary: 'Archived conversations and heaps use 75% of --max-contents-size on node1'
              cure: 'Delete some, or add disk space and raise --max-contents-size'
      - {eval_time: 55m, alertname: RaftdContentsNearLimit, exp_alerts: []}

  # All begins at 10m. Until then most of the folder is garbage.
  - name: contents of heaps
    interval: 1m
    input_series:
      - {series: 'raftd_contents_lost_heaps{job="raftd", instance="node1"}', values: '0x9 2x30'}
      - {series: 'raftd_contents_missing_bytes{job="raftd", instance="node1"}', values: '0x9 1073741824x30'}
      - {series: 'raftd_contents_size_bytes{job="raftd", instance="node1"}', values: '900x40'}
      - {series: 'raftd_contents_garbage_bytes{job="raftd", instance="node1"}', values: '800x9 0x30'}
      - {series: 'raftd_contents_limit_bytes{job="raftd", instance="node1"}', values: '1000x40'}
      - {series: 'raftd_contents_damaged_total{job="raftd", instance="node1"}', values: '0x9 1x30'}
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftdContentsLost, exp_alerts: []}
      - eval_time: 11m
        alertname: RaftdContentsLost
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd}
            exp_annotations:
              summary: 'Contents of 2 heaps of raftd are on no reachable member'
              cure: 'Restart the unreachable members; otherwise copy the files of a backup into contents/ of any member, rewrite the heaps, or delete them'
      - {eval_time: 24m, alertname: RaftdContentsMissing, exp_alerts: []}
      - eval_time: 25m
        alertname: RaftdContentsMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: node1}
            exp_annotations:
              summary: 'node1 is missing 1GiB of heap contents or archived entries'
              cure: 'Wait, and do not stop or remove another member; raftctl status reports whether it is out of space'
      - {eval_time: 24m, alertname: RaftdContentsNearLimit, exp_alerts: []}
      - eval_time: 25m
        alertname: RaftdContentsNearLimit
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: node1}
            exp_annotations:
              summary: 'Heap contents use 90% of --max-contents-size on node1'
              cure: 'Delete heaps or conversations, add disk space, or raise its --max-contents-size'
      - {eval_time: 9m, alertname: RaftdContentsDamaged, exp_alerts: []}
      - eval_time: 10m
        alertname: RaftdContentsDamaged
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: node1}
            exp_annotations:
              summary: 'node1 has found corrupt or missing heap content files'
              cure: 'Check the disk; the files are fetched from another member'

  # Overdue from 10m until a backup succeeds at 30m. node2 takes over at 13m, and node3 has never learned of the schedule.
  - name: an overdue backup
    interval: 1m
    input_series:
      - {series: 'raftd_backup_overdue{job="raftd", instance="node1"}', values: '0x9 1x19 0x10'}
      - {series: 'raftd_backup_overdue{job="raftd", instance="node2"}', values: '0x9 1x19 0x10'}
      - {series: 'raftd_backup_overdue{job="raftd", instance="node3"}', values: '0x40'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node1"}', values: '1x11 0x28'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node2"}', values: '0x12 1x27'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node3"}', values: '0x40'}
    alert_rule_test:
      - {eval_time: 14m, alertname: RaftdBackupOverdue, exp_alerts: []}
      - eval_time: 15m
        alertname: RaftdBackupOverdue
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd}
            exp_annotations:
              summary: 'No scheduled backup of raftd has succeeded for two intervals'
              cure: 'Check the log of the backup job (journalctl -u raftd-backup); if it was disabled on purpose: raftctl backup --unschedule'
      - {eval_time: 30m, alertname: RaftdBackupOverdue, exp_alerts: []}

  - name: continuous backup lags at the leader
    interval: 1m
    input_series:
      - {series: 'raftd_backup_lagging{job="raftd", instance="node1"}', values: '0x4 1x5 0x10'}
      - {series: 'raftd_backup_lagging{job="raftd", instance="node2"}', values: '1x20'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node1"}', values: '1x20'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node2"}', values: '0x20'}
    alert_rule_test:
      - {eval_time: 4m, alertname: RaftdBackupLagging, exp_alerts: []}
      - eval_time: 6m
        alertname: RaftdBackupLagging
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd}
            exp_annotations:
              summary: 'Continuous backup of raftd is lagging, so recent writes cannot be restored'
              cure: 'Check the log of the shipper (journalctl -u raftd-backup-follow); if it was disabled on purpose: raftctl backup --unschedule'
      - {eval_time: 15m, alertname: RaftdBackupLagging, exp_alerts: []}

  - name: no backup alert for a lagging follower, or for a cluster without a schedule
    interval: 1m
    input_series:
      - {series: 'raftd_backup_overdue{job="raftd", instance="node1"}', values: '0x30'}
      - {series: 'raftd_backup_overdue{job="raftd", instance="node2"}', values: '1x30'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node1"}', values: '1x30'}
      - {series: 'raftd_raft_is_leader{job="raftd", instance="node2"}', values: '0x30'}
      - {series: 'raftd_backup_overdue{job="raftd-unscheduled", instance="node1"}', values: '0x30'}
      - {series: 'raftd_backup_last_time_seconds{job="raftd-unscheduled", instance="node1"}', values: '0x30'}
      - {series: 'raftd_raft_is_leader{job="raftd-unscheduled", instance="node1"}', values: '1x30'}
    alert_rule_test:
      - {eval_time: 30m, alertname: RaftdBackupOverdue, exp_alerts: []}

  # At minute 10 two jobs of "mail" fail, one hangs, and the others wait. node2 takes over the lead at 13. The queue is empty from 40 on.
  # node3 is cut off, and keeps the jobs of a queue that has long been drained. "busy" has short runs and waits.
  - name: jobs fail, hang and wait
    interval: 1m
    input_series:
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

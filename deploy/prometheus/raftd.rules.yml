# Alerts for clusters of raftd. Each has a `summary`, which is what is wrong, and a `cure`, which is what to do.
#
# critical: clients fail now, or get wrong answers. Somebody must get up.
# warning: clients are served, but something may not stay so. It can wait for the morning.
#
# To use them, name this file under `rule_files` in prometheus.yml. Give each cluster a job of its own whose name begins with "raftd",
# and each node its --node-id as `instance`, so that alerts and cures name it as raftctl does:
#
#   scrape_configs:
#     - job_name: raftd
#       static_configs:
#         - {targets: ["10.0.0.1:8001"], labels: {instance: node1}}
#         - {targets: ["10.0.0.2:8001"], labels: {instance: node2}}
#         - {targets: ["10.0.0.3:8001"], labels: {instance: node3}}
#
# With TLS and tokens it also needs `scheme: https`, `tls_config: {ca_file: ...}` and `authorization: {credentials_file: ...}`.
#
# Only the leader knows how the others do. `last_over_time(...[2m:15s])` is its last word: when a scrape is lost or another node leads, an
# alert neither ends nor begins its wait again.
groups:
  - name: raftd
    rules:
      # A node that cannot be scraped counts as one that knows no leader, so this also fires when all are gone.
      - alert: RaftdNoLeader
        expr: max by (job) (raftd_raft_has_leader or up{job=~"raftd.*"}) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'No node of {{ $labels.job }} that responds has a leader: writes and linearizable reads fail'
          cure: >-
            Restart the unreachable members, or restore connectivity; if a majority of the disks is permanently lost, see
            docs/operations/runbook.md, "When the majority is lost for good"

      # A member whose state is known to be wrong serves no reads: RaftdCheckFails names it. Until it is replaced it may be down, and the
      # states differ all the same.
      - alert: RaftdStatesDiffer
        expr: >-
          max by (job) (raftd_state_differs) == 1
          unless on (job) min_over_time(raftd_check_ok{check="replica-hash"}[1d]) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'The states of the members of {{ $labels.job }} have diverged, and no majority agrees on one'
          cure: 'Compare backups of each member: docs/operations/runbook.md, "A node whose state differs"'

      # Memory that archiving can free does not count.
      - alert: RaftdStateFull
        expr: max by (job) ((raftd_state_size_bytes - raftd_sessions_archivable_bytes) / raftd_state_limit_bytes) > 0.99
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'The state of {{ $labels.job }} is full: writes that grow it are rejected'
          cure: 'Delete unneeded data, or raise --max-state-size on every member'

      # A client that hangs up is no failure: the answer that it would have got counts. The least rate leaves out load balancers that ask a
      # node for /readyz while it is not ready. The 507 of a full state has an alert of its own.
      - alert: RaftdRequestsFail
        expr: >-
          sum by (job) (rate(raftd_http_responses_total{class="5xx"}[5m]))
          / sum by (job) (rate(raftd_http_responses_total[5m])) > 0.05
          and sum by (job) (rate(raftd_http_responses_total{class="5xx"}[5m])) > 1
          unless on (job) (raftd_state_size_bytes - raftd_sessions_archivable_bytes) / raftd_state_limit_bytes > 0.99
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $value | humanizePercentage }} of the requests to {{ $labels.job }} fail'
          cure: 'Query /v1/cluster on any node for the problem and its fix'

      # With one or two voters the next loss always stops writes, and nothing is broken.
      - alert: RaftdNextLossStopsWrites
        expr: >-
          last_over_time(min by (job) (
            raftd_raft_fault_tolerance
            and raftd_raft_is_leader == 1
            and ignoring (kind) raftd_raft_members{kind="voter"} > 2
          )[2m:15s]) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }} cannot tolerate the loss of another member'
          cure: 'Run raftctl status for the cause and its remedy'

      - alert: RaftdMemberSilent
        expr: last_over_time(min by (job, peer) (raftd_peer_reachable)[2m:15s]) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.peer }} is unreachable from the leader of {{ $labels.job }}'
          cure: 'Restart it; if its disk is lost, run raftctl replace {{ $labels.peer }}'

      - alert: RaftdNotScraped
        expr: up{job=~"raftd.*"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Prometheus cannot scrape {{ $labels.instance }} of {{ $labels.job }}'
          cure: 'Start the node; if it is running, see the scrape error on the "Targets" page of Prometheus'

      - alert: RaftdCheckFails
        expr: raftd_check_ok{check=~"disk|compaction|replica-hash"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The check "{{ $labels.check }}" of {{ $labels.instance }} is failing: see its /readyz for the reason'
          cure: >-
            {{ if eq $labels.check "disk" -}}
            Free up disk space; writes resume automatically
            {{- else if eq $labels.check "compaction" -}}
            Free up disk space: the log grows until a snapshot can be written
            {{- else -}}
            Stop it, move its data directory away, run raftctl replace {{ $labels.instance }}, and start it again
            {{- end }}

      # Four segments of --segment-size 64MiB.
      - alert: RaftdDiskFills
        expr: raftd_disk_free_bytes < 268435456
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ $labels.instance }} has only {{ $value | humanize1024 }}B left'
          cure: 'Free up disk space before the node stops accepting writes'

      - alert: RaftdInodesLow
        expr: raftd_disk_free_inodes < 10000 and raftd_disk_free_inodes < raftd_disk_inodes / 10
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ $labels.instance }} has only {{ $value }} inodes left'
          cure: 'Delete heaps or other files on that disk, or grow the file system: each small heap uses one inode'

      - alert: RaftdDiskSlow
        expr: histogram_quantile(0.99, rate(raftd_log_sync_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ $labels.instance }} is slow: p99 fsync latency is {{ $value | humanizeDuration }}'
          cure: 'Check what else uses that disk, or move the data to another disk; if the node is the leader, run raftctl transfer NODE'

      - alert: RaftdStateNearLimit
        expr: max by (job) ((raftd_state_size_bytes - raftd_sessions_archivable_bytes) / raftd_state_limit_bytes) > 0.8
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The state of {{ $labels.job }} uses {{ $value | humanizePercentage }} of --max-state-size'
          cure: 'Delete unneeded data, or raise --max-state-size on every member'

      # A silent member is ever further behind, and has its own alert.
      - alert: RaftdMemberBehind
        expr: >-
          last_over_time(max by (job, peer) (
            raftd_peer_lag_entries and raftd_peer_reachable == 1
          )[2m:15s]) > 10000
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.peer }} is {{ $value | humanize }} entries behind the leader of {{ $labels.job }}'
          cure: 'It catches up if its disk and network are faster than the write load; do not stop another voter until then'

      # In a rolling restart of five nodes each sees six at most.
      - alert: RaftdLeaderUnsteady
        expr: increase(raftd_raft_leader_changes_total[1h]) > 15
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has seen {{ $value | printf "%.0f" }} leader changes in the last hour'
          cure: >-
            Check for a slow disk or network; if it cannot be fixed, raise --election-timeout-min and -max above
            the fsync latency

      - alert: RaftdCertificateExpires
        expr: raftd_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: 'The certificate of the {{ $labels.port }} port of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}'
          cure: 'Replace the certificate file; it is reloaded automatically'

      - alert: RaftdContentsLost
        expr: max by (job) (raftd_contents_lost_heaps) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Contents of {{ $value }} heaps of {{ $labels.job }} are on no reachable member'
          cure: 'Restart the unreachable members; otherwise copy the files of a backup into contents/ of any member, rewrite the heaps, or delete them'

      - alert: RaftdContentsMissing
        expr: raftd_contents_missing_bytes > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is missing {{ $value | humanize1024 }}B of heap contents or archived entries'
          cure: 'Wait, and do not stop or remove another member; raftctl status reports whether it is out of space'

      - alert: RaftdContentsNearLimit
        expr: (raftd_contents_size_bytes - raftd_contents_garbage_bytes) / raftd_contents_limit_bytes > 0.8 unless raftd_archive_packs > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Heap contents use {{ $value | humanizePercentage }} of --max-contents-size on {{ $labels.instance }}'
          cure: 'Delete heaps or conversations, add disk space, or raise its --max-contents-size'

      # Earlier than RaftdContentsNearLimit, because archiving stops at 90 %.
      - alert: RaftdArchiveNearLimit
        expr: (raftd_contents_size_bytes - raftd_contents_garbage_bytes) / raftd_contents_limit_bytes >= 0.75 and raftd_archive_packs > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Archived conversations and heaps use {{ $value | humanizePercentage }} of --max-contents-size on {{ $labels.instance }}'
          cure: 'Delete some, or add disk space and raise --max-contents-size'

      - alert: RaftdArchiveLost
        expr: max by (job) (raftd_archive_lost_sessions) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Archived entries of {{ $value }} conversations of {{ $labels.job }} are on no reachable member'
          cure: 'Restart the unreachable members; otherwise see docs/operations/archiving.md, "Lost packs"'

      - alert: RaftdContentsDamaged
        expr: increase(raftd_contents_damaged_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has found corrupt or missing heap content files'
          cure: 'Check the disk; the files are fetched from another member'

      # Only the leader counts: a lagging follower may not know of the last backup, or of the schedule. Without a schedule it is 0.
      - alert: RaftdBackupOverdue
        expr: last_over_time(min by (job) (raftd_backup_overdue and raftd_raft_is_leader == 1)[2m:15s]) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'No scheduled backup of {{ $labels.job }} has succeeded for two intervals'
          cure: >-
            Check the log of the backup job (journalctl -u raftd-backup); if it was disabled on purpose:
            raftctl backup --unschedule

      # The metric already waits for 24 intervals, by default two minutes.
      - alert: RaftdBackupLagging
        expr: last_over_time(min by (job) (raftd_backup_lagging and raftd_raft_is_leader == 1)[2m:15s]) == 1
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: 'Continuous backup of {{ $labels.job }} is lagging, so recent writes cannot be restored'
          cure: >-
            Check the log of the shipper (journalctl -u raftd-backup-follow); if it was disabled on purpose:
            raftctl backup --unschedule

      # Every node reports the queues, but only the leader counts: a follower that is cut off sees its jobs grow old. /ui has the same limits.
      - alert: RaftdJobsFailed
        expr: >-
          last_over_time(max by (job, queue) (
            raftd_queue_jobs{state="failed"} and on (job, instance) raftd_raft_is_leader == 1
          )[2m:15s]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Failed jobs in the queue {{ $labels.queue | printf "%q" }} of {{ $labels.job }}: {{ $value }}'
          cure: 'Fix the cause, then retry or cancel them: docs/operations/runbook.md, "A job is stuck or has failed"'

      - alert: RaftdJobStuck
        expr: >-
          last_over_time(max by (job, queue) (
            raftd_queue_longest_run_seconds and on (job, instance) raftd_raft_is_leader == 1
          )[2m:15s]) > 900
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A job in the queue {{ $labels.queue | printf "%q" }} of {{ $labels.job }} has been running for {{ $value | humanizeDuration }}'
          cure: 'Restart its worker, or cancel it: docs/operations/runbook.md, "A job is stuck or has failed"'

      - alert: RaftdJobsWaiting
        expr: >-
          last_over_time(max by (job, queue) (
            raftd_queue_oldest_wait_seconds and on (job, instance) raftd_raft_is_leader == 1
          )[2m:15s]) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A job in the queue {{ $labels.queue | printf "%q" }} of {{ $labels.job }} has been waiting for {{ $value | humanizeDuration }}'
          cure: 'Start or add workers: docs/operations/runbook.md, "A job is stuck or has failed"'

      - alert: RaftdQueuesUnmonitored
        expr: max by (job) (raftd_queues_truncated) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }} has more than 100 queues with jobs, and the others have no metrics or alerts'
          cure: 'Check them with raftctl jobs, and use fewer queues'

# Alerts for raftd clusters. Each has a `summary`, which says what is wrong, and a `cure`, which says what to do.
#
# critical: clients fail now, or get wrong answers. Somebody must get up.
# warning: clients are served, but something may not stay so. It can wait for the morning.
#
# Each cluster needs its own job, whose name begins with "raftd", and each node its ID as `instance`. See prometheus.yml.
groups:
  # The alerts that follow from the health status, as `raftctl status` prints it. The order matters: a rule sees the current results
  # of those above it.
  - name: raftd-health
    rules:
      # Every node judges the whole cluster, and one that is cut off or removed finds it critical. So only the nodes of the highest rank
      # count: the leader, else those that have one, else all. A node that has lost its disk may lead a cluster of one voter.
      - record: instance:raftd_health_status:rank
        expr: >-
          (4 * raftd_raft_has_leader + 2 * sum without (kind) (raftd_raft_members{kind="voter"} > bool 1) + raftd_raft_is_leader)
          and raftd_health_status

      # During an upgrade, the nodes that have a leader may export no status.
      - record: instance:raftd_health_status:trusted
        expr: >-
          raftd_health_status
          and (instance:raftd_health_status:rank == on (job) group_left max by (job) (instance:raftd_health_status:rank))
          unless (raftd_raft_has_leader == 0 and on (job) raftd_raft_has_leader == 1)

      - record: job:raftd_health_status:trusted
        expr: max by (job) (instance:raftd_health_status:trusted)

      - record: job:raftd_health_status:critical
        expr: job:raftd_health_status:trusted == bool 2

      - record: job:raftd_health_problem:current
        expr: group by (job, kind, severity, member) (raftd_health_problem and on (job, instance) instance:raftd_health_status:trusted)

      # Also fires if no node can be scraped, or none has joined a cluster.
      - alert: RaftdNoLeader
        expr: >-
          group by (job) (job:raftd_health_problem:current{kind=~"no_leader|no_majority"})
          or max by (job) (raftd_raft_has_leader or up{job=~"raftd.*"}) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'No node of {{ $labels.job }} that responds has a leader: writes and linearizable reads fail'
          cure: >-
            Restart the unreachable members, or restore connectivity; if a majority of the disks is permanently lost, see
            docs/operations/runbook.md, "When the majority is lost for good"

      # The problems that the alerts below report. RaftdNoLeader stands for all critical ones. Lesser ones outlast an election or a lost
      # scrape, which would otherwise end their alerts and restart their waits.
      - record: job:raftd_health_problem:trusted
        expr: >-
          (job:raftd_health_problem:current{severity="critical"} unless on (job) ALERTS{alertname="RaftdNoLeader", alertstate="firing"})
          or job:raftd_health_problem:current{severity="degraded"}
          or (last_over_time(job:raftd_health_problem:current{severity="degraded"}[2m]) unless on (job) job:raftd_health_status:trusted < 2)

      - alert: RaftdNoSpace
        expr: group by (job) (job:raftd_health_problem:trusted{kind=~"no_space|disk_quota", severity="critical"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'No majority of {{ $labels.job }} has disk space: writes are rejected'
          cure: 'Free up disk space; writes resume automatically. For a quota, see docs/operations/runbook.md, "Full disk"'

      - alert: RaftdStateFull
        expr: group by (job) (job:raftd_health_problem:trusted{kind=~"state_limit|archiving_stopped", severity="critical"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'The state of {{ $labels.job }} is full: writes that grow it are rejected'
          cure: 'Delete unneeded data, or raise --max-state-size on every member'

      - alert: RaftdStatesDiffer
        expr: group by (job) (job:raftd_health_problem:trusted{kind="states_differ"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'The states of the members of {{ $labels.job }} have diverged, and no majority agrees on one'
          cure: 'Compare backups of each member: docs/operations/runbook.md, "A node whose state differs"'

      - alert: RaftdContentsLost
        expr: group by (job) (job:raftd_health_problem:trusted{kind="contents_lost"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'Contents of heaps of {{ $labels.job }} are on no reachable member'
          cure: 'Restart the unreachable members; otherwise copy the files of a backup into contents/ of any member, rewrite the heaps, or delete them'

      # Lost contents have the same cause and remedy.
      - alert: RaftdArchiveLost
        expr: >-
          group by (job) (job:raftd_health_problem:trusted{kind="archive_lost"})
          unless on (job) ALERTS{alertname="RaftdContentsLost", alertstate="firing"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'Archived entries of conversations of {{ $labels.job }} are on no reachable member'
          cure: 'Restart the unreachable members; otherwise see docs/operations/archiving.md, "Lost packs"'

      # A critical problem of any other kind, or an outage that changes too often for the alerts above to fire. Full disks also
      # stop acknowledgements, which is no second cause.
      - alert: RaftdCritical
        expr: >-
          group by (job) (job:raftd_health_problem:trusted{
            severity="critical",
            kind!~"no_leader|no_majority|no_space|disk_quota|state_limit|archiving_stopped|states_differ|contents_lost|archive_lost"
          })
          unless on (job) ALERTS{alertname="RaftdNoSpace", alertstate="firing"}
          or (
            avg_over_time(job:raftd_health_status:critical[2m]) > 0.3
            unless on (job) ALERTS{alertname=~"Raftd(NoLeader|NoSpace|StateFull|StatesDiffer|ContentsLost|ArchiveLost)", alertstate="firing"}
          )
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: 'The health status of {{ $labels.job }} is critical'
          cure: 'Run raftctl status for the cause and its remedy'

      # With one or two voters the next loss always stops writes, and nothing is broken.
      - alert: RaftdNextLossStopsWrites
        expr: >-
          min by (job) (
            raftd_health_fault_tolerance
            and instance:raftd_health_status:trusted
            and ignoring (kind) raftd_raft_members{kind="voter"} > 2
          ) == 0
          unless on (job) ALERTS{alertname=~"Raftd(NoLeader|NoSpace|Critical)", alertstate="firing"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }} cannot tolerate the loss of another member'
          cure: 'Run raftctl status for the cause and its remedy'

      - alert: RaftdMemberSilent
        expr: group by (job, member) (job:raftd_health_problem:trusted{kind=~"unreachable|one_way|cut_off|tls_failure|empty_disk"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.member }} is unreachable from the leader of {{ $labels.job }}'
          cure: 'Restart it; if its disk is lost, run raftctl replace {{ $labels.member }}. If it is running, raftctl status names the cause'

      - alert: RaftdMemberBehind
        expr: group by (job, member) (job:raftd_health_problem:trusted{kind="behind"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.member }} is behind the leader of {{ $labels.job }}'
          cure: 'It catches up if its disk and network are faster than the write load; do not stop another voter until then'

      - alert: RaftdStateCorrupt
        expr: group by (job, member) (job:raftd_health_problem:trusted{kind="state_corrupt"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The state of {{ $labels.member }} differs from that of the majority of {{ $labels.job }}: it serves no reads'
          cure: 'Stop it, move its data directory away, run raftctl replace {{ $labels.member }}, and start it again'

      - alert: RaftdStateNearLimit
        expr: group by (job) (job:raftd_health_problem:trusted{kind="state_limit", severity="degraded"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The state of {{ $labels.job }} is near --max-state-size'
          cure: 'Delete unneeded data, or raise --max-state-size on every member'

      - alert: RaftdDiskFull
        expr: group by (job, member) (job:raftd_health_problem:trusted{kind=~"disk_full|disk_quota", severity="degraded"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ $labels.member }} is full'
          cure: 'Free up disk space; writes resume automatically'

      - alert: RaftdDiskFills
        expr: group by (job, member) (job:raftd_health_problem:trusted{kind="disk_low"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ $labels.member }} is almost full'
          cure: 'Free up disk space before the node stops accepting writes'

      - alert: RaftdInodesLow
        expr: group by (job, member) (job:raftd_health_problem:trusted{kind="inodes_low"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ $labels.member }} has few inodes left'
          cure: 'Delete heaps or other files on that disk, or grow the file system: each small heap uses one inode'

      - alert: RaftdDiskSlow
        expr: group by (job, member) (job:raftd_health_problem:trusted{kind=~"disk_slow|disk_stalled"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ $labels.member }} is slow or stalled'
          cure: 'Check what else uses that disk, or move the data to another disk; if the node is the leader, run raftctl transfer NODE'

      - alert: RaftdLogNotCompacted
        expr: group by (job, member) (job:raftd_health_problem:trusted{kind="not_compacted"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.member }} cannot compact its log'
          cure: 'Free up disk space: the log grows until a snapshot can be written'

      - alert: RaftdContentsMissing
        expr: group by (job, member) (job:raftd_health_problem:trusted{kind=~"contents_missing|contents_no_space"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.member }} is missing heap contents or archived entries'
          cure: 'Wait, and do not stop or remove another member; raftctl status reports whether it is out of space'

      - alert: RaftdContentsNearLimit
        expr: group by (job, member) (job:raftd_health_problem:trusted{kind="contents_limit"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Heap contents are near --max-contents-size on {{ $labels.member }}'
          cure: 'Delete heaps or conversations, add disk space, or raise its --max-contents-size'

      - alert: RaftdArchiveNearLimit
        expr: group by (job, member) (job:raftd_health_problem:trusted{kind="archive_limit"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Archived conversations and heaps are near the limit of their disk space on {{ $labels.member }}'
          cure: 'Delete some, or add disk space and raise --max-contents-size'

      - alert: RaftdBackupOverdue
        expr: group by (job) (job:raftd_health_problem:trusted{kind="backup_overdue"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'No scheduled backup of {{ $labels.job }} has succeeded for two intervals'
          cure: 'Check the log of the backup job (journalctl -u raftd-backup); if it was disabled on purpose: raftctl backup --unschedule'

      # The health status already waits for 24 intervals, by default two minutes.
      - alert: RaftdBackupLagging
        expr: group by (job) (job:raftd_health_problem:trusted{kind="backup_lagging"})
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: 'Continuous backup of {{ $labels.job }} is lagging, so recent writes cannot be restored'
          cure: 'Check the log of the shipper (journalctl -u raftd-backup-follow); if it was disabled on purpose: raftctl backup --unschedule'

      # A problem of any other kind.
      - alert: RaftdDegraded
        expr: >-
          group by (job, kind, member) (job:raftd_health_problem:trusted{
            severity="degraded",
            kind!~"unreachable|one_way|cut_off|tls_failure|empty_disk|behind|state_corrupt|state_limit|disk_full|disk_quota",
            kind!~"disk_low|inodes_low|disk_slow|disk_stalled|not_compacted|contents_missing|contents_no_space|contents_limit",
            kind!~"archive_limit|backup_overdue|backup_lagging"
          })
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }} is degraded: {{ $labels.kind }}{{ with $labels.member }} at {{ . }}{{ end }}'
          cure: 'Run raftctl status for the cause and its remedy'

  # What the health status does not judge.
  - name: raftd
    rules:
      # A job that has lost its targets is remembered for an hour. After that, this fires only if no job has any.
      - alert: RaftdNoTargets
        expr: >-
          (group by (job) (last_over_time(up{job=~"raftd.*"}[1h])) unless on (job) up{job=~"raftd.*"})
          or on () label_replace(absent(up{job=~"raftd.*"}), "job", "raftd", "", "")
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'Prometheus knows no node of {{ $labels.job }}, so the cluster may be down'
          cure: 'Check that the URL in http_sd_configs leads to a running member, and see the log of Prometheus for the error'

      - alert: RaftdNotScraped
        expr: up{job=~"raftd.*"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Prometheus cannot scrape {{ $labels.instance }} of {{ $labels.job }}'
          cure: 'Start the node; if it is running, see the scrape error on the "Targets" page of Prometheus'

      # Only the routes of applications count, not those of probes and raftd's own services. A client that hangs up is no failure: the
      # response that it would have got counts. The rates still include an outage for five minutes after its own alert has ended.
      - alert: RaftdRequestsFail
        expr: >-
          sum by (job) (rate(raftd_client_errors_total{class="5xx", route!~"backup|admin|monitoring"}[5m]))
          / sum by (job) (rate(raftd_client_requests_total{route!~"backup|admin|monitoring"}[5m])) > 0.05
          and sum by (job) (rate(raftd_client_errors_total{class="5xx", route!~"backup|admin|monitoring"}[5m])) > 1
          unless on (job) last_over_time(ALERTS{alertname=~"Raftd.*", alertname!="RaftdRequestsFail", severity="critical", alertstate="firing"}[5m])
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $value | humanizePercentage }} of the requests to {{ $labels.job }} fail'
          cure: 'Run raftctl status for the cause and its remedy, and raftctl top for the clients whose requests fail'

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

      - alert: RaftdContentsDamaged
        expr: increase(raftd_contents_damaged_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has found corrupt or missing heap content files'
          cure: 'Check the disk; the files are fetched from another member'

      # Every node reports the queues, but only the leader counts: a follower that is cut off sees its jobs grow old. /ui has the same limits.
      # `last_over_time(...[2m:15s])` keeps the last leader's value during an election or a lost scrape.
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

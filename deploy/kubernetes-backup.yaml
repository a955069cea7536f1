# Hourly backups of the cluster in kubernetes.yaml: docs/operations/backup.md.
# Set the image and RAFTCTL_REPO, and create the Secret:
#
#   kubectl create secret generic raftd-backup --from-file=rclone.conf
#
# For a cluster with TLS and tokens, add `--from-file=ca.pem --from-file=token` (a token with --admin), and uncomment RAFTCTL_CA.
# kustomization.yaml includes this file, and then it needs no edits.
apiVersion: batch/v1
kind: CronJob
metadata: {name: raftd-backup}
spec:
  # A run is skipped unless a backup is due, so a failed backup is retried after ten minutes instead of an hour.
  schedule: "*/10 * * * *"
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 600
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      # A backstop, since a stuck run blocks all later ones. The next run reuses the uploaded chunks.
      activeDeadlineSeconds: 21600
      backoffLimit: 0
      template:
        # Not `app: raftd`, which the Services and the disruption budget select.
        metadata: {labels: {app: raftd-backup}}
        spec:
          restartPolicy: Never
          enableServiceLinks: false
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            fsGroup: 65532
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: backup
              image: localhost/raftd:0.13.0
              # Omit both --keep flags if the credentials cannot delete. --allow-missing-contents accepts partial backups.
              command: [/usr/bin/raftctl, backup, --every=1h, --keep-last=24, --keep-days=7]
              env:
                - {name: RAFTCTL_REPO, value: "remote:bucket/raftd"}
                - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
                - {name: DOMAIN, value: "raftd-peers.$(NAMESPACE).svc"}
                - {name: RAFTCTL_ENDPOINTS, value: "raftd-0.$(DOMAIN):7001,raftd-1.$(DOMAIN):7001,raftd-2.$(DOMAIN):7001"}
                - {name: RAFTCTL_TOKEN, valueFrom: {secretKeyRef: {name: raftd-backup, key: token, optional: true}}}
                # - {name: RAFTCTL_CA, value: /etc/raftd-backup/ca.pem}
                - {name: RAFTCTL_STALL_TIMEOUT, value: 3m}
                - {name: RCLONE_CONFIG, value: /etc/raftd-backup/rclone.conf}
                - {name: RCLONE_CACHE_DIR, value: /var/tmp/rclone}
                - {name: TMPDIR, value: /var/tmp}
              resources: {requests: {cpu: 250m, memory: 512Mi}, limits: {memory: 1Gi}}
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              volumeMounts:
                - {name: secret, mountPath: /etc/raftd-backup, readOnly: true}
                - {name: staging, mountPath: /var/tmp}
          volumes:
            - {name: secret, secret: {secretName: raftd-backup, defaultMode: 0440}}
            # On disk, not in memory: it holds the snapshot, which is as large as the state, and two batches of chunks.
            - {name: staging, emptyDir: {}}

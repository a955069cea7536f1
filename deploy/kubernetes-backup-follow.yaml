# Continuous backup of the cluster in kubernetes.yaml: docs/operations/backup.md.
# Apply kubernetes-backup.yaml first: its CronJob takes the scheduled backups and prunes. This uses the same Secret.
# Set the same image, RAFTCTL_REPO and RAFTCTL_CA as there.
apiVersion: apps/v1
kind: Deployment
metadata: {name: raftd-backup-follow}
spec:
  # One ships. The other takes over 30 s after it has stopped.
  replicas: 2
  selector: {matchLabels: {app: raftd-backup-follow}}
  template:
    metadata: {labels: {app: raftd-backup-follow}}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: raftd-backup-follow}}
      containers:
        - name: shipper
          image: localhost/raftd:0.13.0
          command: [/usr/bin/raftctl, backup, --follow]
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
          resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 1Gi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: secret, mountPath: /etc/raftd-backup, readOnly: true}
            - {name: staging, mountPath: /var/tmp}
      volumes:
        - {name: secret, secret: {secretName: raftd-backup, defaultMode: 0440}}
        # On disk, not in memory: the first backup needs the size of the state, and two batches of chunks.
        - {name: staging, emptyDir: {}}

# Three nodes of raftd. Set the image and the sizes: docs/etcd/kubernetes.md, "Run raftd in Kubernetes".
apiVersion: v1
kind: Service
metadata: {name: raftd-peers}
spec:
  clusterIP: None
  # No node is ready before it has found the others.
  publishNotReadyAddresses: true
  selector: {app: raftd}
  ports: [{name: cluster, port: 7001}]
---
apiVersion: v1
kind: Service
metadata: {name: raftd}
spec:
  selector: {app: raftd}
  ports: [{name: client, port: 8001}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: raftd}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: raftd}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: raftd}
spec:
  serviceName: raftd-peers
  replicas: 3
  # No pod is ready without a majority, so OrderedReady would never start the second one.
  podManagementPolicy: Parallel
  # With Parallel, a RollingUpdate deletes a pod even while another is not ready, and ignores the disruption budget.
  # After changing the template, run deploy/kubernetes-update, which evicts the pods within the budget.
  updateStrategy: {type: OnDelete}
  selector: {matchLabels: {app: raftd}}
  template:
    metadata: {labels: {app: raftd}}
    spec:
      # The links of the services would be variables that begin with RAFTD_, like the settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {app: raftd}}
      containers:
        - name: raftd
          image: localhost/raftd:0.13.0
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: DOMAIN, value: "raftd-peers.$(NAMESPACE).svc"}
            - {name: RAFTD_AUTO_JOIN, value: "true"}
            - {name: RAFTD_REPLACE_AFTER, value: 1m}
            # The services' names, which the node serves and its certificate lists.
            - name: RAFTD_ALLOWED_HOSTS
              value: "raftd,raftd.$(NAMESPACE),raftd.$(NAMESPACE).svc,raftd.$(NAMESPACE).svc.cluster.local,\
                raftd-peers,raftd-peers.$(NAMESPACE),$(DOMAIN),$(DOMAIN).cluster.local,\
                $(POD).raftd-peers,$(POD).raftd-peers.$(NAMESPACE),$(POD).$(DOMAIN).cluster.local"
          args:
            - --node-id=$(POD)
            - --cluster-host=0.0.0.0
            - --advertise-addr=$(POD).$(DOMAIN):7001
            # The first three pods, also after scaling up.
            - --peers=raftd-0@raftd-0.$(DOMAIN):7001,raftd-1@raftd-1.$(DOMAIN):7001,raftd-2@raftd-2.$(DOMAIN):7001
            - --session-db-path=/var/lib/raftd/data
            - --drain-wait=5000
          ports: [{name: cluster, containerPort: 7001}, {name: client, containerPort: 8001}]
          livenessProbe: {httpGet: {path: /livez, port: client}, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: client}, periodSeconds: 2}
          resources: {requests: {cpu: "1", memory: 2Gi}, limits: {memory: 2Gi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: data, mountPath: /var/lib/raftd}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 20Gi}}}

# Adds TLS to the StatefulSet of kubernetes.yaml; kustomization.yaml applies it.
# A JSON patch, since a merge patch would put these variables before those that they refer to.

# Each node issues and renews its own certificate for both ports.
- op: add
  path: /spec/template/spec/volumes
  value: [{name: ca, secret: {secretName: raftd-ca, defaultMode: 0440}}]
- op: add
  path: /spec/template/spec/containers/0/volumeMounts/-
  value: {name: ca, mountPath: /etc/raftd-ca, readOnly: true}
- op: add
  path: /spec/template/spec/containers/0/env/-
  value: {name: RAFTD_CLUSTER_CA, value: /etc/raftd-ca/cluster.pem}
- op: add
  path: /spec/template/spec/containers/0/env/-
  value: {name: RAFTD_HTTP_CERT, value: auto}

# Keeps authentication enabled even if all volumes are lost.
- op: add
  path: /spec/template/spec/containers/0/env/-
  value: {name: RAFTD_REQUIRE_TOKENS, valueFrom: {secretKeyRef: {name: raftd-ca, key: require-tokens, optional: true}}}

# With these, `kubectl exec raftd-0 -- raftctl ...` needs no options, and acts as an administrator.
- op: add
  path: /spec/template/spec/containers/0/env/-
  value: {name: RAFTCTL_CA, value: /etc/raftd-ca/cluster.pem}
- op: add
  path: /spec/template/spec/containers/0/env/-
  value: {name: RAFTCTL_TOKEN_FILE, value: "/var/lib/raftd/data/cluster-$(POD)/operator-token"}

# The probes need no token, and the kubelet does not verify certificates.
- {op: add, path: /spec/template/spec/containers/0/livenessProbe/httpGet/scheme, value: HTTPS}
- {op: add, path: /spec/template/spec/containers/0/readinessProbe/httpGet/scheme, value: HTTPS}

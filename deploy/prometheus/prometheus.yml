# Prometheus for a raftd cluster with TLS and tokens: docs/operations/monitoring.md, "Prometheus".
#
# Change the line marked "here", and put raftd.rules.yml, the cluster's ca.pem and prometheus.token beside this file.
# Without TLS and tokens, use http, and remove both `tls_config` and both `authorization`.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [raftd.rules.yml]

scrape_configs:
  # One job for each cluster. The rules need a name that begins with "raftd".
  - job_name: raftd
    scheme: https
    tls_config: {ca_file: ca.pem}
    authorization: {type: Bearer, credentials_file: prometheus.token}
    # Any member lists all members, also those that are down. While none responds, Prometheus keeps the last list.
    http_sd_configs:
      # A DNS name of the members, or a proxy in front of them. The nodes need the name in "allowed-hosts".
      - url: https://raftd.example:8001/v1/members/prometheus # here
        refresh_interval: 30s
        tls_config: {ca_file: ca.pem}
        authorization: {type: Bearer, credentials_file: prometheus.token}

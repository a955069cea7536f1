# Three nodes for development, without TLS or authentication: docs/operations/install.md, "Docker Compose".

x-node: &node
  image: localhost/raftd:compose
  pull_policy: never
  restart: on-failure
  # A new cluster forms only when all nodes run, so none may wait for the health of another.
  healthcheck:
    # A read, which needs a majority. `raftctl health` would fail on every node while one is stopped.
    test: [CMD, raftctl, list, health-check/, --timeout=3]
    interval: 5s
    timeout: 10s
    start_period: 1m

x-environment: &environment
  RAFTD_CLUSTER_HOST: 0.0.0.0
  RAFTD_PEERS: node1@node1:7001,node2@node2:7001,node3@node3:7001
  RAFTD_AUTO_JOIN: "true"

# raftctl and the links in /ui use a node's first client URL, which must work on both sides of the published port.
# In a container, nodeN.localhost is the node's alias. A browser resolves it to loopback, where the port is the same.
# The second URL is for etcd clients on a host that does not resolve such names.
services:
  node1:
    <<: *node
    # Only here: concurrent builds of one image name can fail.
    build:
      context: .
      dockerfile: deploy/container/Containerfile
      args: [SWIFT_IMAGE]
    environment:
      <<: *environment
      RAFTD_NODE_ID: node1
      RAFTD_ADVERTISE_ADDR: node1:7001
      RAFTD_HTTP_PORT: 8001
      RAFTD_ADVERTISE_CLIENT_URLS: http://node1.localhost:8001,http://127.0.0.1:8001
    networks: {default: {aliases: [node1.localhost]}}
    ports: ["127.0.0.1:8001:8001"]
    volumes: ["node1:/var/lib/raftd"]

  node2:
    <<: *node
    environment:
      <<: *environment
      RAFTD_NODE_ID: node2
      RAFTD_ADVERTISE_ADDR: node2:7001
      RAFTD_HTTP_PORT: 8002
      RAFTD_ADVERTISE_CLIENT_URLS: http://node2.localhost:8002,http://127.0.0.1:8002
    networks: {default: {aliases: [node2.localhost]}}
    ports: ["127.0.0.1:8002:8002"]
    volumes: ["node2:/var/lib/raftd"]

  node3:
    <<: *node
    environment:
      <<: *environment
      RAFTD_NODE_ID: node3
      RAFTD_ADVERTISE_ADDR: node3:7001
      RAFTD_HTTP_PORT: 8003
      RAFTD_ADVERTISE_CLIENT_URLS: http://node3.localhost:8003,http://127.0.0.1:8003
    networks: {default: {aliases: [node3.localhost]}}
    ports: ["127.0.0.1:8003:8003"]
    volumes: ["node3:/var/lib/raftd"]

volumes:
  node1:
  node2:
  node3:

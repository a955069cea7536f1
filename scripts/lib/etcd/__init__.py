"""The parts of scripts/measure/etcd-api and scripts/measure/leader-thread."""

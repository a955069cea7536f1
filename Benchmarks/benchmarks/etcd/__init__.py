"""The parts of scripts/measure/etcd-api."""

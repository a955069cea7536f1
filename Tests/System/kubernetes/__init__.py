"""raftd under and on Kubernetes."""

"""Nodes, clusters, links, faults and workloads for tests, tools and benchmarks.

scripts/cluster and scripts/loadtest use it without .venv, so what they import needs only the standard library."""

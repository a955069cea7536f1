"""Nodes on this machine, for development and tests: `raftd.local()`."""

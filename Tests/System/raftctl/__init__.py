"""The commands of raftctl, and load tests."""

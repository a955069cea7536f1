"""Runs the same generated programs on two releases, and compares what the programs can observe."""

"""Healing and read replicas."""

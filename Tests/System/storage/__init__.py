"""Snapshots, and damaged, slow and full disks."""

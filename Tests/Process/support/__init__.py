"""What the process tests need beside scripts/lib/testbed."""

"""What the process tests need beside Tests/Support/testbed."""

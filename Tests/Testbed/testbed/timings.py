"""Timeouts for runs on a busy machine, which judge only events and counts."""

HANG_SECONDS = 120.0
"""Ends the wait for an event that never happens."""
PATIENT_FLAGS = ["--election-timeout-min=2000", "--election-timeout-max=3000"]
"""Elections are rare on a busy machine. Requests time out after three times the maximum, so they outlast one."""
STEADY_SECONDS = 7.0
STEADY_FLAGS = ["--election-timeout-min=6000", f"--election-timeout-max={1000 * STEADY_SECONDS:.0f}"]
"""A stall of 5 s causes no election. For nodes whose failure nobody has to detect."""

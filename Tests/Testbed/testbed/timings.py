"""The option --untimed, with which a scenario judges only events and counts."""

import argparse

HANG_SECONDS = 120.0
"""Ends the wait for an event that never happens."""
PATIENT_FLAGS = ["--election-timeout-min=2000", "--election-timeout-max=3000"]
"""Elections are rare on a busy machine. Requests time out after three times the maximum, so they outlast one."""
STEADY_SECONDS = 7.0
STEADY_FLAGS = ["--election-timeout-min=6000", f"--election-timeout-max={1000 * STEADY_SECONDS:.0f}"]
"""A stall of 5 s causes no election. For nodes whose failure nobody has to detect."""


def add_untimed(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--untimed", action="store_true", help="for a busy machine: long election timeouts and waits")


def election_flags(options: argparse.Namespace) -> list[str]:
    return PATIENT_FLAGS if options.untimed else []

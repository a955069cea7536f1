"""The option --untimed, with which a scenario judges only events and counts."""

import argparse

HANG_SECONDS = 120.0
"""Ends the wait for an event that never happens."""
ELECTION_SECONDS = 3.0
PATIENT_FLAGS = ["--election-timeout-min=2000", f"--election-timeout-max={1000 * ELECTION_SECONDS:.0f}"]
"""Long enough that a busy machine causes no election."""


def add_untimed(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--untimed", action="store_true", help="for a busy machine: long election timeouts and waits")


def election_flags(options: argparse.Namespace) -> list[str]:
    return PATIENT_FLAGS if options.untimed else []

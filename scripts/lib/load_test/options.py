"""The command line of scripts/loadtest."""

import argparse
import math
import tempfile
from contextlib import suppress
from pathlib import Path

from testbed.running import Arguments

from .steps import MAX_OPERATIONS, add_options, seconds
from .workload import DEFAULT_READS, DEFAULT_SESSIONS, NAMES

STEPS = 12
STEPS_WITH_OBJECTIVE = 16


def milliseconds(text: str) -> float:
    with suppress(ValueError):
        if 0 < (value := float(text.removesuffix("ms"))) < math.inf:
            return value
    raise argparse.ArgumentTypeError(f"expected a positive number of milliseconds, such as 20, not {text!r}")


def parse(usage: str) -> argparse.Namespace:
    """Exits with status 64 if an option is invalid. Creates --output-dir."""
    parser = _parser(usage)
    options = parser.parse_args(namespace=argparse.Namespace(steps=None))
    if options.steps is None:
        options.steps = STEPS_WITH_OBJECTIVE if options.max_p99 else STEPS
    _validate(options, parser)
    try:
        options.output_dir.mkdir(parents=True, exist_ok=True)
        tempfile.TemporaryFile(dir=options.output_dir).close()
    except OSError as error:
        parser.error(f"cannot write to {options.output_dir.absolute()}: {error.strerror}. Choose another --output-dir")
    return options


def access_flags(options: argparse.Namespace) -> list[str]:
    """The options with which raftctl gets into a secured cluster."""
    files = {"--ca": options.ca, "--token-file": options.token_file}
    flags = [f"{flag}={path}" for flag, path in files.items() if path is not None]
    return [*flags, "--insecure"] if options.insecure else flags


def _parser(usage: str) -> Arguments:
    parser = Arguments(usage)
    parser.add_argument(
        "--endpoints", metavar="LIST", help="addresses of a running cluster (default: start three nodes)"
    )
    parser.add_argument("--ca", metavar="FILE", help="the CA of that cluster (default: RAFTCTL_CA)")
    parser.add_argument("--token-file", metavar="FILE", help="a token for that cluster (default: that of raftctl)")
    parser.add_argument("--insecure", action="store_true", help="send the token even without TLS")
    parser.add_argument(
        "--timeout", type=seconds, metavar="TIME", help="how long to try to reach a node (default: that of raftctl)"
    )
    parser.add_argument("--kill-leader", action="store_true", help="add a step that kills the leader; own nodes only")
    parser.add_argument(
        "--join-leave",
        action="store_true",
        help="add a step that grows the cluster to five nodes and shrinks it to three; own nodes only",
    )
    parser.add_argument(
        "--workload",
        choices=NAMES,
        help="puts of keys; puts mixed with linearizable reads; or agents' turns, which each append a step with heap "
        "tags to a session log and read its tail (default: puts, or mixed with --reads)",
    )
    parser.add_argument("--reads", type=int, metavar="PERCENT", help=f"of mixed (default: {DEFAULT_READS})")
    parser.add_argument("--sessions", type=int, metavar="N", help=f"logs of sessions (default: {DEFAULT_SESSIONS})")
    parser.add_argument(
        "--max-p99",
        type=milliseconds,
        metavar="MS",
        help=f"also find the highest rate with this p99 latency; --steps is then {STEPS_WITH_OBJECTIVE} by default",
    )
    add_options(parser, steps=STEPS)
    parser.add_argument("--value-size", type=int, default=256, metavar="N", help="bytes per value (default: 256)")
    parser.add_argument("--output-dir", type=Path, default=Path(), metavar="DIR", help="for the results (default: .)")
    return parser


def _validate(options: argparse.Namespace, parser: Arguments) -> None:
    if options.endpoints == "":
        parser.error("--endpoints is empty: give HOST:PORT, or omit it to start three nodes")
    for flag, is_given in [("--kill-leader", options.kill_leader), ("--join-leave", options.join_leave)]:
        if options.endpoints and is_given:
            parser.error(f"{flag} works only on the test's own nodes: omit it or --endpoints")
    if not options.endpoints and (flags := access_flags(options)):
        parser.error(f"{flags[0].partition('=')[0]} is for a running cluster: omit it, or give --endpoints")
    if options.reads is not None and options.workload in ("puts", "sessions"):
        parser.error(f"--workload {options.workload} has no --reads: omit it, or give --workload mixed")
    if options.sessions is not None and options.workload != "sessions":
        parser.error("--sessions needs --workload sessions")
    for flag, value, low, high in [
        ("--duration", options.duration, 1, 86_400),
        ("--from", options.start, 1, MAX_OPERATIONS // max(options.duration, 1)),
        ("--timeout", options.timeout, 1, 3600),
        ("--steps", options.steps, 1, 100),
        ("--connections", options.connections, 1, 10_000),
        ("--value-size", options.value_size, 24, 1 << 20),
        ("--reads", options.reads, 1, 99),
        ("--sessions", options.sessions, 1, 1_000_000),
    ]:
        if value is not None and not low <= value <= high:
            parser.error(f"{flag} must be {low} to {high}, not {value}")

"""Usage: scripts/measure streams [--parts PART...] [--systems SYSTEM...] [OPTION...]

Streams replies of 50 tokens a second, with two readers each, through raftd and a replicated Redis by turns, and prints
Markdown tables. `ramp` adds replies until a system saturates. `delay` compares a token that is sent at once with a
plain append. `soak` runs raftd beside keyed writes and watches. docs/reference/benchmarks.md has the method. Exit
status 1 if a token is lost, duplicated or out of order, another client is disturbed, or raftd misses a goal.
"""

import argparse
import resource
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from testbed.bystanders import Bystanders
from testbed.figures import markdown_head, markdown_row, median
from testbed.node import NodeFailure
from testbed.programs import Programs
from testbed.running import Arguments, run

from benchmarks import comparisons, database_peers, records
from benchmarks.records import version
from benchmarks.rounds import interleave
from benchmarks.streams.bench import REDIS, Bench, Result, build
from benchmarks.streams.limit import find_limit

SYSTEMS = ["raftd", REDIS]
COLUMNS = ["system", "replies", "delivered/s", "batches/s", "p50 ms", "p99 ms", "server CPU s/s", "generator CPU s/s"]
DELIVERIES_PER_REPLY = 2 * 50
DELAY_ROUNDS = 3
DELAY_GOAL = 1.5
WATCH_PAUSE_SECONDS = 15
"""At 200 replies, more tokens pass in this time than the watch history could hold."""


def main() -> int:
    options = parse()
    _, descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
    found = {"raftd": Programs.find().raftd} if "raftd" in options.systems else {}
    if REDIS in options.systems:
        found[REDIS] = database_peers.redis_server()
    print(", ".join(f"{name} {version(str(binary), '--version')}" for name, binary in found.items()))
    with TemporaryDirectory() as folder:
        generator = build(Path(folder))
        benches = {name: Bench(name, binary, generator) for name, binary in found.items()}
        problems = [problem for part in options.parts for problem in PARTS[part](benches, options)]
    if problems:
        print("\nProblems:", *problems, sep="\n- ")
    return 1 if problems else 0


def row(name: str, replies: int, result: Result) -> str:
    rates = [f"{count / result.seconds:,.0f}" for count in (result.deliveries, result.batches)]
    cores = [f"{used / result.seconds:.2f}" for used in (result.server_cpu_seconds, result.cpu_seconds)]
    return markdown_row(name, f"{replies:,}", *rates, f"{result.p50_ms:,.1f}", f"{result.p99_ms:,.1f}", *cores)


def keeps_up(replies: int, result: Result) -> bool:
    return result.deliveries >= 0.95 * DELIVERIES_PER_REPLY * replies * result.seconds


def ramp(benches: dict[str, Bench], options: argparse.Namespace) -> Iterator[str]:
    print(markdown_head("All steps", *COLUMNS))
    limits: dict[str, list[int]] = {name: [] for name in benches}
    for _, name in interleave(list(benches), options.rounds):
        step = partial(sustains, benches[name], options)
        limits[name].append(find_limit(step, options.replies, options.max_replies, limits[name]))
    most = {name: median(rounds) for name, rounds in limits.items()}
    print(markdown_head(f"The most replies with a p99 of at most {options.max_p99:g} ms", "system", "median", "rounds"))
    for name, replies in most.items():
        label = f"{name} (not saturated)" if replies >= options.max_replies else name
        print(markdown_row(label, f"{replies:,}", "; ".join(f"{each:,}" for each in limits[name])))
    if options.record:
        yield from record(benches, limits, options)
    if "raftd" in most and most["raftd"] < options.replies:
        yield f"raftd sustains {most['raftd']} replies; the goal is {options.replies}"


def record(benches: dict[str, Bench], limits: dict[str, list[int]], options: argparse.Namespace) -> Iterator[str]:
    versions = {name: version(str(bench.binary), "--version") for name, bench in benches.items()}
    most = {name: median(rounds) for name, rounds in limits.items()}
    if not all(most.values()):
        yield "nothing was recorded, because raftd or Redis sustained no load"
        return
    peers: dict[str, float] = {f"Redis {versions[REDIS]}, WAITAOF": most[REDIS]}
    result = comparisons.Comparison(
        f"Largest load with a p99 of {options.max_p99:g} ms", "replies", most["raftd"], peers
    )
    comparisons.record(options.record, [result], versions=versions, rounds=limits)


def sustains(bench: Bench, options: argparse.Namespace, replies: int) -> bool:
    try:
        with bench.started() as system:
            result = bench.run(system, system.client_ports, options.seconds, replies)
    except NodeFailure as failure:
        if bench.name == "raftd" and "wrong delivery" in str(failure):
            raise
        print(markdown_row(bench.name, f"{replies:,}", f"FAILED: {failure}"), flush=True)
        return False
    print(row(bench.name, replies, result), flush=True)
    return keeps_up(replies, result) and result.p99_ms <= options.max_p99


def delay(benches: dict[str, Bench], options: argparse.Namespace) -> Iterator[str]:
    print(markdown_head("One token, sent at once to the leader", "system", "until", "p50 ms", "p99 ms", "p50 / append"))
    for name, bench in benches.items():
        with bench.started() as system:
            followers = list(system.client_ports)
            leader = followers.pop(system.wait_leader())
            cases = {
                "a plain append returns": [],
                "a reader at the leader has it": [leader],
                "a reader at a follower has it": followers[:1],
            }
            results: dict[str, list[Result]] = {case: [] for case in cases}
            for case, readers in DELAY_ROUNDS * list(cases.items()):
                seconds = options.seconds / DELAY_ROUNDS
                results[case].append(bench.run(system, [leader, *readers], seconds, 1, len(readers), interval_ms=0))
        medians = {case: median([each.p50_ms for each in rounds]) for case, rounds in results.items()}
        for case, p50 in medians.items():
            ratio = p50 / medians["a plain append returns"]
            p99 = median([each.p99_ms for each in results[case]])
            print(markdown_row(name, case, f"{p50:.2f}", f"{p99:.2f}", f"{ratio:.2f}"), flush=True)
            if name == "raftd" and ratio > DELAY_GOAL:
                yield f"a token takes {ratio:.2f} times as long as an append until {case}; the goal is {DELAY_GOAL}"


def soak(benches: dict[str, Bench], options: argparse.Namespace) -> Iterator[str]:
    with benches["raftd"].started() as system, Bystanders(system.client_ports, WATCH_PAUSE_SECONDS) as others:
        result = benches["raftd"].run(system, system.client_ports, options.soak_seconds, options.replies)
    writes = len(others.acknowledged)
    title = f"{options.soak_seconds:g} s beside {writes:,} keyed writes and {others.resumptions} resumed watches"
    print(markdown_head(title, *COLUMNS), row("raftd", options.replies, result), sep="\n")
    yield from others.violations
    if not keeps_up(options.replies, result):
        yield "the soak did not reach its rate"


PARTS = {"ramp": ramp, "delay": delay, "soak": soak}


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    add = parser.add_argument
    add("--parts", nargs="+", choices=PARTS, default=list(PARTS), help="(default: all)")
    add("--systems", nargs="+", choices=SYSTEMS, default=SYSTEMS, help="(default: all)")
    add("--rounds", type=int, default=3, metavar="N", help="of the ramp (default: 3)")
    add("--replies", type=int, default=200, metavar="N", help="of the first step and the soak (default: 200)")
    add("--max-replies", type=int, default=6400, metavar="N", help="of the last step (default: 6,400)")
    add("--max-p99", type=float, default=250, metavar="MS", help="beyond it a system is saturated (default: 250)")
    add("--seconds", type=float, default=5, metavar="S", help="of each step, and each row of delay (default: 5)")
    add("--soak-seconds", type=float, default=120, metavar="S", help="(default: 120)")
    records.add_option(parser, "streams")
    options = parser.parse_args()
    if options.record and ("ramp" not in options.parts or not set(options.systems) > {"raftd"}):
        parser.error("--record needs the part ramp, raftd and Redis")
    if min(options.rounds, options.replies, options.max_replies, options.seconds, options.soak_seconds) < 1:
        parser.error("--rounds, --replies, --max-replies, --seconds and --soak-seconds must be at least 1")
    if "soak" in options.parts and "raftd" not in options.systems:
        parser.error("the soak needs raftd: add it to --systems, or select other --parts")
    return options


if __name__ == "__main__":
    run(main)

"""Usage: scripts/measure jobs [--parts PART...] [--rounds N] [--record]

Runs empty jobs through workers in Python and JavaScript, on three raftd nodes. `rate` is that of one worker with a
concurrency of 16 in a backlog, which must be twice the best of NATS JetStream, BullMQ and arq. `delay` is the time from
the call that adds a job to the start of its handler in an idle worker. `cost` is the CPU time of a job, which may grow
by half in a large backlog, with 50 workers, and with a concurrency of 1,000; so may the log entries of single jobs with
50 workers. `idle` counts the writes of idle workers, which must be 0. Exit status 1 if a goal is missed. All parts take
about seven minutes. docs/reference/benchmarks.md has the method.
"""

import argparse
from pathlib import Path
from typing import Any

from testbed.packages import pins, require_debian
from testbed.programs import Programs
from testbed.running import Arguments, run

from benchmarks import database_peers, records
from benchmarks.jobs import scale, speed
from benchmarks.jobs.trial import Load
from benchmarks.peers import binaries as peer_binaries

PARTS = ["rate", "delay", "cost", "idle"]


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    add = parser.add_argument
    add("--parts", nargs="+", choices=PARTS, default=PARTS, help="(default: all)")
    add("--rounds", type=int, default=3, metavar="N", help="default: 3")
    add("--jobs", type=int, default=10_000, metavar="N", help="of a run in a backlog (default: 10,000)")
    add("--samples", type=int, default=100, metavar="N", help="of a run with single jobs (default: 100)")
    add("--backlog", type=int, default=100_000, metavar="N", help="the large one (default: 100,000)")
    add("--idle", type=float, default=35, metavar="SECONDS", help="default: 35")
    records.add_option(parser, "jobs")
    options = parser.parse_args()
    if min(options.rounds, options.jobs, options.samples, options.backlog, options.idle) <= 0:
        parser.error("counts and times must be above 0")
    return options


def main() -> int:
    options = parse()
    require_debian("nodejs")
    binaries = {"raftd": Programs.find().raftd}
    # Node.js needs about a thousand requests to compile the client.
    drain = Load(options.jobs, options.jobs, backlog=2 * options.jobs)
    trickle = Load(options.samples, options.samples // 5 or 1)
    record: dict[str, Any] = {}
    goals = {}
    if {"rate", "delay"} & set(options.parts):
        binaries |= peer_binaries.find(["nats"], None) | {"redis": database_peers.redis_server()}
        with speed.contenders(binaries) as systems:
            if "rate" in options.parts:
                goals["rate"] = speed.rate(systems, drain, options.rounds, record)
            if "delay" in options.parts:
                speed.delay(systems, trickle, options.rounds, record)
    if "cost" in options.parts:
        goals["cost"] = scale.cost(binaries["raftd"], drain, trickle, options.backlog, options.rounds, record)
    if "idle" in options.parts:
        goals["idle"] = scale.idle(Programs.find(), options.idle, record)
    if options.record:
        environment = records.environment(binaries | {"node": Path("node")})
        details = {"packages": pins("queue-peers") + pins("arq")}
        records.write(options.record, environment | details | record)
    missed = [part for part, is_met in goals.items() if not is_met]
    print(f"\nMISSED: {', '.join(missed)}" if missed else "\nThe goals are met.")
    return 1 if missed else 0


if __name__ == "__main__":
    run(main)

"""Usage: scripts/measure/jobs [--rounds N] [--jobs N] [--record]
       scripts/measure/jobs --scale

Runs empty jobs through one asyncio worker with a concurrency of 16: on three raftd nodes, with arq on one Redis with
`appendfsync always`, and with Procrastinate on one PostgreSQL. arq polls every 10 ms. `raftd-lease` has a handler that
uses `job.lease`, which costs a new lease for each job. The rate is that of a backlog. The delay is from the call that
adds a job to the start of its handler, while the worker is idle. Exit status 1 unless raftd has the highest rate, and
a delay within 1.25 times the best. With --scale: the cost of a job with 1 and 50 workers, and with 1,000 and 100,000
waiting jobs; exit status 1 if it grows by more than half. The other servers are installed with micromamba.
"""

import argparse
import asyncio
import json
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from testbed import databases
from testbed.cluster import Cluster
from testbed.figures import markdown_head, markdown_row, median
from testbed.packages import ENVIRONMENTS, pins
from testbed.programs import REPOSITORY, Programs
from testbed.running import Arguments, run

from benchmarks import comparisons, database_peers, records
from benchmarks.comparisons import Comparison
from benchmarks.jobs import scale
from benchmarks.rounds import interleave

DELAY_SAMPLES = 100
FIGURES = {"rate": "jobs a second", "delay_ms": "ms from adding to starting", "cpu_ms": "worker's CPU ms per job"}
PEERS = ["arq", "procrastinate"]


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--rounds", type=int, default=5, metavar="N", help="default: 5")
    parser.add_argument("--jobs", type=int, default=2000, metavar="N", help="of each round (default: 2,000)")
    parser.add_argument("--scale", action="store_true", help="measure raftd alone, at scale")
    records.add_option(parser, "jobs")
    options = parser.parse_args()
    with TemporaryDirectory() as folder, Cluster.on_free_ports(Programs.find(), Path(folder)) as cluster:
        cluster.start()
        cluster.wait_upgraded()
        is_met = asyncio.run(scale.measure(cluster)) if options.scale else compare(cluster, options)
    print(f"\nThe goal is {'met' if is_met else 'MISSED'}.")
    return 0 if is_met else 1


def environment() -> Path:
    """Returns the interpreter of the contenders."""
    folder = ENVIRONMENTS / "queue-peers"
    uv = [sys.executable, "-m", "uv", "--quiet"]
    subprocess.run([*uv, "venv", "--allow-existing", "--python", sys.executable, str(folder)], check=True)
    packages = ["--editable", str(REPOSITORY / "clients" / "python"), *pins("queue-peers")]
    subprocess.run([*uv, "pip", "install", "--python", str(folder), *packages], check=True)
    return folder / "bin" / "python"


def compare(cluster: Cluster, options: argparse.Namespace) -> bool:
    contender = [str(environment()), str(Path(__file__).with_name("contender.py"))]
    postgres = database_peers.postgres_programs()
    redis = database_peers.redis_server()
    with databases.postgres(postgres) as postgres_url, databases.redis(redis) as redis_url:
        nodes = [node.url for node in cluster.nodes]
        urls = {"raftd": nodes, "raftd-lease": nodes, "arq": [redis_url], "procrastinate": [postgres_url]}
        runs: dict[str, list[dict[str, float]]] = {system: [] for system in urls}
        for number, system in interleave(list(urls), options.rounds):
            command = [*contender, system, str(options.jobs), str(DELAY_SAMPLES), *urls[system]]
            runs[system].append(result := json.loads(subprocess.check_output(command)))
            print(f"round {number + 1}, {system}:", *(f"{name} {value:.2f}" for name, value in result.items()))
    medians = {name: {system: median([each[name] for each in runs[system]]) for system in runs} for name in FIGURES}
    print(markdown_head(f"Medians of {options.rounds} rounds", "", *runs))
    for name, title in FIGURES.items():
        print(markdown_row(title, *(f"{each:,.{0 if name == 'rate' else 2}f}" for each in medians[name].values())))
    rate, delay = [
        Comparison(FIGURES[name], unit, medians[name]["raftd"], {peer: medians[name][peer] for peer in PEERS})
        for name, unit in [("rate", "/s"), ("delay_ms", "ms")]
    ]
    if options.record:
        servers = {"raftd": Programs.find().raftd, "postgresql": postgres / "postgres", "redis": redis}
        versions = records.environment(servers)["versions"]
        comparisons.record(options.record, [rate, delay], versions=versions, packages=pins("queue-peers"), runs=runs)
    return rate.advantage > 1 and delay.advantage >= 1 / 1.25


if __name__ == "__main__":
    run(main)

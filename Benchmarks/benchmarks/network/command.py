"""Usage: scripts/measure network [--parts PART...] [--rtt MS] [--mbit RATE] [--tls] [--nodes 3|5] [OPTION...]

raftd and etcd with their default settings, by turns on the same slow links between network namespaces. Needs root.
Prints a Markdown table, in which R is the round trip; docs/internals/system-tests.md has the parts. Without --etcd,
the first run downloads etcd as scripts/measure peers does. Exit status 1 if raftd misses a goal. With --loss, the only
goal is that all work completes.
"""

import argparse
import os
import tempfile
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from testbed import children
from testbed.environment import isolate
from testbed.figures import markdown_head, markdown_row
from testbed.links import Link, Network
from testbed.namespaces import obstacle
from testbed.node import NodeFailure
from testbed.packages import require, require_debian
from testbed.programs import Programs
from testbed.running import Arguments, conclude, positive, run

from benchmarks.network import latencies, transfers
from benchmarks.network.stores import Etcd, Raftd, Store
from benchmarks.network.trial import Figure, Trial
from benchmarks.peers import binaries

SYSTEMS = ["raftd", "etcd"]
NewStore = Callable[[Network, Path], Store]


@dataclass(frozen=True)
class Part:
    measure: Callable[[Trial], list[Figure]]
    link: Link
    """Unless options replace its properties."""
    systems: tuple[str, ...] = tuple(SYSTEMS)


PARTS = {
    "overload": Part(transfers.overload, Link(30, 50)),
    "message": Part(transfers.message, Link(30, 20)),
    "catch-up": Part(transfers.catch_up, Link(30, 10)),
    "turn": Part(latencies.turn, Link(60, 100), ("raftd",)),
    "writers": Part(latencies.writers, Link(60, 100)),
    "failover": Part(latencies.failover, Link(150, 100)),
}


def main() -> int:
    options = parse()
    if reason := obstacle():
        raise SystemExit(f"scripts/measure network: {reason}")
    require_debian("iproute2")
    if "turn" in options.parts:
        require("benchmarks")
    stores = find_stores(options)
    isolate()
    # No namespace has a route to a proxy.
    os.environ.update(no_proxy="*", NO_PROXY="*")
    folder = Path(tempfile.mkdtemp(prefix="raftd-network-", dir=options.data))
    missed = [text for name in options.parts for text in compare(name, stores, folder, options)]
    print()
    return conclude(folder, missed)


def find_stores(options: argparse.Namespace) -> dict[str, NewStore]:
    programs = Programs.find()
    stores: dict[str, NewStore] = {"raftd": partial(Raftd, programs=programs, has_tls=options.tls)}
    versions = [f"raftd {children.first_line(programs.raftd, '--version').split()[-1]}"]
    if not options.without_etcd:
        etcd = options.etcd or binaries.find(["etcd"], None)["etcd"]
        stores["etcd"] = partial(Etcd, binary=etcd, has_tls=options.tls)
        versions.append(f"etcd {children.first_line(etcd, '--version').split()[-1]}")
    print(f"{', '.join(versions)}; {options.nodes} nodes {'with' if options.tls else 'without'} TLS", flush=True)
    return stores


def compare(name: str, stores: dict[str, NewStore], folder: Path, options: argparse.Namespace) -> list[str]:
    """Runs one part and prints its table. Returns the goals that raftd missed."""
    part = PARTS[name]
    link = replace(part.link, loss_percent=options.loss, jitter_ms=options.jitter)
    link = replace(link, rtt_ms=options.rtt or link.rtt_ms, mbit=options.mbit or link.mbit)
    systems = [system for system in part.systems if system in stores]
    results: dict[str, dict[str, Figure]] = {system: {} for system in systems}
    failures: dict[str, str] = {}
    for system in systems:
        with Network(options.nodes) as network, stores[system](network, folder / f"{name}-{system}") as store:
            network.set_all(Link(link.rtt_ms))
            try:
                store.form()
                figures = part.measure(Trial(store, link))
            except NodeFailure as failure:
                failures[system] = f"{name}, {system}: {failure}"
                continue
            figures.append(Figure("longest stall of the links", round(network.max_lateness_ms), "ms"))
            results[system] = {figure.name: figure for figure in figures}

    print(markdown_head(f"{name}, at {link}", "", "goal", *systems))
    for row, figure in (results["raftd"] | results.get("etcd", {})).items():
        goal = "" if link.loss_percent else figure.goal
        print(markdown_row(row, goal, *(str(results[system].get(row, "")) for system in systems)))
    print("".join(f"\n{failure}\n" for failure in failures.values()), end="", flush=True)
    if "raftd" in failures:
        return [failures["raftd"]]
    return [
        f"{name}, {figure.name}: {figure}; the goal is {'progress' if link.loss_percent else figure.goal}"
        for figure in results["raftd"].values()
        if not (figure.shows_progress if link.loss_percent else figure.is_met)
    ]


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    add = parser.add_argument
    add(
        "--parts", nargs="+", choices=PARTS, default=PARTS, metavar="PART", help=f"of {', '.join(PARTS)} (default: all)"
    )
    add("--rtt", type=positive, metavar="MS", help="the round trip (default: 30 to 150, by part)")
    add("--mbit", type=positive, metavar="RATE", help="of each link and direction (default: 10 to 100, by part)")
    add("--loss", type=not_negative, default=0, metavar="PERCENT", help="of packets (default: 0)")
    add("--jitter", type=not_negative, default=0, metavar="MS", help="the most added to a packet's delay (default: 0)")
    add("--tls", action="store_true", help="between the nodes")
    add("--nodes", type=int, choices=[3, 5], default=3, help="(default: 3)")
    add("--etcd", type=Path, metavar="BINARY", help="(default: that of Debian unstable)")
    add("--without-etcd", action="store_true", help="measure only raftd")
    add("--data", type=Path, default=Path("/dev/shm"), metavar="FOLDER", help="with 2 GB free (default: /dev/shm)")
    options = parser.parse_args()
    if not options.data.is_dir():
        parser.error(f"--data: the folder {options.data} does not exist")
    if options.etcd and not (options.etcd.is_file() and os.access(options.etcd, os.X_OK)):
        parser.error(f"--etcd: {options.etcd} is not an executable")
    options.etcd = options.etcd and options.etcd.resolve()
    options.parts = [name for name in PARTS if name in options.parts]
    return options


def not_negative(text: str) -> float:
    return 0.0 if float(text) == 0 else positive(text)


if __name__ == "__main__":
    run(main)

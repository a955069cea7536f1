"""Usage: scripts/measure/etcd-api [--rounds N] [--seconds S] [--out FILE]

Three nodes of raftd and three of etcd by turns, both through etcd's API: puts and ranges by the JSON gateway (64 in
flight), events to 64 watches of the gateway, and one put to 10,000 watches on 100 streams. Needs h2load and etcd in
PATH (apt-get install nghttp2-client etcd-server; Debian starts etcd as a service: stop it). Prints the medians, and
writes all figures to FILE. scripts/measure/peers measures puts and ranges over gRPC.
"""

import json
import shutil
from pathlib import Path

from testbed.figures import median, table
from testbed.files import replace
from testbed.programs import REPOSITORY, Programs
from testbed.running import Arguments, fresh_folder, run

from benchmarks.etcd.load import measure
from benchmarks.etcd.same_api import SameApi, events_per_second, fan_out_ms
from benchmarks.peers.etcd_system import EtcdSystem
from benchmarks.peers.raftd_system import RaftdSystem

PACKAGES = {"h2load": "nghttp2-client", "etcd": "etcd-server"}


class QuietEtcd(EtcdSystem):
    flags = ("--logger=zap", "--log-level=error")


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--rounds", type=int, default=3, metavar="N", help="of everything (default: 3)")
    parser.add_argument("--seconds", type=int, default=2, metavar="S", help="of each measurement (default: 2)")
    parser.add_argument("--out", type=Path, default=REPOSITORY / "docs/benchmarks/etcd-api.json", metavar="FILE")
    options = parser.parse_args()
    if missing := [package for binary, package in PACKAGES.items() if not shutil.which(binary)]:
        raise SystemExit(f"etcd: programs are missing: apt-get install {' '.join(missing)}")
    programs = Programs.find()
    results: dict[str, dict[str, list[float]]] = {}
    for number in range(options.rounds):
        for name in sorted(["etcd", "raftd"], reverse=number % 2 == 0):
            folder = fresh_folder("etcd-api")
            system = QuietEtcd(Path("etcd"), folder) if name == "etcd" else RaftdSystem(programs.raftd, folder)
            try:
                system.start()
                for figure, value in measure_all(SameApi(name, system), options.seconds).items():
                    results.setdefault(figure, {}).setdefault(name, []).append(round(value, 1))
            finally:
                system.kill()
            shutil.rmtree(folder)
    replace(options.out, json.dumps(results, indent=1) + "\n")
    rows = [
        [figure, *(f"{median(by[name]):.1f}" if name in by else "" for name in ("raftd", "etcd"))]
        for figure, by in results.items()
    ]
    print(table([["", "raftd", "etcd"], *rows]))
    return 0


def measure_all(server: SameApi, seconds: int) -> dict[str, float]:
    figures = {}
    for operation in server.operations:
        before = server.system.main_thread_seconds(server.leader)
        found = measure(server, operation, 64, seconds)
        if found["doubt"]:
            raise SystemExit(f"{server.name}, gateway, {operation}: {found['doubt']}")
        figures[f"gateway {operation}, a second"] = found["requests_per_second"]
        figures[f"gateway {operation}, processor us"] = found["processor_us"]
        if server.name == "raftd":  # etcd has no single loop.
            used = server.system.main_thread_seconds(server.leader) - before
            figures[f"gateway {operation}, leader's loop us"] = 1e6 * used / found["answered"]
    figures["10,000 watches, ms"] = fan_out_ms(server, 100, 100)
    return figures | {"events a second": events_per_second(server, 64, seconds)}


if __name__ == "__main__":
    run(main)

"""Usage: scripts/prove/proxy [--clients N] [--period S] [--listeners N] [--volley N] [--seconds S] [--rounds N]
                     [--modes MODE…] [--seed S] [--untimed]

Three nodes behind the nginx of deploy/nginx.conf, and clients of the official Python SDK that write and listen through
it, while each node in turn is killed and started again, and then each in turn stopped by SIGTERM and started again. No
client may see a lost session; each log must have exactly its acknowledged entries; a call may fail only by a kill; no
change may stay untold by a stop. Exit status 1 when one of these does not hold.
"""

import argparse
import random
import time
from functools import partial
from typing import TYPE_CHECKING

from testbed.cluster import Cluster
from testbed.packages import require
from testbed.programs import Programs
from testbed.running import Arguments, conclude, fresh_folder, run
from testbed.timings import add_untimed, election_flags

from tools.proxy.nginx import Nginx

if TYPE_CHECKING:
    from tools.proxy.faults import Fault
    from tools.proxy.load import Load

# A log is read in one page at its end.
MAXIMUM_ENTRIES = 900


def main() -> int:
    options = parse()
    require("dev")
    from tools.proxy.load import Load
    from tools.proxy.repeats import check_repeats
    from tools.proxy.report import report
    from tools.proxy.verdict import judge

    programs = Programs.find()
    folder = fresh_folder("proxy")
    print(f"seed {options.seed}, modes {', '.join(options.modes)}", flush=True)
    broken = check_repeats(folder)
    with Cluster.on_free_ports(programs, folder, election_flags(options)) as cluster:
        cluster.start()
        with Nginx(folder, cluster.nodes, is_untimed=options.untimed) as nginx:
            load = Load(
                nginx.url,
                options.clients,
                options.listeners,
                options.modes,
                options.period,
                options.seed,
                options.untimed,
            )
            load.start()
            faults = disturb(cluster, nginx, load, options)
            load.finish()
        cluster.wait_caught_up()
        broken += judge(load, faults, nginx.passages(), cluster)
        print(report(load, faults, nginx.passages()))
    if conclude(folder, broken):
        return 1
    print("holds: no session lost, every acknowledged entry there once and in order, no change untold")
    return 0


def disturb(cluster: Cluster, nginx: Nginx, load: "Load", options: argparse.Namespace) -> "list[Fault]":
    """The whole time is shared out evenly: a third of a node's share it is down, the rest it works."""
    from tools.proxy.faults import one_fault
    from tools.proxy.volley import Volley

    share = options.seconds / (options.rounds * 2 * len(cluster.nodes))
    faults: list[Fault] = []
    for kind in ["SIGKILL", "SIGTERM"] * options.rounds:
        for node in cluster.nodes:
            ends = time.monotonic() + share
            time.sleep(share / 3)
            if load.tally.broken:
                return faults
            dice = random.Random(f"{options.seed}/volley/{len(faults)}")
            volley = Volley(nginx.port, f"volley-{len(faults)}", options.volley, dice)
            start = partial(nginx.start_node, cluster, node, options.untimed)
            faults.append(one_fault(cluster, node, kind, share / 3, volley, start))
            time.sleep(max(1.5, ends - time.monotonic()))
    return faults


def parse() -> argparse.Namespace:
    modes = ["auto", "legacy", "2026-07-28"]
    parser = Arguments(__doc__)
    add_untimed(parser)
    parser.add_argument("--clients", type=int, default=200, metavar="N", help="that write and read (default: 200)")
    parser.add_argument(
        "--period", type=float, default=5, metavar="S", help="from one call of a client to its next (default: 5)"
    )
    parser.add_argument("--listeners", type=int, default=12, metavar="N", help="that hear of changes (default: 12)")
    parser.add_argument(
        "--volley",
        type=int,
        default=60,
        metavar="N",
        help="writes sent at once around each signal; 0 for none (default: 60)",
    )
    parser.add_argument("--seconds", type=float, default=300, metavar="S", help="of kills and stops (default: 300)")
    parser.add_argument(
        "--rounds", type=int, default=1, metavar="N", help="how often each node is killed, and stopped (default: 1)"
    )
    parser.add_argument(
        "--modes", nargs="+", choices=modes, default=modes, help="of the clients, in turn (default: all)"
    )
    parser.add_argument("--seed", type=int, default=1, metavar="S", help="of when clients call (default: 1)")
    options = parser.parse_args()
    if options.seconds / options.period > MAXIMUM_ENTRIES:
        parser.error(
            f"a client can make {MAXIMUM_ENTRIES} entries at most: --seconds may be {MAXIMUM_ENTRIES} times --period"
        )
    return options


if __name__ == "__main__":
    run(main)

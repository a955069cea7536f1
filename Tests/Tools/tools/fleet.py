"""Usage: scripts/prove/fleet [--seed SEED]

Runs examples/fleet.py on three nodes, half of its workers in JavaScript, and kills the leader every 5 seconds while the
example kills its workers. Exit status 1 if a task is left after 15 minutes, a step was done twice, or a node fails.
The first run installs Node.js, and the client under .build.
"""

import os
import signal
import subprocess
import sys
import time

from testbed import children
from testbed.cluster import Cluster
from testbed.node import NodeFailure
from testbed.packages import require, require_debian
from testbed.programs import REPOSITORY, Programs
from testbed.running import Arguments, conclude, fresh_folder, run

CLIENT = REPOSITORY / "clients" / "python"
SECONDS_BETWEEN_KILLS = 5.0
LONGEST_SECONDS = 900.0
"""It needs about 40. When it takes so much longer, some task does not go on."""


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--seed", help="chooses which workers are killed")
    options = parser.parse_args()
    require("dev")
    require_debian("nodejs")
    seed = [] if options.seed is None else [f"--seed={options.seed}"]
    folder = fresh_folder("fleet")
    with Cluster.on_free_ports(Programs.find(), folder) as cluster:
        cluster.start()
        command = [sys.executable, "-B", f"{REPOSITORY}/examples/fleet.py", "--mixed", *seed]
        command += [node.url for node in cluster.nodes]
        with children.start(command, env=os.environ | {"PYTHONPATH": str(CLIENT / "src")}) as fleet:
            try:
                killed = kill_leaders(cluster, fleet)
            finally:
                if fleet.poll() is None:
                    # With its workers.
                    os.killpg(fleet.pid, signal.SIGKILL)
    print(f"{killed} leaders were killed")
    return conclude(folder, [f"the example exited with status {fleet.returncode}"] if fleet.returncode else [])


def kill_leaders(cluster: Cluster, fleet: children.Child) -> int:
    """Until the fleet is done; how many."""
    killed = 0
    deadline = time.monotonic() + LONGEST_SECONDS
    while time.monotonic() < deadline:
        try:
            fleet.wait(SECONDS_BETWEEN_KILLS)
            return killed
        except subprocess.TimeoutExpired:
            leader = cluster.wait_leader()
            leader.kill()
            killed += 1
            cluster.start([leader])
    raise NodeFailure(f"the fleet was not done within {LONGEST_SECONDS:.0f} s")


if __name__ == "__main__":
    run(main)

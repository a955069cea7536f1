"""Usage: scripts/prove month [--minutes MINUTES] [--seed SEED]

A month of unattended operation. Installs a cluster with the manual's commands, on two machines 2 ms apart and a third
at 40 ms. The chat example and LangGraph workers use it while disks are wiped and filled, links are throttled and cut,
the bucket fails, machines fail partially and nodes restart. The operator only undoes one delete and erases one user.
Exit status 1 unless the cluster resumes writes in time and heals after each fault, comes to rest, and has every
acknowledged message but no erased one, also after a restore. Needs root.
"""

from contextlib import ExitStack
from random import randrange

from testbed import namespaces
from testbed.links import HUB, Network
from testbed.machines.machine import Machine
from testbed.node import NodeFailure
from testbed.packages import require, require_debian
from testbed.partial_failures.faults import PACKAGES
from testbed.programs import Programs
from testbed.running import Arguments, conclude, fresh_folder, run
from testbed.s3 import S3Server

from tools.month.faults import Faults
from tools.month.installation import BACKUP_SETTINGS, NODE_SETTINGS, install


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--minutes", type=int, default=60, help="of faults; each kind occurs at least once")
    parser.add_argument("--seed", type=int, default=randrange(1_000_000), help="chooses the faults and their victims")
    options = parser.parse_args()
    if obstacle := namespaces.obstacle():
        raise NodeFailure(obstacle)
    require("dev")
    from tools.month.application import Application
    from tools.month.month import Month

    # Nothing can be downloaded from inside the namespaces.
    require_debian("curl", "jq", "rclone", *PACKAGES)
    programs, folder = Programs.find(), fresh_folder("month")
    print(f"seed {options.seed}", flush=True)
    violations: list[str] = []
    with ExitStack() as stack:
        network = stack.enter_context(Network(3))
        bucket = stack.enter_context(S3Server(folder / "bucket", host=HUB))
        machines = [
            stack.enter_context(Machine(folder / f"db{number}", site, programs, NODE_SETTINGS, BACKUP_SETTINGS))
            for number, site in enumerate(network.sites, 1)
        ]
        faults = Faults(machines, network, bucket, options.seed)
        try:
            install(machines, bucket)
            application = stack.enter_context(Application(machines, folder, options.seed))
            violations.extend(Month(machines, bucket, application, faults).run(options.minutes * 60))
        except NodeFailure as failure:
            violations.append(str(failure))
    return conclude(folder, violations)


if __name__ == "__main__":
    run(main)

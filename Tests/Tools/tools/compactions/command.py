"""Usage: scripts/prove/compactions [--rounds N] [--items N] [--mb MB] [--seed SEED] [--untimed]

In each round a worker compacts a conversation of the OpenAI Agents SDK. At a random request its run is cancelled, or
it or the leader is killed. Exit status 1 if a reader sees anything but the old or the new history, or if a cancelled
run keeps its lease; without --untimed, for more than a second.
"""

import os
from random import Random, randrange

from testbed.cluster import Cluster
from testbed.packages import require
from testbed.programs import REPOSITORY, Programs
from testbed.running import Arguments, conclude, fresh_folder, run
from testbed.timings import add_untimed, election_flags

CLIENT = REPOSITORY / "clients" / "python"
RELEASE_SECONDS = 1.0


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--rounds", type=int, default=30)
    parser.add_argument("--items", type=int, default=20_000, help="of the largest history")
    parser.add_argument("--mb", type=int, default=50, help="of the largest history")
    parser.add_argument("--seed", type=int, default=randrange(1_000_000), help="chooses sizes and the points of faults")
    add_untimed(parser)
    options = parser.parse_args()
    os.environ["OPENAI_AGENTS_DISABLE_TRACING"] = "1"
    require("dev")
    from .rounds import play
    from .worker import Round

    print(f"seed {options.seed}", flush=True)
    random = Random(options.seed)
    rounds = [Round.draw(random, number, options.items, options.mb * 10**6) for number in range(1, options.rounds + 1)]
    folder = fresh_folder("compactions")
    with Cluster.on_free_ports(Programs.find(), folder, election_flags(options)) as cluster:
        cluster.start()
        violations, slowest = play(cluster, rounds)
    print(f"a cancelled run's lease was free after at most {slowest:.2f} s")
    if slowest > RELEASE_SECONDS and not options.untimed:
        violations.append(f"a cancelled run kept its lease for more than {RELEASE_SECONDS:g} s")
    return conclude(folder, violations)


if __name__ == "__main__":
    run(main)

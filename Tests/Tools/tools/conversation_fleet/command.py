"""Usage: scripts/prove/conversation-fleet [--seconds SECONDS] [--seed SEED] [--no-lease | --unfenced]

Twenty workers run an agent of the OpenAI Agents SDK on 200 conversations, each turn under the conversation's lease.
Workers are killed, or paused beyond their lease, and the leader is killed every 5 seconds. Exit status 1 if a turn is
lost, duplicated or interleaved, or if a worker writes after its lease has ended. With either flag it must fail.
"""

import argparse
import os
import time
from random import randrange

from testbed.cluster import Cluster
from testbed.packages import require
from testbed.programs import REPOSITORY, Programs
from testbed.running import Arguments, conclude, fresh_folder, run

from tools.conversation_fleet.journal import Journal

CLIENT = REPOSITORY / "clients" / "python"
WORKERS = 20
CONVERSATIONS = 200


def main() -> int:
    options = parse()
    os.environ["OPENAI_AGENTS_DISABLE_TRACING"] = "1"
    require("dev")
    from tools.conversation_fleet.fleet import Fleet
    from tools.conversation_fleet.worker import Plan, warm_up

    warm_up()
    print(f"seed {options.seed}", flush=True)
    folder = fresh_folder("conversation-fleet")
    journal = Journal(folder / "journal")
    with Cluster.on_free_ports(Programs.find(), folder) as cluster:
        cluster.start()
        urls = [node.url for node in cluster.nodes]
        end = time.monotonic() + options.seconds
        plan = Plan(urls, journal, CONVERSATIONS, options.seed, end, not options.no_lease, not options.unfenced)
        fleet = Fleet(cluster, plan)
        violations = [f"{name} has failed" for name in fleet.run(WORKERS)]
        print("; ".join(f"{count} {fault}" for fault, count in sorted(fleet.faults.items())))
        if "the observer has failed" not in violations:
            violations += report(urls, journal, is_fenced=plan.takes_lease and plan.is_fenced)
    return conclude(folder, violations)


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument("--seconds", type=int, default=60, help="for how long turns are started")
    parser.add_argument("--seed", type=int, default=randrange(1_000_000), help="chooses conversations and victims")
    without = parser.add_mutually_exclusive_group()
    without.add_argument("--no-lease", action="store_true", help="workers take no lease")
    without.add_argument("--unfenced", action="store_true", help="workers take the lease, but write without it")
    return parser.parse_args()


def report(urls: list[str], journal: Journal, is_fenced: bool) -> list[str]:
    """Prints the figures, and returns the violations."""
    from raftd import Client

    from tools.conversation_fleet.judge import judge, stored_logs
    from tools.conversation_fleet.worker import TIMEOUT_SECONDS

    with Client(*urls, timeout=TIMEOUT_SECONDS) as client:
        logs = stored_logs(client)
    findings = judge(logs, journal)
    stored = len({item.turn for items in logs.values() for item in items})
    completed = len(journal.records("acknowledged"))
    rejected = len(journal.records("rejected"))
    print(f"{stored} turns are stored in {len(logs)} conversations; the runs of {completed} turns succeeded")
    print(f"{len(journal.records('lease lost'))} runs lost their lease; the cluster rejected a write of {rejected}")
    defects = {
        "lost turns": sorted(findings.lost),
        "duplicated turns": sorted(findings.duplicated),
        "interleaved turns": sorted(findings.interleaved),
        "writes after the lease was lost": [f"{turn} at {revision}" for turn, revision in sorted(findings.late_writes)],
    }
    print("; ".join(f"{defect}: {len(cases)}" for defect, cases in defects.items()))
    violations = [f"{defect}, such as {', '.join(cases[:5])}" for defect, cases in defects.items() if cases]
    if not completed:
        violations.append("no run succeeded")
    if is_fenced and not rejected:
        violations.append("no write was rejected, so no fence was shown to hold")
    return violations


if __name__ == "__main__":
    run(main)

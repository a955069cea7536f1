"""The run: puts everything up, goes through the epochs, takes everything down."""

import time
from contextlib import ExitStack, closing
from pathlib import Path

from testbed.archive import ARCHIVED, gauge
from testbed.comparison import agreement
from testbed.links import Link, Network
from testbed.node import NodeFailure
from testbed.programs import Programs
from testbed.small_disk import SmallDisk
from testbed.terms import elections

from . import summary
from .availability import Availability
from .clients_process import ClientsProcess
from .epoch import Epoch
from .faults import Faults
from .judge import Judge
from .links import Links
from .machines import Machines
from .roster import IN, Roster
from .schedule import Fault, epochs
from .state import State

NODES = 7
# Seven nodes share the machine with their clients; small segments and frequent snapshots, so that whoever was away gets
# one.
FLAGS = [
    "--heartbeat-interval=100",
    "--election-timeout-min=600",
    "--election-timeout-max=1000",
    "--segment-size=128KiB",
    "--max-value-size=4KiB",
    "--snapshot-entries=500",
    "--archive-after=0",
]
# Twice the history of the events, and what is made ahead.
DISK_MEBIBYTES = 320


class Torture:
    def __init__(self, programs: Programs, simulator: Path, state: State, path: Path, rate: float, link: Link):
        self.programs = programs
        self.state = state
        self.path = path
        self.rate = rate
        self.link = link
        self.data = Path(state.data)
        self.histories = self.data / "histories"
        self.histories.mkdir(parents=True, exist_ok=True)
        self.schedule = epochs(state.seed, state.minutes, Faults.kinds(), state.only)
        self.availability = Availability()
        self.began = time.monotonic() - state.seconds
        self.judge = Judge(simulator)
        for history in state.unchecked:
            self.judge.submit(Path(history))

    def run(self) -> None:
        """Raises NodeFailure for a violation."""
        (self.data / "schedule.txt").write_text(_text(self.schedule))
        try:
            with ExitStack() as stack:
                self.set_up(stack)
                try:
                    self.go_through()
                    self.agreement = agreement(self.cluster, self.roster.nodes(IN))
                    if not all(gauge(node, ARCHIVED) for node in self.roster.nodes(IN)):
                        raise NodeFailure("a member has no archived entries")
                except NodeFailure:
                    self.machines.keep_files()
                    raise
            self.judge.finish()
            self.take_verdicts()
        finally:
            self.judge.abandon()
            self.state.save(self.path)

    def set_up(self, stack: ExitStack) -> None:
        network = stack.enter_context(Network(NODES))
        disks = {node_id: stack.enter_context(self.disk(node_id)) for node_id in self.state.roster}
        folders = [disk.path for disk in disks.values()]
        self.cluster = network.cluster(self.programs, self.data, FLAGS, founders=self.state.founders, folders=folders)
        stack.enter_context(self.cluster)
        self.links = Links(self.cluster.nodes, network, self.link)
        self.machines = Machines(self.cluster, disks)
        self.roster = Roster(self.machines, self.state.roster, self.save)
        self.faults = Faults(self.machines, self.roster, self.links, self.state.founders)
        self.cluster.start(self.roster.nodes(IN))
        seed = f"{self.state.seed}/{self.state.epochs_begun}"
        self.clients = ClientsProcess(self.cluster, self.histories, self.rate, seed, self.data / "clients.log")
        stack.enter_context(closing(self.clients))

    def disk(self, node_id: str) -> SmallDisk:
        return SmallDisk(self.data / "disks" / node_id, DISK_MEBIBYTES, self.data / f"{node_id}.img")

    def go_through(self) -> None:
        while self.state.epochs_done < len(self.schedule):
            schedule = self.schedule[self.state.epochs_done]
            self.state.epochs_begun += 1
            self.save()
            print(f"epoch {self.state.epochs_done + 1} of {len(self.schedule)}", flush=True)
            finished = Epoch(
                self.state.epochs_begun,
                schedule,
                self.state,
                self.machines,
                self.roster,
                self.links,
                self.clients,
                self.faults,
                self.availability,
            ).run()
            self.state.epochs_done += 1
            self.take(finished)
            self.take_verdicts()
            print(self.figures(), flush=True)

    def take(self, finished: dict) -> None:
        gap, gap_of_all = self.availability.longest_gap(finished["gaps"])
        self.state.longest_gap = max(self.state.longest_gap, gap)
        self.state.longest_gap_of_all = max(self.state.longest_gap_of_all, gap_of_all)
        self.state.count(finished)
        self.state.unchecked.append(finished["path"])
        self.save()
        self.judge.submit(Path(finished["path"]))

    def take_verdicts(self) -> None:
        for violation in self.judge.violations:
            raise NodeFailure(violation)
        taken = self.judge.take()
        self.state.checked += taken.clean
        self.state.unchecked = self.state.unchecked[taken.clean :]
        self.state.checker_seconds += taken.seconds
        self.state.longest_check = max(self.state.longest_check, taken.longest)

    def save(self) -> None:
        self.state.seconds = time.monotonic() - self.began
        self.state.save(self.path)

    def figures(self) -> str:
        return summary.figures(self.state, len(elections([node.log for node in self.cluster.nodes])))


def _text(schedule: list[list[Fault]]) -> str:
    lines = []
    for number, epoch in enumerate(schedule, 1):
        lines += [f"epoch {number}", *(f"  {fault}" for fault in epoch)]
    return "\n".join(lines) + "\n"

"""The failures of a month. Each leaves a majority able to work, except for a power failure of all machines."""

import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, closing, contextmanager, nullcontext
from dataclasses import replace
from functools import partial
from itertools import combinations
from random import Random

from testbed.links import Link, Network
from testbed.machines.machine import Machine
from testbed.machines.services import NODE, POLL_SECONDS
from testbed.node import NodeFailure
from testbed.partial_failures.connections import Connections
from testbed.partial_failures.faults import ANY_STALL, FAULTS, phases
from testbed.periods import Period
from testbed.s3 import S3Server
from testbed.units import is_orderly_restart

from .health import leader, wait_healthy
from .outages import ROUND_TRIP_SECONDS

NEAR, FAR = Link(rtt_ms=2), Link(rtt_ms=ROUND_TRIP_SECONDS * 1000)
REPLACEMENT_SECONDS = 75.0
"""The minute of `replace-after`, and the beginning of the transfer."""
START_SECONDS = 30.0
"""For a node to load its data, which depends on the CPU and the disk instead of a timer."""
PATIENT_CURL = "curl --silent --retry 120 --retry-delay 1 --retry-all-errors --cacert /etc/raftd/ca.pem"
PARTIAL_FAULTS = {ANY_STALL.description: ANY_STALL} | {
    FAULTS[name].description: FAULTS[name]
    for name in (
        *("incoming_all", "incoming_reset", "outgoing_all", "outgoing_reset", "mtu"),
        *("disk_hangs", "disk_read_only", "disk_mounted_over", "descriptors_reset", "cpu"),
    )
}

Fault = Callable[[Machine], None]
Condition = Callable[[], AbstractContextManager[None]]


class Faults:
    """A fault hits one machine, while a condition impairs the links or the bucket. All end by themselves."""

    def __init__(self, machines: list[Machine], network: Network, bucket: S3Server, seed: int):
        self._machines, self._network, self._bucket = machines, network, bucket
        self.blackouts: list[Period] = []
        """From each power failure of all machines until a majority of the nodes has started."""
        self.partial_failures: list[Period] = []
        self._random = Random(seed)
        self._conditions: dict[str, Condition] = {
            "throttled links": self._throttled,
            "a bucket that hangs": bucket.paused,
            "an unreachable bucket": self._bucket_unreachable,
            "nothing else": nullcontext,
        }
        self._faults: dict[str, Fault] = {
            "a wiped disk": self._wipe,
            "a full disk": self._fill,
            "an isolated machine": self._isolate,
            "a cut link": self._cut_link,
            "a crash": self._crash,
            "a rolling restart": self._restart_all,
            "a power failure of all machines": self._crash_all,
            **{name: partial(self._impair, name) for name in PARTIAL_FAULTS},
        }
        self.kinds = len(self._faults)
        self._next_fault, self._next_condition = self._rounds(list(self._faults)), self._rounds(list(self._conditions))
        self._set_links()

    def inject(self, announce: Callable[[str], None]) -> None:
        """The next fault, until the cluster is healthy again. Raises NodeFailure if it does not heal."""
        fault, condition = next(self._next_fault), next(self._next_condition)
        head, other = leader(self._machines), self._random.choice(self._machines)
        victim = head if self._random.random() < 0.4 else other
        announce(f"{fault} ({victim.name}; {head.name} leads), with {condition}")
        crashes = victim.services.crashes
        earlier = len(crashes)
        with self._conditions[condition]():
            self._pause(3, 8)
            self._faults[fault](victim)
            self._pause(3, 8)
        wait_healthy(self._machines)
        if fault in PARTIAL_FAULTS and PARTIAL_FAULTS[fault].may_exit:
            crashes[earlier:] = [status for status in crashes[earlier:] if not is_orderly_restart(status)]

    def _rounds(self, names: list[str]) -> Iterator[str]:
        while True:
            yield from self._random.sample(names, len(names))

    def _pause(self, least: float, most: float) -> None:
        time.sleep(self._random.uniform(least, most))

    def _wipe(self, victim: Machine) -> None:
        victim.wipe()
        victim.power_on()
        time.sleep(REPLACEMENT_SECONDS)

    def _fill(self, victim: Machine) -> None:
        victim.disk.fill()
        self._pause(20, 60)
        victim.disk.free()

    def _isolate(self, victim: Machine) -> None:
        """Also from the clients and the bucket."""
        self._network.isolate(victim.site)
        self._pause(10, 40)
        self._network.isolate()

    def _cut_link(self, victim: Machine) -> None:
        """Both ends still reach the third machine."""
        other = self._random.choice([each for each in self._machines if each is not victim])
        self._network.cut(victim.site, other.site)
        self._pause(10, 40)
        self._network.isolate()

    def _impair(self, name: str, victim: Machine) -> None:
        """For longer than an outage may last, but too briefly for a hidden disk to be replaced."""
        start = time.monotonic()
        with ExitStack() as stack:
            host, *peers = (
                machine.as_host(stack.enter_context(closing(Connections(self._network.namespace(machine.site)))))
                for machine in sorted(self._machines, key=lambda each: each is not victim)
            )
            is_flapping = self._random.random() < 0.3
            for on, off in phases(self._random.uniform(25, 35), is_flapping, self._random):
                with PARTIAL_FAULTS[name].inject(host, peers):
                    time.sleep(on)
                time.sleep(off)
        self.partial_failures.append(Period(start, time.monotonic()))

    def _crash(self, victim: Machine) -> None:
        victim.power_off()
        self._pause(1, 30)
        victim.power_on()

    def _restart_all(self, first: Machine) -> None:
        """It waits for each node, but not for a healthy cluster: a failing bucket would prevent that."""
        for machine in sorted(self._machines, key=lambda each: each is not first):
            machine.services.stop(NODE)
            machine.services.start(NODE)
            machine.run(f"{PATIENT_CURL} {machine.url}/readyz")

    def _crash_all(self, _: Machine) -> None:
        start = time.monotonic()
        for machine in self._machines:
            machine.power_off()
        before = {machine: machine.completed_starts() for machine in self._machines}
        for machine in self._machines:
            machine.power_on()
        while sum(machine.completed_starts() > count for machine, count in before.items()) <= len(before) // 2:
            if time.monotonic() > start + START_SECONDS:
                raise NodeFailure(f"no majority has started {START_SECONDS:g} s after a power failure")
            time.sleep(POLL_SECONDS)
        self.blackouts.append(Period(start, time.monotonic()))

    @contextmanager
    def _throttled(self) -> Iterator[None]:
        self._set_links(mbit=self._random.choice([2, 10]), loss_percent=self._random.choice([0, 1]))
        yield
        self._set_links()

    @contextmanager
    def _bucket_unreachable(self) -> Iterator[None]:
        namespaces = [self._network.namespace(machine.site) for machine in self._machines]
        for namespace in namespaces:
            namespace.configure(f"rule add dport {self._bucket.port} prohibit")
        yield
        for namespace in namespaces:
            namespace.configure(f"rule delete dport {self._bucket.port} prohibit")

    def _set_links(self, mbit: float = 0, loss_percent: float = 0) -> None:
        for one, other in combinations(self._machines, 2):
            link = FAR if other is self._machines[-1] else NEAR
            self._network.set(one.site, other.site, replace(link, mbit=mbit, loss_percent=loss_percent))

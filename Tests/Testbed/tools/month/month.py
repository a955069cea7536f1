"""The course of a run: faults with the operator's two tasks among them, and then the checks."""

import time
from collections import Counter
from collections.abc import Iterator

from testbed.machines.machine import Machine
from testbed.machines.services import NODE
from testbed.periods import Period, gaps
from testbed.s3 import S3Server

from . import health, judge, operator, outages
from .application import Application
from .faults import Faults

QUIET_SECONDS = 10
"""Of load between two faults."""


class Month:
    def __init__(self, machines: list[Machine], bucket: S3Server, application: Application, faults: Faults):
        self._machines, self._bucket, self._application, self._faults = machines, bucket, application, faults
        self._begin = time.monotonic()
        self._events: list[tuple[float, str]] = []
        self._injected = 0

    def run(self, seconds: float) -> Iterator[str]:
        """Yields the violations. Raises NodeFailure for one after which the run cannot continue."""
        self._inject_until(seconds / 3)
        self._announce("chats are deleted by mistake")
        operator.delete_by_mistake(self._application)
        self._inject_until(0)
        self._announce(f"undo: {operator.undo(self._machines[2])}")
        self._inject_until(seconds * 2 / 3)
        self._announce("a user is erased")
        operator.erase(self._application, self._machines, self._bucket)
        self._inject_until(seconds, self._faults.kinds)
        end = time.monotonic()
        self._application.dismiss()
        self._report(end)
        yield from self._check_outages(Period(self._events[0][0], end))
        yield from self._check_cluster()
        yield from self._check_restore()
        for machine in self._machines:
            yield from (f"{machine.name}'s node has exited with {status}" for status in machine.services.crashes)

    def _inject_until(self, seconds: float, faults: int = 0) -> None:
        """At least one fault, and `faults` in the whole run."""
        least = max(faults, self._injected + 1)
        while self._injected < least or time.monotonic() < self._begin + seconds:
            time.sleep(QUIET_SECONDS)
            self._faults.inject(self._announce)
            self._injected += 1

    def _announce(self, event: str) -> None:
        self._events.append((time.monotonic(), event))
        print(f"{time.strftime('%T', time.gmtime())} {event}", flush=True)

    def _report(self, end: float) -> None:
        users = self._application.users
        messages: Counter[str] = Counter()
        for user in users:
            messages[user.prefix.partition("/")[0]] += sum(map(len, user.acknowledged.values()))
            if user.errors:
                print(f"{user.prefix}: {len(user.errors)} calls failed, the last with {user.errors[-1]:.300}")
        print(f"{self._injected} faults in {end - self._begin:.0f} s; acknowledged messages: {dict(messages)}")

    def _check_outages(self, run: Period) -> Iterator[str]:
        of_all = gaps((at for user in self._application.users for at in user.write_times), run)
        of_probe = gaps(self._application.probe.write_times, run)
        for whom, periods in {"any client": of_all, "one client of all nodes": of_probe}.items():
            longest = max(periods, key=lambda gap: gap.seconds)
            print(f"the longest time without a successful write of {whom}: {self._describe(longest)}")
        print(f"the longest time without a majority: {max(each.seconds for each in self._faults.blackouts):.1f} s")
        for outage, limit in outages.too_long(of_probe, self._faults.blackouts, self._faults.partial_failures):
            yield f"a client of all nodes could not write for {self._describe(outage)}; the limit is {limit:.1f} s"

    def _describe(self, outage: Period) -> str:
        _, event = max(each for each in self._events if each[0] <= outage.end)
        return f"{outage.seconds:.1f} s, during {event}"

    def _check_cluster(self) -> Iterator[str]:
        self._announce("checking the cluster")
        first = self._machines[0]
        yield from judge.violations(self._application, self._machines)
        if places := operator.places_with(self._application.erased, self._machines, self._bucket):
            yield f"the erased user is in {places}"
        health.wait_at_rest(self._machines)
        first.run("raftctl verify\nraftctl health --production --wait 2m  # Ready for production.")

    def _check_restore(self) -> Iterator[str]:
        """As the runbook says for the loss of all machines."""
        self._announce("checking a restore")
        first = self._machines[0]
        for machine in self._machines:
            machine.wipe()
        first.run(f"raftctl restore /var/lib/raftd --latest --node-id db1 --advertise-addr {first.site.host}:7001")
        first.services.start(NODE)
        first.run("raftctl health --wait 60s")
        yield from (f"restored: {each}" for each in judge.violations(self._application, [first]))
        if places := operator.places_with(self._application.erased, self._machines, self._bucket):
            yield f"restored: the erased user is in {places}"

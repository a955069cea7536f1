"""Observes the cluster with raftctl, without changing it. These functions raise NodeFailure."""

import json
import time
from typing import Any

from testbed.machines.machine import Machine
from testbed.machines.services import BACKUP
from testbed.node import NodeFailure

HEAL_SECONDS = 300
REST_SECONDS = 30
REST_ATTEMPTS = 16
REST_ENTRIES = 15
"""An idle shipper reports every 15 s, and a comparison of the state hashes follows each report: five entries in all."""


def wait_healthy(machines: list[Machine]) -> None:
    for machine in machines:
        machine.run(f"raftctl health --wait {HEAL_SECONDS}s  # members=3")


def status(machine: Machine) -> Any:
    """Waits for a leader, since leadership may be moving."""
    for _ in range(HEAL_SECONDS):
        found = json.loads(machine.run("raftctl status --output json || true") or "{}")
        if found.get("leader_id"):
            return found
        time.sleep(1)
    raise NodeFailure(f"{machine.name} knows no leader")


def leader(machines: list[Machine]) -> Machine:
    name = status(machines[0])["leader_id"]
    return next(machine for machine in machines if machine.name == name)


def wait_at_rest(machines: list[Machine]) -> None:
    """Until no election, expiry, archiving, transfer or write has taken place for REST_SECONDS."""
    # Each check whether a backup is due is a write.
    for machine in machines:
        machine.services.stop_timer()
    after = status(machines[0])
    for _ in range(REST_ATTEMPTS):
        time.sleep(REST_SECONDS)
        before, after = after, status(machines[0])
        entries = after["members"][0]["last_applied"] - before["members"][0]["last_applied"]
        if entries <= REST_ENTRIES and _sizes(before) == _sizes(after):
            break
    else:
        raise NodeFailure(f"the cluster is not at rest: {entries} entries, and {_sizes(before)} became {_sizes(after)}")
    for machine in machines:
        machine.services.start(BACKUP)


def _sizes(status: Any) -> list[int]:
    fields = ("sessions_resident", "sessions_archived", "contents_size", "contents_missing")
    return [status["term"], *(member[field] for member in status["members"] for field in fields)]

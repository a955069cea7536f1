"""Compares what the cluster stores with what was acknowledged to its users."""

from collections import Counter
from collections.abc import Iterator

from testbed.machines.machine import Machine

from .application import Application


def violations(application: Application, machines: list[Machine]) -> Iterator[str]:
    """Reads every conversation from every node."""
    for machine in machines:
        client = application.client("judge", machine.url, timeout=50)
        yield from (f"{machine.name} still has {name}" for name in client.sessions() if application.erased in name)
        for user in (each for each in application.users if each.name != application.erased):
            for conversation, acknowledged in user.acknowledged.items():
                for defect in _defects(list(acknowledged), user.stored(client, conversation)):
                    yield f"{machine.name}, {conversation}: {defect:.200}"


def _defects(acknowledged: list[str], stored: list[str]) -> Iterator[str]:
    """A message whose write failed may be stored too."""
    copies, expected = Counter(stored), set(acknowledged)
    yield from (f"{copies[message]} copies of {message}" for message in copies if copies[message] > 1)
    yield from (f"lost: {message}" for message in acknowledged if message not in copies)
    if [each for each in copies if each in expected] != [each for each in acknowledged if each in copies]:
        yield "the messages are out of order"

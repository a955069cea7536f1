"""The packaged units of systemd."""

import re

from .programs import REPOSITORY

UNITS = REPOSITORY / "deploy/systemd"


def setting(unit: str, name: str) -> str | None:
    found = re.search(rf"(?m)^{name}=(.*)", (UNITS / f"{unit}.service").read_text())
    return found[1] if found else None


def is_orderly_restart(status: int) -> bool:
    """Whether a node with this exit status has not crashed, and is restarted by raftd.service."""
    return status >= 0 and str(status) not in (setting("raftd", "RestartPreventExitStatus") or "").split()

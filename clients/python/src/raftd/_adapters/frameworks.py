"""The releases of the agent frameworks that the adapters were tested with, and access to their frames."""

import re
import sys
from collections.abc import Iterator, Mapping
from importlib import metadata
from types import FrameType

from .._base.errors import RaftdError

TESTED = {
    "claude-agent-sdk": ("0.2.205", "0.2.205"),
    "google-adk": ("2.17.1", "2.18.0"),
    "langgraph": ("1.3.1", "1.3.6"),
    "langgraph-checkpoint": ("4.4.0", "4.4.2"),
    "openai-agents": ("0.28.0", "0.30.0"),
}


def call_stack() -> Iterator[FrameType]:
    """The frames of the running task, innermost first."""
    frame: FrameType | None = sys._getframe()
    while frame := frame and frame.f_back:
        yield frame


def module_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__"))


def check_minimums(extra: str, minimums: Mapping[str, tuple[int, ...]]) -> None:
    """Raises ImportError for a package that is too old, as it can be if raftd was installed without the extra."""
    for package, minimum in minimums.items():
        installed = _installed(package)
        if (0,) < tuple(map(int, re.findall(r"\d+", installed))) < minimum:
            wanted = ".".join(map(str, minimum))
            raise ImportError(f"raftd needs {package} {wanted} or later, not {installed}: pip install 'raftd[{extra}]'")


def _installed(package: str) -> str:
    return next((each.version for each in metadata.distributions(name=package)), "(unknown version)")


def unsupported(package: str, problem: object) -> RaftdError:
    """The error for a framework that does not behave as its adapter expects."""
    oldest, newest = TESTED[package]
    advice = f"raftd was tested with {oldest} to {newest}. Install one of those, or upgrade raftd."
    return RaftdError(f"{package} {_installed(package)}: {problem}. {advice}")

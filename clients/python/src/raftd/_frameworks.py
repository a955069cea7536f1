"""The releases of the agent frameworks that the adapters were tested with, and access to their frames."""

import re
import sys
from collections.abc import Iterator
from importlib import metadata
from types import FrameType

from ._errors import RaftdError

TESTED = {
    "claude-agent-sdk": ("0.2.205", "0.2.205"),
    "google-adk": ("2.17.1", "2.17.1"),
    "langgraph": ("1.0.1", "1.3.6"),
    "langgraph-checkpoint": ("3.0.0", "4.4.2"),
    "openai-agents": ("0.28.0", "0.30.0"),
}


def call_stack() -> Iterator[FrameType]:
    """The frames of the running task, innermost first."""
    frame: FrameType | None = sys._getframe()
    while frame := frame and frame.f_back:
        yield frame


def module_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__"))


def is_tested(package: str) -> bool:
    versions = (*TESTED[package], _installed(package))
    oldest, newest, installed = ([*map(int, re.findall(r"\d+", each))] for each in versions)
    return oldest <= installed <= newest


def _installed(package: str) -> str:
    return next((each.version for each in metadata.distributions(name=package)), "(unknown version)")


def unsupported(package: str, problem: object) -> RaftdError:
    """The error for a framework that does not behave as its adapter expects."""
    oldest, newest = TESTED[package]
    advice = f"raftd was tested with {oldest} to {newest}. Install one of those, or upgrade raftd."
    return RaftdError(f"{package} {_installed(package)}: {problem}. {advice}")

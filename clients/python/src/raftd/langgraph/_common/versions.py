"""The versions of channels: a count and a random fraction as text, in the form of LangGraph's own savers."""

from secrets import randbelow

from langgraph.checkpoint.base import Checkpoint


def next_version(current: str | int | float | None) -> str:
    """A greater version that no other branch has, also in programs that seed `random`."""
    return _text(int(str(current or 0).split(".")[0]) + 1, randbelow(10**16))


def convert_numbers(checkpoint: Checkpoint) -> None:
    """Turns the plain numbers of release 0.3 into text in the same order. LangGraph cannot compare the two kinds."""
    for versions in (checkpoint["channel_versions"], *checkpoint["versions_seen"].values()):
        versions.update({name: _text(count, 0) for name, count in versions.items() if isinstance(count, int)})


def _text(count: int, fraction: int) -> str:
    return f"{count:032}.{fraction:016}"

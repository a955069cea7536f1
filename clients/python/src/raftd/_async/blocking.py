"""Work on files, which must not hold up the event loop."""

from asyncio import to_thread as run_blocking

__all__ = ["run_blocking"]

"""Work on files, which the caller's thread does itself."""

from operator import call as run_blocking

__all__ = ["run_blocking"]

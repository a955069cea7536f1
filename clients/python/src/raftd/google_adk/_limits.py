"""What to do, in ADK's terms, about a write that is too large."""

from collections.abc import Iterator
from contextlib import contextmanager

from .._base.errors import InvalidRequest

ADVICE = (
    "Keep attachments and large values in an artifact service, and only their names in events and state. "
    "ADK's SaveFilesAsArtifactsPlugin does that for the files in a user's message."
)


@contextmanager
def with_advice() -> Iterator[None]:
    try:
        yield
    except InvalidRequest as error:
        if error.code.endswith("too_large"):
            error.args = (f"{error} {ADVICE}",)
        raise

"""Decides whether a node's local state is recent enough for the holder of a lease."""

import re
from dataclasses import dataclass

from ._messages import Answer, Request

_ENTITY_TAG = re.compile(r'(?:W/)?"(\d{1,20})(?:-[a-z]+)?"')
_MEMBER = re.compile(rb'"(?:revision|token)": ?(\d{1,20})')


class Revisions:
    """What the responses to one client have shown of the cluster's history."""

    def __init__(self) -> None:
        self.highest = 0
        self.gaps = 0
        """The attempts to write a session log that ended without a revision, such as a fork or a timeout."""

    def saw(self, revision: int) -> None:
        if revision > self.highest:
            self.highest = revision

    def note(self, request: Request, answer: Answer | None) -> None:
        """Call it after every attempt, also one without a response."""
        if answer is not None and (revision := _revision_in(answer)) is not None:
            self.saw(revision)
        elif request.is_write and request.path.startswith("/v1/sessions"):
            self.gaps += 1

    def required_by(self, grant: "Grant") -> int | None:
        """The revision that a stale read must have reached. None if it is unknown."""
        return max(grant.token, self.highest) if grant.is_held and self.gaps == grant.gaps else None


@dataclass
class Grant:
    """A state that includes the grant of a lease also includes every write of the earlier holders."""

    token: int
    """The revision of the grant."""
    gaps: int
    """`Revisions.gaps` before the lease was requested."""
    is_held: bool = True


def _revision_in(answer: Answer) -> int | None:
    """Bodies that begin with a user's data have one of the two headers."""
    if (revision := answer.store_revision) is not None:
        return revision
    tag = answer.headers.get("etag")
    match = _MEMBER.search(answer.body) if tag is None else _ENTITY_TAG.fullmatch(tag)
    return None if match is None else int(match[1])

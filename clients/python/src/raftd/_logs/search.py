"""Text search in session logs: `/v1/search`."""

from dataclasses import dataclass
from datetime import datetime
from typing import Literal, get_args

from .._http.messages import Answer, Call, Page, Request, query
from .sessions import time_of

MatchMode = Literal["substring", "words"]


@dataclass(frozen=True)
class Match:
    """An entry that contains the text."""

    session: str
    """The name of the log. In a user's `search`, the id that the adapter takes."""
    index: int
    """For a match in the title, the log's first index."""
    timestamp: datetime | None
    excerpt: str
    """The match, with the text around it."""


def page(
    text: str, prefix: str, match: MatchMode, limit: int, after: str | None
) -> Call[tuple[list[Match], str | None]]:
    """The matches, which may be none, and the `after` of the next page."""
    if match not in get_args(MatchMode):
        raise ValueError(f'match must be "substring" or "words", not {match!r}')

    def read(answer: Answer) -> tuple[list[Match], str | None]:
        document = answer.json()
        found = [
            Match(each["session"], each["index"], time_of(each["timestamp"]), each["excerpt"])
            for each in document["matches"]
        ]
        return found, document["next"]

    path = "/v1/search" + query(text=text, prefix=prefix, match=match, limit=limit, start_after=after)
    return Call(Request(f"search sessions {prefix}*", "GET", path), read)


def matches(text: str, prefix: str, match: MatchMode, after: str | None = None) -> Call[Page[Match]]:
    call = page(text, prefix, match, 100, after)

    def read(answer: Answer) -> Page[Match]:
        found, following = call.read(answer)
        return Page(found, None if following is None else matches(text, prefix, match, following))

    return Call(call.request, read)

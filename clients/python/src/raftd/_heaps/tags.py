"""Tags of heap snapshots: `/v1/heaps`."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from functools import partial

from .._http.messages import Answer, Call, Page, Request, json_request, paged, query, segment


@dataclass(frozen=True)
class TaggedHeap:
    """A heap with its tags."""

    heap: str
    tags: dict[str, str]


def tagged(tags: Mapping[str, str], prefix: str, start_after: str | None = None) -> Call[Page[TaggedHeap]]:
    """The heaps that have all these tags."""
    wanted = [f"{key}={value}" for key, value in tags.items()]
    path = "/v1/heaps" + query(tag=wanted, prefix=prefix, start_after=start_after)
    request = Request(f"list heaps {prefix}*", "GET", path)
    return paged(request, "results", lambda each: TaggedHeap(each["heap"], each["tags"]), partial(tagged, tags, prefix))


def tags(heap: str) -> Call[dict[str, str]]:
    return Call(Request(f"read tags of heap {heap}", "GET", _path(heap)), _tags)


def replace(heap: str, tags: Mapping[str, str]) -> Call[dict[str, str]]:
    return Call(json_request(f"replace tags of heap {heap}", "PUT", _path(heap), dict(tags)), _tags)


def merge(heap: str, changes: Mapping[str, str | None]) -> Call[dict[str, str]]:
    return Call(json_request(f"merge tags of heap {heap}", "PATCH", _path(heap), dict(changes)), _tags)


def delete(heap: str, keys: Iterable[str]) -> Call[dict[str, str]]:
    return merge(heap, dict.fromkeys(keys))


def _path(heap: str) -> str:
    return f"/v1/heaps/{segment(heap)}/tags"


def _tags(answer: Answer) -> dict[str, str]:
    found: dict[str, str] = answer.json()["tags"]
    return found

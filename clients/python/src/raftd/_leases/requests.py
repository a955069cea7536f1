"""Leases, rights that one client has at a time for as long as it renews them: `/v1/leases`."""

from dataclasses import dataclass, replace
from functools import partial
from os import getpid
from socket import gethostname
from typing import Any

from .._http.lanes import Lane
from .._http.messages import Answer, Call, Page, Request, json_request, paged, query, segment, thing

MAX_RENEWED = 1000
"""The leases of one request."""


def this_process() -> str:
    """The owner of a lease, unless the program names one. A forked process has another name."""
    return f"{gethostname()}:{getpid()}"


@dataclass(frozen=True)
class Terms:
    """What a client wants to hold, and how."""

    lease: str
    owner: str
    ttl: float
    value: str
    wait: float


@dataclass(frozen=True)
class Holder:
    """The current holder of a lease."""

    lease: str
    owner: str
    value: str
    """A value that the owner publishes, such as its address."""
    token: int
    """The fencing token of this grant. Every later grant has a higher one."""
    ttl: float
    """Seconds from a renewal until the lease expires."""


def acquire(terms: Terms, wait: float) -> Call[int]:
    """Returns the token. The node waits so many seconds for the lease."""
    document = {"owner": terms.owner, "ttl": terms.ttl, "value": terms.value, "wait": wait}
    request = json_request(f"acquire lease {terms.lease}", "PUT", _path(terms.lease), document)
    return Call(request, lambda answer: int(answer.json()["token"]), wait=wait)


def renew(lease: str, token: int, time_limit: float) -> Call[int]:
    """Returns the token, so that only raftd's own response counts as a renewal."""
    request = json_request(f"renew lease {lease}", "POST", _path(lease) + "/renew", {"token": token})
    return Call(replace(request, lane=Lane.RENEWAL), lambda answer: int(answer.json()["token"]), time_limit=time_limit)


def renew_all(held: list[tuple[str, int]], time_limit: float) -> Call[set[str]]:
    """Takes names and tokens. Returns the names of those that are no longer held."""
    document = {"renew": [{"name": text_of(name), "token": token} for name, token in held]}
    request = replace(json_request("renew leases", "POST", "/v1/leases", document), lane=Lane.RENEWAL)
    return Call(request, lambda answer: set(answer.json()["lost"]), time_limit=time_limit)


def release(lease: str, token: int, time_limit: float) -> Call[None]:
    request = Request(f"release lease {lease}", "DELETE", _path(lease) + query(token=token))
    return Call(request, lambda answer: None, time_limit=time_limit)


def holder(lease: str, after: int | None, wait: float) -> Call[Holder | None]:
    """The node waits so many seconds until somebody else holds it than the owner of the token `after`."""

    def read(answer: Answer) -> Holder | None:
        return None if answer.status == 404 else _holder(lease, answer.json())

    path = _path(lease) + query(after=after, wait=wait)
    request = Request(f"read lease {lease}", "GET", path, reads=thing("lease", lease))
    return Call(request, read, is_optional=True, wait=wait)


def holders(prefix: str, start_after: str | None = None) -> Call[Page[Holder]]:
    path = "/v1/leases" + query(prefix=prefix, start_after=start_after)
    request = Request(f"list leases {prefix}*", "GET", path)
    return paged(request, "leases", lambda each: _holder(each["name"], each), partial(holders, prefix))


def _holder(lease: str, members: dict[str, Any]) -> Holder:
    return Holder(lease, members["owner"], members["value"], members["token"], members["ttl"])


def text_of(lease: str | bytes) -> str:
    return lease if isinstance(lease, str) else lease.decode()


def _path(lease: str) -> str:
    return f"/v1/leases/{segment(lease)}"

"""Keys and their values: `/v1/kv`."""

from dataclasses import dataclass
from functools import partial

from .._core.claims import Lease, claim_text
from .._http.messages import Answer, Call, Page, Request, key_of, paged, paged_deletion, query, segment, thing, value_of


@dataclass(frozen=True)
class KeyValue:
    """A key with its value and revision."""

    key: str
    value: bytes
    revision: int
    """The revision of the write that set this value. Revisions increase with every write to the cluster."""

    @property
    def text(self) -> str:
        """The value decoded as UTF-8. Raises UnicodeDecodeError if it is not valid UTF-8."""
        return self.value.decode()


def get(key: str) -> Call[KeyValue | None]:
    def read(answer: Answer) -> KeyValue | None:
        if answer.status == 404:
            return None
        return KeyValue(key, answer.body, answer.revision)

    request = Request(f"get {key}", "GET", f"/v1/kv/{segment(key)}", reads=thing("key", key))
    return Call(request, read, is_optional=True)


def lifetime(ttl: float | None, ends_with: Lease | str | None) -> str:
    """The query of a write whose keys end by themselves."""
    return query(ttl=ttl, lease=None if ends_with is None else claim_text(ends_with))


def put(key: str, value: bytes | str, expected_revision: int | None, lifetime: str = "") -> Call[int]:
    body = value.encode() if isinstance(value, str) else bytes(value)
    request = Request(f"put {key}", "PUT", f"/v1/kv/{segment(key)}{lifetime}", if_revision(expected_revision), body)
    return Call(request, lambda answer: int(answer.json()["revision"]))


def delete(key: str, expected_revision: int | None) -> Call[bool]:
    request = Request(f"delete {key}", "DELETE", f"/v1/kv/{segment(key)}", if_match(expected_revision))
    return Call(request, lambda answer: bool(answer.json()["deleted"]))


def delete_prefix(prefix: str) -> Call[Page[int]]:
    return paged_deletion(Request(f"delete {prefix}*", "DELETE", "/v1/kv" + query(prefix=prefix)))


def page(prefix: str, limit: int, start_after: str | None = None) -> Call[Page[KeyValue]]:
    path = "/v1/kv" + query(prefix=prefix, limit=limit, start_after=start_after)
    request = Request(f"list {prefix}*", "GET", path)
    after = partial(page, prefix, limit)
    return paged(request, "entries", lambda each: KeyValue(key_of(each), value_of(each), each["revision"]), after)


def revisions(prefix: str, limit: int, start_after: str | None = None) -> Call[Page[tuple[str, int]]]:
    """Keys with their revisions, and without their values."""
    path = "/v1/kv" + query(prefix=prefix, limit=limit, start_after=start_after, values="false")
    request = Request(f"list {prefix}*", "GET", path)
    return paged(request, "entries", lambda each: (key_of(each), each["revision"]), partial(revisions, prefix, limit))


def if_revision(revision: int | None) -> dict[str, str]:
    """The condition of a write. 0: nothing must be there."""
    return {"If-None-Match": "*"} if revision == 0 else if_match(revision)


def if_match(revision: int | None) -> dict[str, str]:
    return {} if revision is None else {"If-Match": f'"{revision}"'}

"""Keys that end by themselves, or many at a time, on three nodes."""

import pytest
from raftd import Client, KeyChange, Put

LARGEST_TRANSACTION = 128
MORE_THAN_ONE_DELETION = 79 * LARGEST_TRANSACTION
"""raftd deletes 10,000 keys at a time."""


def test_a_key_ends_with_time(urls: list[str]) -> None:
    with Client(*urls) as client, client.watch("timed/") as changes:
        put = client.put("timed/a", "", ttl=1)
        client.transaction([], [Put("timed/b", "")], ttl=1)
        events = [next(changes) for _ in range(4)]
        assert events[0] == KeyChange("timed/a", b"", put)
        # The first key may expire before the second is written.
        for key in ("timed/a", "timed/b"):
            assert [(each.value, each.expired) for each in events if each.key == key] == [(b"", False), (None, True)]


@pytest.mark.parametrize("lease_name", ["plain", "a/b", "50%;ü"])
def test_a_key_ends_with_its_lease(urls: list[str], lease_name: str) -> None:
    with Client(*urls) as client, client.watch("bound/") as changes:
        with client.lease(lease_name) as lease:
            client.put("bound/a", "here", ends_with=lease)
            client.transaction([], [Put("bound/b", "here")], ends_with=lease)
            assert [next(changes).value, next(changes).value] == [b"here", b"here"]
        ended = [next(changes), next(changes)]
        assert [(event.key, event.expired) for event in ended] == [("bound/a", True), ("bound/b", True)]


def test_keys_are_deleted_by_prefix(urls: list[str]) -> None:
    with Client(*urls) as client:
        for first in range(0, MORE_THAN_ONE_DELETION, LARGEST_TRANSACTION):
            client.transaction([], [Put(f"many/{first + number}", "") for number in range(LARGEST_TRANSACTION)])
        client.put("many", "")
        with client.lease("many") as lease:
            assert client.delete_prefix("many/", lease=lease) == MORE_THAN_ONE_DELETION
        assert client.delete_prefix("many/") == 0
        assert client.get("many") is not None

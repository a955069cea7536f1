"""Jobs that are delivered twice."""

from collections.abc import Callable

import pytest
from raftd import Client, InvalidRequest, LeaseLost, Put

KEY = "job 17".replace(" ", "-")


def writes(client: Client) -> list[Callable[[], object]]:
    """One of each kind, under a key of its own."""
    session, heap = client.session("twice"), client.heap("twice")
    return [
        lambda: client.put("twice", "", idempotency_key=f"{KEY}/1"),
        lambda: client.transaction([], [Put("twice", "")], idempotency_key=f"{KEY}/2").revision,
        lambda: client.delete("twice", idempotency_key=f"{KEY}/3"),
        lambda: session.append("x = 1", "heap", idempotency_key=f"{KEY}/4"),
        lambda: session.fork("twice too", idempotency_key=f"{KEY}/5").name,
        lambda: session.trim(1, idempotency_key=f"{KEY}/6"),
        lambda: session.delete(idempotency_key=f"{KEY}/7"),
        lambda: heap.replace({"a": "b"}, idempotency_key=f"{KEY}/8"),
        lambda: heap.merge({"a": "c"}, idempotency_key=f"{KEY}/9"),
        lambda: heap.delete("a", idempotency_key=f"{KEY}/10"),
        lambda: client.delete_prefix("twice/", idempotency_key=f"{KEY}/11"),
    ]


@pytest.mark.smoke
def test_a_repeated_write_has_its_first_outcome(urls: list[str]) -> None:
    with Client(*urls) as first, Client(*urls) as second:
        first.put("twice/a", "")
        done = [write() for write in writes(first)]
        assert [write() for write in writes(second)] == done
        # The last of them has deleted it, and the first was not done again.
        assert second.get("twice") is None


@pytest.mark.smoke
def test_the_next_worker_goes_on_where_the_last_has_lost_his_lease(urls: list[str]) -> None:
    with Client(*urls) as client:
        with client.lease("delivered") as lost:
            claim = lost.claim
        with pytest.raises(LeaseLost):
            client.put("delivered", "done", lease=claim, idempotency_key=KEY)
        with client.lease("delivered") as lease:
            written = client.put("delivered", "done", lease=lease, idempotency_key=KEY)
        with client.lease("delivered") as lease:
            # A third one, to whom the job is delivered again.
            assert client.put("delivered", "done", lease=lease.ending, idempotency_key=KEY) == written
            assert client.holder("delivered") is None


def test_a_key_stands_for_one_write(urls: list[str]) -> None:
    with Client(*urls) as client:
        client.put("one write", "a", idempotency_key=KEY)
        with pytest.raises(InvalidRequest, match="Idempotency-Key"):
            client.put("one write", "b", idempotency_key=KEY)
        for key in ("", "two words", "k" * 256, "ü"):
            with pytest.raises(ValueError, match="idempotency_key must be"):
                client.put("one write", "a", idempotency_key=key)

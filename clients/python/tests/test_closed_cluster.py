"""A cluster with TLS that wants tokens."""

from pathlib import Path

import pytest
from raftd import Client, Forbidden, RaftdError, Unauthorized, Unavailable, WrongAddress
from secured import Closed
from virtual import hastened


def test_a_token_is_rotated_under_a_running_client(closed: Closed, tmp_path: Path) -> None:
    file = tmp_path / "token"
    old = closed.token("create", "writer", "--write=kv/a/*")
    file.write_text(old)
    with Client(*closed.urls, token=file, authority=closed.authority) as client:
        with client.watch("a/") as changes:
            client.put("a/1", "one")
            file.write_text(closed.token("rotate", "writer", "--overlap=10m"))
            client.put("a/1", "two")
            assert [next(changes).value, next(changes).value] == [b"one", b"two"]
        with pytest.raises(Forbidden, match="put b/1: .* may not write kv/b/1") as forbidden:
            client.put("b/1", "")
        closed.token("revoke", "writer")
        with pytest.raises(Unauthorized, match="get a/1: .*raftctl token list") as unauthorized:
            client.get("a/1")
    for error in (forbidden, unauthorized):
        assert old not in str(error.value)
        assert file.read_text() not in str(error.value)


def test_a_narrow_token_can_verify_addresses(closed: Closed) -> None:
    token = closed.token("create", "reader", "--read=kv/narrow/*")
    with Client(closed.urls[0], token=token, authority=closed.authority) as client:
        assert (list(client.list("narrow/")), client.get("narrow/missing")) == ([], None)
    cluster_port = f"https://{closed._cluster.nodes[0].cluster_address}"
    with (
        Client(cluster_port, token=token, authority=closed.authority) as client,
        pytest.raises(WrongAddress, match="cluster port"),
    ):
        client.get("narrow/missing")


def test_a_watch_ends_with_its_token(closed: Closed) -> None:
    token = closed.token("create", "watcher", "--read=kv/*")
    with (
        Client(*closed.urls, token=token, authority=closed.authority) as client,
        client.watch("a/") as changes,
    ):
        closed.token("revoke", "watcher")
        with pytest.raises(Unauthorized):
            next(changes)


def test_without_a_token_there_is_nothing(closed: Closed) -> None:
    closed.token("create", "somebody", "--read=kv/*")
    with Client(*closed.urls, authority=closed.authority) as client, pytest.raises(Unauthorized):
        client.get("a/1")


def test_an_unknown_authority_is_named(closed: Closed) -> None:
    with hastened(Client(*closed.urls)) as client, pytest.raises(Unavailable, match="certificate") as caught:
        client.put("a/1", "")
    assert not caught.value.outcome_unknown
    assert "authority=" in str(caught.value)


def test_a_port_with_tls_says_so(closed: Closed) -> None:
    plain = [url.replace("https://", "http://") for url in closed.urls]
    with hastened(Client(*plain)) as client, pytest.raises(RaftdError, match="https"):
        client.get("a/1")


def test_a_port_without_tls_says_so(urls: list[str]) -> None:
    secure = urls[0].replace("http://", "https://")
    with hastened(Client(secure)) as client, pytest.raises(Unavailable, match="use http://"):
        client.get("a/1")

"""Tokens: sent, read again, and never shown."""

from collections.abc import Callable
from pathlib import Path

import pytest
from raftd import Client
from raftd._core.access import Access

URL = "https://10.0.0.1:8001"


def test_a_token_comes_from_text_a_file_or_a_function(tmp_path: Path) -> None:
    file = tmp_path / "token"
    file.write_text("raftd_secret\n")
    for token in ("raftd_secret", file, lambda: "raftd_secret"):
        assert Access(token, None).headers == {"Authorization": "Bearer raftd_secret"}
    assert Access(None, None).headers == {}


def test_a_file_is_read_again(tmp_path: Path) -> None:
    file = tmp_path / "token"
    access = Access(file, None)
    for token in ("raftd_old", "raftd_new"):
        file.write_text(token)
        assert access.headers == {"Authorization": f"Bearer {token}"}


@pytest.mark.parametrize("token", ["", "secret with blanks", "secret\nsecret", "secrét"])
def test_what_is_no_token_is_not_quoted(token: str) -> None:
    with pytest.raises(ValueError, match="the token") as caught, Client(URL, token=token) as client:
        client.get("key")
    assert "secr" not in str(caught.value)


def test_a_client_does_not_show_its_token() -> None:
    with Client(URL, token="raftd_secret") as client:
        assert repr(client) == f"Client('{URL}')"


@pytest.mark.parametrize(
    ("make", "message"),
    [
        (lambda: Client("http://10.0.0.1:8001", token="raftd_secret"), "use https"),
        (lambda: Client("10.0.0.1:8001"), "use the form"),
        (lambda: Client(), "at least one node"),
        (lambda: Client(URL, timeout=3600), "at most 50 seconds"),
        (lambda: Client([URL]), "pass several as"),  # type: ignore[arg-type]
        (lambda: Client(URL, token=__file__), r"write token=Path\("),
        (lambda: Client(URL, authority="/nowhere/ca.pem"), "'/nowhere/ca.pem' cannot be used: No such file"),
        (lambda: Client(URL, authority=__file__), "no certificate in PEM"),
    ],
)
def test_a_wrong_argument_is_refused_at_once(make: Callable[[], Client], message: str) -> None:
    with pytest.raises((ValueError, TypeError), match=message) as caught:
        make()
    assert "secret" not in str(caught.value)

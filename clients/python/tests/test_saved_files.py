"""Tokens, certificates, paths and addresses as editors and environment files deliver them."""

import codecs
import re
import ssl
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest
from raftd import Client
from raftd._core.access import Access
from testbed.programs import Programs

HEADERS = {"Authorization": "Bearer raftd_secret"}
SAVED: dict[str, Callable[[str], bytes]] = {
    "CRLF": lambda text: text.replace("\n", "\r\n").encode(),
    "CR": lambda text: text.replace("\n", "\r").encode(),
    "padded": lambda text: ("\n  " + text.replace("\n", " \t\n  ")).encode(),
    "UTF-8 with mark": lambda text: text.encode("utf-8-sig"),
    "PowerShell": lambda text: text.replace("\n", "\r\n").encode("utf-16"),
    "UTF-16 BE": lambda text: codecs.BOM_UTF16_BE + text.encode("utf-16-be"),
    "UTF-16 LE without mark": lambda text: text.encode("utf-16-le"),
    "UTF-16 BE without mark": lambda text: text.encode("utf-16-be"),
    "UTF-32": lambda text: text.encode("utf-32"),
}


@pytest.fixture(scope="module")
def pem(programs: Programs, tmp_path_factory: pytest.TempPathFactory) -> str:
    file = tmp_path_factory.mktemp("ca") / "cluster.pem"
    subprocess.run([programs.raftctl, "cert", "new", file], check=True)
    return str(re.findall("(?s)-----BEGIN CERTIFICATE.*?END CERTIFICATE-----\n", file.read_text())[0])


@pytest.fixture(autouse=True)
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.chdir(tmp_path)


def trusts(access: Access, pem: str) -> bool:
    return ssl.PEM_cert_to_DER_cert(pem) in access.certificates.get_ca_certs(binary_form=True)


@pytest.mark.parametrize("form", SAVED)
def test_files_work_in_any_encoding(form: str, pem: str) -> None:
    Path("token").write_bytes(SAVED[form]("raftd_secret\n"))
    Path("ca.pem").write_bytes(SAVED[form]("# Zertifikat für raftd\n" + pem))
    access = Access(Path("token"), "ca.pem")
    assert access.headers == HEADERS
    assert trusts(access, pem)


@pytest.mark.parametrize("form", ["{}\r", " {} ", "~/{}", "\ufeff~/{}\r\n"])
def test_paths_work_as_variables_deliver_them(form: str, pem: str, monkeypatch: pytest.MonkeyPatch) -> None:
    Path("token").write_text("raftd_secret")
    Path("ca.pem").write_text(pem)
    access = Access(Path(form.format("token")), form.format("ca.pem"))
    assert access.headers == HEADERS
    assert trusts(access, pem)
    with pytest.raises(ValueError, match=r"write token=Path\("):
        Access(form.format("token"), None)
    monkeypatch.setenv("SSL_CERT_FILE", form.format("ca.pem"))
    assert trusts(Access(None, None), pem)


def test_a_literal_name_wins() -> None:
    Path("~").mkdir()
    Path("~/token").write_text("raftd_secret")
    Path("token").write_text("raftd_other")
    assert Access(Path("~/token"), None, uses_tls=False).headers == HEADERS


def test_values_may_be_padded() -> None:
    assert Access("\ufeffraftd_secret \r", None, uses_tls=False).headers == HEADERS
    assert repr(Client("\ufeffhttp://127.0.0.1:8001/\r")) == "Client('http://127.0.0.1:8001')"


@pytest.mark.parametrize(
    ("saved", "cause"),
    [
        (b"\xef\xbb\xbf\r\n", "is empty"),
        (b"# billing\nraftd_secret\n", "more than one line"),
        (b'"raftd_secret"', "in quotes"),
        (b"Bearer raftd_secret", "starts with `Bearer`"),
        (b"raftd_secret\xff", "outside ASCII"),
    ],
)
def test_a_bad_token_file_is_explained(saved: bytes, cause: str) -> None:
    Path("token").write_bytes(saved)
    with pytest.raises(ValueError, match=f"the token in 'token' .*{cause}") as caught:
        assert Access(Path("token"), None, uses_tls=False).headers
    assert "secret" not in str(caught.value)


def test_a_bad_certificate_file_is_explained(pem: str) -> None:
    lines = pem.splitlines(keepends=True)
    for saved, cause in [
        (ssl.PEM_cert_to_DER_cert(pem), "DER"),
        (pem.replace("CERTIFICATE", "PRIVATE KEY").encode(), "private key"),
        ("".join(lines[:2] + lines[3:]).encode(), "damaged"),
        (pem.replace("M", "?", 1).encode(), "Base64"),
    ]:
        Path("ca.pem").write_bytes(saved)
        with pytest.raises(ValueError, match=cause):
            Access(None, "ca.pem")
    with pytest.raises(ValueError, match="not its contents"):
        Access(None, pem)


@pytest.mark.parametrize(
    ("address", "cause"),
    [("http://127.0.0.1:1,http://127.0.0.1:2", "several"), ("http://127.0.0.1:80o1", "not a node address")],
)
def test_a_bad_address_is_explained(address: str, cause: str) -> None:
    with pytest.raises(ValueError, match=cause):
        Client(address)

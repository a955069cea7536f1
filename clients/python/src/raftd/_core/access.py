"""What lets a client in: a token, and the authority whose certificates it trusts."""

import os
import re
import ssl
from base64 import b64decode
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from hashlib import sha256
from pathlib import Path
from urllib.parse import urlsplit

from .._base.saved import PADDING, located, text_of

Token = str | Path | Callable[[], str]
"""The token itself, the file that has it, or what returns it. The file is read again for each request, so a token can
be rotated under a client that runs."""

THIS_MACHINE = ("localhost", "127.0.0.1", "::1")

_CERTIFICATE = re.compile(r"-----BEGIN (?:X509 )?CERTIFICATE-----([^-]*)-----END ")
_known: ContextVar[tuple["Access", bytes] | None] = ContextVar("raftd_fingerprint", default=None)


class Access:
    """It never shows its token."""

    def __init__(self, token: Token | None, authority: str | Path | None, uses_tls: bool = True):
        if isinstance(token, str) and _is_file(token):
            raise ValueError(
                f"token={token!r} is the name of a file: write token=Path({token!r}), and its text is sent"
            )
        self._token = token
        self.certificates = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        if authority:
            self.certificates = _trusting(authority)
        elif uses_tls:
            self.certificates = ssl.create_default_context()
            # OpenSSL silently ignores this variable if it cannot read the file as it is.
            if bundle := os.environ.get("SSL_CERT_FILE"):
                with suppress(OSError, ValueError):
                    self.certificates.load_verify_locations(cadata=_certificates_in(Path(located(bundle)).read_bytes()))
        self.certificates.set_alpn_protocols(["http/1.1"])

    @property
    def headers(self) -> dict[str, str]:
        if self._token is None:
            return {}
        token = self._read(self._token).strip().strip(PADDING)
        if defect := _defect_of(token):
            where = f" in {os.fspath(self._token)!r}" if isinstance(self._token, os.PathLike) else ""
            raise ValueError(f"the token{where} {defect}: use it exactly as `raftctl token create` printed it")
        return {"Authorization": f"Bearer {token}"}

    @property
    def fingerprint(self) -> bytes:
        """Changes with the token. It is part of the key of whatever is cached and depends on the token's rules."""
        if self._token is None or isinstance(self._token, str):
            return b""
        if (known := _known.get()) and known[0] is self:
            return known[1]
        return self.read_fingerprint()

    def read_fingerprint(self) -> bytes:
        return sha256(self.headers["Authorization"].encode()).digest()

    @property
    def has_function(self) -> bool:
        return callable(self._token)

    @contextmanager
    def knowing(self, fingerprint: bytes) -> Iterator[None]:
        """In the block, `fingerprint` is this one or that of `know`, and does not call the token function."""
        outer = _known.set((self, fingerprint))
        try:
            yield
        finally:
            _known.reset(outer)

    def know(self, fingerprint: bytes) -> None:
        _known.set((self, fingerprint))

    def _read(self, token: Token) -> str:
        if isinstance(token, str):
            return token
        if isinstance(token, os.PathLike):
            return text_of(Path(located(token)).read_bytes())
        if not isinstance(text := token(), str):
            raise TypeError(f"the token function must return a str, not {type(text).__name__}")
        return text

    def checked(self, url: object) -> str:
        """The address of a node, without a slash at its end. Raises ValueError if it is none, or a token would travel
        there readable by all."""
        if not isinstance(url, str):
            raise TypeError(f"an address must be a str, not {type(url).__name__}: pass several as Client(*addresses)")
        url = url.strip().strip(PADDING)
        if len(re.findall(r"(?:^|[\s,;])https?://", url)) > 1:
            raise ValueError(f"{url!r} contains several addresses: pass them separately, as Client(*addresses)")
        parts = urlsplit(url)
        if parts.scheme not in ("http", "https") or not parts.hostname or not _has_valid_port(url):
            raise ValueError(f"`{url}` is not a node address: use the form https://10.0.0.1:8001")
        if self._token is not None and parts.scheme == "http" and parts.hostname not in THIS_MACHINE:
            raise ValueError(f"the token would be sent unencrypted to {url}: use https, or omit the token")
        return url.rstrip("/")

    def allows(self, url: str) -> bool:
        try:
            self.checked(url)
        except ValueError:
            return False
        return True


def _defect_of(token: str) -> str | None:
    if not token:
        return "is empty"
    if len(token.splitlines()) > 1:
        return "has more than one line"
    if not token.isascii() or not token.isprintable():
        return "has control characters or characters outside ASCII"
    if token[0] in "\"'":
        return "is in quotes"
    if " " in token:
        return "starts with `Bearer`" if token.lower().startswith("bearer ") else "contains a space"
    return None


def _trusting(authority: str | Path) -> ssl.SSLContext:
    if "-----BEGIN" in os.fsdecode(authority):
        raise ValueError("authority must be the path of a PEM file, not its contents")
    path = located(authority)
    try:
        saved = Path(path).read_bytes()
        # Only OpenSSL's own reader knows trust settings.
        if b"BEGIN TRUSTED CERTIFICATE" in saved:
            return ssl.create_default_context(cafile=path)
        return ssl.create_default_context(cadata=_certificates_in(saved))
    except (OSError, ValueError) as error:
        reason = (
            "a certificate in it is damaged" if isinstance(error, ssl.SSLError) else getattr(error, "strerror", error)
        )
        raise ValueError(f"authority={str(authority)!r} cannot be used: {reason}") from error


def _certificates_in(saved: bytes) -> bytes:
    """The certificates of a PEM file in DER, whatever its encoding, indentation and line ends."""
    text = text_of(saved)
    if bodies := _CERTIFICATE.findall(text):
        try:
            return b"".join(b64decode("".join(body.split()), validate=True) for body in bodies)
        except ValueError:
            raise ValueError("a certificate in it is not valid Base64") from None
    if "PRIVATE KEY-----" in text:
        raise ValueError("it has a private key, but no certificate in PEM")
    if saved.startswith(b"\x30\x82"):
        raise ValueError("it is in DER; convert it with `openssl x509 -inform der -in FILE -out ca.pem`")
    raise ValueError("it has no certificate in PEM")


def _has_valid_port(url: str) -> bool:
    try:
        return urlsplit(url).port != 0
    except ValueError:
        return False


def _is_file(text: str) -> bool:
    try:
        return Path(located(text)).is_file()
    except (OSError, ValueError):
        return False

"""Responses that a proxy has compressed, although every request asks for `Accept-Encoding: identity`."""

import gzip
import zlib
from collections.abc import Mapping

from .network import NetworkError


def encoding_of(headers: Mapping[str, str]) -> str | None:
    encoding = headers["content-encoding"].strip().lower() if "content-encoding" in headers else ""
    return None if encoding in ("", "identity") else encoding


def check_streamable(codings: list[bytes]) -> None:
    """Raises NetworkError unless the body can be used as it arrives."""
    for coding in codings:
        if coding != b"identity":
            raise _unreadable(coding)


def decoded(codings: list[bytes], body: bytes) -> bytes:
    """Raises NetworkError for an unknown coding or a damaged body."""
    for coding in reversed(codings) if body else ():
        try:
            if coding in (b"gzip", b"x-gzip"):
                body = gzip.decompress(body)
            elif coding == b"deflate":
                body = zlib.decompress(body)
            elif coding != b"identity":
                raise _unreadable(coding)
        except (OSError, EOFError, zlib.error) as error:
            raise _unreadable(coding) from error
    return body


def _unreadable(coding: bytes) -> NetworkError:
    return NetworkError(
        f"cannot decode a response with Transfer-Encoding or Content-Encoding {coding.decode('latin-1')}: make the "
        "proxy honor Accept-Encoding: identity"
    )

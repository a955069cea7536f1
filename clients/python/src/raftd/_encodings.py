"""Responses that a proxy has compressed, although every request asks for `Accept-Encoding: identity`."""

import gzip
import zlib
from collections.abc import Mapping

from ._network import NetworkError


def encoding_of(headers: Mapping[str, str]) -> str | None:
    encoding = headers["content-encoding"].strip().lower() if "content-encoding" in headers else ""
    return None if encoding in ("", "identity") else encoding


def unreadable(encoding: str) -> NetworkError:
    return NetworkError(
        f"cannot decode a response with Content-Encoding {encoding}: make the proxy honor Accept-Encoding: identity"
    )


def decoded(headers: Mapping[str, str], body: bytes) -> bytes:
    """Raises NetworkError for an unknown encoding or a damaged body."""
    encoding = encoding_of(headers)
    if encoding is None or not body:
        return body
    try:
        if encoding in ("gzip", "x-gzip"):
            return gzip.decompress(body)
        if encoding == "deflate":
            return zlib.decompress(body)
    except (OSError, EOFError, zlib.error) as error:
        raise unreadable(encoding) from error
    raise unreadable(encoding)

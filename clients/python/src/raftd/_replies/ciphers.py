"""Encryption of replies and pending messages.

Encrypted text is still text, and concatenated pieces decrypt to the concatenated text. So a process without the key,
such as one that stops a reply, can keep its partial text."""

import json
from dataclasses import replace
from typing import Any, Protocol, TypeVar

from .._base.json import members
from .._logs.sessions import Entry

E = TypeVar("E", bound=Entry)

ENCRYPTED = "encrypted"
"""Marks a reply's state or a pending message, and is the only name in an encrypted activity."""
PREFIX = "<raftd-encrypted>"


class Cipher(Protocol):
    """Such as `cryptography.fernet.Fernet`. Its tokens must be ASCII."""

    def encrypt(self, data: bytes, /) -> bytes: ...

    def decrypt(self, token: bytes, /) -> bytes: ...


def check_cipher(cipher: object) -> None:
    if cipher is not None and not all(callable(getattr(cipher, name, None)) for name in ("encrypt", "decrypt")):
        raise TypeError(f"cipher must have the methods encrypt and decrypt, as Fernet has, not {type(cipher).__name__}")


def missing_cipher(name: str) -> ValueError:
    return ValueError(f"session {name}: it is encrypted. Pass the cipher that encrypted it, as replies(cipher=…).")


def seal(cipher: Cipher, text: str) -> str:
    return PREFIX + cipher.encrypt(text.encode(errors="surrogatepass")).decode("ascii")


def unseal(cipher: Cipher, text: str) -> str:
    """Text that was stored without a cipher is returned unchanged."""
    if not text.startswith(PREFIX):
        return text
    return b"".join(cipher.decrypt(token.encode()) for token in text.split(PREFIX)[1:]).decode(errors="surrogatepass")


def seal_piece(cipher: Cipher | None, data: Any) -> Any:
    """Text stays a string, and any other JSON value becomes an object."""
    if cipher is None:
        return data
    if isinstance(data, str):
        return seal(cipher, data)
    return {ENCRYPTED: seal(cipher, json.dumps(data, ensure_ascii=False, default=members))}


def unseal_piece(cipher: Cipher | None, data: Any) -> Any:
    if cipher is not None and isinstance(data, str):
        return unseal(cipher, data)
    if cipher is not None and isinstance(data, dict) and str(data.get(ENCRYPTED)).startswith(PREFIX):
        return json.loads(unseal(cipher, data[ENCRYPTED]))
    return data


def unseal_entries(cipher: Cipher | None, entries: list[E]) -> list[E]:
    return [replace(each, data=unseal_piece(cipher, each.data)) for each in entries] if cipher else entries

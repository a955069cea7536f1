"""Several keys changed together or not at all: `/v1/txn`."""

from abc import ABC, abstractmethod
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from .._core.arguments import check
from .._http.messages import Answer, Call, json_request, value_members, value_of
from .keys import KeyValue


@dataclass(frozen=True)
class Condition(ABC):
    """A condition on a key in a transaction."""

    key: str

    def __post_init__(self) -> None:
        _check_fields(self)

    @abstractmethod
    def _members(self) -> dict[str, Any]:
        """What stands beside the key in the request."""


class Exists(Condition):
    """The key exists."""

    def _members(self) -> dict[str, Any]:
        return {"exists": True}


class Missing(Condition):
    """The key does not exist."""

    def _members(self) -> dict[str, Any]:
        return {"exists": False}


@dataclass(frozen=True)
class RevisionIs(Condition):
    """The key is at this revision."""

    revision: int

    def _members(self) -> dict[str, Any]:
        return {"revision": self.revision}


@dataclass(frozen=True)
class ValueIs(Condition):
    """The key has this value."""

    value: bytes | str

    def _members(self) -> dict[str, Any]:
        return value_members(self.value)


@dataclass(frozen=True)
class Operation(ABC):
    """An operation on a key in a transaction."""

    key: str

    def __post_init__(self) -> None:
        _check_fields(self)

    @abstractmethod
    def _document(self) -> dict[str, Any]:
        """The operation in the request."""

    @abstractmethod
    def _result(self, document: dict[str, Any]) -> KeyValue | bool | None:
        """Its result in the answer."""


@dataclass(frozen=True)
class Put(Operation):
    """Sets the value of a key."""

    value: bytes | str

    def _document(self) -> dict[str, Any]:
        return {"put": {"key": self.key, **value_members(self.value)}}

    def _result(self, document: dict[str, Any]) -> bool:
        return bool(document["put"]["created"])


class Delete(Operation):
    """Deletes a key."""

    def _document(self) -> dict[str, Any]:
        return {"delete": {"key": self.key}}

    def _result(self, document: dict[str, Any]) -> bool:
        return bool(document["delete"]["deleted"])


class Get(Operation):
    """Reads a key."""

    def _document(self) -> dict[str, Any]:
        return {"get": {"key": self.key}}

    def _result(self, document: dict[str, Any]) -> KeyValue | None:
        found = document["get"]
        return None if found is None else KeyValue(self.key, value_of(found), found["revision"])


@dataclass(frozen=True)
class TransactionResult:
    """The result of a transaction."""

    succeeded: bool
    """True if all conditions held and `then` ran; False if `otherwise` ran."""
    revision: int
    results: list[KeyValue | bool | None]
    """One result per operation: whether a Put created the key, whether a Delete found it, or what a Get read."""


def _check_fields(part: Condition | Operation) -> None:
    check(transaction_key=part.key)
    if isinstance(part, Put | ValueIs):
        check(value=part.value)
    elif isinstance(part, RevisionIs):
        check(revision=part.revision)


def transaction(
    conditions: Sequence[Condition], then: Sequence[Operation], otherwise: Sequence[Operation], lifetime: str = ""
) -> Call[TransactionResult]:
    def read(answer: Answer) -> TransactionResult:
        document = answer.json()
        operations = then if document["succeeded"] else otherwise
        pairs = zip(operations, document["results"], strict=True)
        results = [operation._result(result) for operation, result in pairs]
        return TransactionResult(document["succeeded"], document["revision"], results)

    document = {
        "compare": [{"key": condition.key, **condition._members()} for condition in conditions],
        "then": [operation._document() for operation in then],
        "else": [operation._document() for operation in otherwise],
    }
    keys = [condition.key for condition in conditions] + [operation.key for operation in [*then, *otherwise]]
    request = json_request(f"transaction on {', '.join(dict.fromkeys(keys))}", "POST", "/v1/txn" + lifetime, document)
    return Call(request, read, is_done=lambda result: result.succeeded)

"""Steps that have an alternative when the cluster is full.

A full cluster rejects each transaction that contains a put, even one that would free space, and accepts all others.
"""

import logging
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from typing import Any, TypeVar

from ... import Forbidden, RaftdError
from ..._core.steps import Steps
from ..._http.messages import Answer, Call, Request

T = TypeVar("T")

INSUFFICIENT_STORAGE = 507

_log = logging.getLogger("raftd.langgraph")


class Full(Exception):
    """The cluster has rejected a write for lack of space. The message is the server's."""


def detect_full(steps: Steps[T]) -> Steps[T]:
    """Runs the steps, but raises Full in them where they would fail for lack of space."""
    result: object = None
    while True:
        try:
            step = steps.throw(result) if isinstance(result, Exception) else steps.send(result)
        except StopIteration as end:
            value: T = end.value
            return value
        try:
            result = yield _returning_full(step) if isinstance(step, Call) else step
        except Exception as error:
            result = error


def refresh_unless_full(subject: str, refresh: Steps[object]) -> Steps[None]:
    """Runs the TTL refresh that accompanies a read. In a full cluster it logs a warning, so that the read succeeds."""
    try:
        yield from detect_full(refresh)
    except Full as error:
        _log.warning("the TTL of %s was not refreshed: %s. Free space before it expires.", subject, str(error))


def rule(resource: str) -> str:
    """The option of `raftctl token create` that LangGraph needs for kv, sessions or heaps."""
    return f"--write '{resource}/langgraph/*'"


@contextmanager
def explaining(request: Request) -> Iterator[None]:
    """For a missing rule or at the state limit, raises an error that begins with the remedy."""
    try:
        yield
    except RaftdError as error:
        if isinstance(error, Forbidden) and (resource := _denied_resource(error, request)):
            subject = "threads in session logs need" if resource == "sessions" else "needs"
            message = f"LangGraph {subject} a token with {rule(resource)}: {error}"
        elif type(error) is RaftdError and error._fields.get("code") == "quota_exceeded":
            message = (
                "the cluster has reached its state limit. Free space with saver.prune(thread_ids), then call "
                f"saver.migrate() so that LangGraph threads can be archived to disk. The rejected request was {error}"
            )
        else:
            raise
        raise type(error)(message, outcome_unknown=error.outcome_unknown) from None


def _denied_resource(error: Forbidden, request: Request) -> str | None:
    """A write to a log also puts keys, so the path decides only for a HEAD, whose response has no body."""
    resource = request.path.split("/")[2] if request.method == "HEAD" else error._fields.get("resource")
    return resource if resource in ("kv", "sessions", "heaps") else None


def _returning_full(call: Call[Any]) -> Call[Any]:
    def read(response: Answer) -> object:
        return Full(response.error["error"]) if response.status == INSUFFICIENT_STORAGE else call.read(response)

    def accepts(response: Answer) -> bool:
        return response.status == INSUFFICIENT_STORAGE or call.accepts(response)

    return replace(call, read=read, accepts=accepts)

"""What a worker reports after an attempt, and how it keeps a handler's exits and children from stopping it."""

import os
import signal
from asyncio import Handle
from contextvars import ContextVar
from traceback import format_exception_only, walk_tb
from typing import Any

from .._base.errors import LeaseLost, ReplyEnded, ReplyError, RetryAfter, Unavailable
from .._replies.layout import decisive

Outcome = dict[str, Any]
DONE, RELEASE, STOPPING = ({"result": each} for each in ("done", "release", "stopping"))
POSTPONED: Outcome = {"result": "release", "delay": 1}
UNDECODABLE = {"result": "fatal", "reason": "the job cannot be decoded"}
IS_IN_HANDLER = ContextVar("raftd job", default=False)  # Also in the tasks that it starts.


def outcome_of(error: BaseException, retries: int) -> Outcome:
    """A job that an operator has retried stays listed if its reply cannot be reopened."""
    cause = decisive(error)
    if isinstance(cause, ReplyEnded) and not (retries and cause.status == "failed"):
        return DONE
    reason = "".join(format_exception_only(cause)).strip().encode(errors="backslashreplace").decode()[:1000]
    if isinstance(cause, ReplyError | ReplyEnded):
        return {"result": "fatal", "reason": reason}
    if isinstance(cause, RetryAfter):
        return {"result": "error", "reason": reason, "delay": cause.seconds}
    return POSTPONED if _is_outage(error) else {"result": "error", "reason": reason}


def _is_outage(error: BaseException) -> bool:
    """Whether the error, or one that caused it, says that no node responded."""
    errors = [error]
    for each in errors:
        if isinstance(each, Unavailable) or (isinstance(each, LeaseLost) and isinstance(each.__cause__, TimeoutError)):
            return True
        members = each.exceptions if isinstance(each, BaseExceptionGroup) else ()
        errors += [e for e in (each.__cause__ or each.__context__, *members) if e is not None and e not in errors]
    return False


def is_signal(error: BaseException) -> bool:
    """Whether it comes from Ctrl-C or a signal handler, which interrupt whatever code is running."""
    handlers = {getattr(signal.getsignal(each), "__code__", None) for each in signal.valid_signals()}
    return isinstance(error, KeyboardInterrupt) or any(f.f_code in handlers for f, _ in walk_tb(error.__traceback__))


def is_crash(error: SystemExit) -> bool:
    """Whether a handler's task may have ended the event loop. The traceback shows the task unless it was awaited."""
    owners = [frame.f_locals.get("self") for frame, _ in walk_tb(error.__traceback__)]
    handles: list[Any] = [each for each in owners if isinstance(each, Handle)]  # `get_context` needs Python 3.12.
    return not is_signal(error) and all(each._context.get(IS_IN_HANDLER) for each in handles)


def _reset_signals_of_child() -> None:
    """A process that a handler forks would ignore `terminate()`, and pass the signal to the worker's event loop."""
    if IS_IN_HANDLER.get():
        signal.set_wakeup_fd(-1)
        signal.signal(signal.SIGTERM, signal.SIG_DFL)


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_reset_signals_of_child)

"""Streams a run into a reply."""

from collections.abc import Mapping
from contextlib import AbstractAsyncContextManager
from typing import Any

from agents import Agent, RunResultStreaming, TResponseInputItem
from agents.memory import Session

from .. import AsyncReply
from .._arguments import check
from .._conversations.run import Run, ShowResult, framework_run
from ._decisions import checked
from ._job import Job
from ._paused import check_unwrapped
from ._records import Store
from ._session import RaftdSession


async def stream_reply(
    reply: AsyncReply,
    held: RaftdSession,
    agent: Agent[Any],
    input: str | list[TResponseInputItem] | None = None,
    *,
    session: Session | None = None,
    truncate: int | None = None,
    inner: bool = False,
    show_result: ShowResult = "if_empty",
    show_unchecked: bool = False,
    **options: Any,
) -> RunResultStreaming | None:
    """Runs `Runner.run_streamed` with these `options`, and writes its text and tool activity to the reply. `held` is
    what `exclusive` yields, and `session` a wrapper of it, if the runner needs one. Omit `input` if `start` took the
    question, or `decide` started the reply. `truncate` first removes the items from that index on. With `inner`,
    readers also get the answers of agents that are called as tools. `show_result` says when they get the result of a
    tool that ends the run: if the reply would otherwise have no text, `"always"` or `"never"`.

    Text waits until the guardrails have passed, so an agent with an output guardrail streams no tokens. With
    `show_unchecked`, readers get the tokens at once, and a reset if a guardrail then trips.

    A rerun of the job continues after the stored items, and returns None if the run had finished. A run that needs an
    approval is stored as by `save_paused`, and readers get the activity `approval`."""
    check(truncate=truncate)
    async with await _run_of(reply, held, show_result) as run:
        job = Job(reply, run, Store(held, session), agent, inner, show_unchecked, options)
        return await job.complete(input, truncate, {})


async def resume_reply(
    reply: AsyncReply,
    held: RaftdSession,
    agent: Agent[Any],
    decisions: Mapping[str, bool],
    *,
    session: Session | None = None,
    reason: str | None = None,
    inner: bool = False,
    show_result: ShowResult = "if_empty",
    show_unchecked: bool = False,
    **options: Any,
) -> RunResultStreaming | None:
    """Like `decide` and `stream_reply`, in a reply that you have started. Raises NotFound unless the calls are pending.
    After a crash a tool may run again, with the same call id."""
    given = checked(decisions, reason)
    async with await _run_of(reply, held, show_result) as run:
        job = Job(reply, run, Store(held, session), agent, inner, show_unchecked, options)
        return await job.complete(None, None, given)


async def _run_of(reply: AsyncReply, held: RaftdSession, show_result: ShowResult) -> AbstractAsyncContextManager[Run]:
    check_unwrapped(held)
    view = await held._in_turn(lambda log: log.load(0))
    return framework_run(reply, held.lease, view.next_index if view else 0, show_result)

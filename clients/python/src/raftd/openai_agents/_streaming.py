"""Streams a run into a reply."""

from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from typing import Any

from agents import Agent, RunResultStreaming, TResponseInputItem
from agents.memory import Session

from .. import AsyncReply
from .._adapters.conversations.run import Run, ShowResult, framework_run
from .._core.arguments import check
from ._decisions import checked
from ._items import is_encrypted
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
    show_result: ShowResult = "if_text",
    show_unchecked: bool = False,
    **options: Any,
) -> RunResultStreaming | None:
    """Runs `Runner.run_streamed` with these `options`, and writes its text and tool activity to the reply. `held` is
    what `exclusive` yields, and `session` a wrapper of it, if the runner needs one. Omit `input` if `start` took the
    question, or `decide` started the reply. `truncate` first removes the items from that index on. With `inner`,
    readers also get the answers of agents that are called as tools. `show_result` says when they get the result of a
    tool that ends the run: by default only a string, and only if the reply would otherwise have no text. An encrypted
    `session` needs a reply from `replies(cipher=…)`.

    Text waits until the guardrails have passed, so an agent with an output guardrail streams no tokens. With
    `show_unchecked`, readers get the tokens at once, and a reset if a guardrail then trips.

    A rerun of the job continues after the stored items, and returns None if the run had finished. A run that needs an
    approval is stored as by `save_paused`, and readers get the activity `approval`."""
    check(truncate=truncate)
    async with _running(reply, held, session, show_result) as (run, store):
        job = Job(reply, run, store, agent, inner, show_unchecked, options)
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
    show_result: ShowResult = "if_text",
    show_unchecked: bool = False,
    **options: Any,
) -> RunResultStreaming | None:
    """Like `decide` and `stream_reply`, in a reply that you have started. Raises NotFound unless the calls are pending.
    After a crash a tool may run again, with the same call id."""
    given = checked(decisions, reason, reply._log.cipher)
    async with _running(reply, held, session, show_result) as (run, store):
        job = Job(reply, run, store, agent, inner, show_unchecked, options)
        return await job.complete(None, None, given)


@asynccontextmanager
async def _running(
    reply: AsyncReply, held: RaftdSession, session: Session | None, show_result: ShowResult
) -> AsyncIterator[tuple[Run, Store]]:
    check_unwrapped(held)
    store = Store(held, session, reply._log.cipher)
    view = await held._in_turn(lambda log: log.load(1))
    if reply._log.cipher is None and (store.cipher or any(map(is_encrypted, view.data() if view else []))):
        raise ValueError(
            f"session {held.name} is encrypted, but its reply would be stored in plain text. "
            "Get the reply from replies(cipher=…), in the handler, the job and the readers."
        )
    async with framework_run(reply, held.lease, view.next_index if view else 0, show_result) as run:
        yield run, store

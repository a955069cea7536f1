"""Streams a run into a reply."""

import re
from contextlib import aclosing
from copy import copy
from itertools import dropwhile, takewhile
from typing import Any

from google.adk.agents import RunConfig
from google.adk.agents.run_config import StreamingMode  # type: ignore[attr-defined]
from google.adk.events import Event
from google.adk.runners import Runner
from google.adk.sessions import Session
from google.adk.sessions.base_session_service import GetSessionConfig
from google.genai.types import Content

from .. import AsyncReply
from .._adapters.conversations import Conversation
from .._adapters.conversations.run import Run, ShowResult, framework_run
from .._adapters.frameworks import unsupported
from .._logs.sessions import data_of
from .._logs.views import View
from .._logs.writes import Message
from .._replies.pending import Pending
from . import _input
from ._appender import not_found
from ._output import Stream, Transcript
from ._recorder import Recorder
from ._replay import Replay, is_interruption, is_kept, snapshot_of
from ._service import RaftdSessionService

TRANSIENT_CODE = re.compile(r"RESOURCE_EXHAUSTED|UNAVAILABLE|INTERNAL|DEADLINE_EXCEEDED|UNKNOWN_ERROR|429|5\d\d", re.I)
"""Most models raise an exception in an outage, but Gemini's Interactions API and a ManagedAgent yield an error."""


async def stream_reply(
    reply: AsyncReply,
    runner: Runner,
    message: str | Content | None = None,
    *,
    user_id: str,
    session_id: str,
    inner: bool = False,
    show_result: ShowResult = "if_text",
    **options: Any,
) -> None:
    """Runs `runner.run_async` with these `options`, and writes its text and tool activity to the reply. The runner's
    session service is what `exclusive` yields. With `inner`, readers also get the agents that run as tools.
    `show_result` applies to a workflow's output, and to a function's result with `skip_summarization`. By default,
    readers get only a string, and only if the reply would otherwise have no text.

    `message` is the question, unless `start` took it, or the function responses that continue a paused run. Raises
    NotFound for a confirmation that a newer question in `start` has withdrawn.

    A rerun of the job replays the stored responses of models and tools, and then continues."""
    try:
        from ._callbacks import Callbacks
    except ImportError as missing:
        raise unsupported("google-adk", missing) from missing
    held = runner.session_service
    if not isinstance(held, RaftdSessionService):
        raise TypeError(f"give the runner the service that exclusive() yields, not {type(held).__name__}")
    input = None if message is None else _input.content_of(message)
    config = options.setdefault("run_config", RunConfig(streaming_mode=StreamingMode.SSE)) or RunConfig()
    log = held._log(runner.app_name, user_id, session_id.strip())
    view = await log.load(0)
    end = view.next_index if view else 0
    async with framework_run(reply, held.lease, end, show_result) as run:
        stored, kept = await _stored_turn(run, log, end)
        session = await _session_before(stored + kept, runner, user_id, session_id, config.get_session_config)
        pending = await _pending(run, log, session.events, inner)
        transcript = Transcript(session.events, stored, inner)
        await run.reconcile(transcript.items)
        if stored and not (stored[0].author == "user" and stored[0].content):
            session.events += stored
            stored = []
        replay = Replay(session, stored, kept, run.notes.get("state"))
        recorder = Recorder(held, session, replay)
        resumes = _resumes(options.get("invocation_id"), input, session)
        if replay.input:
            input = replay.input.content
        elif resumes and all(each.is_partial for each in pending):
            await run.deliver(None, [])
        else:
            if resumes:
                del options["invocation_id"]  # ADK would ignore the question.
            preamble, input = _input.arrange(run.id, pending, input, session.events, runner.agent)
            id = _input.input_id(pending)
            if not _has_responses(input):
                await run.note_question()
            elif all(each.is_partial for each in pending):
                await run.note_decision()
            await run.remember(input=id, state=snapshot_of(session.state))
            await run.deliver(id, pending)
            recorder.expect_input(preamble, id, run.confirm_delivery)
        if not run.notes.get("finished"):
            stream = Stream(run, transcript, session.id)
            start = len(session.events)
            plugins = runner.plugin_manager.plugins
            runner = copy(runner)
            runner.session_service = recorder
            runner.plugin_manager = Callbacks([*plugins, stream] if inner else plugins, replay, recorder)
            events = runner.run_async(user_id=user_id, session_id=session_id, new_message=input, **options)
            async with aclosing(events):
                async for event in events:
                    await stream.write(event, event.id in recorder.replayed)
            await recorder.store_deferred()
            # Only now has the run stored the kept results again.
            if kept and (view := await log.load()):
                await _remove(log, view, {event.id for event in kept})
            transcript.add_pauses(session.events[start:])
            if error := transcript.error:
                code = str(getattr(error, "value", error))
                raise run.failure(f"the model failed: {code}", bool(TRANSIENT_CODE.fullmatch(code)))
            await run.remember(finished=True)
        await run.finish(transcript.items, transcript.result)


def _resumes(invocation_id: str | None, input: Content | None, session: Session) -> bool:
    """Whether the caller continues a stored invocation, for which ADK stores no input."""
    return not _has_responses(input) and any(event.invocation_id == invocation_id for event in session.events)


def _has_responses(input: Content | None) -> bool:
    return input is not None and any(part.function_response for part in input.parts or [])


async def _stored_turn(run: Run, log: Conversation, end: int) -> tuple[list[Event], list[Event]]:
    """The events of earlier attempts, from the input on, and separately the results that their cancellation has kept.
    Removes the record of the interruption from the log."""
    if end <= run.start or not (view := await log.load(end - run.start)):
        return [], []
    events = list(map(Event.model_validate, view.data()))
    while events and events[0].id != run.notes.get("input", events[0].id):
        del events[0]
    last = list(takewhile(lambda event: is_interruption(event) or is_kept(event), reversed(events)))
    if kept := {*run.notes.get("kept", ()), *(event.id for event in last if is_kept(event))}:
        await run.remember(kept=sorted(kept))
    await _remove(log, view, {event.id for event in last} - kept)
    earlier = events[: len(events) - len(last)]
    return [event for event in earlier if event.id not in kept], [event for event in events if event.id in kept]


async def _remove(log: Conversation, view: View, ids: set[str]) -> None:
    """Removes these events in one write. The view has the log's last entries."""
    if rows := list(dropwhile(lambda row: row.get("id") not in ids, view.rows)):
        rest = [Message(data_of(row), row.get("id")) for row in rows if row.get("id") not in ids]
        await log.replace(rest, lambda: None, rows[0]["index"])


async def _session_before(
    turn: list[Event], runner: Runner, user_id: str, session_id: str, config: GetSessionConfig | None
) -> Session:
    if config and config.num_recent_events is not None:
        config = config.model_copy(update={"num_recent_events": config.num_recent_events + len(turn)})
    service, app_name = runner.session_service, runner.app_name
    if session := await service.get_session(app_name=app_name, user_id=user_id, session_id=session_id, config=config):
        ids = {event.id for event in turn}
        session.events = [event for event in session.events if event.id not in ids]
        return session
    if not runner.auto_create_session:
        raise not_found(session_id)
    return await service.create_session(app_name=app_name, user_id=user_id, session_id=session_id)


async def _pending(run: Run, log: Conversation, history: list[Event], inner: bool) -> list[Pending]:
    async def count_stored(input_id: str, messages: list[Pending]) -> int:
        view = await log.load()
        return len(messages) if view and any(row.get("id") == input_id for row in view.rows) else 0

    async def last_answers() -> list[str] | None:
        start = max((index for index, e in enumerate(history) if e.author == "user" and e.content), default=0)
        if any(event.actions.rewind_before_invocation_id for event in history[start:]):
            return None
        turn = Transcript(history[:start], history[start:], inner)
        return [item for item in (*turn.items, turn.result) if isinstance(item, str)]

    return await run.pending(count_stored, last_answers)

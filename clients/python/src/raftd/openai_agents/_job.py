"""A reply's job: it begins a run, resumes a paused one, or continues after a crash."""

from dataclasses import replace
from typing import Any

from agents import Agent, ItemHelpers, RunResultStreaming

from .. import AsyncReply, ReplyError
from .._adapters.conversations.run import Run, Structured
from .._replies.layout import approval
from .._replies.pending import Pending, merged
from . import _decisions as deciding
from . import _paused as paused
from . import _state as states
from ._attempt import Attempt
from ._calls import Calls
from ._guardrails import Guardrails
from ._items import after_question, identity, public
from ._progress import Progress, ends_within_a_run
from ._records import Store


class Job:
    _calls: Calls

    def __init__(
        self,
        reply: AsyncReply,
        run: Run,
        store: Store,
        agent: Agent[Any],
        inner: bool,
        show_unchecked: bool,
        options: dict[str, Any],
    ):
        self._reply = reply
        self._run = run
        self._store = store
        self._held = store.held
        self._agent = agent
        self._inner = inner
        self._options = options
        self._guardrails = Guardrails(run, options, show_unchecked)
        self._progress = Progress(run.id)
        self._start: int | None = run.notes.get("start", run.start)
        """The index of the run's first item. None while the conversation is being prepared."""

    async def complete(self, input: Any, truncate: int | None, given: deciding.Decisions) -> RunResultStreaming | None:
        self._calls = await Calls.load(self._store)
        if self._run.is_rerun:
            self._progress = await Progress.recover(self._store, self._run.id, self._start)
            await self._run.reconcile(self._guardrails.before_verdict(self._progress.shown))
        progress = self._progress
        result = await self._advance(input, truncate, given)
        while progress.status == "paused":
            if progress.paused:
                await paused.store(self._held, progress.paused, self._store.cipher, self._run.id)
            if not (decisions := await deciding.take(self._held, self._reply, progress.decided)):
                calls = await paused.approvals_of(self._held)
                approvals = [approval(each.tool, each.call_id) for each in calls]
                await self._run.reconcile([*progress.shown, *approvals])
                return result
            result = await self._resume(decisions, [])
        if progress.status == "blocked":
            raise ReplyError("an output guardrail has not accepted the answer")
        answer = progress.runner.get("result", "")
        # A run that finished before release 0.12 has no such mark, and ends as it would have then.
        is_text = progress.runner.get("is_text", True)
        await self._run.finish(progress.shown, answer if is_text else Structured(answer))
        await self._calls.clear()
        await paused.discard(self._held)
        if progress.decided:
            await deciding.take(self._held, self._reply, progress.decided)
        return result

    async def _advance(self, input: Any, truncate: int | None, given: deciding.Decisions) -> RunResultStreaming | None:
        """Runs until the first pause or the end, unless an earlier attempt has reached it."""
        if self._progress.status == "running":
            resumed = await self._paused_run(even_obsolete=True) if self._progress.decided else None
            state = await states.rebuilt(self._store, self._progress, self._agent, resumed, self._options)
            return await self._attempt().stream(self._agent, state)
        pending = await self._run.pending(self._count_stored, self._last_answers)
        if self._progress.status != "new":
            return None
        if decisions := await deciding.take(self._held, self._reply, ()) | given:
            if input or truncate is not None:
                raise ValueError(f"reply {self._reply.name}: it continues a paused run. Omit the input and truncate.")
            return await self._resume(decisions, pending)
        if self._run.is_rerun and self._start is not None and (stored := await self._store.items_since(self._start)):
            return await self._attempt(**self._with_new_items(len(stored))).stream(self._agent, [])
        return await self._ask(input, truncate, pending)

    async def _ask(self, input: Any, truncate: int | None, pending: list[Pending]) -> RunResultStreaming:
        own = [each for each in pending if each.reply == self._run.id]
        earlier = [each for each in pending if each not in own]
        if input is None and truncate is None and all(each.is_partial for each in pending):
            raise ValueError(
                f"reply {self._reply.name}: it has no question. Pass one to start(append=[…]) or to stream_reply."
            )
        await self._run.note_question()
        if truncate is not None:
            # The pending messages count as the conversation's last items.
            earlier = earlier[: max(0, truncate - self._run.start)]
            await self._run.deliver(None, earlier + own)
        await self._prepare(truncate)
        if earlier or own or input is None:
            given: list[Any] = [] if input is None else ItemHelpers.input_to_new_input_list(input)
            input = [*map(_item_of, earlier), *merged([each.message for each in own], given, identity)]
        return await self._attempt().stream(self._agent, input, earlier + own)

    async def _prepare(self, truncate: int | None) -> None:
        """Ends the previous run, and edits the conversation."""
        await paused.discard(self._held)
        if truncate is None and not self._calls and self._start is not None:
            return
        await self._run.remember(start=None)
        if truncate is None or truncate > self._run.start:
            await self._calls.move_to_history()
        else:
            await self._calls.clear()
            if truncate < self._run.start:
                await self._held._replace(lambda log, checkpoint: log.replace([], checkpoint, truncate))
        await self._run.remember(start=(await self._store.position())[1])

    async def _resume(self, decisions: deciding.Decisions, pending: list[Pending]) -> RunResultStreaming:
        state = await self._paused_run() if all(each.is_partial for each in pending) else None
        state = await deciding.apply(self._held, state, decisions, self._run.cipher)
        await self._run.note_decision()
        await self._run.deliver(None, [])
        self._progress.decided += decisions
        self._progress.handoffs = []
        return await self._attempt().stream(self._agent, state)

    def _attempt(self, **options: Any) -> Attempt:
        options = self._options | options
        return Attempt(self._run, self._store, self._calls, self._progress, self._guardrails, self._inner, options)

    async def _paused_run(self, even_obsolete: bool = False) -> states.State | None:
        options = {"context_override": self._options.get("context")}
        return await paused.load(self._held, self._agent, self._store.cipher, options, even_obsolete)

    def _with_new_items(self, count: int) -> dict[str, Any]:
        """The options with which a `session_input_callback` gets the last stored items as the new ones."""
        if (callback := states.setting(self._options, "session_input_callback")) is None:
            return {}
        config = self._options["run_config"]
        change: Any = {"session_input_callback": lambda history, _: callback(history[:-count], history[-count:])}
        return {"run_config": config | change if isinstance(config, dict) else replace(config, **change)}

    async def _count_stored(self, position: Any, messages: list[Pending]) -> int:
        """A delivery directly precedes the one write that stores all its messages."""
        return 0 if position in (None, await self._store.position()) else len(messages)

    async def _last_answers(self) -> list[str] | None:
        """An unfinished run ends with a message of the model only if a handoff's filter has removed what follows."""
        if not (items := await self._store.session.get_items()):
            return None
        if items[-1].get("role") == "assistant" and not await ends_within_a_run(self._store):
            return None
        return [each for each in public(after_question(items)) if isinstance(each, str)]


def _item_of(pending: Pending) -> dict[str, Any]:
    """The model's API would reject a reply's `status` and `reason`."""
    return {"role": "assistant", "content": pending.message["content"]} if pending.is_partial else pending.message

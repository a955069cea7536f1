"""Streams a turn into a reply. The stored transcript decides what the CLI does next."""

from collections.abc import AsyncIterable, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, replace
from typing import Any

import claude_agent_sdk as claude

from .. import AsyncReply, ReplyError
from .._adapters.conversations.output import Item
from .._adapters.conversations.run import Run, ShowResult, Structured, framework_run
from .._adapters.frameworks import unsupported
from .._replies.layout import INTERRUPTED, WITHDRAWN, approval
from .._replies.pending import Pending, merged
from . import _transcript as transcript
from ._files import removing_local_copy
from ._mirror import Mirror
from ._process import Process, with_hook
from ._questions import question
from ._store import RaftdSessionStore
from ._subagents import Call, Subagents, report
from ._transcript import Block, Entry

LOST = "The process ended before its background subagents had finished. Continue from where you left off."


async def stream_reply(
    reply: AsyncReply,
    held: RaftdSessionStore,
    key: claude.SessionKey,
    prompt: str | AsyncIterable[dict[str, Any]] | None = None,
    options: "claude.ClaudeAgentOptions | None" = None,
    *,
    inner: bool = False,
    show_result: ShowResult = "if_text",
) -> claude.ResultMessage | None:
    """Starts or resumes the session with `ClaudeSDKClient`, and writes the text and tool activity of one turn to the
    reply, with `inner` also those of subagents. `held` is what `exclusive` yields. Omit `prompt` if `start` took the
    question, or to resume a deferred call. A turn that is not stored, or that ends with an error, raises ReplyError.
    In a queued job, an outage or a rate limit of the API raises ConnectionError instead, so that the queue retries it.
    Readers get a structured output only with `show_result="if_empty"` or `"always"`.

    A rerun of the job continues after the stored entries, and returns None if they end the turn."""
    if not isinstance(held, RaftdSessionStore):
        raise TypeError(f"pass the store that exclusive() yields, not {type(held).__name__}")
    options = options or claude.ClaudeAgentOptions()
    _check_options(options, held, key)
    given = await _messages(prompt)
    entries: list[Any] = await held.load(key) or []
    async with framework_run(reply, held.lease, len(entries), show_result) as run:
        with nullcontext() if run.start else removing_local_copy(key["session_id"], options, entries):
            return await _Turn(run, held, key, options, inner, entries).stream(given)


def _check_options(options: claude.ClaudeAgentOptions, held: RaftdSessionStore, key: claude.SessionKey) -> None:
    """Rejects those that `held` and `key` would override."""
    for name in ("resume", "session_id"):
        if getattr(options, name) not in (None, key["session_id"]):
            raise ValueError(f"stream_reply runs the session {key['session_id']}, but options.{name} names another")
    store = held if options.session_store is None else options.session_store
    if not (isinstance(store, RaftdSessionStore) and store._main(key) == held._main(key)):
        raise ValueError("stream_reply stores the transcript in `held`: omit options.session_store")


async def _messages(prompt: str | AsyncIterable[dict[str, Any]] | None) -> list[dict[str, Any]]:
    """The CLI judges a text. Unlike a question of `start`, it cannot fail a later job."""
    if isinstance(prompt, AsyncIterable):
        return [question(each) async for each in prompt]
    if isinstance(prompt, str):
        return [{"role": "user", "content": prompt}]
    return [] if prompt is None else [question(prompt)]


@dataclass
class _Turn:
    run: Run
    store: RaftdSessionStore
    key: claude.SessionKey
    options: claude.ClaudeAgentOptions
    inner: bool
    entries: list[Entry]
    """The stored transcript."""

    @property
    def added(self) -> list[Entry]:
        """By all attempts of this reply."""
        return self.entries[self.run.start :]

    async def stream(self, prompt: list[dict[str, Any]]) -> claude.ResultMessage | None:
        if (length := self.run.start + transcript.continuable_length(self.added)) < len(self.entries):
            await self.store._truncate(self.key, length)
            del self.entries[length:]
        pending = await self.run.pending(self._count_stored, self._last_answers)
        messages = self._with_prompt(pending, prompt)
        while messages and messages[-1].is_partial:
            messages.pop()
        if not messages and not self._can_continue():
            raise ValueError(f"reply {self.run.id}: it has no question. Pass one to start(append=) or as `prompt`.")
        if self.added:
            await self.run.reconcile(await self._shown(self.added))
        if messages and all(each.is_partial for each in pending):
            # As in the SDK, a prompt leaves the decision about a deferred call to the hook.
            was_deferred = transcript.deferred_calls(self.entries[: self.run.start])
            for call in filter(was_deferred.__contains__, self._runnable_calls()):
                await self._run_call(call, continues=False)
        await self.run.deliver(len(self.entries), messages)
        result = await (self._ask(messages) if messages else self._continue())
        if result and not self._agrees_with(result):
            raise unsupported("claude-agent-sdk", "the stored transcript differs from the result of the turn")
        approvals = [approval(call["name"], call["id"]) for call in transcript.deferred_calls(self.entries)]
        output = map(Structured, transcript.structured_output(self.added))
        await self.run.finish([*await self._shown(self.added), *approvals], *output)
        if result and not result.deferred_tool_use and not (self._is_asked() and transcript.is_finished(self.added)):
            # For example, a hook has blocked the question.
            await self.run.remember(is_finished=True)
        return result

    # Input

    async def _count_stored(self, position: int, messages: list[Pending]) -> int:
        stored = {each.get("uuid") for each in self.entries}
        return max((count for count, each in enumerate(messages, 1) if transcript.uuid_of(each) in stored), default=0)

    async def _last_answers(self) -> list[str]:
        turn = transcript.last_turn(self.entries)
        return [each for each in await self._shown(turn) if isinstance(each, str)] + transcript.structured_output(turn)

    def _with_prompt(self, pending: list[Pending], prompt: list[dict[str, Any]]) -> list[Pending]:
        if self.run.notes.get("is_finished"):
            return []
        is_empty = not any(each["content"] for each in prompt)
        if self._is_asked() or (is_empty and (pending or self._can_continue())):
            return list(pending)
        given = [Pending(f"prompt after {self.run.start + n}", self.run.id, each) for n, each in enumerate(prompt)]
        own = [each for each in pending if each.reply == self.run.id]
        earlier = [each for each in pending if each not in own]
        return earlier + merged(own, given, lambda each: transcript.text_of(each.message["content"]))

    def _is_asked(self) -> bool:
        return any(map(transcript.is_question, self.added))

    def _can_continue(self) -> bool:
        before = transcript.last_turn(self.entries[: self.run.start])
        is_resume = any(each["id"] in transcript.deferrals(before) for each in transcript.open_calls(before))
        return is_resume or self._is_asked() or "is_finished" in self.run.notes

    # Running

    async def _ask(self, messages: list[Pending]) -> claude.ResultMessage:
        """The CLI would merge or answer the earlier messages, so they are written directly."""
        *earlier, last = map(transcript.message, messages)
        await self._add(*await self._end_of_last_turn(), *earlier)
        if not self.entries:
            process = self._process([])
            try:
                return await process.stream(replace(self.options, session_id=self.key["session_id"], resume=None), last)
            except (claude.ProcessError, claude.CLIConnectionError) as error:
                # The CLI rejects an id whose file an earlier attempt has left. A resumed session has its own folder.
                # The SDK raises the second error if the CLI exits before the first write.
                if process.has_connected or isinstance(error, claude.CLINotFoundError):
                    raise
        if transcript.last_uuid(self.entries) is None:
            await self._add(transcript.root())
        return await self._process([]).stream(
            replace(self.options, session_id=None, resume=self.key["session_id"]), last
        )

    async def _end_of_last_turn(self) -> list[Entry]:
        """Tells the model what may have run, and keeps the CLI from resuming a call."""
        entries = []
        deferred = transcript.deferred_calls(self.entries)
        for call in transcript.open_calls(self.entries):
            text = WITHDRAWN if call in deferred else f"{INTERRUPTED}\n{report(await self._calls_within([call['id']]))}"
            entries.append(transcript.failure(call, text.strip(), self.entries))
        lost = await self._calls_within(transcript.lost_background_calls(transcript.last_turn(self.entries)))
        return entries + ([transcript.note(report(lost))] if lost else [])

    async def _continue(self) -> claude.ResultMessage | None:
        if self.run.notes.get("is_finished"):
            return None
        if transcript.attachments(self.added, transcript.MAX_TURNS):
            raise ReplyError("the agent failed") from RuntimeError("error_max_turns")
        paused = None
        for call in self._runnable_calls():
            if transcript.open_calls(self.entries) == [call] and not self._may_end_turn(call):
                return await self._run_call(call, continues=True)
            result = await self._run_call(call, continues=False)
            paused = result if result.deferred_tool_use else paused
        if transcript.open_calls(self.entries):
            return paused
        lost = transcript.lost_background_calls(self.added)
        if transcript.is_finished(self.added) and not (lost and self.options.wait_for_background_agents):
            return None
        if lost:
            earlier = await self._calls_within(lost)
            notice = transcript.hidden_prompt(f"{LOST}\n{report(earlier)}".strip())
            return await self._process(earlier).stream(self._continuing_options(), notice)
        env = self.options.env | transcript.CONTINUE_TURN
        return await self._process([]).stream(replace(self._continuing_options(), env=env), None)

    def _runnable_calls(self) -> list[Block]:
        """A call that was deferred in this reply waits for the next."""
        marked = transcript.deferrals(self.added)
        paused = [each for each in transcript.deferred_calls(self.entries) if each["id"] in marked]
        return [each for each in transcript.open_calls(self.entries) if each not in paused]

    def _may_end_turn(self, call: Block) -> bool:
        """The CLI calls the model after any resumed call, even if the first attempt would have ended there."""
        is_new = call in transcript.blocks(self.added, "tool_use")
        return is_new and (call["name"] == "StructuredOutput" or "PostToolUse" in (self.options.hooks or {}))

    async def _run_call(self, call: Block, continues: bool) -> claude.ResultMessage:
        """The CLI resumes only one call, and hides the other open ones from the model. So each gets a process, and only
        the last may call the model."""
        if call["id"] in transcript.deferrals(self.entries[: self.run.start]):
            await self.run.note_decision()
        await self._add(transcript.deferral(call, self.options.permission_mode or "default"))
        options = self._continuing_options()
        process = self._process(await self._calls_within([call["id"]]), only_results=not continues)
        options = options if continues else with_hook(options, "UserPromptSubmit", _end_turn)
        try:
            result = await process.stream(options, None)
        except claude.ClaudeSDKError as error:
            if not isinstance(error.__cause__, KeyError):
                raise
            raise unsupported("claude-agent-sdk", f"the CLI has misread the call {call['id']}") from error
        answered = [each["tool_use_id"] for each in transcript.blocks(self.added, "tool_result")]
        if call["id"] not in answered and not transcript.deferrals(self.added).get(call["id"]):
            raise unsupported("claude-agent-sdk", f"the CLI has not resumed the call {call['id']}")
        return result

    def _continuing_options(self) -> claude.ClaudeAgentOptions:
        id = self.key["session_id"]
        return replace(self.options, session_id=None, resume=id, resume_session_at=None, resume_drops_turn=None)

    def _process(self, earlier: list[Call], only_results: bool = False) -> Process:
        mirror = Mirror(self.store, self.key["project_key"], self.entries, only_results)
        return Process(self.run, mirror, self.inner, earlier)

    # The transcripts

    async def _add(self, *entries: Entry) -> None:
        chained: list[Any] = list(transcript.chained(entries, self.entries, self.key["session_id"]))
        await self.store.append(self.key, chained)
        self.entries += chained

    async def _calls_within(self, ids: list[str]) -> list[Call]:
        return (await Subagents.load(self.store, self.key)).calls_within(ids) if ids else []

    async def _shown(self, entries: Sequence[Entry]) -> list[Item]:
        subagents = dict((await Subagents.load(self.store, self.key)).attempts) if self.inner else {}
        return transcript.public_items(entries, subagents)

    def _agrees_with(self, result: claude.ResultMessage) -> bool:
        if call := result.deferred_tool_use:
            is_stored = call.id in [each["id"] for each in transcript.deferred_calls(self.entries)]
        elif result.structured_output is not None:
            is_stored = bool(transcript.structured_output(self.added))
        else:
            has_answered = result.stop_reason == "end_turn" and (result.result or "").strip()
            is_stored = not has_answered or any(isinstance(it, str) for it in transcript.public_items(self.added, {}))
        return is_stored and transcript.is_readable(self.added)


async def _end_turn(*_: Any) -> Any:
    return {"continue_": False}

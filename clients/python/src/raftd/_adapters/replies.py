"""The replies of a conversation that an agent framework stores. Only adapters have them, so they are asynchronous."""

from collections.abc import Sequence
from contextlib import suppress
from math import inf
from typing import Any

from .._base.errors import Conflict, SessionChanged
from .._client.session_async import AsyncSession
from .._core.arguments import check, list_of
from .._core.retries import Retries
from .._core.steps import Wait
from .._kv.transactions import Delete, Put
from .._logs.views import SessionContents
from .._logs.writes import Write
from .._replies import layout as replies
from .._replies.api_async import AsyncReply
from .._replies.attachments import delete_attached
from .._replies.job_keys import NewJob, check_job
from .._replies.operations import ReplyLog, current_id
from .._replies.pending import DECISIONS, Framework, has_question, messages_of, waiting_id

ENDING_SECONDS = 5.0
LONGEST_PAUSE_SECONDS = 0.5


class AsyncReplies:
    """The replies of a conversation that an agent framework stores. An adapter returns it."""

    def __init__(self, chat: AsyncSession, conversation: str, framework: Framework | None = None):
        self._transport = chat._transport
        self._chat = chat
        self._conversation = conversation
        self._framework = None if chat.name == conversation else framework or Framework()

    def reply(self, id: str, *, lease_ttl: float = 10.0, wait: float = inf) -> AsyncReply:
        """Like `Session.reply`, but the framework stores the messages."""
        log = ReplyLog(self._chat._log, self._conversation, id, self._framework)
        return AsyncReply(self._transport, log, lease_ttl, wait)

    async def current_reply(self) -> AsyncReply | None:
        """Like `Session.current_reply`."""
        id = await self._transport.run(current_id(self._chat._log, self._conversation, self._framework))
        return None if id is None else self.reply(id)

    async def resume(
        self,
        id: str,
        *,
        keys: Sequence[Put | Delete] = (),
        job: NewJob | None = None,
        keep_partial: bool = False,
        timeout: float = 60.0,
        log_ttl: float = 3600.0,
        wait: float = 30.0,
    ) -> AsyncReply | None:
        """Starts the reply that continues a paused run, without superseding another. `id` names what is decided, such
        as a tool call. A repeated call returns the same reply while that is open, and a new one if it did not complete.

        Newer questions wait for the reply that it returns. It returns None if the reply is complete, or a newer
        question has withdrawn the pause. It waits up to `wait` seconds for the reply that has paused and those of other
        decisions. Raises Conflict if another reply is still open: call it again. The other arguments are those of
        `Reply.start`."""
        check(wait=wait)
        check_job(job)
        deadline = self._transport.cluster.clock() + wait
        state = replies.initial_state(keep_partial, timeout, log_ttl) | {"decides": id}
        write = Write(keys=list_of("keys", keys, Put | Delete, "Put or Delete"))
        reply = self.reply(id)
        is_settled = self._framework and self._framework.is_settled
        attempt = 1
        retries = Retries(self._transport.cluster, f"start reply {reply.name}")
        while True:
            await self.current_reply()  # settles one that has ended
            seen = await self._chat.read(empty_if_absent=True)
            while (status := await self._status(reply.id)) in replies.INCOMPLETE:
                attempt += 1
                reply = self.reply(f"{id}~{attempt}")
            if status == "complete":
                return None
            if (current := replies.pointer_of(seen.state)) == reply.id:
                return reply
            if waiting_id(seen.state):
                return None
            if current:
                if not await self._wait_for(current, id, seen, deadline):
                    return None
                retries.reset()
            elif has_question(seen) or (is_settled and await is_settled(id)):
                return None
            else:
                with suppress(SessionChanged):
                    await self._transport.run(reply._log.start(write, state, log_ttl, seen.revision, False, job))
                    return reply
                await self._transport.execute(retries.pause())

    async def pending(self) -> list[dict[str, Any]]:
        """Returns the questions and incomplete texts that wait for a job, oldest first. After a stop or a crash, the
        framework may already have the first ones; the next job skips those."""
        contents = await self._chat.read(empty_if_absent=True)
        cipher = self._framework.cipher if self._framework else None
        return [each.message for each in messages_of(contents, self._chat.name, cipher)]

    async def delete(self) -> None:
        """Deletes the logs of all replies, pending messages and a paused run. A running job raises ReplyEnded."""
        await self._transport.run(delete_attached(self._conversation))

    async def _wait_for(self, current: str, decided: str, seen: SessionContents, deadline: float) -> bool:
        """Waits for the end of the open reply. Returns False if that answers a newer question."""
        clock = self._transport.cluster.clock
        # The second round is for the rerun of a job, which shows its pause only after a while.
        for limit in ENDING_SECONDS, 0.0:
            log = await self._transport.run(self.reply(current)._log.contents())
            has_paused = any(replies.is_pause(entry.data, decided) for entry in log.entries)
            is_same_run = has_paused or "decides" in log.state
            if has_question(seen) and not is_same_run:
                return False
            if await self._ends_within(current, min(inf if is_same_run else limit, deadline - clock())):
                return True
        # A reply from `start` counts as a question until its run begins, and then the adapter notes if it is one.
        is_queued = "mark" not in log.state and seen.state.get(DECISIONS, {}).get("reply") != current
        if (is_queued or "asks" in log.state | log.state.get("notes", {})) and not is_same_run:
            return False
        raise self._busy(current)

    def _busy(self, current: str) -> Conflict:
        problem = f"reply {current} is still open, so the decision was not taken"
        return Conflict(f"resume session {self._conversation}: {problem}. Retry after its end, or stop it.")

    async def _ends_soon(self, id: str) -> bool:
        """A decision may arrive before the end of the reply that has asked for it."""
        return await self._ends_within(id, ENDING_SECONDS)

    async def _ends_within(self, id: str, seconds: float) -> bool:
        """It reads no text, so it needs no cipher."""
        clock, reply = self._transport.cluster.clock, self.reply(id)._log
        began_at = clock()
        while (await self._transport.run(reply.poll(await self._transport.run(reply.log.info())))).status == "open":
            if (waited := clock() - began_at) >= seconds:
                return False
            await self._transport.execute(Wait(min(0.02 + waited / 10, LONGEST_PAUSE_SECONDS, seconds - waited)))
        return True

    async def _is_decision(self, id: str) -> bool:
        return "decides" in (await self._transport.run(self.reply(id)._log.log.read(last=1))).state

    async def _status(self, id: str) -> replies.ReplyStatus:
        return replies.outcome_of(await self._transport.run(self.reply(id)._log.log.info())).status

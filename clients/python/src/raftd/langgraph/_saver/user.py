"""The threads of one user: those whose id begins with the user's id and a slash."""

from dataclasses import dataclass, replace
from typing import Any

from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.base import WRITES_IDX_MAP, CheckpointTuple
from langgraph.checkpoint.serde.base import SerializerProtocol
from langgraph.checkpoint.serde.types import INTERRUPT

from ... import ConversationInfo, ConversationPage, SessionChanged, SessionInfo
from ..._adapters.conversations import unescaped
from ..._adapters.conversations.user import TITLE, check_page, remove_jobs
from ..._base.pickles import stored_in
from ..._core.arguments import check
from ..._core.steps import Steps, answer_to, read_pages
from ..._kv import keys as kv
from ..._logs import sessions, views
from ..._logs.writes import Write
from ..._replies import layout as replies
from ..._replies.pending import has_question
from .._common import keys
from .._common.runner import Runner
from .._common.steps import LARGEST_PAGE, read_revisions
from .._log.codec import Codec
from .._log.committing import commit
from .._log.ownership import is_thread
from .._log.tails import Tail
from .threads import Threads, delete_replies


@stored_in("raftd.langgraph._user")
@dataclass(frozen=True)
class PendingInterrupt:
    """An interrupt that waits for a person. It has the fields `thread_id`, `id` and `value`, which the node has passed
    to `interrupt`."""

    thread_id: str
    id: str
    value: Any


class UserThreads:
    """The threads of one user. `RaftdSaver.user` returns it. Its writes take no lease."""

    def __init__(self, runner: Runner, threads: Threads, serde: SerializerProtocol, user_id: str, replies_prefix: str):
        if not isinstance(user_id, str):
            raise TypeError(f"user_id must be a str, not {type(user_id).__name__}")
        check(session_prefix=replies_prefix)
        self._runner = runner
        self._threads = replace(threads, reads_renew=False)
        self._serde = serde
        self._id_prefix = user_id + "/"
        self._encoded = keys.encoded(self._id_prefix)
        self._replies_prefix = replies_prefix

    async def conversations(self, *, limit: int = 50, after: str | None = None) -> ConversationPage:
        """Up to `limit` threads, most recently changed first, with those whose first question waits for its job.
        Threads on keys come last, without `changed_at`. `after` is the `next` of the previous page."""
        check_page(limit, after)
        found = {_position(each): each for each in await self._runner.arun(self._conversations())}
        positions = sorted(each for each in found if after is None or each > after)
        following = positions[limit - 1] if len(positions) > limit else None
        return ConversationPage([found[each] for each in positions[:limit]], following)

    async def pending_approvals(self) -> list[PendingInterrupt]:
        """The interrupts that wait in the user's threads. It omits those that a new question has withdrawn, or whose
        answer `resume` has accepted. A breakpoint is no interrupt."""
        threads = sorted(await self._runner.arun(self._conversations()), key=_position)
        return [each for info in threads for each in await self._runner.arun(self._waiting(info.session_id))]

    async def set_title(self, thread_id: str, title: str) -> None:
        """Sets the `title` that `conversations` returns. Raises SessionChanged if the thread does not exist."""
        check(session_id=thread_id, title=title)
        if not thread_id.startswith(self._id_prefix):
            raise ValueError(f"thread {thread_id} is not this user's: its id must begin with {self._id_prefix}")

        def write(tail: Tail) -> Steps[None]:
            if not tail.revision:
                raise SessionChanged(f"thread {thread_id} does not exist", revision=None)
            yield from commit(tail, Write(set={TITLE: title}))

        self._threads.layouts.tails.drop(thread_id)
        await self._runner.arun(self._threads.layouts.write(thread_id, Codec(self._serde), write))

    async def delete(self) -> None:
        """Deletes the user's threads with their replies, and the questions and jobs that wait for a worker. It deletes
        no item of a store. After a failure, some may remain: call it again."""
        await self._runner.arun(self._delete())

    def _conversations(self) -> Steps[list[ConversationInfo]]:
        """The keys are listed first, so a concurrent migration hides no thread."""
        found: dict[str, ConversationInfo | None] = dict.fromkeys((yield from self._threads_in("checkpoints")))
        for thread, log in (yield from self._logs()).items():
            if log.next_index and not self._threads.layouts.has_expired(log.state or {}):
                found[thread] = ConversationInfo(thread, _title(log), log.changed_at)
        for thread in [thread for thread, info in found.items() if info is None]:
            if (yield from self._threads.layouts.is_live_on_keys(thread)):
                found[thread] = ConversationInfo(thread, None, None)
        for thread, log in (yield from self._attachments()):
            is_pointer = log.name == self._pointer(thread)
            if is_pointer and (log.next_index > log.first_index or replies.pointer_of(log.state)):
                info = found.get(thread) or ConversationInfo(thread, None, None)
                found[thread] = replace(info, changed_at=max(filter(None, [info.changed_at, log.changed_at])))
        return [*filter(None, found.values())]

    def _waiting(self, thread: str) -> Steps[list[PendingInterrupt]]:
        config: RunnableConfig = {"configurable": {"thread_id": thread}}
        saved = yield from self._threads.get(self._serde, config)
        if not (interrupts := _interrupts(saved) if saved else []):
            return []
        pointer, _ = yield from answer_to(views.page(self._pointer(thread), None, LARGEST_PAGE, None))
        if pointer and has_question(pointer.contents()):
            return []
        decided = None
        if id := pointer and replies.pointer_of(pointer.state):
            reply = yield from answer_to(sessions.info(replies.log_name(self._conversation(thread), id)))
            decided = reply and reply.closed is None and (reply.state or {}).get("decides")
        return [PendingInterrupt(thread, each.id, each.value) for each in interrupts if each.id != decided]

    def _delete(self) -> Steps[None]:
        """The jobs and replies go first, so that none of them begins a thread again."""
        attachments = yield from self._attachments()
        yield from remove_jobs(log for _, log in attachments)
        for thread in dict(attachments):
            yield from delete_replies(thread, self._replies_prefix)
        threads: set[str] = set()
        for folder in ("checkpoints", "attachments", "threads"):
            threads.update((yield from self._threads_in(folder)))
        for prefix in (keys.EXPIRIES_PREFIX, keys.DEADLINES_PREFIX):
            threads.update(map(keys.last_name, (yield from read_revisions(prefix + self._encoded))))
        for thread in sorted(threads.union((yield from self._logs()))):
            yield from self._threads.delete(thread)

    def _threads_in(self, folder: str) -> Steps[list[str]]:
        """Those that have keys in this folder, with one request for each."""
        start = f"{keys.LOGS_PREFIX}{folder}/"
        names: list[str] = []
        while True:
            # The digit 0 follows the slash.
            after = f"{start}{names[-1]}0" if names else None
            page = yield from answer_to(kv.revisions(start + self._encoded, 1, after))
            if not page.items:
                return [*map(unescaped, names)]
            names.append(page.items[0][0].split("/")[2])

    def _logs(self) -> Steps[dict[str, SessionInfo]]:
        logs = yield from read_pages(sessions.details(keys.LOGS_PREFIX + self._encoded, "name", True), lambda log: log)
        named = ((keys.thread_of_log(log.name, log.state or {}), log) for log in logs if is_thread(log.state))
        return {thread: log for thread, log in named if thread is not None}

    def _attachments(self) -> Steps[list[tuple[str, SessionInfo]]]:
        """The logs of replies and of pending questions, each with its thread."""

        def attachment(log: SessionInfo) -> tuple[str, SessionInfo] | None:
            name, is_attached, _ = log.name.removeprefix(self._replies_prefix).partition(sessions.ATTACHED)
            return (unescaped(name), log) if is_attached else None

        listing = sessions.details(self._replies_prefix + self._encoded, "name", True, with_attached=True)
        return read_pages(listing, attachment)

    def _conversation(self, thread: str) -> str:
        return self._replies_prefix + keys.encoded(thread)

    def _pointer(self, thread: str) -> str:
        return replies.pointer_log(self._conversation(thread))


def _title(log: SessionInfo) -> str | None:
    title = (log.state or {}).get(TITLE)
    return title if isinstance(title, str) else None


def _position(info: ConversationInfo) -> str:
    """Text that sorts the most recently changed first."""
    microseconds = int(info.changed_at.timestamp() * 1e6) if info.changed_at else 0
    return f"{10**17 - 1 - microseconds:017}/{keys.encoded(info.session_id)}"


def _interrupts(saved: CheckpointTuple) -> list[Any]:
    """Those of the tasks that have no result. A subgraph passes its own on to the task that has called it."""
    writes = saved.pending_writes or []
    finished = {task for task, channel, _ in writes if channel not in WRITES_IDX_MAP}
    raised = [value for task, channel, value in writes if channel == INTERRUPT and task not in finished]
    return [
        *{
            each.id: each for value in raised for each in (value if isinstance(value, list | tuple) else [value])
        }.values()
    ]

"""All that an adapter stores for one user."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Any
from urllib.parse import quote

from ..._base.errors import Forbidden, RaftdError
from ..._client.api_async import AsyncClient
from ..._core.arguments import check
from ..._core.steps import Steps, answer_to, read_pages
from ..._kv import keys as kv
from ..._kv.transactions import Delete, Missing, transaction
from ..._logs import search, sessions
from ..._logs.search import Match, MatchMode
from ..._replies.job_keys import Layout as QueueLayout
from ..files import Files
from .conversations import escaped, unescaped

TITLE = "title"
"""In the state of a log."""
MAX_PAGE = 1000


@dataclass(frozen=True)
class ConversationInfo:
    """A conversation in a listing."""

    session_id: str
    """The id that the adapter takes."""
    title: str | None
    changed_at: datetime | None


@dataclass(frozen=True)
class ConversationPage:
    """A part of a user's conversations, most recently changed first."""

    conversations: list[ConversationInfo]
    next: str | None
    """Pass it as `after` to get the next page. None on the last page."""


@dataclass(frozen=True)
class MatchPage:
    """A part of the result of a search in a user's conversations."""

    matches: list[Match]
    next: str | None
    """Pass it as `after` to get the next page. None on the last page."""


@dataclass(frozen=True)
class Layout:
    """The names under which an adapter stores a user's data."""

    logs: str
    """The prefix of the user's logs and leases."""
    id_prefix: str = ""
    """The start of each session id, which `logs` includes."""
    suffix: str = ""
    """What follows the session id in the name of a conversation's main log."""
    own_keys: Sequence[str] = ()
    shared_keys: Sequence[str] = ()
    """Prefixes of keys that all users write."""
    default_title: Callable[[Mapping[str, Any]], str | None] = lambda _: None
    """From the state of a log."""
    files: Files | None = None
    files_flag: str = ""
    """One of the user's keys, which exists if there may be files. A token without rules for files can read it."""


class UserData:
    """The conversations and the state of one user. An adapter's `user` returns it. Its writes take no lease."""

    def __init__(self, client: AsyncClient, layout: Layout):
        self._client = client
        self._layout = layout

    @property
    def token_rules(self) -> list[str]:
        """The `--write` rules of a token that can use every method of the adapter for this user, and no other user."""
        layout = self._layout
        keys = [f"kv/{prefix}" for prefix in (*layout.own_keys, *layout.shared_keys)]
        if files := layout.files:
            keys += [f"kv/{files.records}", f"kv/{files.uploads}", f"heaps/{files.records}"]
        return [quote(path) + "*" for path in (f"sessions/{layout.logs}", f"leases/{layout.logs}", *keys)]

    async def conversations(self, *, limit: int = 50, after: str | None = None) -> ConversationPage:
        """Up to `limit` conversations, most recently changed first. `after` is the `next` of the previous page."""
        check_page(limit, after)
        found: list[ConversationInfo] = []
        while True:
            call = sessions.newest(self._layout.logs, limit - len(found), after)
            infos, after = await self._client._transport.call(call)
            found += filter(None, map(self._conversation_of, infos))
            if after is None or len(found) == limit:
                return ConversationPage(found, after)

    async def search(
        self, text: str, *, match: MatchMode = "substring", limit: int = 50, after: str | None = None
    ) -> MatchPage:
        """Up to `limit` entries that contain this text, ignoring case, from the most recently changed conversation
        on. `after` is the `next` of the previous page. Subagents are omitted. For a search box, pass `match="words"`,
        as in `search_sessions`."""
        check(text=text)
        check_page(limit, after)
        found: list[Match] = []
        while True:
            call = search.page(text, self._layout.logs, match, limit - len(found), after)
            matches, after = await self._client._transport.call(call)
            found += [replace(each, session=id) for each in matches if (id := self._id_of(each.session)) is not None]
            if after is None or len(found) == limit:
                return MatchPage(found, after)

    async def set_title(self, session_id: str, title: str) -> None:
        """Sets `title` in the log's state. Raises SessionChanged if the conversation does not exist."""
        check(session_id=session_id, title=title)
        layout = self._layout
        if not session_id.startswith(layout.id_prefix):
            raise ValueError(f"session {session_id} is not this user's: its id must begin with {layout.id_prefix}")
        name = layout.logs + escaped(session_id.removeprefix(layout.id_prefix)) + layout.suffix
        await self._client.session(name).write(set={TITLE: title}, if_exists=True)

    async def delete(self) -> None:
        """Deletes the user's conversations, with their subagents, the questions and jobs that wait for a worker, and
        the user's state and files. After a failure, some may remain: call it again."""
        listing = sessions.details(self._layout.logs, "name", True, with_attached=True)
        logs = self._client._transport.items(listing)
        await self._client._transport.run(remove_jobs([log async for log in logs if sessions.ATTACHED in log.name]))
        # The logs come before the rest: a run can write state only while its log exists.
        await self._client.delete_sessions(self._layout.logs)
        if self._layout.files:
            try:
                await self._client._transport.run(self._layout.files.erase())
            except RaftdError:
                # The token or a proxy need not allow files that the application does not use.
                if await self._client.get(self._layout.files_flag):
                    raise
        for prefix in self._layout.own_keys:
            await self._client.delete_prefix(prefix)

    def _id_of(self, name: str) -> str | None:
        """None for a log that is not the main one of a conversation."""
        layout = self._layout
        part, slash, rest = name.removeprefix(layout.logs).partition("/")
        return layout.id_prefix + unescaped(part) if slash + rest == layout.suffix else None

    def _conversation_of(self, info: sessions.SessionInfo) -> ConversationInfo | None:
        if (session_id := self._id_of(info.name)) is None:
            return None
        state = info.state or {}
        title = state[TITLE] if isinstance(state.get(TITLE), str) else self._layout.default_title(state)
        return ConversationInfo(session_id, title, info.changed_at)


def remove_jobs(replies: Iterable[sessions.SessionInfo]) -> Steps[None]:
    """Deletes the jobs that the logs of these replies name, since their data may contain the question. A running job
    may be the caller, so it stays; it ends with its reply. So do those of a queue that the token may not write."""
    queues: dict[str, set[str]] = {}
    for log in replies:
        match (log.state or {}).get("job"):
            case {"queue": str(name), "id": str(id)}:
                queues.setdefault(name, set()).add(id)
    for name, ids in queues.items():
        queue = QueueLayout(name)
        doomed = {id: [queue.jobs + id, queue.failed + id] for id in ids}
        with suppress(Forbidden):
            for prefix in queue.delayed, queue.ready:
                for key in (yield from read_pages(kv.revisions(prefix, MAX_PAGE), lambda pair: pair[0])):
                    doomed.get(key.removeprefix(prefix).partition("/")[2], []).append(key)
            for id, keys in doomed.items():
                yield from answer_to(transaction([Missing(queue.running + id)], [*map(Delete, keys)], []))


def check_page(limit: int, after: str | None) -> None:
    check(limit=limit, after=after)
    if not 1 <= limit <= MAX_PAGE:
        raise ValueError(f"limit must be from 1 to {MAX_PAGE}, not {limit}")

"""A run that waits for an approval, in the log `CONVERSATION/@raftd/paused`.

The first entry lists the approvals, and names the conversation's last entry at the pause. The run is obsolete once
that has changed, so no crash can leave a run that resumes twice. The other entries are the pieces of its state."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from agents import Agent, RunState

from .. import AsyncClient, AsyncSession, Message
from .._adapters.conversations import escaped, unescaped
from .._logs import sessions
from .._logs.views import page_of
from .._logs.writes import Write, changed
from .._replies.ciphers import Cipher
from .._replies.layout import pointer_log
from .._replies.pending import has_question
from ._items import is_encrypted
from ._session import RaftdSession

SUFFIX = sessions.PAUSED
PIECE_CHARACTERS = 15_000
"""Of ASCII JSON. Escaping may double it, and it must fit a low --max-append-size."""


@dataclass(frozen=True)
class PendingApproval:
    """A tool call that waits for a person. It has the fields `session_id`, `call_id`, `tool` and `arguments`, which is
    JSON text, or None if the run is encrypted."""

    session_id: str
    call_id: str
    tool: str
    arguments: str | None


async def save_paused(
    session: RaftdSession, state: RunState[Any, Any], *, cipher: Cipher | None = None, **options: Any
) -> None:
    """Stores a paused run of any size atomically. It is pending until the conversation's items change, and expires and
    is deleted with the conversation. The state includes the history, so the run of an EncryptedSession needs a
    `cipher`, such as that session's. The `options` are those of `RunState.to_string`."""
    if cipher is None and (last := await _logs(session)[0].latest()) and is_encrypted(last.data):
        raise ValueError(f"session {session.name} is encrypted, and its paused run contains the history. Pass cipher=.")
    await store(session, serialized(state, **options), cipher, None)


def serialized(state: RunState[Any, Any], **options: Any) -> dict[str, Any]:
    calls = [[each.call_id, each.name, each.arguments] for each in state.get_interruptions()]
    return {"calls": calls, "text": state.to_string(**options)}


def pieces_of(text: str, cipher: Cipher | None) -> list[str]:
    text = text if cipher is None else cipher.encrypt(text.encode()).decode()
    return [text[start : start + PIECE_CHARACTERS] for start in range(0, len(text), PIECE_CHARACTERS)]


async def store(session: RaftdSession, run: dict[str, Any], cipher: Cipher | None, reply: str | None) -> None:
    """`run` is `serialized`, and has paused in the reply with this id."""
    chat, log = _logs(session)
    calls = [[id, name, None if cipher else arguments] for id, name, arguments in run["calls"]]
    info = await chat.info()
    if info is not None:
        head = {"after": await _position(chat), "calls": calls, "is_encrypted": cipher is not None, "reply": reply}
        write = Write(0, list(map(Message, [head, *pieces_of(run["text"], cipher)])), ttl=info.ttl)
        await log._transport.run(log._log.write(write, lease=session._claim, must_exist=False))
    # Afterwards, so that the run does not outlive a concurrent erasure.
    if await chat.info() is None:
        await log.delete()
        raise changed(f"save the paused run of session {chat.name}", None)


async def load_paused(
    session: RaftdSession, agent: Agent[Any], *, cipher: Cipher | None = None, **options: Any
) -> RunState[Any, Any] | None:
    """Returns the conversation's pending run, or None. `session` is what `exclusive` yields, or has another lease:
    resume the run while that is held. `agent` is the one that the run began with. The `options` are those of
    `RunState.from_string`."""
    check_unwrapped(session)
    if (lease := session._claim) is None:
        raise ValueError(
            f"session {session.name}: without a lease, two callers could resume its paused run, and run a tool twice. "
            "Pass the session that exclusive() yields, or call pending_approvals() to list the calls."
        )
    state = await load(session, agent, cipher, options, even_obsolete=False)
    if state is not None:
        # The run's first write follows its tools, too late to notice that the lease has ended.
        await _logs(session)[0].renew(lease=lease)
    return state


async def load(
    session: RaftdSession, agent: Agent[Any], cipher: Cipher | None, options: dict[str, Any], even_obsolete: bool
) -> RunState[Any, Any] | None:
    chat, log = _logs(session)
    contents = await log.read()
    if not (
        contents and contents.entries and (even_obsolete or contents.entries[0].data["after"] == await _position(chat))
    ):
        return None
    text = "".join(entry.data for entry in contents.entries[1:])
    if contents.entries[0].data["is_encrypted"]:
        if cipher is None:
            raise ValueError(f"session {chat.name}: its paused run is encrypted. Pass the cipher that saved it.")
        text = cipher.decrypt(text.encode()).decode()
    return await RunState.from_string(agent, text, **options)


async def pending_approvals(client: AsyncClient, user_id: str, *, prefix: str = "openai/") -> list[PendingApproval]:
    """Lists the tool calls that wait in the conversations of `RaftdSession.user`."""
    logs = sessions.details(prefix + escaped(f"{user_id}/"), "name", state=False, with_attached=True)
    names = [info.name async for info in client._transport.items(logs) if info.name.endswith(SUFFIX)]
    ids = [unescaped(name.removeprefix(prefix).removesuffix(SUFFIX)) for name in names]
    heads = {id: await pending_head(RaftdSession(client, id, prefix=prefix)) for id in ids}
    return [PendingApproval(id, *call) for id, head in heads.items() for call in head.get("calls", [])]


async def approvals_of(held: RaftdSession) -> list[PendingApproval]:
    """For the job that has paused, even if a question waits for its end."""
    head = await pending_head(held, is_withdrawable=False)
    return [PendingApproval(held.session_id, *call) for call in head.get("calls", [])]


async def pending_head(session: RaftdSession, is_withdrawable: bool = True) -> dict[str, Any]:
    """The first entry. Empty if the run is obsolete, or a pending question has withdrawn it."""
    chat, log = _logs(session)
    page, _ = await log._transport.call(page_of(log.name, range(1)))
    for head in page.data() if page else []:
        is_withdrawn = is_withdrawable and has_question(await pointer(session).read(empty_if_absent=True))
        if not is_withdrawn and head["after"] == await _position(chat):
            return dict(head)
    return {}


async def record_approvals(session: RaftdSession, call_ids: Iterable[str]) -> set[str]:
    """Notes that these calls of the pending run may start. Returns those that were noted before."""
    chat, log = _logs(session)
    position, info = await _position(chat), await log.info()
    noted = (info.state or {}).get("approved", {}) if info else {}
    earlier = set(noted["calls"] if noted.get("after") == position else ())
    if (calls := earlier.union(call_ids)) != earlier:
        lease = session._claim
        await log.write(set={"approved": {"after": position, "calls": sorted(calls)}}, if_exists=True, lease=lease)
    return earlier


async def discard(session: RaftdSession) -> None:
    _, log = _logs(session)
    if await log.info() is not None:
        await log.delete(lease=session._claim)


def pointer(session: RaftdSession) -> AsyncSession:
    """The log that names the current reply, and has the pending messages."""
    return session._conversations.client.session(pointer_log(session.name))


def check_unwrapped(session: object) -> None:
    if not isinstance(session, RaftdSession):
        raise TypeError(f"pass the RaftdSession that exclusive() yields, not {type(session).__name__}")


def _logs(session: RaftdSession) -> tuple[AsyncSession, AsyncSession]:
    check_unwrapped(session)
    client = session._conversations.client
    return client.session(session.name), client.session(session.name + SUFFIX)


async def _position(chat: AsyncSession) -> list[Any]:
    """Unlike the revision and the epoch, it survives a new title, and an export and import."""
    last = await chat.latest()
    return [] if last is None else [last.index, last.timestamp.isoformat()]

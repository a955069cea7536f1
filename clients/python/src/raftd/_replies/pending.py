"""Messages that wait for a job to pass them to the agent framework: questions, and the text of incomplete replies.

They are the entries of `CHAT/@raftd/replies`, each with the fields of `Pending`. Besides the pointer, its state has:

- `pending_ttl`, the conversation's TTL or null, while the log has entries or the open reply may add one. Listings and
  deletions recognize the log by it.
- `delivery`, from the moment when a job may have passed some of the entries on.
- `decisions`, on tool calls, until the open reply has applied them. They stay for a retry of its failed job.
- `next`, while a reply waits for the end of one that carries out a decision: its `id`, the id that it comes `after`,
  and the `count` of the last entries, which arrived after the decision. It is void unless the pointer is `after`."""

from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any, TypeVar

from .._http.messages import new_key
from .._logs.views import SessionContents
from .._logs.writes import Message, Write
from .ciphers import ENCRYPTED, Cipher, check_cipher, missing_cipher, seal_piece, unseal_piece
from .layout import POINTER, pointer_of

T = TypeVar("T")

PENDING_TTL = "pending_ttl"
DELIVERY = "delivery"
DECISIONS = "decisions"
NEXT = "next"
POINTER_TTL = 86400.0
ENVELOPE_BYTES = 2048


@dataclass(frozen=True)
class Pending:
    id: str
    reply: str
    message: dict[str, Any]
    is_partial: bool = False
    """The message then has the role `assistant`, its text as `content`, and the reply's `status` and `reason`."""


def plain_question(data: Any) -> dict[str, Any]:
    if isinstance(data, str):
        return {"role": "user", "content": data}
    if isinstance(data, Mapping) and isinstance(data.get("role"), str) and isinstance(data.get("content"), str | list):
        return dict(data)
    raise ValueError("a question must be a str, or a dict with `role` and `content`")


@dataclass(frozen=True)
class Framework:
    """What a reply needs to know about the framework that owns its conversation."""

    ttl: float | None = None
    question: Callable[[Any], dict[str, Any]] = plain_question
    """Converts a message to JSON. It must reject one that a job could not pass on, which would fail every later job."""
    cipher: Cipher | None = None
    is_settled: Callable[[str], Awaitable[bool]] | None = None
    """Whether a stored fact shows that the pause with this id was withdrawn or decided."""
    is_encrypted: Callable[[Any], bool] | None = None
    """Whether this entry of the conversation is encrypted. A question then needs a cipher."""

    def __post_init__(self) -> None:
        check_cipher(self.cipher)

    def pending(self, reply: str, question: Message) -> Pending:
        return Pending(question.id or new_key(), reply, self.question(question.data))


def entry_of(pending: Pending, cipher: Cipher | None) -> Message:
    """An encrypted entry is marked. Of a partial text only the content is encrypted, as in the reply's log."""
    if cipher is None:
        return Message(vars(pending))
    if pending.is_partial:
        message = pending.message | {"content": seal_piece(cipher, pending.message["content"])}
    else:
        message = seal_piece(cipher, pending.message)
    return Message(vars(pending) | {"message": message, ENCRYPTED: True})


def messages_of(log: SessionContents, name: str, cipher: Cipher | None) -> list[Pending]:
    """Raises ValueError if one is encrypted, and there is no cipher."""
    messages = []
    for entry in log.entries:
        each = Pending(**{field: value for field, value in entry.data.items() if field != ENCRYPTED})
        if ENCRYPTED in entry.data:
            if cipher is None:
                raise missing_cipher(name)
            if each.is_partial:
                each = replace(each, message=each.message | {"content": unseal_piece(cipher, each.message["content"])})
            else:
                each = replace(each, message=unseal_piece(cipher, each.message))
        messages.append(each)
    return messages


def waiting_id(state: dict[str, Any] | None) -> str | None:
    """The reply that becomes the current one when that has ended."""
    waiting = (state or {}).get(NEXT)
    return str(waiting["id"]) if waiting and waiting["after"] == pointer_of(state) else None


def waiting_count(state: dict[str, Any]) -> int:
    """The number of entries at the end of the log that the current reply must leave to the next."""
    return int(state[NEXT]["count"]) if waiting_id(state) else 0


def deferred(write: Write, log: SessionContents) -> Write:
    """Turns the write that sets the pointer into one that makes its reply wait."""
    state = dict(write.set)
    count = waiting_count(log.state) + len(write.append)
    waiting = {"id": state.pop(POINTER), "after": pointer_of(log.state), "count": count}
    return replace(write, set=state | {NEXT: waiting}, unset=())


def stored_size(entry: bytes) -> int:
    """The size that a question may reach with a framework's own fields, and as encrypted text in Base64."""
    return len(entry) * 4 // 3 + ENVELOPE_BYTES


def has_question(log: SessionContents) -> bool:
    return not all(entry.data.get("is_partial") for entry in log.entries)


def partial_entry(reply: str, message: dict[str, Any], is_encrypted: bool) -> Message:
    """The content of `message` is as in the reply's log."""
    mark = {ENCRYPTED: True} if is_encrypted else {}
    return Message(vars(Pending(new_key(), reply, message, is_partial=True)) | mark)


def starting(write: Write, log: SessionContents, reply_ttl: float) -> Write:
    """Adds the TTL to the write that sets the pointer. Nothing renews the pointer, and it must outlive the job."""
    needed = write.set[PENDING_TTL] if write.append or log.entries else 0.0
    return replace(write, unset=[NEXT], ttl=None if needed is None else max(needed, reply_ttl, POINTER_TTL))


def settling(write: Write, log: SessionContents, reply_ttl: float, keeps_decisions: bool) -> Write:
    """Adds the TTL to the write that removes the pointer. Listings recognize an empty log by its state's names."""
    if write.append or log.entries:
        return replace(write, ttl=log.state.get(PENDING_TTL))
    unset = [*write.unset, PENDING_TTL, DELIVERY, *([] if keeps_decisions else [DECISIONS])]
    return replace(write, unset=unset, ttl=max(reply_ttl, POINTER_TTL))


def unstored_text(shown: str, stored: Iterable[str]) -> str:
    """Removes the messages that the framework has stored from a reply's text, which may end within one of them.

    A match within a paragraph of other text may be a coincidence, and is kept."""
    unmatched = sorted(filter(None, map(str.strip, stored)), key=len, reverse=True)
    rest = shown.lstrip()
    kept = []
    while (ahead := rest.lstrip()) and not any(text.startswith(ahead) for text in unmatched):
        if text := next((each for each in unmatched if ahead.startswith(each) and ahead[len(each)].isspace()), None):
            unmatched.remove(text)
            rest = ahead[len(text) :].lstrip()
        else:
            paragraph, _, rest = rest.partition("\n\n")
            kept.append(paragraph)
    return "\n\n".join(kept)


def merged(started: Sequence[T], given: Sequence[T], text_of: Callable[[T], str]) -> list[T]:
    """A reply's input, from the messages that `start` took and those that its job was given. They may be the same.

    Each started message replaces one given message with its text. If all do, they take the places of those."""
    others = dict(enumerate(given))
    for text in map(text_of, started):
        if places := [place for place, each in others.items() if text_of(each) == text]:
            del others[places[-1]]
    if len(started) + len(others) > len(given):
        return [*started, *others.values()]
    own = iter(started)
    return [each if place in others else next(own) for place, each in enumerate(given)]

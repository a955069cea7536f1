"""Messages that wait for a job to pass them to the agent framework: questions, and the text of incomplete replies.

They are the entries of `CHAT/@raftd/replies`, each with the fields of `Pending`. Besides the pointer, its state has:

- `pending_ttl`, the conversation's TTL or null, while the log has entries or the open reply may add one. Listings and
  deletions recognize the log by it.
- `delivery`, from the moment when a job may have passed some of the entries on.
- `decisions`, on tool calls, until the open reply has applied them."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any, TypeVar

from ._messages import new_key
from ._session_views import SessionContents
from ._session_writes import Message, Write

T = TypeVar("T")

PENDING_TTL = "pending_ttl"
DELIVERY = "delivery"
DECISIONS = "decisions"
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

    def entry(self, reply: str, question: Message) -> Message:
        return Message(vars(Pending(question.id or new_key(), reply, self.question(question.data))))


def stored_size(entry: bytes) -> int:
    """The size that a question may reach with a framework's own fields, and as encrypted text in Base64."""
    return len(entry) * 4 // 3 + ENVELOPE_BYTES


def has_question(log: SessionContents) -> bool:
    return not all(Pending(**entry.data).is_partial for entry in log.entries)


def partial_entry(reply: str, message: dict[str, Any]) -> Message:
    return Message(vars(Pending(new_key(), reply, message, is_partial=True)))


def starting(write: Write, log: SessionContents, reply_ttl: float) -> Write:
    """Adds the TTL to the write that sets the pointer. Nothing renews the pointer, and it must outlive the job."""
    needed = write.set[PENDING_TTL] if write.append or log.entries else 0.0
    return replace(write, ttl=None if needed is None else max(needed, reply_ttl, POINTER_TTL))


def settling(write: Write, log: SessionContents, reply_ttl: float) -> Write:
    """Adds the TTL to the write that removes the pointer. Release 0.7 recognizes an empty log only without state."""
    if write.append or log.entries:
        return replace(write, ttl=log.state.get(PENDING_TTL))
    return replace(write, unset=[*write.unset, PENDING_TTL, DELIVERY, DECISIONS], ttl=max(reply_ttl, POINTER_TTL))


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

"""Messages that wait for a job to pass them to the agent framework: questions, and the text of incomplete replies.

They are the entries of `CHAT/@raftd/replies`, each with the fields of `Pending`. While that log has entries, it has
the conversation's TTL. Its state has `delivery` from the moment when a job may have passed some of them on."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, TypeVar

from ._messages import new_key
from ._session_writes import Message

T = TypeVar("T")

EMPTY_LOG_TTL = 86400.0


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


def partial_entry(reply: str, message: dict[str, Any]) -> Message:
    return Message(vars(Pending(new_key(), reply, message, is_partial=True)))


def unstored_text(shown: str, stored: Iterable[str]) -> str:
    """Removes the messages that the framework has stored from a reply's text, which may end within one of them."""
    rest, unmatched = shown.lstrip(), sorted(filter(None, map(str.strip, stored)), key=len, reverse=True)
    kept = []
    while rest:
        if any(text.startswith(rest) for text in unmatched):
            break
        if text := next((each for each in unmatched if rest.startswith(each) and rest[len(each)].isspace()), None):
            unmatched.remove(text)
            rest = rest[len(text) :].lstrip()
        else:
            paragraph, _, rest = rest.partition("\n\n")
            kept.append(paragraph)
    return "\n\n".join(kept)


def merged(started: Sequence[T], given: Sequence[T], text_of: Callable[[T], str]) -> list[T]:
    """A reply's input, from the messages that `start` took and those that its job was given. They may be the same."""
    if set(map(text_of, started)) <= set(map(text_of, given)) and len(started) < len(given):
        own = {text_of(each): each for each in started}
        return [own.pop(text_of(each), each) for each in given]
    texts = set(map(text_of, started))
    return [*started, *(each for each in given if text_of(each) not in texts)]

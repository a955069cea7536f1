"""Turns the messages of a run, which may overlap or be withdrawn, into the single text that readers get."""

from collections.abc import Hashable, Iterable
from dataclasses import dataclass
from typing import Any

Activity = dict[str, Any]
Item = str | Activity
"""The text of a message, or an activity."""

SEPARATOR = "\n\n"
MAX_PIECE_CHARACTERS = 4096
"""A whole message may exceed the size limit of one entry."""


@dataclass
class _Message:
    text: str = ""
    is_complete: bool = False
    sent: int = 0


class Output:
    """Messages appear in the order of their first text. What follows an incomplete message waits for its end."""

    def __init__(self) -> None:
        self._parts: list[_Message | Activity] = []
        self._messages: dict[Hashable, _Message] = {}
        self._next = 0
        """The index of the first part that has not been sent whole."""
        self._needs_separator = False
        self._needs_reset = False

    def extend(self, id: Hashable, text: str) -> None:
        """Text for the id of a complete message begins another message, since some providers repeat ids."""
        if text:
            message = self._messages.get(id)
            (self._begin(id) if message is None or message.is_complete else message).text += text

    def complete(self, id: Hashable, text: str | None = None) -> None:
        """`text` replaces what was streamed. An empty one withdraws the message."""
        if (message := self._messages.get(id) or (self._begin(id) if text else None)) is None:
            return
        if text is not None and text != message.text:
            if message.is_complete or not text.startswith(message.text[: message.sent]):
                self._reset()
            message.text = text
        message.is_complete = True

    def add(self, activity: Activity) -> None:
        self._parts.append(activity)

    def reconcile(self, stored: Iterable[Item]) -> None:
        """Makes these items the whole output. Readers are reset only if they have received something else."""
        items = [each for each in stored if each]
        kept: list[_Message | Activity] = []
        remaining = list(items)
        for place, part in enumerate(self._parts[: self._next + 1]):
            if isinstance(part, _Message) and part.sent:
                text = next((each for each in remaining if isinstance(each, str)), "")
                if part.text[: part.sent] != (text if place < self._next else text[: part.sent]):
                    break
                remaining.remove(text)
                kept.append(_Message(text, True, part.sent))
            elif isinstance(part, dict) and place < self._next:
                if part not in remaining:
                    break
                remaining.remove(part)
                kept.append(part)
        else:
            self._next = sum(isinstance(each, dict) or each.sent == len(each.text) for each in kept)
            self._replace(kept, remaining)
            return
        self._reset()
        self._replace([], items)

    def take(self) -> tuple[bool, list[Item]]:
        """Returns whether all earlier pieces must be removed, and the pieces to write next."""
        pieces: list[Item] = []
        while self._next < len(self._parts):
            part = self._parts[self._next]
            pieces += self._unsent(part) if isinstance(part, _Message) else [part]
            if isinstance(part, _Message) and not part.is_complete:
                break
            self._next += 1
        needs_reset, self._needs_reset = self._needs_reset, False
        return needs_reset, pieces

    def _unsent(self, message: _Message) -> list[str]:
        if not (text := message.text[message.sent :]):
            return []
        if not message.sent and self._needs_separator and not text[0].isspace():
            text = SEPARATOR + text
        message.sent = len(message.text)
        self._needs_separator = not text[-1].isspace()
        return [text]

    def _begin(self, id: Hashable) -> _Message:
        message = self._messages[id] = _Message()
        self._parts.append(message)
        return message

    def _replace(self, kept: list[_Message | Activity], added: list[Item]) -> None:
        self._parts = kept + [_Message(each, True) if isinstance(each, str) else each for each in added]
        self._messages = {}

    def _reset(self) -> None:
        self._next = 0
        self._needs_separator = False
        self._needs_reset = True
        for part in self._parts:
            if isinstance(part, _Message):
                part.sent = 0

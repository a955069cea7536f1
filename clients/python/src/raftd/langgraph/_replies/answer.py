"""Decides what readers get while a graph runs, and from its state afterwards."""

from collections.abc import Callable, Collection, Container, Hashable, Iterator, Mapping
from typing import Any, NamedTuple

from langchain_core.messages import AIMessage, BaseMessage, ToolMessage
from langgraph.types import Command

from ..._conversations.output import Activity, Item
from ..._conversations.run import Run
from ..._replies import tool_call
from . import messages
from .events import Event

MAX_REMEMBERED = 1000
"""A run notes digests of its texts, by which a rerun finds those that the state has outside `messages`."""
MIN_QUOTED = 12
"""A shorter text, such as a classifier's "no", may be part of an answer by chance."""


class Shown(NamedTuple):
    item: Item
    message_id: str | None = None
    model_call: Hashable = None


class Answer:
    def __init__(self, run: Run, graph: Any, known: list[str], only_stored: bool):
        self._run = run
        self._graph = graph
        self._known = known
        self._only_stored = only_stored
        self._shown: list[Shown] = []
        self._failed: list[Hashable] = []

    async def begin(self, state: Any) -> None:
        """Shows what an earlier attempt has stored."""
        added = self._added(state)
        values = {**state.values, "messages": added} if isinstance(state.values, Mapping) else state.values
        texts = {messages.digest(each): each for each in _strings([values, [task.result for task in state.tasks]])}
        said = [Shown(texts[each]) for each in dict.fromkeys(self._run.notes.get("said", [])) if each in texts]
        plain = {*self._run.notes.get("plain", [])} - {*self._run.notes.get("said", [])}
        stored = [each for each in _public(added) if messages.digest(str(each.item)) not in plain]
        self._shown = _with_unstored(stored, said)
        await self._run.reconcile(self._items())

    async def note_plain(self, update: Any, said: Container[str]) -> None:
        """LangGraph does not stream a message that is a dict or a tuple, which a rerun cannot tell from the state."""
        items = [str(each.item) for each in _public(messages.without(_plain_messages(update), self._known))]
        if new := {messages.digest(each) for each in items if each and each.strip() not in said}:
            await self._run.remember(plain=sorted(new.union(self._run.notes.get("plain", []))))

    async def add(self, event: Event) -> None:
        if event.message is None:
            # If nothing follows, the reply fails and keeps the text.
            self._failed.append(event.id)
            return
        while self._failed:
            await self._run.withdraw(self._failed.pop())
        is_from_node = event.id == event.message.id
        if not event.is_complete:
            await self._run.extend(event.id, messages.text_of(event.message))
            calls = getattr(event.message, "tool_call_chunks", [])
            items: list[Item] = [tool_call(each["name"], each["id"]) for each in calls if each["name"] and each["id"]]
        elif is_from_node:
            # A node may return old messages, or a copy of what its model has said.
            added = messages.without([event.message], self._known)
            items = [item for each in added for item in messages.public(each) if self._is_new(item)]
        else:
            items = list(messages.public(event.message))
        for item in items:
            shown = Shown(item, event.message.id, None if is_from_node else event.id)
            if isinstance(item, str):
                self._shown.append(shown)
                await self._run.complete(event.id, item)
                if not self._only_stored:
                    said = [messages.digest(each) for each in self._items() if isinstance(each, str)]
                    await self._run.remember(said=said[-MAX_REMEMBERED:])
            elif is_from_node or (item, event.id) not in ((each.item, each.model_call) for each in self._shown):
                self._shown.append(shown)
                await self._run.add(item)

    async def end(
        self, state: Any, pauses: list[Activity], has_failed: Callable[[Hashable], bool], private: Collection[str]
    ) -> None:
        added = self._added(state)
        final = [each for each in _public(added) if not self._reveals(each.item, private)]
        result = [] if state.tasks else messages.direct_answers(added, _direct_tools(self._graph))
        if self._run.show_result != "always":
            # A breakpoint may follow any step, but `interrupt()` addresses a person.
            if not state.tasks or any(each["id"] for each in pauses):
                # Earlier messages may be notes or examples for a model.
                last = [each for each in added if isinstance(messages.parsed(each), AIMessage | ToolMessage)][-1:]
                result += [each.item for each in _public(last) if isinstance(each.item, str) and each in final]
            final = [each for each in final if self._was_shown(each, final)]
        if not self._only_stored:
            final = _with_unstored(final, [each for each in self._shown if not has_failed(each.model_call)])
        await self._run.finish([each.item for each in final], *result, pauses=pauses)

    def _was_shown(self, stored: Shown, final: list[Shown]) -> bool:
        """Whether readers have received a version of it. A call is an example only if it comes with its result."""
        if not isinstance(item := stored.item, str):
            return item["call_id"] in _call_ids(self._shown) or _call_ids(final).count(item["call_id"]) == 1
        if stored.message_id and any(each.message_id == stored.message_id for each in self._shown):
            return True
        texts = [each.strip() for each in self._items() if isinstance(each, str)]
        return any(text and text in item for text in texts) if self._only_stored else item.strip() in texts

    def _reveals(self, item: Item, private: Collection[str]) -> bool:
        """Whether it quotes a private model, and readers have not received it."""
        if self._only_stored or not isinstance(item, str) or item in self._items():
            return False
        return any(text in item if len(text) >= MIN_QUOTED else text == item.strip() for text in private)

    def _is_new(self, item: Item) -> bool:
        """Some providers repeat call ids, so a result is new if a call waits for it."""
        items = self._items()
        if isinstance(item, dict) and item["type"] == "tool_result":
            types = [each["type"] for each in items if isinstance(each, dict) and each["call_id"] == item["call_id"]]
            return types[-1:] != ["tool_result"]
        return item not in items

    def _items(self) -> list[Item]:
        return [each.item for each in self._shown]

    def _added(self, state: Any) -> list[Any]:
        return messages.without(messages.of_state(state), self._known)


def _public(added: list[Any]) -> list[Shown]:
    """A message that was emptied has an empty text, which replaces what was streamed."""
    return [Shown(item, getattr(each, "id", None)) for each in added for item in [*messages.public(each)] or [""]]


def _call_ids(shown: list[Shown]) -> list[str]:
    return [each.item["call_id"] for each in shown if isinstance(each.item, dict)]


def _with_unstored(stored: list[Shown], shown: list[Shown]) -> list[Shown]:
    """Inserts each shown item of which no version is stored, after the stored ones that were shown before it."""
    items = [each.item for each in stored]
    places = {each.message_id: place for place, each in enumerate(stored) if each.message_id}
    said = [each.item for each in shown if each.model_call]
    composed = [each for each in items if isinstance(each, str) and each not in said]
    merged: list[Shown] = []
    end = 0
    for each in shown:
        # A node may trim its model's text, or add to it.
        item = next((text for text in composed if isinstance(each.item, str) and each.item.strip() in text), each.item)
        place = items.index(item) if item in items else places.get(each.message_id or "")
        if place is None:
            merged.append(each)
        else:
            merged += stored[end : place + 1]
            end = max(end, place + 1)
    return merged + stored[end:]


def _direct_tools(root: Any) -> set[str]:
    graphs = [root, *(graph for _, graph in root.get_subgraphs(recurse=True))]
    nodes = [node.bound for graph in graphs for node in getattr(graph, "nodes", {}).values()]
    return {name for node in nodes for name, tool in getattr(node, "tools_by_name", {}).items() if tool.return_direct}


def _plain_messages(update: Any) -> list[Any]:
    if isinstance(update, Command):
        return _plain_messages(update.update)
    if isinstance(update, list | tuple):
        return [message for each in update for message in _plain_messages(each)]
    return [each for each in messages.listed(update) if not isinstance(each, BaseMessage)]


def _strings(value: Any) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, Mapping | list | tuple):
        for each in value.values() if isinstance(value, Mapping) else value:
            yield from _strings(each)
    elif hasattr(value, "content"):
        yield messages.text_of(value)

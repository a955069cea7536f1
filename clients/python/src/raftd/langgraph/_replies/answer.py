"""Decides what readers get while a graph runs, and from its state afterwards."""

from collections.abc import Callable, Collection, Hashable, Iterator, Mapping
from typing import Any, NamedTuple

from ..._conversations.output import Item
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
        self._shown = _with_unstored(_public(added), said)
        await self._run.reconcile(self._items())

    async def add(self, event: Event) -> None:
        if event.message is None:
            # If nothing follows, the reply fails and keeps the text.
            self._failed.append(event.id)
            return
        while self._failed:
            await self._run.withdraw(self._failed.pop())
        is_from_node = event.id == event.message.id
        if not event.is_complete:
            await self._run.extend(event.id, str(event.message.text))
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

    async def end(self, state: Any, has_failed: Callable[[Hashable], bool], private: Collection[str]) -> None:
        added = self._added(state)
        final = [each for each in _public(added) if not self._reveals(each.item, private)]
        if not state.tasks:
            final += map(Shown, messages.direct_answers(added, _direct_tools(self._graph)))
        if not self._only_stored:
            final = _with_unstored(final, [each for each in self._shown if not has_failed(each.model_call)])
        items = [each.item for each in final]
        # A breakpoint has no id.
        ids = [each.id for each in state.interrupts] or ([None] if state.tasks else [])
        await self._run.reconcile([*items, *({"type": "interrupt", "id": id} for id in ids)])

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


def _strings(value: Any) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, Mapping | list | tuple):
        for each in value.values() if isinstance(value, Mapping) else value:
            yield from _strings(each)
    elif hasattr(value, "content"):
        yield messages.text_of(value)

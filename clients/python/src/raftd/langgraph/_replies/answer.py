"""Decides what readers get while a graph runs, and from its state afterwards."""

from collections.abc import Hashable, Iterator, Mapping
from typing import Any

from langchain_core.messages import AIMessage

from ..._conversations.output import Item
from ..._conversations.run import Run
from ..._replies import tool_call
from . import messages
from .events import Event

MAX_REMEMBERED = 1000
"""A graph without `messages` notes digests of its texts, by which a rerun finds them in the state."""


class Answer:
    def __init__(self, run: Run, graph: Any, known: list[str], inner: bool):
        self._run = run
        self._graph = graph
        self._known = known
        self._inner = inner
        self._has_messages = "messages" in graph.channels
        self._shown: list[Item] = []
        self._failed: list[Hashable] = []

    async def begin(self, state: Any) -> None:
        """Shows what an earlier attempt has stored."""
        texts = {
            messages.digest(each): each for each in _strings([state.values, [task.result for task in state.tasks]])
        }
        self._shown = [item for each in self._added(state) for item in messages.public(each)]
        self._shown = self._shown or [texts[each] for each in self._run.notes.get("said", []) if each in texts]
        await self._run.reconcile(self._shown)

    async def add(self, event: Event) -> None:
        if event.message is None:
            # If nothing follows, the reply fails and keeps the text.
            self._failed.append(event.id)
            return
        while self._failed:
            await self._run.withdraw(self._failed.pop())
        if not event.is_complete:
            await self._run.extend(event.id, str(event.message.text))
            calls = getattr(event.message, "tool_call_chunks", [])
            items: list[Item] = [tool_call(each["name"], each["id"]) for each in calls if each["name"] and each["id"]]
        elif event.id == event.message.id:
            # A node may return old messages, or a copy of what its model has said.
            added = messages.without([event.message], self._known)
            items = [item for each in added for item in messages.public(each) if item not in self._shown]
        else:
            items = list(messages.public(event.message))
        for item in items:
            if isinstance(item, str):
                self._shown.append(item)
                await self._run.complete(event.id, item)
                if not self._has_messages:
                    said = [messages.digest(each) for each in self._shown if isinstance(each, str)]
                    await self._run.remember(said=said[-MAX_REMEMBERED:])
            elif item not in self._shown:
                self._shown.append(item)
                await self._run.add(item)

    async def end(self, state: Any) -> None:
        added = self._added(state)
        items = [item for each in added for item in messages.public(each)]
        if not state.tasks:
            items += messages.direct_answers(added, _direct_tools(self._graph))
        if self._inner or not self._has_messages:
            items = self._shown + [each for each in items if each not in self._shown]
        elif not any(isinstance(messages.parsed(each), AIMessage) for each in added):
            # The graph may store its answer in another form or field.
            others = {name: value for name, value in state.values.items() if name != "messages"}
            stored = "".join(_strings([others, added]))
            items += [
                each for each in self._shown if isinstance(each, str) and each.strip() in stored and each not in items
            ]
        # A breakpoint has no id.
        ids = [each.id for each in state.interrupts] or ([None] if state.tasks else [])
        await self._run.reconcile([*items, *({"type": "interrupt", "id": id} for id in ids)])

    def _added(self, state: Any) -> list[Any]:
        return messages.without(messages.of_state(state), self._known)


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

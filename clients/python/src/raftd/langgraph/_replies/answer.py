"""Decides what readers get while a graph runs, and from its state afterwards."""

from collections.abc import Callable, Collection, Hashable, Iterator, Mapping
from typing import Any, NamedTuple

from langchain_core.messages import AIMessage, BaseMessage, ToolMessage

from ..._adapters.conversations.output import Activity, Item
from ..._adapters.conversations.run import Run, Structured
from ..._replies.layout import tool_call
from . import messages, nodes
from .events import Event

MAX_REMEMBERED = 1000
"""A run notes digests of its texts, by which a rerun finds those that the state has outside `messages`."""


class Shown(NamedTuple):
    item: Item
    message_id: str | None = None
    model_call: Hashable = None
    is_inner: bool = False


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
        added = self._added(_without_called(state, self._graph) if self._only_stored else state)
        values = {**state.values, "messages": added} if isinstance(state.values, Mapping) else state.values
        texts = {messages.digest(each): each for each in _strings([values, [task.result for task in state.tasks]])}
        said = [Shown(texts[each]) for each in dict.fromkeys(self._run.notes.get("said", [])) if each in texts]
        plain = {*self._run.notes.get("plain", [])} - {*self._run.notes.get("said", [])}
        stored = [each for each in _public(added) if messages.digest(str(each.item)) not in plain]
        self._shown = _with_unstored(stored, said)
        await self._run.reconcile(self._items())

    async def note(self, returned: list[Any], said: Collection[str], text_calls: Collection[tuple[str, str]]) -> None:
        """Stores what the state does not show: the messages that were dicts or tuples, which LangGraph does not stream,
        and the tools with `return_direct` that have returned text."""
        plain = messages.without([each for each in returned if not isinstance(each, BaseMessage)], self._known)
        items = [str(each.item) for each in _public(plain) if each.item]
        items = [
            each for each in items if not (messages.quotes(each, said) if self._only_stored else each.strip() in said)
        ]
        for name, texts in ("plain", items), ("text_calls", map(repr, text_calls)):
            if new := {*map(messages.digest, texts)}.difference(noted := self._run.notes.get(name, [])):
                await self._run.remember(**{name: sorted([*noted, *new])})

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
            shown = Shown(item, event.message.id, None if is_from_node else event.id, event.is_inner)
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
        result = [] if state.tasks else self._direct_answers(added)
        if self._run.show_result != "always":
            # A breakpoint may follow any step, but `interrupt()` addresses a person.
            if not state.tasks or any(each["id"] for each in pauses):
                # Earlier messages may be notes or examples for a model.
                last = [each for each in added if isinstance(messages.parsed(each), AIMessage | ToolMessage)][-1:]
                result += [each.item for each in _public(last) if isinstance(each.item, str) and each in final]
            final = [each for each in final if self._was_shown(each, final) or self._was_held(each)]
        kept = [each for each in self._shown if each.is_inner or not self._only_stored]
        final = _with_unstored(final, [each for each in kept if not has_failed(each.model_call)])
        await self._run.finish([each.item for each in final], *result, pauses=pauses)

    def _direct_answers(self, added: list[Any]) -> list[str]:
        tools = [tool for _, node in nodes.tool_nodes(self._graph) for tool in node.tools_by_name.values()]
        answers = []
        for each in messages.direct_answers(added, {tool.name for tool in tools if tool.return_direct}):
            is_text = messages.digest(repr((each.name, each.tool_call_id))) in self._run.notes.get("text_calls", [])
            answers.append(messages.text_of(each) if is_text else Structured(messages.text_of(each)))
        return answers

    def _was_held(self, stored: Shown) -> bool:
        """Whether readers lack it only because no node had returned it to the thread, as in a paused subgraph."""
        return self._only_stored and messages.digest(str(stored.item)) not in self._run.notes.get("plain", [])

    def _was_shown(self, stored: Shown, final: list[Shown]) -> bool:
        """Whether readers have received a version of it. A call is an example only if it comes with its result."""
        if not isinstance(item := stored.item, str):
            return item["call_id"] in _call_ids(self._shown) or _call_ids(final).count(item["call_id"]) == 1
        if stored.message_id and any(each.message_id == stored.message_id for each in self._shown):
            return True
        return item.strip() in [each.strip() for each in self._items() if isinstance(each, str)]

    def _reveals(self, item: Item, private: Collection[str]) -> bool:
        """Whether it quotes a private model, and readers have not received it."""
        return isinstance(item, str) and item not in self._items() and messages.quotes(item, private)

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
        return messages.without(messages.of_state(state, only_shared=self._only_stored), self._known)


def _without_called(state: Any, graph: Any) -> Any:
    """Omits the unfinished subgraphs whose messages may never reach the thread."""
    tasks = []
    for task in state.tasks:
        if task.state and (subgraph := nodes.shared_subgraph(graph, task.name)):
            tasks.append(task._replace(state=_without_called(task.state, subgraph)))
    return state._replace(tasks=tasks)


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


def _strings(value: Any) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, Mapping | list | tuple):
        for each in value.values() if isinstance(value, Mapping) else value:
            yield from _strings(each)
    elif hasattr(value, "content"):
        yield messages.text_of(value)

"""The messages of a graph's state, and what readers get of them."""

from collections import Counter
from collections.abc import Collection, Container, Iterable, Iterator, Mapping
from hashlib import sha256
from itertools import takewhile
from typing import Any

from langchain_core.messages import AIMessage, BaseMessage, HumanMessage, ToolMessage, convert_to_messages

from ..._adapters.conversations.output import Item
from ..._replies.layout import INTERRUPTED, WITHDRAWN, tool_call, tool_result

ROLES = {"human": "user", "system": "system", "ai": "assistant"}
MIN_QUOTED = 12
"""A shorter text, such as a classifier's "no", may be part of an answer by chance."""


def parsed(data: Any) -> BaseMessage | None:
    """A channel without `add_messages` may hold any value."""
    try:
        return convert_to_messages([data])[0]
    except (ValueError, TypeError, KeyError, NotImplementedError):
        return None


def question(data: Any) -> dict[str, Any]:
    message = parsed(data)
    if message is None or message.type not in ROLES or getattr(message, "tool_calls", None):
        raise ValueError("a question must be a str or a LangChain message, without tool calls or their results")
    details = message.model_dump(include={"id", "name", "additional_kwargs"})
    return {"role": ROLES[message.type], "content": message.content} | {
        name: value for name, value in details.items() if value
    }


def text_of(data: Any) -> str:
    text: Any = message.text if (message := parsed(data)) else ""
    # Before langchain-core 1.0, it is a method.
    return str(text if isinstance(text, str) else text())


def content_of(data: Any) -> str:
    return repr(message.content if (message := parsed(data)) else data)


def listed(values: Any) -> list[Any]:
    """The messages of a state or an input, as they were written."""
    found = values.get("messages") if isinstance(values, Mapping) else getattr(values, "messages", None)
    return [] if found is None else list(found) if isinstance(found, list) else [found]


def of_state(state: Any, only_shared: bool = False) -> list[Any]:
    """Includes those of unfinished subgraphs, which hand them to the parent only at their end. `only_shared` omits a
    subgraph that answers a question of its own."""
    messages = listed(state.values)
    checkpoint = state.config["configurable"].get("checkpoint_id")
    for task in state.tasks:
        # A subgraph with its own memory shows its previous run until it has begun.
        parents = (getattr(task.state, "metadata", None) or {}).get("parents", {})
        if task.result is None and checkpoint in parents.values():
            inner, known = of_state(task.state, only_shared), keys(messages)
            answer = after_last_question(inner)
            if not only_shared or not without(inner[: len(inner) - len(answer)][-1:], known):
                messages += without(answer, known)
    return messages


def after_last_question(messages: list[Any]) -> list[Any]:
    return list(takewhile(lambda each: not isinstance(parsed(each), HumanMessage), reversed(messages)))[::-1]


def quotes(item: str, texts: Collection[str]) -> bool:
    return any(text in item if len(text) >= MIN_QUOTED else text == item.strip() for text in texts if text)


def digest(text: str) -> str:
    return sha256(text.encode(errors="surrogatepass")).hexdigest()[:12]


def keys(messages: Iterable[Any]) -> list[str]:
    return [next(_identities(each)) for each in messages]


def without(messages: Iterable[Any], known: Iterable[str]) -> list[Any]:
    """Each key removes one message."""
    remaining, others = Counter(known), []
    for message in messages:
        if key := next((each for each in _identities(message) if remaining[each]), None):
            remaining[key] -= 1
        else:
            others.append(message)
    return others


def _identities(data: Any) -> Iterator[str]:
    """By id, and then by content, since an input gets its id only in the graph."""
    message = parsed(data)
    if message and message.id:
        yield digest(message.id)
    yield digest(repr([message.type, message.content, list(public(message))] if message else data))


def with_all_results(messages: list[Any], unapproved: Container[str]) -> list[Any]:
    """Makes a result follow each tool call directly, since models reject the history otherwise. The calls with the
    ids in `unapproved` have not run."""
    rest, ordered = [(each, parsed(each)) for each in reversed(messages)], []
    while rest:
        data, message = rest.pop()
        ordered.append(data)
        missing = [call["id"] for call in getattr(message, "tool_calls", [])]
        for place in reversed(range(len(rest))):
            if not missing:
                break
            if isinstance(result := rest[place][1], ToolMessage) and result.tool_call_id in missing:
                missing.remove(result.tool_call_id)
                ordered.append(rest.pop(place)[0])
        # A subgraph and its parent add the same result, and `add_messages` merges them by id.
        for call in dict.fromkeys(missing):
            text = WITHDRAWN if call in unapproved else INTERRUPTED
            ordered.append(ToolMessage(text, tool_call_id=call, id=f"{keys([data])[0]}-{call}", status="error"))
    return ordered


def public(data: Any) -> Iterator[Item]:
    message = parsed(data)
    if isinstance(message, ToolMessage) and message.content not in (INTERRUPTED, WITHDRAWN):
        yield tool_result(message.tool_call_id, message.status == "error")
    elif isinstance(message, AIMessage):
        if text := text_of(message):
            yield text
        yield from (tool_call(call["name"], call["id"]) for call in message.tool_calls)


def direct_answers(messages: list[Any], direct_tools: Container[str | None]) -> list[ToolMessage]:
    """The results with which a finished run ends, if their tools have `return_direct`."""
    last: Iterable[Any] = takewhile(lambda each: isinstance(each, ToolMessage), map(parsed, reversed(messages)))
    return [each for each in last if each.name in direct_tools and each.status != "error"][::-1]

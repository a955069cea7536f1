"""What a turn adds to a session before the agent runs: results for open calls, pending messages, and its input."""

from collections.abc import Mapping, Sequence
from typing import Any

from google.adk.agents import BaseAgent
from google.adk.events import Event
from google.genai.types import Content, FunctionCall, FunctionResponse, Part

from .._base.errors import NotFound
from .._replies.layout import INTERRUPTED
from .._replies.pending import Pending, merged
from ._calls import CONFIRMATION, CREDENTIAL, Calls, confirmed_call, parts_of
from ._internals import always_needs_confirmation

WITHDRAWN = {"error": "The user sent another message instead of confirming this call. The tool did not run."}
REJECTED = {"error": "The user rejected this call. The tool did not run."}
UNFINISHED = {"status": "This call has no result yet."}
FROM_START = "question-"
"""Begins the id of an event that delivers pending questions. Only those withdraw a confirmation."""


def content_of(message: Any) -> Content:
    if isinstance(message, Mapping) and "content" in message:
        items = message["content"] if isinstance(message["content"], list) else [message["content"]]
        return Content(role=message.get("role"), parts=list(map(_part, items)))
    if isinstance(message, str):
        return Content(role="user", parts=[Part(text=message)])
    if isinstance(message, Content | Mapping):
        return Content.model_validate(message)
    raise ValueError(f"a question must be a str, a Content, or a dict with `role` and `content`, not {type(message)}")


def question(message: Any) -> dict[str, Any]:
    """The JSON that `start` stores."""
    content = content_of(message)
    parts = content.parts or []
    if any(part.function_call or part.function_response for part in parts):
        raise ValueError("a question cannot contain a function call or response. Pass a response to stream_reply().")
    if content.role not in (None, "user") or not any(part.text or part.inline_data or part.file_data for part in parts):
        raise ValueError("a question must have the role `user`, and contain text or a file")
    return content.model_dump(mode="json", exclude_none=True) | {"role": "user"}


def input_id(pending: Sequence[Pending]) -> str:
    return (FROM_START if _has_question(pending) else "") + Event.new_id()


def arrange(
    reply: str, pending: Sequence[Pending], given: Content | None, history: Sequence[Event], root: Any
) -> tuple[list[Event], Content]:
    """Returns the events that precede the run's input, and that input. `root` is the root agent or workflow."""
    history = _without_rewound(history)
    if given and (responses := [part.function_response for part in given.parts or [] if part.function_response]):
        questions = [_question_event(content_of(each.message)) for each in pending if not each.is_partial]
        if any(_is_withdrawn(each.id, history, bool(questions)) for each in responses if each.name == CONFIRMATION):
            raise NotFound("a newer question has withdrawn this confirmation. The tool did not run: ask for it again.")
        return questions, given
    own = [content_of(each.message) for each in pending if each.reply == reply]
    events = [
        _partial_event(each.message, history, root.name)
        if each.is_partial
        else _question_event(content_of(each.message))
        for each in pending
        if each.reply != reply
    ]
    events += map(_question_event, merged(own, [given] if given else [], _identity))
    if not events or events[-1].author != "user" or not (input := events.pop().content):
        raise ValueError(f"reply {reply} has no question. Pass one to start(append=[...]) or to stream_reply().")
    return [*_missing_results(history, root, withdraws=_has_question(pending)), *events], input


def is_settled(id: str, events: Sequence[Event]) -> bool:
    """Whether the confirmation with this id was withdrawn or rewound, or its call has a result."""
    requests = (confirmed_call(each) for event in events for each in event.get_function_calls() if each.id == id)
    if not (call := next(requests, None)):
        return False
    history = _without_rewound(events)
    return _is_withdrawn(id, history, has_question=False) or call.get("id") not in Calls(history).open


def _without_rewound(history: Sequence[Event]) -> Sequence[Event]:
    for place in reversed(range(len(history))):
        if target := history[place].actions.rewind_before_invocation_id:
            start = next((index for index in range(place) if history[index].invocation_id == target), place)
            return [*_without_rewound(history[:start]), *history[place + 1 :]]
    return history


def _has_question(pending: Sequence[Pending]) -> bool:
    return not all(each.is_partial for each in pending)


def _part(item: Any) -> Part:
    if isinstance(item, Mapping) and item.get("type") in ("text", "input_text"):
        item = item.get("text")
    return Part(text=item) if isinstance(item, str) else Part.model_validate(item)


def _identity(content: Content) -> str:
    return "".join(part.text or part.model_dump_json() for part in content.parts or [])


def _question_event(content: Content) -> Event:
    return Event(invocation_id=f"e-{Event.new_id()}", author="user", content=content)


def _partial_event(message: Mapping[str, Any], history: Sequence[Event], root: str) -> Event:
    """ADK gives the next question to the last author, so this must not undo a transfer."""
    authors = (e.actions.transfer_to_agent or e.author for e in reversed(history) if e.author != "user" and parts_of(e))
    return Event(
        invocation_id=history[-1].invocation_id if history else f"e-{Event.new_id()}",
        author=next(authors, root),
        content=Content(role="model", parts=[Part(text=message["content"])]),
        custom_metadata={name: message[name] for name in ("status", "reason") if name in message},
    )


def _is_withdrawn(confirmation: str | None, history: Sequence[Event], has_question: bool) -> bool:
    is_requested = False
    for event in history:
        is_requested |= any(call.id == confirmation for call in event.get_function_calls())
        if is_requested and (has_question or event.id.startswith(FROM_START)):
            return True
    return False


def _missing_results(history: Sequence[Event], root: Any, withdraws: bool) -> list[Event]:
    """ADK hides a call without a result from the model, and a hosted model rejects one that is long-running."""
    last = next((event.invocation_id for event in reversed(history) if event.content), None)
    calls = Calls(event for event in history if event.invocation_id == last)
    unconfirmed = {confirmed_call(call).get("id") for call, _ in calls.open.values()}
    results = []
    for call, event in reversed(calls.open.values()):
        if not withdraws and (call.name == CONFIRMATION or call.id in unconfirmed):
            continue
        if call.name == CONFIRMATION:
            # ADK closes a request only for the user's response or for an error.
            results.append(_result(call, event, WITHDRAWN).model_copy(update={"error_code": "WITHDRAWN"}))
        elif call.id in unconfirmed:
            results.append(_result(call, event, WITHDRAWN))
        elif call.name != CREDENTIAL and call.id not in calls.tasks - calls.ended_tasks:
            is_long_running = call.id in (event.long_running_tool_ids or ())
            results.append(
                _result(call, event, UNFINISHED if is_long_running else _cut_off(call, event, history, root))
            )
    return results


def _cut_off(call: FunctionCall, event: Event, history: Sequence[Event], root: Any) -> dict[str, str]:
    """The result of a call whose run was stopped. It cannot have run before its confirmation."""
    requests = [
        it.id for each in history for it in each.get_function_calls() if confirmed_call(it).get("id") == call.id
    ]
    answers = [it.response or {} for each in history for it in each.get_function_responses() if it.id in requests]
    if answers and all(each.get("confirmed") is False for each in answers):
        return REJECTED
    agent = root.find_agent(event.author) if isinstance(root, BaseAgent) else None
    tools = [each for each in getattr(agent, "tools", []) if getattr(each, "name", None) == call.name]
    return WITHDRAWN if not requests and any(map(always_needs_confirmation, tools)) else {"error": INTERRUPTED}


def _result(call: FunctionCall, event: Event, response: dict[str, str]) -> Event:
    part = Part(function_response=FunctionResponse(id=call.id, name=call.name, response=response))
    return Event(
        invocation_id=event.invocation_id,
        author=event.author,
        branch=event.branch,
        isolation_scope=event.isolation_scope,
        content=Content(role="user", parts=[part]),
    )

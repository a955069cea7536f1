"""All that the adapter uses of the SDK beyond its public API. Nothing private is looked up during the import."""

from contextlib import suppress
from types import FrameType
from typing import Any

import agents
from agents.memory import OpenAIResponsesCompactionSession, SessionABC

from .._adapters.frameworks import call_stack, module_of, unsupported

PACKAGE = "openai-agents"
ENCRYPTION = "agents.extensions.memory.encrypt_session"
"""Importing it needs the package cryptography."""

# Replies. A missing name is an error.


def is_agent(tool: agents.FunctionTool) -> bool:
    return bool(_required(tool, "_is_agent_tool"))


def target_of(handoff: agents.Handoff[Any, Any]) -> Any:
    """None for a custom Handoff, which reveals its target only when it is invoked."""
    reference = _required(handoff, "_agent_ref")
    return reference and reference()


def agent_and_context(state: object) -> tuple[agents.Agent[Any], Any]:
    return _required(state, "_current_agent"), _required(state, "_context").context


def bind(state: object, root: object, agent: object, context: object) -> None:
    """`RunState.from_json` finds no agent behind a custom handoff, and rejects a subclass of RunContextWrapper."""
    for name, value in {"_starting_agent": root, "_current_agent": agent, "_context": context}.items():
        _required(state, name)
        setattr(state, name, value)


def _required(owner: object, name: str) -> Any:
    if not hasattr(owner, name):
        raise unsupported(PACKAGE, f"{type(owner).__name__} has no {name}")
    return getattr(owner, name)


# The hooks of the SDK's own stores. Without them, it uses the public methods.


def install_hooks(store: Any) -> None:
    store._windowed_get_items = store.get_items
    store._atomic_replace_items = store._compact_directly
    store._get_compaction_snapshot = store._suffix_to_compact


def report_window(session: Any, limit: int | None) -> bool:
    """Makes the runner drop a tool's output whose call is outside the limit. False if the SDK has no such hook."""
    with suppress(AttributeError, TypeError):
        if (window := session._take_history_window()) is not None:
            window.limit = limit
        return hasattr(SessionABC, "_windowed_get_items")
    return False


def snapshot(**fields: Any) -> Any:
    """The newest items for a partial compaction. None makes the SDK compact only complete histories."""
    with suppress(AttributeError, TypeError):
        return agents.memory.session._CompactionSnapshot(**fields)


# What the session protocol does not tell a store: why it is being called.


def compaction() -> FrameType | None:
    """The outermost call of a compaction session."""
    return next(filter(_compacts, reversed(list(call_stack()))), None)


def is_replacing() -> bool:
    """Within `clear_session`: whether a compaction will add the replacement. False if the application wants the history
    cleared, directly or through wrappers."""
    is_found = False
    entry = ""
    for frame in call_stack():
        if _compacts(frame):
            # A callback of the application that runs during a compaction has another name.
            if entry != "clear_session" or frame.f_code.co_name == "clear_session":
                return False
            is_found = True
        elif not is_found and not module_of(frame).startswith("agents."):
            entry = frame.f_code.co_name
    return is_found


def is_result_empty() -> bool:
    """Within the `clear_session` of a compaction: whether no `add_items` will follow. A miss keeps the history."""
    return any(frame.f_locals.get("output_items") == [] for frame in call_stack() if _compacts(frame))


def is_compacted_directly(store: object) -> bool:
    """Whether a compaction is calling, with at most an EncryptedSession in between, which applies its own hooks."""
    caller = next((frame.f_locals.get("self") for frame in call_stack() if _compacts(frame)), None)
    session = getattr(caller, "underlying_session", None)
    while any(each.__module__ == ENCRYPTION for each in type(session).__mro__):
        session = getattr(session, "underlying_session", None)
    return session is store


def calling_cipher() -> Any:
    """That of the EncryptedSession which is calling, or None. It checks its key only before a pop from SQLite."""
    callers = (frame.f_locals.get("self") for frame in call_stack() if module_of(frame) == ENCRYPTION)
    return next((each.cipher for each in callers if each is not None), None)


def is_resumed_run() -> bool:
    """Within `add_items`: whether the runner continues a paused run. Several of its functions then have such a name."""
    return any(module_of(frame).startswith("agents.") and "resume" in frame.f_code.co_name for frame in call_stack())


def _compacts(frame: FrameType) -> bool:
    return module_of(frame) == OpenAIResponsesCompactionSession.__module__

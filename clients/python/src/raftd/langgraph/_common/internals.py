"""All that the adapter uses of LangGraph beyond its public API. LangGraph does not tell a saver who reads, or why."""

from itertools import takewhile
from typing import Any

from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.serde.jsonplus import JsonPlusSerializer

from ..._adapters.frameworks import call_stack, module_of, unsupported

RESUMING = "__pregel_resuming"
"""In a subgraph's config: whether it continues from its checkpoint, and ignores its input."""
PARENTS = "checkpoint_map"
"""In a subgraph's config: what its checkpoints have as `parents`."""
CALLING_TASK = "__pregel_task_id"
"""In the config of a graph that a node has called."""
NO_TASK = "00000000-0000-0000-0000-000000000000"
"""The task id under which a Command's writes are stored. It is part of the format of existing checkpoints."""
RUN_ARGUMENTS = {"config", "interrupt_before", "interrupt_after"}
STATE_METHODS = ("get_state", "update_state")

_listeners: set[object] = set()


def is_nested(config: RunnableConfig) -> bool:
    """Whether it is the config of a running subgraph, and not one that names a subgraph, as for `update_state`."""
    return CALLING_TASK in config["configurable"] and bool(config["configurable"].get("checkpoint_ns"))


def is_read_for_resume() -> bool:
    """Whether LangGraph has called the saver with a `Command(resume=…)` at hand. Only a direct call counts, since a
    wrapper or subclass may find the checkpoint in another saver."""
    frames = takewhile(lambda each: module_of(each).startswith(("raftd.", "langgraph.")), call_stack())
    values = (value for frame in frames for value in frame.f_locals.values())
    # The class is in the package `langgraph`, on which the saver does not depend.
    return any(type(each).__name__ == "Command" and getattr(each, "resume", None) is not None for each in values)


def calling_graph(kind: type) -> dict[str, Any] | None:
    """The arguments of the graph's method that is reading. Empty if it runs no nodes, and None if that is unknown."""
    for frame in call_stack():
        if isinstance(frame.f_locals.get("self"), kind):
            if frame.f_locals.keys() >= RUN_ARGUMENTS:
                return dict(frame.f_locals)
            if frame.f_code.co_name.endswith(STATE_METHODS):
                return {}
    return None


def stop_resuming(namespace: str) -> bool:
    """Makes the subgraph that is reading take its input. Returns False if it was not found."""
    for frame in call_stack():
        match getattr(frame.f_locals.get("self"), "config", None):
            case {"configurable": {"checkpoint_ns": own} as settings} if own == namespace and RESUMING in settings:
                settings[RESUMING] = False
                return True
    return False


def is_snapshot(value: object) -> bool:
    """Whether it is the stored value of a DeltaChannel, whose class has no public name."""
    return type(value).__module__.startswith("langgraph.checkpoint.") and getattr(value, "_fields", ()) == ("value",)


def watch_classes(serde: Any, listener: Any) -> Any:
    """Reports the classes that serializers load. Returns those that this one allows, which cause no report."""
    try:
        from langgraph.checkpoint.serde.event_hooks import register_serde_event_listener

        if listener not in _listeners:
            register_serde_event_listener(listener)
            _listeners.add(listener)
        return serde._allowed_msgpack_modules if isinstance(serde, JsonPlusSerializer) else None
    except (ImportError, AttributeError) as error:
        raise unsupported("langgraph-checkpoint", f"a copy cannot check the classes of values ({error})") from error

"""All that replies use of LangChain beyond its public API. Whatever is not recognized stays private."""

from inspect import getclosurevars
from typing import Any

from langchain_core.messages import ToolMessage
from langchain_core.tools import BaseTool
from langgraph.types import Command

from ..._adapters.frameworks import call_stack


def stores_its_model(node: Any) -> bool:
    """Whether it is the model node of `create_agent`, and no middleware can replace its answer or call other models."""
    function = getattr(node, "afunc", None)
    if function is None or getattr(function, "__module__", None) != "langchain.agents.factory":
        return False
    return getclosurevars(function).nonlocals.get("awrap_model_call_handler", True) is None


def direct_text_call() -> tuple[str, str] | None:
    """In `on_tool_end`: the tool's name and the call's id, if it has `return_direct` and has returned text. The
    callback gets a message, in which LangChain has turned any other value into text too."""
    for frame in call_stack():
        if isinstance(tool := frame.f_locals.get("self"), BaseTool):
            is_text = isinstance(frame.f_locals.get("content"), str | ToolMessage | Command)
            return (tool.name, str(frame.f_locals.get("tool_call_id"))) if tool.return_direct and is_text else None
    return None

"""Tries in memory whether a store recognizes the calls of an untested SDK release."""

import asyncio
from collections.abc import Awaitable, Callable
from contextvars import Context
from typing import Any

from agents import Agent, RunConfig, Runner, function_tool
from agents.memory import SessionABC

from . import _internals as internals

_results: dict[tuple[Any, ...], bool] = {}


class _Store(SessionABC):
    def __init__(self) -> None:
        self.session_id = "trial"
        self.items: list[Any] = []
        self.recognized: list[bool] = []
        """For each write."""

    async def get_items(self, limit: int | None = None) -> list[Any]:
        return self.items[-(limit or 0) :]

    async def add_items(self, items: list[Any]) -> None:
        self.recognized.append(internals.is_resumed_run())
        self.items += items

    async def pop_item(self) -> None:
        self.recognized.append(internals.calling_cipher() is not None)

    async def clear_session(self) -> None:
        self.items = []


async def recognizes_pops() -> bool:
    """Those of an EncryptedSession."""
    return await _is_recognized(_pop)


async def recognizes_resumed_runs(is_encrypted: bool) -> bool:
    return all([await _is_recognized(_resume, run, is_encrypted) for run in (Runner.run, _run_streamed)])


async def _is_recognized(trial: Callable[..., Any], *arguments: Any) -> bool:
    """The trial has its own stack, and is not part of the application's trace."""
    if (key := (trial, *arguments)) not in _results:
        store = _Store()
        try:
            await asyncio.create_task(trial(store, *arguments), context=Context())
        except Exception:
            # The release differs in another way, so the store stays cautious.
            store.recognized.clear()
        _results[key] = store.recognized[:1] == [True]
    return _results[key]


async def _pop(store: _Store) -> None:
    await _encrypted(store).pop_item()


async def _resume(store: _Store, run: Callable[..., Awaitable[Any]], is_encrypted: bool) -> None:
    from agents.testing import ScriptedModel, assistant_message, function_call

    tool = function_tool(lambda: "", name_override="trial", needs_approval=True)
    model = ScriptedModel([[function_call("trial", {}, call_id="trial")], [assistant_message("Done.")]])
    agent = Agent(name="trial", tools=[tool], model=model)
    options = {"session": _encrypted(store) if is_encrypted else store, "run_config": RunConfig(tracing_disabled=True)}
    state = (await run(agent, "Call it.", **options)).to_state()
    state.approve(state.get_interruptions()[0])
    store.recognized.clear()
    await run(agent, state, **options)


async def _run_streamed(*arguments: Any, **options: Any) -> Any:
    result = Runner.run_streamed(*arguments, **options)
    async for _ in result.stream_events():
        pass
    return result


def _encrypted(store: _Store) -> Any:
    from agents.extensions.memory import EncryptedSession

    return EncryptedSession(store.session_id, store, "trial")

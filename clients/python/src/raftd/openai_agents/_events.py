"""Passes a run's stream to the readers."""

import asyncio
from collections import deque
from collections.abc import AsyncGenerator, Callable
from contextlib import aclosing
from typing import Any, cast

from agents import Agent, RunResultStreaming, StreamEvent

from .._adapters.conversations.run import Run
from .._base.tasks_async import despite_cancellation
from ._guardrails import Guardrails
from ._items import public

TEXT_EVENTS = ("response.output_text.delta", "response.refusal.delta")
PUBLIC_EVENTS = ("message_output_created", "tool_called", "tool_output")


class Events:
    def __init__(self, run: Run, guardrails: Guardrails):
        self._run = run
        self._guardrails = guardrails
        self._is_guarded = False
        self._may_forward: Callable[[], bool] = lambda: True
        self._waiting: deque[StreamEvent] = deque()
        """The events that have preceded the verdict of an input guardrail."""
        self._withheld: list[str] = []
        """The messages of guarded agents. The job shows them when the run pauses or finishes."""
        self._streamed: dict[object, object] = {}
        """The ids of the messages whose whole text is due, by the provider's ids, which may repeat or be absent."""

    async def forward(self, result: RunResultStreaming, asked: Agent[Any] | None) -> None:
        """`asked` is the first agent, unless the run continues from a state."""
        await self._on_agent(result.current_agent)
        if asked is not None:
            self._may_forward = lambda: not self._guardrails.holds_output(asked, result)
        async with aclosing(cast(AsyncGenerator[StreamEvent, None], result.stream_events())) as events:
            try:
                async for event in events:
                    self._waiting.append(event)
                    await self.catch_up()
            except BaseException:
                # The run is a task of its own, which would go on to call tools.
                result.cancel()
                if result.run_loop_task is not None:
                    # `gather` retrieves its error, which asyncio would otherwise log.
                    ending = asyncio.gather(result.run_loop_task, return_exceptions=True)
                    await despite_cancellation(asyncio.wait([ending]))
                raise
        if result.run_loop_exception is not None:
            raise result.run_loop_exception

    async def catch_up(self) -> None:
        """Call it before a tool too: the SDK has no event for a guardrail that has passed."""
        while self._waiting and self._may_forward():
            await self._on_event(self._waiting.popleft())

    async def _on_event(self, event: StreamEvent) -> None:
        if event.type == "agent_updated_stream_event":
            await self._on_agent(event.new_agent)
        elif event.type == "raw_response_event" and not self._is_guarded:
            await self._on_model_event(event.data)
        elif event.type == "run_item_stream_event" and event.name in PUBLIC_EVENTS:
            await self._on_item(event.item.raw_item)

    async def _on_agent(self, agent: Agent[Any]) -> None:
        self._is_guarded = self._guardrails.holds_text_of(agent)
        while self._withheld and not self._is_guarded:
            await self._run.complete(object(), self._withheld.pop(0))

    async def _on_model_event(self, event: Any) -> None:
        if event.type in TEXT_EVENTS and event.delta:
            key = (getattr(event, "item_id", None), getattr(event, "output_index", None))
            await self._run.extend(self._streamed.setdefault(key, object()), event.delta)
        elif event.type == "response.output_item.done" and event.item.type == "message":
            if id := self._streamed.get((event.item.id, getattr(event, "output_index", None))):
                await self._run.complete(id)
        elif event.type == "response.created":
            # What remains is from a request that has failed.
            while self._streamed:
                await self._run.withdraw(self._streamed.popitem()[1])

    async def _on_item(self, item: Any) -> None:
        for each in public([item]):
            if not isinstance(each, str):
                await self._run.add(each)
            elif self._is_guarded:
                self._withheld.append(each)
            elif each:
                await self._run.complete(self._streamed.pop(next(iter(self._streamed), None), object()), each)

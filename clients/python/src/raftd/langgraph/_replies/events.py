"""Translates the events of a running graph."""

import asyncio
from collections.abc import AsyncGenerator, Awaitable, Callable, Container, Hashable
from contextlib import aclosing, suppress
from typing import Any, NamedTuple
from uuid import UUID

from langchain_core.callbacks import BaseCallbackHandler
from langchain_core.messages import AIMessageChunk
from langchain_core.outputs import LLMResult
from langchain_core.runnables import RunnableConfig
from langchain_core.runnables.config import merge_configs
from langgraph.errors import GraphBubbleUp

from ..._async.holding import despite_cancellation
from .messages import text_of

NAMESPACE = "langgraph_checkpoint_ns"


class Event(NamedTuple):
    id: Hashable
    message: Any
    """None if the model has failed."""
    is_complete: bool = True


class Events(BaseCallbackHandler):
    """LangGraph's own stream tells neither when a model has ended or failed, nor that a tool has called it. So models
    are followed by callbacks, which may run on any thread, and the stream adds the messages that nodes return."""

    run_inline = True

    def __init__(self, inner: bool, on_update: Callable[[Any, Container[str]], Awaitable[None]]):
        """`on_update` gets what a node returns before it is stored, and the texts of the public models."""
        self._on_update = on_update
        self._public_texts: set[str] = set()
        self._inner = inner
        self._loop = asyncio.get_running_loop()
        self._queue: asyncio.Queue[Event | None] = asyncio.Queue()
        self._in_tools: set[UUID | None] = set()
        self._tool_namespaces: list[str] = []
        self._is_public: dict[UUID, bool] = {}
        self._handled: set[str | None] = set()
        self._parents: dict[Hashable, UUID | None] = {}
        self._failed: set[UUID] = set()
        self.private_texts: set[str] = set()
        """The texts of the models that have the tag `nostream`."""

    async def of(self, graph: Any, input: Any, config: RunnableConfig, **options: Any) -> AsyncGenerator[Event, None]:
        config = merge_configs(config, {"callbacks": [self]})
        options |= {"stream_mode": "messages", "subgraphs": True}
        task = asyncio.create_task(self._follow(graph.astream(input, config, **options)))
        task.add_done_callback(lambda _: self._put(None))
        try:
            # A node's own chunks form a message, which ends at any other event.
            chunks: Any = None
            while (event := await self._queue.get()) is not None:
                if chunks and event.id != chunks.id:
                    yield Event(chunks.id, chunks)
                    chunks = None
                if not event.is_complete and event.id == event.message.id:
                    chunks = chunks + event.message if chunks else event.message
                yield event
            if chunks:
                yield Event(chunks.id, chunks)
            await task
        finally:
            task.cancel()
            await despite_cancellation(_joined(task))

    def has_failed(self, id: Hashable) -> bool:
        """Whether this model call has raised, or a node or chain around it."""
        while id is not None and id not in self._failed:
            id = self._parents.get(id)
        return id is not None

    async def _follow(self, stream: AsyncGenerator[Any, None]) -> None:
        async with aclosing(stream):
            async for _, (message, metadata) in stream:
                is_chunk = isinstance(message, AIMessageChunk)
                if (is_chunk and "ls_model_type" in metadata) or message.id in self._handled:
                    continue
                if not metadata.get(NAMESPACE, "").startswith(tuple(self._tool_namespaces)):
                    self._put(Event(message.id, message, is_complete=not is_chunk))

    def _put(self, event: Event | None) -> None:
        # A synchronous node may outlive the loop.
        with suppress(RuntimeError):
            self._loop.call_soon_threadsafe(self._queue.put_nowait, event)

    def on_tool_start(self, *_: Any, **run: Any) -> None:
        if not self._inner:
            self._in_tools.add(run["run_id"])
            self._tool_namespaces.append(f"{(run.get('metadata') or {}).get(NAMESPACE)}|")

    def on_chain_start(self, *_: Any, **run: Any) -> None:
        self._parents[run["run_id"]] = run.get("parent_run_id")
        if run.get("parent_run_id") in self._in_tools:
            self._in_tools.add(run["run_id"])

    on_retriever_start = on_chain_start

    async def on_chain_end(self, outputs: Any, **run: Any) -> None:
        # A graph that is invoked synchronously has another loop, and its messages pass through the calling node.
        if asyncio.get_running_loop() is self._loop and run["run_id"] not in self._in_tools:
            await self._on_update(outputs, self._public_texts)

    async def on_chain_error(self, error: BaseException, **run: Any) -> None:
        if isinstance(error, GraphBubbleUp):
            await self.on_chain_end(error.args, **run)
        elif isinstance(error, Exception):
            self._failed.add(run["run_id"])

    def on_chat_model_start(self, *_: Any, **run: Any) -> None:
        self._parents[run["run_id"]] = run.get("parent_run_id")
        if "nostream" not in (run.get("tags") or []):
            self._is_public[run["run_id"]] = run.get("parent_run_id") not in self._in_tools

    def on_llm_new_token(self, *_: Any, **run: Any) -> None:
        if (chunk := getattr(run.get("chunk"), "message", None)) and run["run_id"] in self._is_public:
            self._handled.add(chunk.id)
        if chunk and self._is_public.get(run["run_id"]):
            self._put(Event(run["run_id"], chunk, is_complete=False))

    def on_llm_end(self, response: LLMResult, **run: Any) -> None:
        if (is_public := self._is_public.pop(run["run_id"], None)) is not None:
            message = next((getattr(each, "message", None) for batch in response.generations for each in batch), None)
            self._handled.add(message and message.id)
            if is_public:
                self._public_texts.add(text_of(message).strip())
                self._put(Event(run["run_id"], message))
        elif "nostream" in (run.get("tags") or []):
            self.private_texts.update(each.text.strip() for batch in response.generations for each in batch)

    def on_llm_error(self, error: BaseException, **run: Any) -> None:
        if self._is_public.pop(run["run_id"], None):
            self._failed.add(run["run_id"])
            self._put(Event(run["run_id"], None))


async def _joined(task: asyncio.Task[None]) -> None:
    await asyncio.gather(task, return_exceptions=True)

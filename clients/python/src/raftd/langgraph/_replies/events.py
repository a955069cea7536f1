"""Translates the events of a running graph."""

import asyncio
from collections.abc import AsyncGenerator, Awaitable, Callable, Collection, Hashable
from contextlib import aclosing, suppress
from typing import Any, NamedTuple
from uuid import UUID, uuid4

from langchain_core.callbacks import BaseCallbackHandler
from langchain_core.messages import AIMessageChunk, BaseMessage
from langchain_core.outputs import LLMResult
from langchain_core.runnables import RunnableConfig
from langchain_core.runnables.config import merge_configs
from langgraph.errors import GraphBubbleUp
from langgraph.types import Command

from ..._base.tasks_async import despite_cancellation
from .._saver.guarding import path_of
from . import messages, nodes
from ._internals import direct_text_call, stores_its_model
from .messages import text_of

NAMESPACE = "langgraph_checkpoint_ns"


class Event(NamedTuple):
    id: Hashable
    message: Any
    """None if the model has failed."""
    is_complete: bool = True
    is_inner: bool = False
    """Whether a tool has called the model."""


Update = Callable[[list[Any], Collection[str], Collection[tuple[str, str]]], Awaitable[None]]
"""Gets the messages that a node returns before they are stored, the texts of the public models, and the results of
`direct_text_call`."""


class Events(BaseCallbackHandler):
    """LangGraph's own stream tells neither when a model has ended or failed, nor that a tool has called it. So models
    are followed by callbacks, which may run on any thread, and the stream adds the messages that nodes return.

    With `only_stored`, a model's text counts only when a node returns it in `messages`, unless that is certain."""

    run_inline = True

    def __init__(self, graph: Any, inner: bool, only_stored: bool, on_update: Update):
        self._graph = graph
        self._only_stored = only_stored
        self._shared_nodes: set[UUID] = set()
        self._held: set[UUID] = set()
        """The calls of public models that are not streamed."""
        self._text_calls: list[tuple[str, str]] = []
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

    async def of(self, input: Any, config: RunnableConfig, **options: Any) -> AsyncGenerator[Event, None]:
        config = merge_configs(config, {"callbacks": [self]})
        options |= {"stream_mode": "messages", "subgraphs": True}
        task = asyncio.create_task(self._follow(self._graph.astream(input, config, **options)))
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
                if self._only_stored or (is_chunk and "ls_model_type" in metadata) or message.id in self._handled:
                    continue
                if not metadata.get(NAMESPACE, "").startswith(tuple(self._tool_namespaces)):
                    self._put(Event(message.id, message, is_complete=not is_chunk))

    def _put(self, event: Event | None) -> None:
        # A synchronous node may outlive the loop.
        with suppress(RuntimeError):
            self._loop.call_soon_threadsafe(self._queue.put_nowait, event)

    def on_tool_start(self, *_: Any, **run: Any) -> None:
        self._in_tools.add(run["run_id"])
        if not self._inner:
            self._tool_namespaces.append(f"{(run.get('metadata') or {}).get(NAMESPACE)}|")

    def on_tool_end(self, *_: Any, **__: Any) -> None:
        if call := direct_text_call():
            self._text_calls.append(call)

    def on_chain_start(self, *arguments: Any, **run: Any) -> None:
        self._parents[run["run_id"]] = run.get("parent_run_id")
        if run.get("parent_run_id") in self._in_tools:
            self._in_tools.add(run["run_id"])
        is_node = any(tag.startswith("graph:step:") for tag in run.get("tags") or [])
        if self._only_stored and is_node and self._shared_node(run):
            self._shared_nodes.add(run["run_id"])
            # A subgraph returns its input too, in which a private dict has become a message.
            inputs = messages.listed(arguments[1])
            self._handled.update(each.id for each in inputs if isinstance(each, BaseMessage))

    on_retriever_start = on_chain_start

    async def on_chain_end(self, outputs: Any, **run: Any) -> None:
        # A graph that is invoked synchronously has another loop, and its messages pass through the calling node.
        if asyncio.get_running_loop() is not self._loop or (run["run_id"] in self._in_tools and not self._inner):
            return
        returned = messages_of(outputs)
        await self._on_update(returned, self._public_texts, self._text_calls)
        for each in returned if run["run_id"] in self._shared_nodes else ():
            self._put_stored(each)

    def _put_stored(self, data: Any) -> None:
        """As in LangGraph's stream, a dict or a tuple is private, unless it has the text of a public model."""
        message = messages.parsed(data)
        if message and (isinstance(data, BaseMessage) or messages.quotes(text_of(message), self._public_texts)):
            if message.id is None:
                message = message.model_copy(update={"id": uuid4().hex})
            if message.id not in self._handled:
                self._put(Event(message.id, message))

    def _shared_node(self, run: dict[str, Any]) -> Any:
        return nodes.shared_node(self._graph, path_of((run.get("metadata") or {}).get(NAMESPACE, "")))

    async def on_chain_error(self, error: BaseException, **run: Any) -> None:
        if isinstance(error, GraphBubbleUp):
            await self.on_chain_end(error.args, **run)
        elif isinstance(error, Exception):
            self._failed.add(run["run_id"])

    def on_chat_model_start(self, *_: Any, **run: Any) -> None:
        self._parents[run["run_id"]] = run.get("parent_run_id")
        if "nostream" in (run.get("tags") or []):
            return
        if run.get("parent_run_id") in self._in_tools:
            self._is_public[run["run_id"]] = self._inner
        elif self._only_stored and not stores_its_model(self._shared_node(run)):
            self._held.add(run["run_id"])
        else:
            self._is_public[run["run_id"]] = True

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
                self._put(Event(run["run_id"], message, is_inner=run.get("parent_run_id") in self._in_tools))
        elif run["run_id"] in self._held or "nostream" in (run.get("tags") or []):
            texts = self._public_texts if run["run_id"] in self._held else self.private_texts
            texts.update(each.text.strip() for batch in response.generations for each in batch)

    def on_llm_error(self, error: BaseException, **run: Any) -> None:
        if self._is_public.pop(run["run_id"], None):
            self._failed.add(run["run_id"])
            self._put(Event(run["run_id"], None))


def messages_of(update: Any) -> list[Any]:
    """Those in what a node returns, or in a run's input."""
    if isinstance(update, Command):
        return messages_of(update.update)
    if isinstance(update, list | tuple):
        return [message for each in update for message in messages_of(each)]
    return messages.listed(update)


async def _joined(task: asyncio.Task[None]) -> None:
    await asyncio.gather(task, return_exceptions=True)

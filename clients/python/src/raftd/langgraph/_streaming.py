"""Streams a run into a reply."""

from contextlib import aclosing, suppress
from typing import Any
from urllib.parse import quote

from langchain_core.runnables import RunnableConfig

from .. import AsyncClient, AsyncReplies, AsyncReply, Lease
from .._conversations.run import framework_run
from .._pending import Framework
from .._replies import pointer_log
from ._replies.answer import Answer
from ._replies.events import Events
from ._replies.guard import GUARD, REPLY, Guard
from ._replies.inputs import Inputs, address, position_of
from ._replies.messages import question


def thread_replies(client: AsyncClient, thread_id: str, *, prefix: str = "langgraph/") -> AsyncReplies:
    """Returns the replies of a thread. The token needs the sessions and the leases under `prefix`."""
    if not isinstance(client, AsyncClient):
        raise TypeError(f"client must be a raftd.AsyncClient, not {type(client).__name__}")
    # Escaped like the thread's keys.
    name = prefix + quote(str(thread_id), safe=":|", errors="surrogatepass")
    return AsyncReplies(client.session(pointer_log(name)), name, Framework(question=question))


async def stream_reply(
    reply: AsyncReply,
    graph: Any,
    input: Any,
    config: RunnableConfig,
    *,
    lease: Lease | None = None,
    inner: bool = False,
    only_stored: bool = False,
    **options: Any,
) -> None:
    """Runs `graph.astream` with these `options`, and writes the text and tool activity of its messages to the reply.
    `input` may be None if `start` took the question. An interrupt or breakpoint becomes the activity `interrupt`. With
    `inner`, readers also get the models that tools call. With `only_stored`, they end with only what the graph has
    added to `messages`.

    A stop releases `lease`, on which the run's writes depend unless the saver has its own lease, token or addresses. A
    rerun of the job continues from the last checkpoint. Tool calls that an earlier run has left unanswered get a result
    before the new messages, since models reject them otherwise."""
    # The saver works without the package `langgraph`.
    from langgraph.errors import GraphInterrupt

    settings = dict(config["configurable"])
    thread = str(settings["thread_id"])
    state = await graph.aget_state(address(thread), subgraphs=True)
    async with framework_run(reply, lease, position_of(state)) as run:
        attempt = await Inputs(run, graph, state).attempt(input, settings.pop("checkpoint_id", None))
        answer = Answer(run, graph, attempt.known, only_stored)
        events = Events(inner)
        if attempt.checkpoint:
            settings["checkpoint_id"] = attempt.checkpoint
        elif run.is_rerun and attempt.continues:
            await answer.begin(state)
        settings[GUARD] = Guard(reply.id, thread, lease, reply._log.chat.transport.cluster, run.is_rerun)
        config = {**config, "configurable": settings, "metadata": {**config.get("metadata", {}), REPLY: reply.id}}
        # By default a step runs while the previous checkpoint is written, and a rerun would repeat both.
        is_durable = options.setdefault("durability", "sync") == "sync"
        if attempt.has_work:
            with suppress(GraphInterrupt):
                async with aclosing(events.of(graph, attempt.input, config, **options)) as stream:
                    async for event in stream:
                        await answer.add(event)
                        if is_durable:
                            await run.confirm_delivery()
        state = await graph.aget_state(address(thread), subgraphs=True)
        await answer.end(state, events.has_failed, events.private_texts)

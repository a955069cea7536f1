"""Streams a run into a reply."""

from contextlib import aclosing, suppress
from typing import Any

from langchain_core.runnables import RunnableConfig
from langchain_core.runnables.config import merge_configs

from .. import AsyncClient, AsyncReplies, AsyncReply, Lease
from .._conversations.run import ShowResult, framework_run
from .._frameworks import unsupported
from .._pending import Framework
from .._replies import pointer_log
from ._keys import encoded
from ._replies import GUARD
from ._replies.messages import question


def thread_replies(client: AsyncClient, thread_id: str, *, prefix: str = "langgraph/") -> AsyncReplies:
    """Returns the replies of a thread. The token needs the sessions and the leases under `prefix`."""
    if not isinstance(client, AsyncClient):
        raise TypeError(f"client must be a raftd.AsyncClient, not {type(client).__name__}")
    name = prefix + encoded(thread_id)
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
    show_result: ShowResult = "if_empty",
    **options: Any,
) -> None:
    """Runs `graph.astream` with these `options`, and writes the text and tool activity of its messages to the reply.
    `input` may be None if `start` took the question. An interrupt or breakpoint becomes the activity `interrupt`. With
    `inner`, readers also get the models that tools call. With `only_stored`, they end with only what the graph has
    added to `messages`. `show_result` applies to `return_direct`, and to messages that LangGraph does not stream.

    A stop releases `lease`, on which the run's writes depend unless the saver has its own lease, token or addresses. A
    rerun of the job continues from the last checkpoint. Tool calls that an earlier run has left unanswered get a result
    before the new messages, since models reject them otherwise."""
    # The saver works without the package `langgraph`.
    try:
        from langgraph.errors import GraphInterrupt

        from ._replies.answer import Answer
        from ._replies.decisions import pauses
        from ._replies.events import Events
        from ._replies.guard import REPLY, Calls, Guard
        from ._replies.inputs import Inputs, address, position_of
    except ImportError as error:
        raise unsupported("langgraph", error) from error

    settings = dict(config["configurable"])
    thread = str(settings["thread_id"])
    state = await graph.aget_state(address(thread), subgraphs=True)
    async with framework_run(reply, lease, position_of(state), show_result) as run:
        inputs = Inputs(run, graph, state, options.get("durability"))
        attempt = await inputs.attempt(input, settings.pop("checkpoint_id", None))
        answer = Answer(run, graph, attempt.known, only_stored)
        events = Events(inner, answer.note_plain)
        await answer.note_plain(attempt.input if attempt.continues else None, ())
        if attempt.checkpoint:
            settings["checkpoint_id"] = attempt.checkpoint
        elif run.is_rerun and attempt.continues:
            await answer.begin(state)
        cluster = reply._transport.cluster
        guard = Guard(graph, options, thread, lease, cluster, run.is_rerun, inputs.undecided, inputs.unlisted)
        settings[GUARD] = guard
        config = {**config, "configurable": settings, "metadata": {**config.get("metadata", {}), REPLY: reply.id}}
        if inputs.undecided or inputs.unlisted:
            config = merge_configs(config, {"callbacks": [Calls()]})
        # By default a step runs while the previous checkpoint is written, and a rerun would repeat both.
        is_durable = options.setdefault("durability", "sync") == "sync"
        if attempt.has_work:
            with suppress(GraphInterrupt):
                await guard.check_root(state)
                async with aclosing(events.of(graph, attempt.input, config, **options)) as stream:
                    async for event in stream:
                        await answer.add(event)
                        if is_durable:
                            await run.confirm_delivery()
        if guard.error:
            raise guard.error
        state = await graph.aget_state(address(thread), subgraphs=True)
        await answer.end(state, await pauses(run, graph, state), events.has_failed, events.private_texts)

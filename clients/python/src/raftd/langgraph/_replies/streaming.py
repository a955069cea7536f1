"""Streams a run into a reply."""

from typing import Any

from langchain_core.runnables import RunnableConfig

from ... import AsyncClient, AsyncReplies, AsyncReply, Lease
from ..._adapters.conversations.run import ShowResult, framework_run
from ..._adapters.frameworks import unsupported
from ..._replies.ciphers import Cipher
from ..._replies.layout import pointer_log
from ..._replies.pending import Framework
from .._common.keys import encoded
from .messages import question
from .pauses import Pauses


def thread_replies(
    client: AsyncClient, thread_id: str, *, prefix: str = "langgraph/", cipher: Cipher | None = None
) -> AsyncReplies:
    """Returns the replies of a thread. The token needs the sessions and the leases under `prefix`. `cipher`, such as a
    Fernet, encrypts the replies and the pending questions."""
    if not isinstance(client, AsyncClient):
        raise TypeError(f"client must be a raftd.AsyncClient, not {type(client).__name__}")
    name = prefix + encoded(thread_id)
    pauses = Pauses(client._transport, pointer_log(name))
    framework = Framework(question=question, cipher=cipher, is_settled=pauses.is_withdrawn)
    return AsyncReplies(client.session(pointer_log(name)), name, framework)


async def stream_reply(
    reply: AsyncReply,
    graph: Any,
    input: Any,
    config: RunnableConfig,
    *,
    lease: Lease | None = None,
    inner: bool = False,
    only_stored: bool | None = None,
    show_result: ShowResult = "if_text",
    **options: Any,
) -> None:
    """Runs `graph.astream` with these `options`, and writes the text and tool activity of its messages to the reply.
    `input` may be None if `start` took the question. An interrupt or breakpoint becomes the activity `interrupt`. With
    `inner`, readers also get the models that tools call. `show_result` applies to `return_direct`, and to messages that
    LangGraph does not stream.

    If the graph has `messages`, readers get only what it adds there, so a model's text waits for the end of its node.
    The model of `create_agent` is streamed, unless a middleware wraps it. `only_stored=False` streams every model.

    A stop releases `lease`, by default the reply's. The run's writes depend on it, unless the saver has its own lease,
    token or addresses. A rerun of the job continues from the last checkpoint. Tool calls that an earlier run has left
    unanswered get a result before the new messages, since models reject them otherwise."""
    # The saver works without the package `langgraph`.
    try:
        from .inputs import address, position_of
        from .job import Job
    except ImportError as error:
        raise unsupported("langgraph", error) from error

    if options.get("stream_mode", "messages") != "messages" or not options.get("subgraphs", True):
        raise ValueError("stream_reply streams the messages of all subgraphs. Omit stream_mode and subgraphs.")
    lease = reply.lease if lease is None else lease
    state = await graph.aget_state(address(str(config["configurable"]["thread_id"])), subgraphs=True)
    async with framework_run(reply, lease, position_of(state), show_result) as run:
        only_stored = "messages" in graph.channels if only_stored is None else only_stored
        await Job(run, graph, lease, inner, only_stored).complete(state, input, config, options)

"""One attempt at a reply's run."""

from contextlib import aclosing, suppress
from dataclasses import dataclass
from typing import Any

from langchain_core.runnables import RunnableConfig
from langchain_core.runnables.config import merge_configs
from langgraph.errors import GraphInterrupt

from ... import Lease
from ..._adapters.conversations.run import Run
from .._saver.guarding import GUARD
from . import decisions
from .answer import Answer
from .events import Events, messages_of
from .guard import REPLY, Calls, Guard
from .inputs import Inputs, address
from .pauses import Pauses


@dataclass
class Job:
    run: Run
    graph: Any
    lease: Lease
    inner: bool
    only_stored: bool

    async def complete(self, state: Any, input: Any, config: RunnableConfig, options: dict[str, Any]) -> None:
        run, graph = self.run, self.graph
        settings = dict(config["configurable"])
        thread = str(settings["thread_id"])
        pauses = Pauses(run._transport, run._log.chat.name)
        inputs = Inputs(run, graph, state, pauses, options.get("durability"))
        attempt = await inputs.attempt(input, settings.pop("checkpoint_id", None))
        answer = Answer(run, graph, attempt.known, self.only_stored)
        events = Events(graph, self.inner, self.only_stored, answer.note)
        await answer.note(messages_of(attempt.input) if attempt.continues else [], (), ())
        if attempt.checkpoint:
            settings["checkpoint_id"] = attempt.checkpoint
        elif run.is_rerun and attempt.continues:
            await answer.begin(state)
        limits = inputs.undecided, inputs.unlisted, run.notes.get("unapproved", ())
        guard = Guard(graph, options, thread, self.lease, run._transport.cluster, run.is_rerun, *limits)
        settings[GUARD] = guard
        config = {**config, "configurable": settings, "metadata": {**config.get("metadata", {}), REPLY: run.id}}
        if inputs.undecided or inputs.unlisted:
            config = merge_configs(config, {"callbacks": [Calls()]})
        # By default a step runs while the previous checkpoint is written, and a rerun would repeat both.
        is_durable = options.setdefault("durability", "sync") == "sync"
        if attempt.has_work:
            if attempt.continues and state.tasks:
                await pauses.note_continuation(_checkpoint_of(state), run.writer.lease)
            with suppress(GraphInterrupt):
                await guard.check_root(state)
                async with aclosing(events.of(attempt.input, config, **options)) as stream:
                    async for event in stream:
                        await answer.add(event)
                        if is_durable:
                            await run.confirm_delivery()
        if guard.error:
            raise guard.error
        state = await graph.aget_state(address(thread), subgraphs=True)
        if activities := await decisions.pauses(run, graph, state):
            reached = _checkpoint_of(state) if attempt.has_work else None
            await pauses.note_pause(decisions.names_of(run, activities), reached, run.writer.lease)
        await answer.end(state, activities, events.has_failed, events.private_texts)


def _checkpoint_of(state: Any) -> str:
    return str(state.config["configurable"]["checkpoint_id"])

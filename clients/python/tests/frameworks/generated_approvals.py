"""The manual's LangGraph handlers for the judge in generated_decisions.py."""

from functools import lru_cache, partial
from itertools import count

from generated_decisions import Application
from guide import framework_example
from raftd.langgraph import RaftdSaver

from .generated_graphs import GraphChat, graph_of


@lru_cache(1)
def pausing_seed(seed):
    return next(each for each in count(100 * seed) if graph_of(each).may_pause)


class GraphApplication(GraphChat, Application):
    def __init__(self, seed, world, client):
        super().__init__(pausing_seed(seed), world, client)
        self.guide = framework_example("raftd.langgraph")

    def work(self, client):
        return self.guide["work"](client, self.graph.compiled.copy({"checkpointer": RaftdSaver(client)}))

    async def ask(self, reply_id, question):
        await self.guide["ask"](self.client, self.name, reply_id, question)

    async def next_click(self, paused_reply_id):
        if (decision := await self.decide()) is None:
            return None
        if decision.bound:
            return partial(self.guide["on_click"], self.client, self.name, *decision.bound.resume.popitem())
        job = self.client.queue("chat").job({"thread": self.name})
        return partial(self.replies().resume, f"after-{paused_reply_id}", job=job)

    async def check(self):
        """The model is never told that a tool did not run if it did."""
        messages = (await self.app.aget_state(self.config)).values["messages"]
        names = {call["id"]: call["name"] for each in messages for call in getattr(each, "tool_calls", [])}
        denied = {names[each.tool_call_id] for each in messages if "did not run" in each.content}
        assert denied.isdisjoint(self.world.tools), (denied, self.world.tools)

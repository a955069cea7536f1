"""Random LangGraph graphs for the judge in generated_replies.py."""

import re
from functools import lru_cache
from itertools import count
from random import Random
from typing import Any, NamedTuple
from uuid import uuid4

from generated_replies import PRIVATE, QUESTION, QUESTIONS, Chat
from langchain.agents import create_agent
from langchain.agents.middleware import HumanInTheLoopMiddleware, ModelFallbackMiddleware
from langchain_core.language_models.chat_models import BaseChatModel, agenerate_from_stream
from langchain_core.messages import AIMessage, AIMessageChunk, convert_to_messages
from langchain_core.outputs import ChatGenerationChunk
from langchain_core.tools import StructuredTool
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.types import Command, Send, interrupt
from raftd.langgraph import RaftdSaver, stream_reply, thread_replies
from replies import LONG

DIRECT = "direct answer"


def question_in(messages):
    return next(each.content for each in reversed(messages) if each.type == "human")


class Model(BaseChatModel):
    """`turns` are pairs of a text and the tools to call."""

    graph: Any
    turns: list[Any]
    breaks: bool = False

    @property
    def _llm_type(self):
        return "scripted"

    def bind_tools(self, tools, **_):
        return self

    def _generate(self, *_, **__):
        raise NotImplementedError

    async def _agenerate(self, messages, *_, **__):
        return await agenerate_from_stream(self._astream(messages))

    async def _astream(self, messages, *_, **__):
        world, unanswered, called = self.graph.world, [], set()
        for message in messages:
            if message.type == "tool":
                unanswered.remove(message.tool_call_id)
            else:
                assert not unanswered, f"a call has no result: {messages}"
                unanswered = [call["id"] for call in getattr(message, "tool_calls", [])]
                called |= {call["name"] for call in getattr(message, "tool_calls", [])}
        assert not unanswered, f"a call has no result: {messages}"
        world.prompts.append(str(called))
        text, tools = next(turn for turn in self.turns if not called & set(turn[1]))
        if question_in(messages) != QUESTION:
            text, tools = f"{self.turns[-1][0]} on {len(question_in(messages))}", []
        elif not self.breaks:
            world.computed.append(text)
        yield ChatGenerationChunk(message=AIMessageChunk("broken" if self.breaks else text[:-1]))
        await world.step(f"within {text!r}")
        if self.breaks:
            raise ConnectionError
        calls = [{"name": name, "args": "{}", "id": uuid4().hex, "index": place} for place, name in enumerate(tools)]
        yield ChatGenerationChunk(message=AIMessageChunk(text[-1:], tool_call_chunks=calls))


class Graph:
    """Compiled once, since that takes longer than a run. `world` is that of the present conversation."""

    def __init__(self, seed):
        self.random, self.numbers = Random(seed), count(10)
        self.world, self.hidden, self.gated = None, set(), set()
        self.spare_agents = 2
        self.has_router = self.has_results = self.may_pause = False
        self.compiled = self.agent(is_root=True) if self.chance(0.35) else self.workflow()

    def chance(self, share):
        return self.random.random() < share

    def name(self, kind):
        return f"{kind}{next(self.numbers)}"

    def tool(self, kind, is_hidden, needs_approval):
        name = self.name("tool")
        self.may_pause |= kind.startswith("asks")
        inner = self.agent(is_private=True) if kind == "agent" and self.spare_agents > 0 else None
        speaker = Model(graph=self, turns=[(self.name(PRIVATE), [])])
        self.hidden |= {f"{name}again"} | ({name} if is_hidden else set())

        async def run():
            if inner:
                return (await inner.ainvoke({"messages": [QUESTION]}))["messages"][-1].content
            if kind == "model":
                return (await speaker.ainvoke(QUESTION)).content
            if kind in ("asks", "asks twice") and not interrupt(name):
                return "rejected"
            if kind == "asks twice" and interrupt(f"{name}again"):
                await self.world.tool(f"{name}again", needs_approval=True)
            result = await self.world.tool(name, needs_approval or kind.startswith("asks"))
            return DIRECT if kind == "direct" else result

        schema = {"type": "object", "properties": {}}
        return StructuredTool(name=name, args_schema=schema, coroutine=run, return_direct=kind == "direct")

    def agent(self, is_root=False, is_private=False):
        random, word = self.random, PRIVATE if is_private else "text"
        self.spare_agents -= 1
        gate = random.choice([None, None, None, "middleware", "middleware", "before", "after"])
        kinds = ["plain", "plain", "plain", "agent", "model", "asks", "asks twice"]
        rounds = [random.choices(kinds, k=random.choice([1, 1, 2])) for _ in range(random.choice([1, 1, 1, 2]))]
        self.may_pause |= bool(gate)
        if is_root and self.chance(0.25):
            rounds[-1] = ["direct"]
            self.has_results = True
        tools = [[self.tool(kind, is_private, bool(gate)) for kind in each] for each in rounds]
        turns = [(self.name(word) if self.chance(0.6) else "", [tool.name for tool in each]) for each in tools]
        model = Model(graph=self, turns=[*turns, (self.name(word), [])], disable_streaming=self.chance(0.15))
        names = [name for _, each in turns for name in each]
        middleware = [HumanInTheLoopMiddleware(dict.fromkeys(names, True))] if gate == "middleware" else []
        self.gated |= set(names if gate in ("before", "after") else [])
        if self.chance(0.15):
            middleware.append(ModelFallbackMiddleware(model))
            model = model.model_copy(update={"breaks": True})
        return create_agent(
            model,
            [tool for each in tools for tool in each],
            system_prompt=PRIVATE,
            middleware=middleware,
            interrupt_before=["tools"] if gate == "before" else None,
            interrupt_after=["model"] if gate == "after" else None,
            checkpointer=True if not is_root and not is_private and self.chance(0.3) else None,
        )

    def node(self):
        kind = self.random.choice(["agent", "agent", "agent", "called agent", "speaks", "copies", "dict", "fixed"])
        if kind == "agent" and self.spare_agents > 1:
            return self.agent()
        if kind == "called agent" and self.spare_agents > 0:
            agent = self.agent()

            async def call(state):
                return await agent.ainvoke(state)

            return call
        text = self.name("text")
        self.has_results |= kind == "dict"
        model = Model(graph=self, turns=[(text, [])])

        async def run(state):
            if kind in ("dict", "fixed"):
                return {"messages": [AIMessage(text) if kind == "fixed" else {"role": "assistant", "content": text}]}
            message = await model.ainvoke(state["messages"])
            notes = [] if self.has_results or kind != "speaks" else [("assistant", PRIVATE)]
            return {"messages": [*notes, AIMessage(message.content) if kind == "copies" else message]}

        return run

    def workflow(self):
        shape = self.random.choice(["single", "sequence", "parallel", "send", "handoff"])
        builder = StateGraph(MessagesState).add_node("a", self.node())
        router = Model(graph=self, turns=[(f"{PRIVATE} route", [])])

        async def hand_off(state):
            await router.ainvoke(state["messages"])
            return Command(goto="a")

        if shape == "handoff":
            self.has_router = True
            return builder.add_node(hand_off).add_edge(START, "hand_off").compile()
        if shape == "single":
            return builder.add_edge(START, "a").compile()
        builder.add_node("b", self.node())
        if shape == "send":
            return builder.add_conditional_edges(START, lambda state: [Send(each, state) for each in "ab"]).compile()
        return builder.add_edge(START, "a").add_edge("a" if shape == "sequence" else START, "b").compile()


graph_of = lru_cache(1)(Graph)


class GraphChat(Chat):
    def __init__(self, seed, world, client):
        super().__init__(seed, world, client)
        self.graph = graph_of(seed)
        self.graph.world = world
        self.saver = RaftdSaver(client) if client else InMemorySaver()
        self.app = self.graph.compiled.copy({"checkpointer": self.saver})
        self.config = {"configurable": {"thread_id": self.name}}
        self.seen, self.answered = set(), set()

    def replies(self):
        return thread_replies(self.client, self.name)

    async def all_messages(self):
        """Of every checkpoint and finished task, in any subgraph."""
        found = []
        async for saved in self.saver.alist(self.config):
            found += [each for _, channel, value in saved.pending_writes if channel == "messages" for each in value]
        return convert_to_messages(found)

    async def run_alone(self, input):
        if input not in QUESTIONS:
            await self.app.ainvoke(input.bound, self.config, durability="sync")
        else:
            await self.app.ainvoke({"messages": [input]}, self.config, durability="sync")
        state = await self.app.aget_state(self.config, subgraphs=True)
        texts = []
        for each in [state, *(task.state for task in state.tasks if task.state)]:
            for message in each.values.get("messages", []):
                is_answer = message.type == "ai" or (message.content == DIRECT and not state.next)
                if is_answer and message.content not in ("", PRIVATE) and message.id not in self.seen:
                    self.seen.add(message.id)
                    texts.append(message.content)
        return texts

    async def job(self, client, id, input):
        repeated = {"messages": [("user", input)]} if self.seed % 3 == 0 else None
        app = self.app.copy({"checkpointer": RaftdSaver(client)})
        async with thread_replies(client, self.name).reply(id, lease_ttl=LONG) as reply:
            given = repeated if input in QUESTIONS else input.plain
            options = {"show_result": "always"} if self.graph.has_results else {}
            if self.seed % 4 == 0 and not self.graph.has_router:
                options["only_stored"] = False
            await stream_reply(reply, app, given, self.config, **options)

    async def decide(self):
        state = await self.app.aget_state(self.config)
        if not state.tasks:
            return None
        calls = {call["name"] for each in await self.all_messages() for call in getattr(each, "tool_calls", [])}
        self.world.approved |= calls & self.graph.gated
        # A subgraph that has reached a breakpoint still lists its previous interrupt.
        pending = sorted((each for each in state.interrupts if repr(each) not in self.answered), key=names_in)
        if not pending:
            return Decision(None, None)
        self.answered.add(repr(pending[0]))
        verdicts = {name: Random(f"{self.seed} {name}").random() < 0.8 for name in names_in(pending[0])}
        self.world.approved |= {name for name in verdicts if verdicts[name]}
        self.world.denied |= {name for name in verdicts if not verdicts[name] and name != pending[0].value}
        decisions = [{"type": "approve" if each else "reject"} for each in verdicts.values()]
        value = all(verdicts.values()) if isinstance(pending[0].value, str) else {"decisions": decisions}
        bound = Command(resume={pending[0].id: value})
        return Decision(bound, Command(resume=value) if len(state.interrupts) == 1 else bound)

    async def history(self):
        messages = (await self.app.aget_state(self.config)).values["messages"]
        return [
            ("user" if each.type == "human" else each.type, re.sub("[0-9a-f]{32}", "", each.content))
            for each in messages
        ]

    async def stored_results(self):
        return {each.name if each.type == "tool" else each.content for each in await self.all_messages()} - {""}

    def is_visible(self, tool):
        return tool not in self.graph.hidden


class Decision(NamedTuple):
    bound: Any
    plain: Any
    """Without the interrupt's id, where LangGraph allows that."""


def names_in(pause):
    return [pause.value] if isinstance(pause.value, str) else [each["name"] for each in pause.value["action_requests"]]

"""An application of each framework. It opens a store by its URL, uses it at random, and reads it as a user would."""

import sqlite3
from contextlib import AsyncExitStack, asynccontextmanager, closing
from datetime import UTC, datetime
from operator import add
from typing import Annotated, TypedDict

from agents import Agent, Runner, RunState, SQLiteSession, function_tool
from agents.testing import ScriptedModel, assistant_message, function_call
from google.adk.events import Event, EventActions
from google.adk.sessions.sqlite_session_service import SqliteSessionService
from google.genai.types import Content, Part
from langgraph.channels import DeltaChannel
from langgraph.checkpoint.sqlite import SqliteSaver
from langgraph.graph import START, StateGraph, add_messages
from langgraph.store.sqlite import SqliteStore
from langgraph.types import Command, interrupt
from raftd import AsyncClient
from raftd.google_adk import RaftdSessionService
from raftd.langgraph import RaftdSaver, RaftdStore
from raftd.openai_agents import RaftdSession

IDS = ["ada/chat 1", "é%2F:|?#", "@raftd", "x" * 100]


def path_of(url):
    return url.removeprefix("sqlite:///")


def with_asyncpg(url):
    return url.replace("postgresql:", "postgresql+asyncpg:")


@asynccontextmanager
async def opened(application, url):
    async with AsyncExitStack() as stack:
        if url.startswith("http"):
            yield application.on_raftd(await stack.enter_async_context(AsyncClient(url, timeout=50)))
        else:
            yield await application.on_database(url, stack)


def joined(log, writes):
    return sum(writes, log or [])


class State(TypedDict, total=False):
    messages: Annotated[list, add_messages]
    log: Annotated[list, DeltaChannel(joined, snapshot_frequency=5)]
    extras: Annotated[list, add]


class Inner(TypedDict):
    extras: list


def on(thread):
    return {"configurable": {"thread_id": thread}}


class Threads:
    """A turn has three parallel steps, and a subgraph beside them that may ask twice."""

    ids = None
    on_raftd = RaftdSaver

    def __init__(self):
        self.mails = 0

    async def on_database(self, url, stack):
        if url.startswith("sqlite"):
            return stack.enter_context(SqliteSaver.from_conn_string(path_of(url)))
        from langgraph.checkpoint.postgres import PostgresSaver

        (saver := stack.enter_context(PostgresSaver.from_conn_string(url))).setup()
        return saver

    def graph(self, saver):
        def ask(state):
            return {"extras": [interrupt("Pay?"), interrupt("Sure?")] if state["extras"][-1] == "ask" else []}

        def mail(_):
            self.mails += 1
            return {"log": ["mail"], "messages": [("ai", "sent")]}

        builder = StateGraph(State).add_node("mail", mail)
        builder.add_node("ask", StateGraph(Inner).add_node(ask).add_edge(START, "ask").compile())
        for name in "az":
            builder.add_node(name, lambda _, name=name: {"log": [name]})
        for name in builder.nodes:
            builder.add_edge(START, name)
        return builder.compile(checkpointer=saver)

    async def use(self, saver, random):
        graph = self.graph(saver)
        for thread in map(on, random.choices(IDS, k=5)):
            history = list(graph.get_state_history(thread))
            if history and history[0].interrupts:
                graph.invoke(Command(resume="yes"), thread)
            elif history and random.random() < 0.3:
                graph.update_state(random.choice(history).config, {"log": ["fork"]}, as_node="a")
            else:
                odd = {"set": {"a", "b", "c"}, "time": datetime.now(UTC), "bytes": b"\0", 7: 1e22}
                turn = {"messages": [("user", "é" * 300)], "log": ["q"], "extras": [odd, random.choice(["ask", "no"])]}
                graph.invoke(turn, thread)

    async def contents(self, saver):
        graph = self.graph(saver)
        return {
            thread: (list(graph.get_state_history(on(thread))), graph.get_state(on(thread), subgraphs=True))
            for thread in [*IDS, "approval"]
        }

    async def pause(self, saver):
        self.graph(saver).invoke({"log": ["order"], "extras": ["ask"]}, on("approval"))

    async def approve(self, saver):
        graph, mails = self.graph(saver), self.mails
        assert graph.invoke(Command(resume="yes"), on("approval"))["__interrupt__"][0].value == "Sure?"
        values = graph.invoke(Command(resume="sure"), on("approval"))
        assert (values["extras"], values["log"]) == (["ask", "yes", "sure"], ["order", "a", "mail", "z"])
        assert self.mails == mails


class Memory:
    ids = None
    on_raftd = RaftdStore

    async def on_database(self, url, stack):
        if url.startswith("sqlite"):
            store = SqliteStore(stack.enter_context(closing(sqlite3.connect(path_of(url), 5, 0, None, False))))
        else:
            from langgraph.store.postgres import PostgresStore

            store = stack.enter_context(PostgresStore.from_conn_string(url))
        store.setup()
        return store

    async def use(self, store, random):
        for _ in range(25):
            namespace = tuple(random.choices(IDS[:2], k=random.randint(1, 3)))
            store.put(namespace, random.choice(IDS), random.choice([{}, {"z": random.random(), "a": [None, "é"]}]))

    async def contents(self, store):
        return {(item.namespace, item.key): item.value for item in store.search((), limit=1000)}

    async def pause(self, store):
        pass

    approve = pause


def event(text="", **state):
    content = Content(role="user", parts=[Part(text=text)])
    actions = EventActions(state_delta=state)
    return Event(author="user", content=content, actions=actions, long_running_tool_ids={"a", "b", "c"})


async def say(service, user, session, *events, **initial):
    ids = {"app_name": "shop", "user_id": user, "session_id": session}
    stored = await service.get_session(**ids) or await service.create_session(**ids, state=initial)
    for each in events:
        await service.append_event(stored, each)


class Adk:
    ids = ["shop"]
    on_raftd = RaftdSessionService

    async def on_database(self, url, stack):
        if url.startswith("sqlite"):
            return SqliteSessionService(path_of(url))
        from google.adk.sessions import DatabaseSessionService

        service = DatabaseSessionService(with_asyncpg(url))
        stack.push_async_callback(service.close)
        return service

    async def use(self, service, random):
        def state():
            names = ["own", "other", "user:a", "user:b/é", "app:a", "app:b"]
            return {name: random.choice([None, [random.random()]]) for name in random.sample(names, 2)}

        for _ in range(10):
            events = [event("é", **state()) for _ in range(random.randint(0, 2))]
            await say(service, random.choice(IDS[:2]), random.choice(IDS), *events, **state())

    async def contents(self, service):
        listed = (await service.list_sessions(app_name="shop")).sessions
        sessions = [await service.get_session(app_name="shop", user_id=of.user_id, session_id=of.id) for of in listed]
        return {(each.user_id, each.id): (each.state, each.events) for each in sessions}

    async def run(self, service, part, answer):
        from google.adk.agents import LlmAgent
        from google.adk.models import BaseLlm, LlmResponse
        from google.adk.runners import Runner
        from google.adk.tools import FunctionTool

        class Model(BaseLlm):
            async def generate_content_async(self, *_, **__):
                yield LlmResponse(content=Content(role="model", parts=[answer]))

        def refund():
            refunds.append(1)

        refunds = []
        agent = LlmAgent(name="clerk", model=Model(model="x"), tools=[FunctionTool(refund, require_confirmation=True)])
        runner = Runner(app_name="shop", agent=agent, session_service=service, auto_create_session=True)
        run = runner.run_async(user_id="bob", session_id="approval", new_message=Content(role="user", parts=[part]))
        return [call async for each in run for call in each.get_function_calls()], refunds

    async def pause(self, service):
        [_, self.request], _ = await self.run(
            service, Part(text="Pay"), Part.from_function_call(name="refund", args={})
        )

    async def approve(self, service):
        response = Part.from_function_response(name=self.request.name, response={"confirmed": True})
        response.function_response.id = self.request.id
        assert await self.run(service, response, Part(text="Done")) == ([], [1])


def message(text):
    return {"role": "user", "content": text}


@function_tool(needs_approval=True)
def refund() -> str:
    return "refunded"


class OpenAI:
    ids = [*IDS, "approval"]

    def on_raftd(self, client):
        return lambda id: RaftdSession(client, id)

    async def on_database(self, url, stack):
        if url.startswith("sqlite"):
            return lambda id: SQLiteSession(id, path_of(url))
        if url.startswith("redis"):
            from agents.extensions.memory import RedisSession
            from redis.asyncio import Redis

            redis = await stack.enter_async_context(Redis.from_url(url))
            return lambda id: RedisSession(id, redis_client=redis)
        from agents.extensions.memory import SQLAlchemySession
        from sqlalchemy.ext.asyncio import create_async_engine

        engine = create_async_engine(with_asyncpg(url))
        stack.push_async_callback(engine.dispose)
        await SQLAlchemySession("setup", engine=engine, create_tables=True).get_items()
        return lambda id: SQLAlchemySession(id, engine=engine)

    async def use(self, sessions, random):
        for session in map(sessions, IDS):
            await random.choice([session.get_items, session.pop_item, session.clear_session])()
            texts = random.choices(["same", "é\u2028", str(random.random())], k=random.choice([1, 3, 1200]))
            await session.add_items(list(map(message, texts)))

    async def contents(self, sessions):
        return {id: await sessions(id).get_items() for id in self.ids}

    async def pause(self, sessions):
        agent = Agent(name="clerk", tools=[refund], model=ScriptedModel([[function_call("refund", {}, call_id="1")]]))
        self.paused = (await Runner.run(agent, "Pay", session=sessions("approval"))).to_state().to_string()

    async def approve(self, sessions):
        agent = Agent(name="clerk", tools=[refund], model=ScriptedModel([[assistant_message("Done")]]))
        state = await RunState.from_string(agent, self.paused)
        state.approve(*state.get_interruptions())
        await Runner.run(agent, state, session=sessions("approval"))
        items = await sessions("approval").get_items()
        assert [item.get("output") for item in items] == [None, None, "refunded", None]

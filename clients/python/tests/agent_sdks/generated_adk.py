"""Generates ADK agents for `generated_replies`."""

import re
from itertools import count
from pprint import pformat
from random import Random

from generated_replies import FOLLOW_UP, GREETING, PRIVATE, QUESTIONS, Chat
from google.adk.agents import BaseAgent, LlmAgent, LoopAgent, ParallelAgent, RunConfig, SequentialAgent
from google.adk.agents.run_config import StreamingMode
from google.adk.apps import App, ResumabilityConfig
from google.adk.events import Event, RequestInput
from google.adk.models import BaseLlm, LlmResponse
from google.adk.runners import Runner
from google.adk.sessions import InMemorySessionService
from google.adk.tools import AgentTool, FunctionTool, LongRunningFunctionTool, exit_loop
from google.adk.workflow import START, FunctionNode, JoinNode, Workflow
from google.genai.types import Content, FunctionResponse, Part
from raftd.google_adk import RaftdSessionService, stream_reply
from replies import LONG

MANNERS = ["streamed"] * 4 + ["whole", "thinking", "cached", "replaced", "fallback"]
PAUSING = ["confirmed", "confirmed", "long-running"]


def said(*parts, partial=None):
    parts = [Part(text=each) if isinstance(each, str) else each for each in parts]
    return LlmResponse(content=Content(role="model", parts=parts), partial=partial)


def call(name, **arguments):
    return Part.from_function_call(name=name, args=arguments)


class Model(BaseLlm):
    model: str = "scripted"
    respond: object

    def generate_content_async(self, llm_request, stream=False):
        return self.respond(llm_request, stream)


class Script:
    """Makes each round of calls that its prompt lacks, and then answers."""

    def __init__(self, builder, name, is_private):
        self.builder, self.world = builder, builder.world
        self.name, self.is_private = name, is_private
        self.manner = builder.random.choice(MANNERS)
        self.preface = builder.random.choice([None, None, "joined", "separate"])
        self.rounds = []

    def next(self, request):
        """Returns the model call's name, its text and its tool calls."""
        parts = [part for content in request.contents for part in content.parts]
        called = sorted(part.function_call.name for part in parts if part.function_call)
        if called != sorted(part.function_response.name for part in parts if part.function_response):
            self.world.violations.append(f"a call has no result: {parts}")
        if not self.is_private:
            self.world.prompts.append(str([part.model_dump(exclude_none=True) for part in parts]))
        word = PRIVATE if self.is_private else "says"
        if not self.builder.is_working:
            return "chat", f"{self.name}_chat {word}", []
        for index, calls in enumerate(self.rounds):
            name = f"{self.name}_round{index}"
            if calls[0].function_call.name not in called and name not in self.builder.before_pause:
                return name, self.preface and f"{name} {word}", [each.model_copy(deep=True) for each in calls]
        name = f"{self.name}_turn{self.builder.pauses}_answer"
        name += str(sum((part.text or "").startswith(name) for part in parts))
        return name, f"{name} {word}", []

    def whole(self, name, text, calls):
        thought = [Part(text=PRIVATE, thought=True)] if self.manner == "thinking" else []
        response = said(*thought, *([text] if text else []), *calls)
        response.custom_metadata = {"computed": name}
        return response

    async def respond(self, request, stream):
        name, text, calls = self.next(request)
        self.world.computed.append(name)
        if text and stream and self.manner != "whole":
            if self.manner == "thinking":
                yield said(Part(text=PRIVATE, thought=True), partial=True)
            first, second = ("Wrong start" if self.manner == "fallback" else text).split()
            yield said(first, partial=True)
            await self.world.step(f"token of {name}")
            yield said(" " + second, partial=True)
        if self.manner == "fallback":
            raise ConnectionError(PRIVATE)
        if calls and self.preface == "separate":
            yield self.whole(name, text, [])
            await self.world.step(f"text of {name}")
            text = None
        yield self.whole(name, text, calls)

    def callbacks(self):
        def answer(llm_request, **_):
            return self.whole(*self.next(llm_request))

        def replace(llm_response, **_):
            if not llm_response.partial and (part := llm_response.content.parts[0]).text:
                part.text = part.text.replace(" ", " politely ")

        return {
            "cached": {"before_model_callback": answer},
            "replaced": {"after_model_callback": replace},
            "fallback": {"on_model_error_callback": answer},
        }.get(self.manner, {})


class Custom(BaseAgent):
    """Its course depends on the state that it changes."""

    async def _run_async_impl(self, ctx):
        runs = ctx.session.state.get(self.name, 0)
        ids = {"invocation_id": ctx.invocation_id, "author": self.name, "branch": ctx.branch}
        yield Event(**ids, state={self.name: runs + 1})
        yield Event(**ids, content=said(f"{self.name} run{runs}").content)


class Builder:
    def __init__(self, seed, world, is_working):
        self.random, self.world, self.is_working = Random(f"agent {seed}"), world, is_working
        self.numbers = count(10)
        self.rounds_left = self.random.choice([1, 1, 2])
        self.is_parallel = self.confirms = False
        self.pauses = 0
        self.before_pause = set()
        """What earlier replies have stored. After a late response, ADK omits some of that from the prompt."""
        self.hidden = set()
        """The tools that ADK does not show to the model of a later turn."""
        self.is_resumable = self.random.random() < 0.3
        self.root = self.random.choice([self.coordinator] * 3 + [self.composite] * 2 + [self.workflow])()

    def name(self, kind):
        return f"{kind}{next(self.numbers)}"

    def llm(self, kinds, is_private=False, is_hidden=False, last_call=None, is_node=False, **options):
        """`kinds` are those of the tools that it may have besides plain ones."""
        random, name = self.random, self.name("agent")
        script = Script(self, name, is_private)
        options = {"tools": [], "sub_agents": []} | options
        while self.rounds_left and random.random() < (0.35 if script.rounds else 0.7):
            self.rounds_left -= 1
            chosen = random.choices(["plain", *kinds], k=random.choice([1, 1, 2]))
            alone = [kind for kind in chosen if kind in ("task", "final")]
            chosen = alone[:1] or chosen
            self.is_parallel |= chosen.count("single_turn") > 1
            script.rounds.append([self.tool(kind, options, is_hidden, len(chosen) == 1) for kind in chosen])
        script.rounds += [[last_call]] if last_call else []
        if is_node:
            # A node can have only one output.
            script.preface = script.preface and "joined"
        elif not is_private and random.random() < 0.1:
            options["after_agent_callback"] = lambda callback_context: said(f"{name} leaves").content
        model = Model(respond=script.respond)
        return LlmAgent(name=name, instruction=PRIVATE, model=model, **script.callbacks(), **options)

    def tool(self, kind, options, is_hidden, is_alone):
        """Adds it to an agent's options, and returns its call."""
        if kind in ("agent", "final agent"):
            inner = self.llm([], is_private=kind == "agent", is_hidden=True)
            options["tools"].append(AgentTool(inner, skip_summarization=kind == "final agent"))
            if kind == "agent" and self.random.random() < 0.2:
                inner.before_agent_callback = lambda callback_context: said(PRIVATE).content
            return call(inner.name, request=PRIVATE)
        if kind in ("single_turn", "task"):
            last = call("finish_task", result=PRIVATE) if kind == "task" else None
            inner = self.llm(["confirmed"] if is_alone else [], kind != "task", True, last, is_node=True, mode=kind)
            options["sub_agents"].append(inner)
            return call(inner.name, request=PRIVATE)
        name = self.name("tool")
        self.confirms |= kind == "confirmed"
        is_silent = kind == "long-running" and is_alone and self.random.random() < 0.5
        self.hidden |= {name} if is_hidden else set()

        async def function(note: str, tool_context):
            result = await self.world.tool(name, needs_approval=kind == "confirmed")
            if is_silent:
                return None
            tool_context.state[name] = tool_context.state.get(name, 0) + 1
            if kind == "final":
                tool_context.actions.skip_summarization = True
            return f"Final result of {name}" if kind == "final" else result

        function.__name__ = name
        if kind == "long-running":
            options["tools"].append(LongRunningFunctionTool(function))
        else:
            options["tools"].append(FunctionTool(function, require_confirmation=kind == "confirmed"))
        return call(name, note=PRIVATE)

    def coordinator(self):
        if self.random.random() < 0.6:
            return self.llm([*PAUSING, "agent", "final agent", "final", "single_turn", "task"])
        if self.random.random() < 0.3:
            target = self.composite(may_nest=False)
        else:
            target = self.llm([*PAUSING, "agent"], disallow_transfer_to_parent=self.random.random() < 0.3)
        return self.llm(PAUSING, last_call=call("transfer_to_agent", agent_name=target.name), sub_agents=[target])

    def composite(self, may_nest=True):
        kind, name = self.random.choice([SequentialAgent, ParallelAgent, LoopAgent]), self.name("group")
        if kind is LoopAgent:
            exits = {"last_call": call("exit_loop"), "tools": [exit_loop]} if self.random.random() < 0.4 else {}
            members = [self.llm(PAUSING, **exits), Custom(name=self.name("custom"))][: self.random.randint(1, 2)]
            return LoopAgent(name=name, sub_agents=members[::-1], max_iterations=2)
        members = [self.llm([*PAUSING, "agent", "final agent"])]
        if may_nest and self.random.random() < 0.2:
            members.append(self.composite(may_nest=False))
        elif self.random.random() < 0.15:
            members.append(self.llm([], before_agent_callback=lambda callback_context: said(f"{name} skips").content))
        else:
            members.append(self.llm(PAUSING))
        self.random.shuffle(members)
        self.is_parallel |= kind is ParallelAgent
        return kind(name=name, sub_agents=members)

    def workflow(self):
        first, last = self.node(), self.llm(["confirmed"], is_hidden=True, is_node=True)
        if self.random.random() < 0.4:
            edges = (START, (first, self.node()), JoinNode(name="join"), last)
            self.is_parallel = True
        else:
            edges = (START, *self.random.sample([first, last], 2))
        return Workflow(name="flow", edges=[edges])

    def node(self):
        kind, name = self.random.choice(["agent", "function", "speaking", "asking"]), self.name("node")
        if kind == "agent":
            return self.llm(["confirmed", "agent"], is_hidden=True, is_node=True)
        self.hidden.add(name)

        async def function():
            if kind == "speaking":
                yield Event(content=said(f"{name} speaks").content)
            if kind == "asking" and self.is_working:
                yield RequestInput(message=name)
            else:
                yield {"result": self.is_working and await self.world.tool(name)}

        return FunctionNode(func=function, name=name)


def parts_of(event):
    return event.content.parts if event.content else []


def subject(call):
    """The name of the tool or node that waits for a response."""
    return call.args.get("originalFunctionCall", {}).get("name") or call.args.get("message") or call.name


class AdkChat(Chat):
    def __init__(self, seed, world, client, app_name="app"):
        super().__init__(seed, world, client)
        self.app_name = app_name
        self.service = RaftdSessionService(client) if client else InMemorySessionService()
        self.ids = {"user_id": "ada", "session_id": self.name}
        self.random = Random(f"decisions {seed}")
        self.builder = Builder(seed, world, is_working=True)

    def runner(self, service, input):
        builder = Builder(self.seed, self.world, False) if input in (GREETING, FOLLOW_UP) else self.builder
        config = ResumabilityConfig(is_resumable=builder.is_resumable)
        app = App(name=self.app_name, root_agent=builder.root, resumability_config=config)
        return Runner(app=app, session_service=service, auto_create_session=True)

    def replies(self):
        return self.service.replies(app_name=self.app_name, **self.ids)

    async def run_alone(self, input):
        message = Content(role="user", parts=[Part(text=input)]) if input in QUESTIONS else input
        config = RunConfig(streaming_mode=StreamingMode.SSE)
        run = self.runner(self.service, input).run_async(**self.ids, new_message=message, run_config=config)
        parts = [part async for event in run if not event.partial for part in parts_of(event)]
        texts = [part.text for part in parts if part.text and PRIVATE not in part.text]
        return texts + re.findall(r"Final result of \w+", str(parts[-1:]))

    async def job(self, client, id, input):
        service, ids = RaftdSessionService(client), {"app_name": self.app_name, **self.ids}
        message = None if input in QUESTIONS and self.seed % 3 else input
        async with (
            service.replies(**ids).reply(id, lease_ttl=LONG) as reply,
            service.exclusive(**ids, lease_ttl=LONG) as held,
        ):
            await stream_reply(reply, self.runner(held, input), message, show_result="always", **self.ids)

    async def events(self):
        session = await self.service.get_session(app_name=self.app_name, **self.ids)
        return session.events if session else []

    async def waiting_calls(self):
        """Those of one event."""
        events = await self.events()
        answered = {each.id for event in events if event.author == "user" for each in event.get_function_responses()}
        waiting = [
            [each for each in event.get_function_calls() if each.id in event.long_running_tool_ids - answered]
            for event in events
            if (event.long_running_tool_ids or set()) - answered
        ]
        return min(waiting, key=lambda calls: subject(calls[0]), default=[])

    async def decide(self):
        if not (calls := await self.waiting_calls()):
            return None
        self.builder.pauses += 1
        self.builder.before_pause = await self.stored_results()
        parts = []
        for each in calls[: self.random.randint(1, 2)]:
            response = {"result": PRIVATE}
            if each.name == "adk_request_confirmation":
                response = {"confirmed": self.random.random() < 0.7}
                (self.world.approved if response["confirmed"] else self.world.denied).add(subject(each))
            parts.append(Part(function_response=FunctionResponse(id=each.id, name=each.name, response=response)))
        return Content(role="user", parts=parts)

    async def history(self):
        history = []
        for event in await self.events():
            texts = [event.actions.state_delta, event.error_code, event.output and pformat(event.output)]
            for part in parts_of(event):
                call, response = part.function_call, part.function_response
                texts += [
                    part.text,
                    call and (call.name, subject(call)),
                    response and (response.name, response.response),
                ]
            history += [(event.author, str(text)) for text in texts if text]
        return history

    async def stored_results(self):
        events = await self.events()
        results = [(event.output, [each.response for each in event.get_function_responses()]) for event in events]
        models = {(event.custom_metadata or {}).get("computed") for event in events}
        return models | set(re.findall(r"result of (\w+)", str(results)))

    def is_visible(self, tool):
        return tool not in self.builder.hidden

    def ordered(self, items):
        return sorted(items) if self.builder.is_parallel else items

"""The generated agents behind the handlers of the manual, for `generated_decisions`."""

from dataclasses import replace
from functools import cache
from itertools import count
from random import Random

import claude_agent_sdk as claude
from generated_decisions import Application
from generated_replies import QUESTION, World
from guide import framework_example
from raftd import claude_agent, google_adk, openai_agents
from raftd._replies.layout import INTERRUPTED
from replies import shown

from .generated_adk import AdkChat, subject
from .generated_claude import ClaudeChat, Plan
from .generated_openai import OpenAIChat, name_in

example = cache(framework_example)


class CurrentWorld:
    """That of the newest conversation, since the workers keep their agent."""

    def __getattr__(self, name):
        return getattr(Guide.current.world, name)


class Guide(Application):
    current = None

    def __init__(self, seed, world, client):
        self.seed, self.world, self.client = seed, world, client
        self.queue = client.queue("chat")
        self.shown = {}
        """The names of the calls whose approval a reader was asked for, by id."""
        self.accepted = set()
        Guide.current = self

    async def on_click(self, id, is_approved):
        raise NotImplementedError

    async def results(self):
        """The text of what the model got as the result of each call, by name."""
        raise NotImplementedError

    async def history(self):
        return await self.chat.history()

    def click(self, id, name):
        is_approved = Random(f"{self.seed} {name}").random() < 0.8 and not name.startswith("rejected")
        self.world.approved |= {name} if is_approved else set()
        self.shown[id] = name

        async def click():
            reply = await self.on_click(id, is_approved)
            self.accepted |= {name} if reply and is_approved else set()
            return reply

        return click

    async def check(self):
        results = await self.results()
        for id, name in self.shown.items():
            assert await self.on_click(id, True) is None, f"a late click on {name} has returned a reply"
            if name not in self.accepted:
                assert name not in self.world.tools, f"{name} ran without an accepted approval"
                assert INTERRUPTED not in results.get(name, ""), f"the model is told that {name} may have run"


def first_agent(seed, has_approval):
    return next(each for each in count(seed * 100) if has_approval(each))


class OpenAIGuide(Guide):
    def __init__(self, seed, world, client):
        super().__init__(seed, world, client)
        agent = first_agent(seed, lambda each: "needs_approval=True" in repr(OpenAIChat(each, World(), client).plan))
        self.chat = OpenAIChat(agent, CurrentWorld(), client)
        self.chat.wrapper = None
        self.handlers = example("RaftdSession, stream_reply") | example("RaftdSession, decide")

    def replies(self):
        return self.chat.session.replies()

    def work(self, client):
        return self.handlers["work"](client, self.chat.agent(self.chat.plan))

    async def ask(self, reply_id, question):
        await self.handlers["ask"](self.client, self.chat.id, reply_id, question)

    async def on_click(self, id, is_approved):
        return await self.handlers["on_click"](self.client, self.chat.id, id, is_approved)

    async def next_click(self, paused_reply_id):
        ids = sorted(each.call_id for each in await openai_agents.pending_approvals(self.client, self.chat.name))
        self.shown |= {id: name_in(id) for id in ids}
        return self.click(ids[0], name_in(ids[0])) if ids else None

    async def results(self):
        return {
            name_in(it["call_id"]): str(it["output"]) for it in await self.chat.session.get_items() if "output" in it
        }


class AdkGuide(Guide):
    def __init__(self, seed, world, client):
        super().__init__(seed, world, client)
        self.chat = AdkChat(first_confirming_agent(seed), CurrentWorld(), client, app_name="shop")
        self.ids = {"app_name": "shop", **self.chat.ids}
        self.handlers = example("raftd.google_adk")
        self.handlers["stream_reply"] = self.stream_reply
        self.question = None
        self.before_pause, self.pauses = set(), 0

    def replies(self):
        return self.chat.replies()

    def work(self, client):
        AdkGuide.builder = self.chat.builder
        sessions = google_adk.RaftdSessionService(client)
        return self.handlers["work"](client.queue("chat"), sessions, self.builder.root)

    async def stream_reply(self, reply, runner, message, **ids):
        """Tells the scripted models where the conversation is."""
        self.builder.is_working = message is not None or reply.id == self.question
        self.builder.before_pause, self.builder.pauses = self.before_pause, self.pauses
        await google_adk.stream_reply(reply, runner, message, **ids)

    async def ask(self, reply_id, question):
        self.question = reply_id if question == QUESTION else self.question
        await self.handlers["ask"](self.queue, self.chat.service, self.ids, reply_id, question)

    async def on_click(self, id, is_approved):
        return await self.handlers["on_click"](self.queue, self.chat.service, self.ids, id, is_approved)

    async def next_click(self, paused_reply_id):
        if not (calls := await self.chat.waiting_calls()):
            return None
        self.before_pause, self.pauses = await self.chat.stored_results(), self.pauses + 1
        confirmations = {each.id: subject(each) for each in calls if each.name == "adk_request_confirmation"}
        self.shown |= confirmations
        return self.click(calls[0].id, subject(calls[0])) if calls[0].id in confirmations else self.response(calls[0])

    def response(self, call):
        """A long-running tool outlasts a question, so a late response is valid. This person sends none."""
        data = {"ids": self.ids, "response": {"id": call.id, "name": call.name, "response": {"result": "done"}}}
        replies = []

        async def respond():
            if None not in replies:
                replies.append(await self.replies().resume(call.id, job=self.queue.job(data)))
            return replies[-1]

        return respond

    async def results(self):
        return {it.name: str(it.response) for each in await self.chat.events() for it in each.get_function_responses()}


@cache
def first_confirming_agent(seed):
    return first_agent(seed, lambda each: AdkChat(each, World(), None).builder.confirms)


class ClaudeGuide(Guide):
    rounds = [[["deferred"]], [["deferred"], ["plain"]], [["plain"], ["deferred"]], [["deferred"], ["deferred"]]]
    rounds += [[["rejected"]], [["deferred"], ["parallel", "parallel"]], [["deferred"], ["subagent"]]]

    def __init__(self, seed, world, client):
        super().__init__(seed, world, client)
        random = Random(f"claude {seed}")
        ending = random.choice(["plain", "two messages", "structured"])
        plan = Plan(random.choice(self.rounds), random.random() < 0.5, random.random() < 0.5, ending)
        self.chat = ClaudeChat(seed, world, client, plan)
        self.chat.world = CurrentWorld()
        self.handlers = example("raftd.claude_agent")

    def replies(self):
        return self.chat.replies()

    async def work(self, client):
        def options_for(decisions):
            async def decide(input, id, _):
                decision = {None: "defer", True: "allow", False: "deny"}[decisions.get(id)]
                return {"hookSpecificOutput": {"hookEventName": "PreToolUse", "permissionDecision": decision}}

            hook = claude.HookMatcher("mcp__shop__(deferred|rejected)", [decide])
            return replace(options, hooks={"PreToolUse": [hook]})

        async with self.chat.options() as options:
            await self.handlers["work"](client.queue("chat"), claude_agent.RaftdSessionStore(client), options_for)

    async def ask(self, reply_id, question):
        await self.handlers["ask"](self.queue, self.chat.store, self.chat.key, reply_id, question)

    async def on_click(self, id, is_approved):
        return await self.handlers["on_click"](self.queue, self.chat.store, self.chat.key, id, is_approved)

    async def next_click(self, paused_reply_id):
        parts, _ = await shown(self.replies().reply(paused_reply_id))
        ids = [each["call_id"] for each in parts if isinstance(each, dict) and each["type"] == "approval"]
        return self.click(ids[0], (await self.names())[ids[0]]) if ids else None

    async def names(self):
        return {it["id"]: it["input"].get("name") for it in await self.chat.stored_blocks() if it["type"] == "tool_use"}

    async def results(self):
        names, blocks = await self.names(), await self.chat.stored_blocks()
        return {names[each["tool_use_id"]]: str(each) for each in blocks if each["type"] == "tool_result"}

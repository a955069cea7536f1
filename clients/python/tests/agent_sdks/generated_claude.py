"""Generated agents of the Claude Agent SDK, which run in its real CLI."""

import asyncio
import json
import os
import re
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from itertools import count
from random import Random
from uuid import uuid4

import claude_agent_sdk as claude
from generated_replies import PRIVATE, QUESTION, QUESTIONS, Chat
from raftd.claude_agent import RaftdSessionStore, stream_reply
from replies import LONG

from .claude_api import DISCONNECT, OVERLOADED, blocks_of, call, mock_api, text, thinking

RESUME = "resume"
FALLBACK_MODEL = "claude-haiku-4-5"
ROUNDS = [
    [],
    [["plain"]],
    [["plain"], ["deferred"]],
    [["parallel", "parallel"]],
    [["plain", "denied", "allowed"]],
    [["subagent"]],
    [["allowed"], ["denied"]],
    [["deferred"], ["deferred"]],
    [["parallel", "subagent"]],
    [["rejected"]],
]
"""The kinds of the calls in each message. A callback decides `allowed` and `denied`, and a hook defers `deferred` and
`rejected`. Ten consecutive seeds cover them all."""


@dataclass
class Plan:
    rounds: list = field(default_factory=list)
    announces: bool = True
    thinks: bool = False
    ending: str = "plain"
    passes_question: bool = False
    moves: bool = False
    """Whether each job runs on another machine, in another directory."""


class ClaudeChat(Chat):
    rounds = ROUNDS

    def __init__(self, seed, world, client, plan=None):
        super().__init__(seed, world, client)
        random = Random(f"claude {seed}")
        flags = {name: random.random() < 0.5 for name in ("announces", "thinks", "passes_question", "moves")}
        ending = random.choice(["plain", "two messages", "structured", "retry", "no tokens", "fallback"])
        self.plan = plan or Plan(self.rounds[seed % len(self.rounds)], ending=ending, **flags)
        self.key = {"project_key": claude.project_key_for_directory(), "session_id": self.name}
        self.store = RaftdSessionStore(client) if client else claude.InMemorySessionStore()
        self.decided = set()
        self.has_broken = False
        world.denied |= {"mcp__shop__denied", "mcp__shop__rejected"}
        if plan is None:
            sample_writes(world, seed)

    # The agent

    async def model(self, request):
        blocks = blocks_of(*request["messages"])
        if name := re.search(r"secret task (\w+)", str(blocks_of(request["messages"][0]))):
            is_done = any(each["type"] == "tool_result" for each in blocks)
            return [
                text(f"{PRIVATE} within_{name[1]}") if is_done else call("mcp__shop__plain", name=f"within_{name[1]}")
            ]
        self.world.prompts.append(str(request["messages"]))
        if re.findall("|".join(QUESTIONS), str([each.get("text") for each in blocks]))[-1] != QUESTION:
            return [call("StructuredOutput", done=False) if self.plan.ending == "structured" else text("Noted.")]
        thoughts = [thinking(PRIVATE)] * self.plan.thinks
        called = str([each["input"] for each in blocks if each["type"] == "tool_use"])
        for number, kinds in enumerate(self.plan.rounds):
            names = [f"{kind}_{number}_{place}" for place, kind in enumerate(kinds)]
            if not any(name in called for name in names):
                return thoughts + [text(f"Round {number}.")] * self.plan.announces + list(map(call_of, kinds, names))
            assert all(name in called for name in names), f"the model does not see all of {names}: {blocks}"
        return self.answer(request, thoughts)

    def answer(self, request, thoughts):
        match self.plan.ending:
            case "two messages":
                return [text("First."), *thoughts, text("Second.")]
            case "structured":
                return [*thoughts, call("StructuredOutput", done=True)]
            case "retry" if not self.has_broken:
                self.has_broken = True
                return [text("Broken", DISCONNECT)]
            case "no tokens" | "fallback" if request.get("stream") and request["model"] != FALLBACK_MODEL:
                return [text("Broken", OVERLOADED)]
            case "fallback" if request["model"] != FALLBACK_MODEL:
                return [OVERLOADED]
        return [*thoughts, text("All", " done.")]

    def tool(self, kind):
        @claude.tool(kind, PRIVATE, {"name": str}, claude.ToolAnnotations(readOnlyHint=kind == "parallel"))
        async def run(input):
            result = await self.world.tool(input["name"], needs_approval=kind not in ("plain", "parallel"))
            return {"content": [{"type": "text", "text": result}]}

        return run

    async def can_use_tool(self, tool, input, _):
        if tool.endswith("denied"):
            return claude.PermissionResultDeny(message=PRIVATE)
        if tool.endswith("allowed"):
            self.world.approved.add(input["name"])
        return claude.PermissionResultAllow()

    async def defer(self, input, id, _):
        is_approved = input["tool_input"]["name"] in self.world.approved
        decision = "defer" if id not in self.decided else "allow" if is_approved else "deny"
        return {"hookSpecificOutput": {"hookEventName": "PreToolUse", "permissionDecision": decision}}

    @asynccontextmanager
    async def options(self, **more):
        tools = list(map(self.tool, ["plain", "parallel", "allowed", "denied", "deferred", "rejected"]))
        schema = {"type": "json_schema", "schema": {"type": "object", "properties": {"done": {"type": "boolean"}}}}
        machine = os.path.abspath(uuid4().hex if self.plan.moves else "machine")
        os.makedirs(machine, exist_ok=True)
        async with mock_api(self.model, self.world.step) as env:
            yield claude.ClaudeAgentOptions(
                cwd=machine if self.plan.moves and self.client else None,
                env=env | {"CLAUDE_CONFIG_DIR": machine},
                system_prompt=PRIVATE,
                setting_sources=[],
                tools=["Agent"],
                agents={"clerk": claude.AgentDefinition(PRIVATE, PRIVATE)},
                mcp_servers={"shop": claude.create_sdk_mcp_server("shop", tools=tools)},
                can_use_tool=self.can_use_tool,
                hooks={"PreToolUse": [claude.HookMatcher("mcp__shop__(deferred|rejected)", [self.defer])]},
                fallback_model=FALLBACK_MODEL,
                output_format=schema if self.plan.ending == "structured" else None,
                **more,
            )

    # The conversation

    def replies(self):
        return self.store.replies(self.key)

    async def run_alone(self, input):
        id = {"resume" if await self.store.load(self.key) else "session_id": self.name}
        async with self.options(session_store=self.store, **id) as options, claude.ClaudeSDKClient(options) as agent:
            if input != RESUME:
                await agent.query(input)
            async with asyncio.timeout(LONG):
                *messages, result = [each async for each in agent.receive_response()]
        assert not result.is_error, result
        said = [each for each in messages if isinstance(each, claude.AssistantMessage) and not each.parent_tool_use_id]
        texts = [block.text for each in said for block in each.content if isinstance(block, claude.TextBlock)]
        return texts + [result.result] * bool(result.structured_output and not texts)

    async def job(self, client, id, input, **display):
        """A structured answer is shown, unless `display` says otherwise."""
        display = {"show_result": "if_empty"} | display
        store = RaftdSessionStore(client)
        prompt = input if self.plan.passes_question and input != RESUME else None
        async with (
            self.options() as options,
            store.replies(self.key).reply(id, lease_ttl=LONG) as reply,
            store.exclusive(self.key, lease_ttl=LONG) as held,
        ):
            return await stream_reply(reply, held, self.key, prompt, options, **display)

    async def decide(self):
        blocks = await self.stored_blocks()
        answered = {each.get("tool_use_id") for each in blocks}
        for each in blocks:
            if each["type"] == "tool_use" and each["id"] not in answered:
                self.decided.add(each["id"])
                if each["name"].endswith("deferred"):
                    self.world.approved.add(each["input"]["name"])
                return RESUME

    async def history(self):
        """What the SDK lists, with each result next to its call: the order of results depends on timing."""
        results = [each for each in await self.stored_blocks() if each["type"] == "tool_result"]
        history = []
        for message in await claude.get_session_messages_from_store(self.store, self.name):
            for block in blocks_of(message.message):
                if block["type"] == "text":
                    history.append((message.type, block["text"]))
                elif block["type"] == "tool_use":
                    errors = [bool(each.get("is_error")) for each in results if each["tool_use_id"] == block["id"]]
                    history.append(("tool", f"{json.dumps(block['input'], separators=(',', ':'))} {errors}"))
        stored = [each["text"] for each in await self.stored_blocks() if each.get("text") in QUESTIONS]
        assert stored == [said for _, said in history if said in QUESTIONS], "a question is on another branch"
        return history

    async def stored_results(self):
        keys = [self.key] + [self.key | {"subpath": each} for each in await self.store.list_subkeys(self.key)]
        return set(re.findall(r"result of (\w+)", str([await self.store.load(key) for key in keys])))

    async def stored_blocks(self):
        return blocks_of(*(each["message"] for each in await self.store.load(self.key) or [] if "message" in each))


class SmallClaudeChat(ClaudeChat):
    rounds = [[["plain"]], [["allowed"]], [["denied"]]]


def sample_writes(world, seed):
    """Most steps are writes, and each fault starts the CLI twice. So three consecutive seeds share the writes."""
    step, writes = world.step, count(seed)

    async def sampled(label, is_write=False):
        if world.is_counting and (not is_write or next(writes) % 3 == 0):
            await step(label, is_write)

    world.step = sampled


def call_of(kind, name):
    if kind not in ("subagent", "background"):
        return call(f"mcp__shop__{kind}", name=name)
    task = {"description": PRIVATE, "prompt": f"secret task {name}", "subagent_type": "clerk"}
    return call("Agent", **task, run_in_background=kind == "background")

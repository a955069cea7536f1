"""Agents of the OpenAI Agents SDK, drawn from a seed."""

import json
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import count
from random import Random
from types import SimpleNamespace
from uuid import uuid4

from agents import (
    Agent,
    FunctionTool,
    GuardrailFunctionOutput,
    InputGuardrail,
    ItemHelpers,
    Model,
    ModelResponse,
    ModelRetrySettings,
    ModelSettings,
    OutputGuardrail,
    Runner,
    RunState,
    SQLiteSession,
    Usage,
    UserError,
    handoff,
)
from agents.extensions.handoff_filters import remove_all_tools
from agents.extensions.memory import EncryptedSession
from agents.memory import OpenAIResponsesCompactionSession
from agents.testing import assistant_message, function_call
from generated_replies import PRIVATE, QUESTION, QUESTIONS, Chat
from openai.types.responses import Response, ResponseCompletedEvent, ResponseReasoningItem
from raftd import openai_agents
from replies import LONG

REASON = "as agreed"
MAX_SIZES = [3, 4, 5, 6, 9]
"""The time for an agent grows with the square of its size."""


@dataclass
class Call:
    name: str
    needs_approval: bool = False
    inner: "Plan | None" = None


@dataclass
class Turn:
    name: str
    messages: int
    delivery: str
    calls: list[Call] = field(default_factory=list)


@dataclass
class Plan:
    """One agent. Its last turn ends with a `message`, a `tool`, or a `plain`, `filtered` or `nested` handoff."""

    name: str
    is_public: bool
    is_guarded: bool
    ending: str
    turns: list[Turn] = field(default_factory=list)
    successor: "Plan | None" = None


def draw(random, names, is_public=True, depth=0):
    def call():
        inner = draw(random, names, False, depth + 1) if depth < 2 and random.random() < 0.2 else None
        return Call(f"tool{next(names)}", random.random() < 0.35, inner)

    def turn(messages, calls):
        delivery = random.choice(["tokens", "tokens", "whole", "retry", "fallback"])
        return Turn(f"turn{next(names)}", random.choice(messages), delivery, [call() for _ in range(calls)])

    handoffs = ["plain", "filtered", "nested"] if is_public and depth < random.choice([1, 1, 2]) else []
    ending = random.choice(["message", "message", "tool", *handoffs])
    plan = Plan(f"agent{next(names)}", is_public, random.random() < 0.25, ending)
    for _ in range(random.choice([0, 1] if depth or ending != "message" else [1, 1, 2])):
        plan.turns.append(turn([0, 1], random.choice([1, 1, 2])))
    plan.turns.append(turn([1, 1, 2], 0) if ending == "message" else turn([0, 1], random.random() < 0.25))
    if ending == "tool":
        plan.turns[-1].calls.append(Call(f"final{next(names)}", random.random() < 0.35))
    elif ending in handoffs:
        plan.successor = draw(random, names, True, depth + 1)
        if ending == "filtered" and "needs_approval=True" in repr(plan.successor):
            # On any store, the SDK cannot load a paused run once a filter has removed a result of the handoff's turn.
            plan.turns[-1].calls.clear()
    return plan


def size_of(plan):
    if plan is None:
        return 0
    calls = sum(1 + call.needs_approval + size_of(call.inner) for turn in plan.turns for call in turn.calls)
    return len(plan.turns) + calls + size_of(plan.successor)


def final_tools(plan):
    """For each public call of an agent that ends with a tool, the names of both."""
    while plan:
        for call in (call for turn in plan.turns for call in turn.calls):
            if call.inner and call.inner.ending == "tool":
                yield call.name, call.inner.turns[-1].calls[-1].name
        plan = plan.successor


def ids_of(items, kind):
    return sorted(each["call_id"] for each in items if each.get("type") == kind)


class Planned(Model):
    """Its text includes the length of its input, so a rerun with another input gives another answer."""

    def __init__(self, plan, chat):
        self.plan, self.chat, self.world = plan, chat, chat.world
        self.has_failed = False

    def turn_for(self, items):
        assert ids_of(items, "function_call") == ids_of(items, "function_call_output"), items
        assert not any("reason" in each for each in items), items
        if self.plan.is_public:
            self.world.prompts.append(str(items))
            if max(QUESTIONS, key=str(items).rfind) != QUESTION:
                return Turn("chat", 1, "tokens")
        called = [each.get("name") for each in items]
        return next((each for each in self.plan.turns[:-1] if each.calls[0].name not in called), self.plan.turns[-1])

    def output(self, turn, items):
        self.world.computed.append(turn.name)
        label = turn.name if self.plan.is_public else PRIVATE
        texts = [f"{label}.{number} of{len(items)}" for number in range(turn.messages)]
        names = [each.name for each in turn.calls]
        names += (
            [f"transfer_to_{self.plan.successor.name}"] if self.plan.successor and turn is self.plan.turns[-1] else []
        )
        summary = [{"type": "summary_text", "text": PRIVATE}]
        return [
            *([ResponseReasoningItem(id=uuid4().hex, type="reasoning", summary=summary)] if texts else []),
            *(
                assistant_message(text, item_id="__fake_id__" if self.chat.repeats_ids else uuid4().hex)
                for text in texts
            ),
            *(function_call(name, {"input": PRIVATE}, call_id=f"{name}-{uuid4().hex}") for name in names),
        ]

    async def get_response(self, system_instructions, input, *_, **__):
        return ModelResponse(self.output(self.turn_for(input), input), Usage(), uuid4().hex)

    async def stream_response(self, system_instructions, input, *_, **__):
        def token(text, id, index):
            return SimpleNamespace(type="response.output_text.delta", delta=text, item_id=id, output_index=index)

        turn = self.turn_for(input)
        yield SimpleNamespace(type="response.created")
        if turn.delivery == "retry" and not self.has_failed:
            self.has_failed = True
            raise ConnectionError(PRIVATE)
        if turn.delivery == "fallback":
            yield token("abandoned", "first", 0)
            await self.world.step(f"fallback of {turn.name}")
            yield SimpleNamespace(type="response.created")
        output = self.output(turn, input)
        for index, item in enumerate(output if turn.delivery != "whole" else []):
            for text in (item.content[0].text[:8], item.content[0].text[8:]) if item.type == "message" else ():
                yield token(text, item.id, index)
                await self.world.step(f"token {text}")
            yield SimpleNamespace(type="response.output_item.done", item=item, output_index=index)
        response = Response.model_construct(id=uuid4().hex)
        response.output = output
        yield ResponseCompletedEvent(type="response.completed", response=response, sequence_number=0)


async def check_question(context, agent, items):
    """Like most input guardrails, it expects a question last. An inner agent gets only its text."""
    return GuardrailFunctionOutput(None, not isinstance(items, str) and items[-1].get("role") != "user")


async def check_answer(*_):
    return GuardrailFunctionOutput(None, False)


class PlannedAgent(Agent):
    """Its constructor does not take the fields, so it cannot be cloned."""

    def __init__(self, plan, chat):
        retry = ModelRetrySettings(
            max_retries=1, backoff={"initial_delay": 0}, policy=lambda each: isinstance(each.error, ConnectionError)
        )
        settings = ModelSettings(retry=retry)
        super().__init__(plan.name, instructions=PRIVATE, model=Planned(plan, chat), model_settings=settings)


class OpenAIChat(Chat):
    def __init__(self, seed, world, client):
        super().__init__(seed, world, client)
        random = Random(f"openai {seed}")
        limit = random.choice(MAX_SIZES)
        self.plan = next(plan for _ in count() if size_of(plan := draw(random, count(10))) <= limit)
        self.wrapper = random.choice([None, None, None, "encrypted", "compacting"])
        self.repeats_ids, self.passes_input, self.decides_all, self.gives_reason, self.guards_in_parallel = (
            random.random() < 0.4 for _ in range(5)
        )
        self.show_result = random.choice(["if_text", "always", "never"])
        self.show_unchecked = random.random() < 0.5
        self.id = f"{self.name}/chat"
        self.session = openai_agents.RaftdSession(client, self.id) if client else SQLiteSession(self.id)
        self.cipher = EncryptedSession(self.id, self.session, "key").cipher if self.wrapper == "encrypted" else None
        self.result = None

    def agent(self, plan):
        agent = PlannedAgent(plan, self)
        agent.tools = [self.tool(call, plan) for turn in plan.turns for call in turn.calls]
        if plan.is_guarded:
            agent.input_guardrails = [InputGuardrail(check_question, run_in_parallel=self.guards_in_parallel)]
            agent.output_guardrails = [OutputGuardrail(check_answer)]
        if plan.ending == "tool":
            agent.tool_use_behavior = (
                {"stop_at_tool_names": [agent.tools[-1].name]} if agent.tools[1:] else "stop_on_first_tool"
            )
        elif plan.successor:
            options = {"filtered": {"input_filter": remove_all_tools}, "nested": {"nest_handoff_history": True}}
            successor = self.agent(plan.successor)
            agent.handoffs = [successor if plan.ending == "plain" else handoff(successor, **options[plan.ending])]
        return agent

    def tool(self, call, plan):
        async def invoke(*_):
            result = await self.world.tool(call.name, call.needs_approval)
            return f"answer of {call.name}" if plan.is_public and call.name.startswith("final") else result

        if call.inner:
            return self.agent(call.inner).as_tool(call.name, PRIVATE, needs_approval=call.needs_approval)
        return FunctionTool(call.name, PRIVATE, {}, invoke, needs_approval=call.needs_approval)

    def wrapped(self, session):
        async def compact(input, **_):
            """Drops only the reasoning, which moves the other items and keeps the histories comparable."""
            return SimpleNamespace(output=[each for each in input if each.get("type") != "reasoning"])

        if self.wrapper == "compacting":
            return OpenAIResponsesCompactionSession(
                self.id,
                session,
                client=SimpleNamespace(responses=SimpleNamespace(compact=compact)),
                compaction_mode="input",
                should_trigger_compaction=lambda _: True,
            )
        return EncryptedSession(self.id, session, "key") if self.wrapper else session

    def replies(self):
        return self.session.replies(cipher=self.cipher)

    async def run_alone(self, input):
        agent, earlier = self.agent(self.plan), 0
        if input not in QUESTIONS:
            earlier = len(self.result.raw_responses)
            input = await self.decided_state(agent, input)
        self.result = result = Runner.run_streamed(agent, input, session=self.wrapped(self.session))
        async for _ in result.stream_events():
            pass
        texts = [ItemHelpers.extract_last_text(item) for each in result.raw_responses[earlier:] for item in each.output]
        is_shown = {"always": result.final_output not in texts, "if_text": not any(texts)}.get(self.show_result)
        return [each for each in [*texts, is_shown and result.final_output] if each]

    async def decided_state(self, agent, decisions):
        state = await RunState.from_string(agent, self.result.to_state().to_string())
        calls = {each.call_id: each for each in state.get_interruptions()}
        for id, is_approved in decisions.items():
            if not is_approved:
                message = f"The call was rejected. Reason: {REASON}" if self.gives_reason else None
                state.reject(calls[id], rejection_message=message)
                continue
            state.approve(calls[id])
            if self.gives_reason:
                with suppress(UserError):
                    state.add_input(f"The call of {calls[id].name} was approved. Reason: {REASON}")
        return state

    async def start(self, input, keep_partial):
        if input in QUESTIONS or self.passes_input:
            return await super().start(input, keep_partial)
        reason = REASON if self.gives_reason else None
        return await openai_agents.decide(
            self.session, input, reason=reason, cipher=self.cipher, keep_partial=keep_partial
        )

    async def job(self, client, id, input):
        session, agent = openai_agents.RaftdSession(client, self.id), self.agent(self.plan)
        replies = session.replies(cipher=self.cipher)
        async with replies.reply(id, lease_ttl=LONG) as reply, session.exclusive(lease_ttl=LONG) as held:
            options = {
                "session": self.wrapped(held),
                "show_result": self.show_result,
                "show_unchecked": self.show_unchecked,
            }
            if self.passes_input and input not in QUESTIONS:
                reason = {"reason": REASON} if self.gives_reason else {}
                await openai_agents.resume_reply(reply, held, agent, input, **options, **reason)
            else:
                input = input if self.passes_input else None
                await openai_agents.stream_reply(reply, held, agent, input, **options)

    async def decide(self):
        calls = (
            await openai_agents.pending_approvals(self.client, self.name) if self.client else self.result.interruptions
        )
        ids = sorted(each.call_id for each in calls)[: None if self.decides_all else 1]
        decisions = {id: Random(f"{self.seed} {name_in(id)}").random() < 0.75 for id in ids}
        self.world.approved |= {name_in(id) for id in ids if decisions[id]}
        self.world.denied |= {name_in(id) for id in ids if not decisions[id]}
        # An inner agent that ends with a denied tool returns the denial as its own result.
        self.world.denied |= {name for name, final in final_tools(self.plan) if final in self.world.denied}
        return decisions or None

    async def history(self):
        def pair(item):
            if content := item.get("content"):
                return item["role"], content if isinstance(content, str) else content[0]["text"]
            return item["type"], json.dumps([name_in(item["call_id"]), item.get("output")])

        return [pair(each) for each in await self.wrapped(self.session).get_items() if each.get("type") != "reasoning"]

    async def stored_results(self):
        stored = str([text for role, text in await self.history() if role in ("assistant", "function_call_output")])
        return {name for name in self.world.computed if name in stored}

    def is_visible(self, tool):
        plan = self.plan
        while plan:
            turns = plan.turns[:-1] if plan.ending == "filtered" else plan.turns
            if any(call.name == tool for turn in turns for call in turn.calls):
                return True
            plan = plan.successor
        return False


def name_in(call_id):
    return call_id.partition("-")[0]

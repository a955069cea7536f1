"""The private fields and markers of the Claude CLI's transcript.

The CLI is a binary, so a name is renamed in the adapter instead, which then reads and writes another than the CLI."""

import ast
import re
from pathlib import Path

import pytest
from agent_sdks.generated_claude import RESUME
from agent_sdks.test_claude_replies import Agent
from claude_agent_sdk import types
from generated_replies import FOLLOW_UP, GREETING, QUESTION, SKIPPED
from raftd import claude_agent
from replies import crash

from .adapters import Adapter

NAMES = """
    <synthetic> CLAUDE_CODE_RESUME_INTERRUPTED_TURN agentId agent_metadata async_launched attachment hookEvent hookName
    hook_deferred_tool hook_stopped_continuation informational isAbortedMidStream isApiErrorMessage isCompactSummary
    isMeta isSidechain isSynthetic last-prompt leafUuid local_command logicalParentUuid max_turns_reached parentUuid
    preventContinuation queued_command sessionId sourceToolAssistantUUID sourceToolUseID structured_output
    task-notification toolDenialKind toolEndsTurn toolInput toolName toolUseID toolUseId toolUseResult user-rejected
"""
OTHER_WORDS = """
    Branches HOME RaftdSessionStore StructuredOutput ToolUse Z aiTitle ai_title citations claude-agent-sdk customTitle
    document end_turn error_max_turns firstPrompt if_text image input_tokens is_finished message_start message_stop
    output_tokens raftd stop_sequence stream_reply summary_ts text_delta writtenByRaftd
"""
"""Of raftd, the Messages API, the SDK's events, and the summary that supplies a default title."""


def test_all_private_names_are_listed():
    Adapter("claude_agent", ["claude_agent_sdk"], {}, own={"_name", "_transport"}).check_names()
    public = {*re.findall(r"\w+", Path(types.__file__).read_text()), *OTHER_WORDS.split()}
    for file in Path(claude_agent.__file__).parent.glob("*.py"):
        values = [each.value for each in ast.walk(ast.parse(file.read_text())) if isinstance(each, ast.Constant)]
        words = {each for each in values if isinstance(each, str) and re.fullmatch(r"[\w<>-]+", each)}
        listed = set(NAMES.split()) if file.name == "_transcript.py" else set()
        assert listed <= words <= listed | public, file.name


@pytest.mark.nightly(job="frameworks")
@pytest.mark.parametrize("name", NAMES.split())
def test_a_renamed_name(name, tmp_path):
    tests = {f'"{name}"': ["drift/test_claude.py::test_a_conversation_with_crashes_and_an_approval"]}
    Adapter("claude_agent", ["raftd.claude_agent"], tests).check_renamed(f'"{name}"', tmp_path)


@pytest.mark.extended
async def test_a_conversation_with_crashes_and_an_approval(client, claude_home):
    async def converse(agent):
        await agent.ask(GREETING)
        await agent.start(SKIPPED, False)
        reply, job = await agent.stalled("before plain_0_0")
        await crash(job)
        texts, activities = await agent.finish(reply)
        assert texts == ["Round 0.", "Round 1."] and activities[-1] == "approval"
        await agent.decide()
        reply, job = await agent.stalled("All", RESUME)
        await agent.until_stored("deferred_1_0")
        await crash(job)
        assert (await agent.finish(reply, RESUME))[0] == ["All done."]
        agent.plan.ending = "structured"
        assert (await agent.ask(FOLLOW_UP))[0] == ['{"done":false}']
        assert all(each in agent.world.prompts[-1] for each in (GREETING, SKIPPED, QUESTION, "All done."))
        assert agent.world.tools == ["plain_0_0", "deferred_1_0"]

    agent = Agent(client, ["plain"], ["deferred"])
    try:
        await converse(agent)
    finally:
        assert not agent.world.violations

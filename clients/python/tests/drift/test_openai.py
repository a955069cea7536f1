"""The private names of the OpenAI Agents SDK, and the order in which its runner reports events."""

from dataclasses import replace

import pytest
from agent_sdks.test_approvals import Shop
from agent_sdks.test_openai_replies import Desk
from agents import RunHooks
from raftd import RaftdError
from raftd.openai_agents._attempt import Attempt

from .adapters import Adapter
from .renaming import is_unsupported

WRAPPERS = "agent_sdks/test_openai_wrappers.py"
COMPACTION = [
    f"{WRAPPERS}::test_a_compaction_keeps_the_title",
    f"{WRAPPERS}::test_a_manual_compaction_keeps_what_another_worker_adds_meanwhile",
    f"{WRAPPERS}::test_a_compaction_yields_to_new_items_but_not_to_a_new_title",
]
WINDOW = [f"{WRAPPERS}::test_a_limit_gives_the_model_no_output_without_its_call"]
RESUMING = ["agent_sdks/test_openai.py::test_an_approval_continues_only_its_own_conversation"]
REPLIES = [
    "agent_sdks/test_approvals.py::test_an_approval_survives_a_crash_at_any_place",
    "agent_sdks/test_openai_replies.py::test_a_rerun_after_a_handoff_keeps_the_context_and_skips_no_guardrail",
    "agent_sdks/test_openai_replies.py::test_answers_of_inner_agents_and_error_handlers",
]
ADAPTER = Adapter(
    "openai_agents",
    ["agents"],
    {
        "_agent_ref": REPLIES,
        "_atomic_replace_items": COMPACTION,
        "_CompactionSnapshot": COMPACTION,
        "_context": REPLIES,
        "_current_agent": REPLIES,
        "_get_compaction_snapshot": COMPACTION,
        "_is_agent_tool": REPLIES,
        "_starting_agent": REPLIES,
        "_take_history_window": WINDOW,
        "_windowed_get_items": WINDOW,
        "output_items": COMPACTION,
        "resume": RESUMING,
    },
    own={
        "_append",
        "_record_turn",
        "_calls",
        "_inner",
        "_options",
        "_output",
        "_result",
        "_run",
        "_transport",
        "clear_session",
    },
)
INDIRECT = {
    # The format of a saved run.
    "current_step": REPLIES,
    "generated_items": REPLIES,
    "next_step_run_again": REPLIES,
    # The store's callers.
    "_read_rollback_items": COMPACTION,
    "authenticate": [f"{WRAPPERS}::test_a_pop_with_a_wrong_key_removes_nothing"],
    "resume_pending_session_write": RESUMING,
    # The store must not import the runner's internals.
    "NextStepInterruption": WINDOW + REPLIES,
}


def test_all_private_names_are_listed():
    ADAPTER.check_names()


@pytest.mark.parametrize(
    "source",
    [
        "result._state",
        "getattr(state, '_current_step', None)",
        "from agents.run_internal.run_steps import NextStepRunAgain",
        "from agents.run_state import _deserialize_items",
        "frame.f_locals.get('authenticate')",
        "class Store(SessionABC): _ignore_ids_for_matching = True",
    ],
)
def test_an_unlisted_name_is_found(source):
    assert ADAPTER.used_in(source) - ADAPTER.names.keys()


@pytest.mark.nightly(job="frameworks")
@pytest.mark.parametrize("name", ADAPTER.names | INDIRECT)
def test_a_renamed_name(name, tmp_path):
    replace(ADAPTER, names=ADAPTER.names | INDIRECT).check_renamed(name, tmp_path)


@pytest.mark.parametrize("hook", ["on_llm_end", "on_agent_end"])
async def test_a_missed_event_fails_the_reply(client, hook, monkeypatch):
    monkeypatch.setattr(Attempt, hook, getattr(RunHooks, hook))
    desk = Desk(client)
    with pytest.raises(RaftdError, check=is_unsupported):
        await desk.ask("one")
    assert (await desk.reply.read()).status == "failed"


async def test_an_answer_that_is_reported_after_its_write_is_shown_once_and_no_result(client, monkeypatch):
    on_agent_end, end_run = Attempt.on_agent_end, Attempt._end_run

    async def report_late(attempt):
        await on_agent_end(attempt, None, None, attempt._result.final_output)
        await end_run(attempt)

    monkeypatch.setattr(Attempt, "on_agent_end", RunHooks.on_agent_end)
    monkeypatch.setattr(Attempt, "_end_run", report_late)
    desk = Desk(client, show_result="never")
    desk.agent.tool_use_behavior = "stop_on_first_tool"
    assert [await desk.ask("one"), await desk.ask("mail")] == ["Re: one", ""]


@pytest.mark.parametrize("blind", ["open_calls", "Attempt._items_of_turn"])
async def test_a_pause_that_is_not_evident_during_its_write_is_stored(client, blind, monkeypatch):
    monkeypatch.setattr(f"raftd.openai_agents._attempt.{blind}", lambda _: set())
    shop = Shop(client)
    await shop.complete("ask")
    assert await shop.pending() == ["c1"] and shop.mails == 0
    await shop.approve_all()
    assert shop.mails == 1 and len(await shop.session.get_items()) == 4

"""The wrong results of a release that the current code corrects. Any other difference breaks that release's programs.

A correction changes only the wrong part of an observation, so the rest is still compared."""

import re
from typing import Any

from .comparison import Addition, Correction, Difference
from .conversations import OWN_TEXT, program, redacted

RESULT = re.compile(
    r'answer of final|Final result of |direct answer|note text|\{"done":'
    r"|Tool execution was not approved|The call was rejected"
)
"""The start of each generated text that no model has addressed to the user."""


def hide_results(replies: list[Any], program: dict[str, Any]) -> list[Any]:
    """A reply without other text keeps its last result, unless it is that of a paused graph."""

    def shown(parts: list[Any], is_paused: bool) -> list[Any]:
        texts = [each for each in parts if isinstance(each, str)]
        results = [each for each in texts if RESULT.match(each)]
        hidden = results[:-1] if results == texts and not is_paused else results
        kept = [each for each in parts if each not in hidden]
        # The job ends its own text with a blank line.
        return [*kept, ""] if kept == [OWN_TEXT] else kept

    # The last two replies end the run and answer the follow-up question.
    pauses = len(replies) - 2 if program["suite"] == "langgraph" else 0
    return [shown(parts, index < pauses) for index, parts in enumerate(replies)]


def lacks_only_resets(found: Difference) -> bool:
    """To insert a graph's note before later text, 0.8 truncated the reply and wrote it again."""
    reset = re.compile(r"langgraph/ID/@raftd/replies/\w+ session_truncate")
    return found.aspect == "watch" and found.new == [
        each for each in found.old if each in found.new or not reset.fullmatch(each[0])
    ]


def pass_through_wrapper(replies: list[Any], program: dict[str, Any]) -> list[Any]:
    return [list(map(redacted, parts)) for parts in replies] if program["style"] == "wrapper" else replies


def hide_job_records(events: list[Any], _: dict[str, Any]) -> list[Any]:
    return [each for each in events if not re.search(r"/@raftd/replies/@(progress|calls) session_append$", each[0])]


def mark_outputs_as_dynamic(replies: list[Any], _: dict[str, Any]) -> list[Any]:
    def marked(chunk: dict[str, Any]) -> dict[str, Any]:
        return {"dynamic": True} | chunk if chunk["type"] in ("tool-output-available", "tool-output-error") else chunk

    return [list(map(marked, chunks)) for chunks in replies]


CORRECTIONS = {
    "0.8": [
        Correction(
            "readers got a tool's result, a structured output or a graph's note although the reply had text",
            ("events", "text"),
            hide_results,
            program("openai", 7),
            lacks_only_resets,
        ),
        Correction(
            "stream_reply bypassed the `write` of a wrapper, so readers got text that it should have redacted",
            ("events", "text"),
            pass_through_wrapper,
            program("openai", 3, "wrapper"),
        ),
        Correction(
            "a watch of conversations got the appends of a job's internal records",
            ("watch",),
            hide_job_records,
            program("openai", 7),
        ),
        Correction(
            "a tool's output lacked `dynamic`, which AI SDK 5 needs to find its call",
            ("AI SDK",),
            mark_outputs_as_dynamic,
            program("openai", 1, "released"),
        ),
    ],
}
ADDITIONS = {
    "0.10": [
        Addition(
            "a thread's pauses are recorded, so that an old click does not pass in a thread that was begun again",
            ("langgraph", "pauses"),
            r"langgraph/@pauses/@raftd/replies/CHECKPOINT( session_append| session_update)?",
        ),
        Addition(
            "readers get `interrupt` at once, so the reply is rewritten if a paused graph's note must precede it",
            ("pauses",),
            r"langgraph/t/@raftd/replies/[\w-]+ session_truncate",
        ),
    ],
}

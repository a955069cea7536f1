"""What readers get of a run's result, and of output that passes a wrapper of the reply."""

import asyncio
from uuid import uuid4

import pytest
from raftd import AsyncClient
from raftd._adapters.conversations.output import MAX_PIECE_CHARACTERS
from raftd._adapters.conversations.run import Structured, framework_run
from replies import LONG

CALL = {"type": "tool_call"}


class Redacting:
    def __init__(self, reply):
        self.reply = reply

    def __getattr__(self, name):
        return getattr(self.reply, name)

    async def write(self, data):
        for piece in data.split("secret") if isinstance(data, str) else [data]:
            await asyncio.wait_for(self.reply.write(piece), LONG)


def pieces_of(node, job):
    async def main():
        async with AsyncClient(node.url, timeout=50) as client:
            await (reply := client.session(uuid4().hex).reply("r", lease_ttl=LONG)).start()
            async with reply:
                await job(reply)
            return [entry.data async for entry in client.session(reply.name).entries()]

    return asyncio.run(main())


@pytest.mark.parametrize(
    ("show_result", "before", "said", "after", "expected"),
    [
        ("if_empty", "", "", "", "12"),
        ("if_empty", "", "\n", "", "\n12"),
        ("if_empty", "Before", "", "", "Before"),
        ("if_empty", "", "Said", "", "Said"),
        ("if_empty", "", "", "After", "After"),
        ("always", "", "Said", "!", "Said\n\n12!"),
        ("never", "", "", "", ""),
    ],
)
def test_a_result(node, show_result, before, said, after, expected):
    async def job(reply):
        await reply.write(before)
        async with framework_run(Redacting(reply), None, 0, show_result) as run:
            await run.finish([said, CALL], "1secret2")
        await reply.write(after)

    pieces = pieces_of(node, job)
    pieces.remove(CALL)
    assert "".join(pieces) == expected


@pytest.mark.parametrize(("options", "expected"), [((), "text"), (("if_empty",), "{}\n\ntext")])
def test_a_structured_result_needs_the_option(node, options, expected):
    async def job(reply):
        async with framework_run(reply, None, 0, *options) as run:
            await run.finish([], Structured("{}"), "text")

    assert "".join(pieces_of(node, job)) == expected


def test_an_unknown_option_is_rejected(node):
    with pytest.raises(ValueError, match="show_result must be"):
        pieces_of(node, lambda reply: framework_run(reply, None, 0, False).__aenter__())


def test_a_wrapper_sees_whole_messages_and_a_reset_keeps_the_text_of_the_job(node):
    half = "x" * (2 * MAX_PIECE_CHARACTERS - 3)

    async def job(reply):
        async with framework_run(Redacting(reply), None, 0) as run:
            await asyncio.gather(run.extend(1, "a secret draft"), reply.write("Own"))
            await run.finish([f"{half}secret{half}"])

    pieces = pieces_of(node, job)
    assert "".join(pieces) == "Own" + half * 2 and max(map(len, pieces)) <= MAX_PIECE_CHARACTERS

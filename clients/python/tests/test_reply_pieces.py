"""Whatever a job writes, its readers get valid JSON and an end."""

import asyncio
import json
from contextlib import nullcontext, suppress
from dataclasses import dataclass
from functools import reduce
from math import inf, nan
from uuid import uuid4

import pytest
from javascript_actor import EVENTS, javascript
from raftd import AsyncClient, Client, InvalidRequest, Message, ReplyEnded
from raftd._base import json as _json
from raftd._http.sse import Parser

LIMIT = 256 << 10
TOO_DEEP = 20_000


@dataclass
class Box:
    value: object


def nested(depth):
    return reduce(lambda inner, _: [inner], range(depth), 0)


CIRCULAR: list[object] = []
CIRCULAR.append(CIRCULAR)
GOOD = [None, 1e308, 2**70, "NaN", "\ud800", "\0\r\n\n\u2028", {inf: 1}, nested(49), nested(200)]
GOOD += ["x" * (LIMIT - 1000), nan, inf, -inf]
UNREADABLE = [10**5000, nested(TOO_DEEP)]
UNSTORABLE = [b"bytes", {1}, {(1,): 1}, CIRCULAR, "x" * LIMIT, "é" * (LIMIT // 2), "x" * 4 * LIMIT]
WRAPPERS = [lambda value: [value], lambda value: (1, value), lambda value: {"result": value}, Box]


@pytest.fixture(scope="module")
def url(shared_node):
    return shared_node(f"--max-append-size={LIMIT}", f"--max-session-size={4 * LIMIT}").url


@pytest.fixture
def client(url):
    with Client(url) as client:
        yield client


@pytest.fixture
def chat(client):
    chat = client.session(str(uuid4()))
    chat.reply("r").start()
    return chat


@pytest.fixture(params=["python", pytest.param("javascript", marks=[pytest.mark.debian("nodejs"), pytest.mark.ci])])
def read(request, url, chat):
    if request.param == "python":
        yield lambda: received(chat.reply("r").events())
    else:
        with javascript(url) as run:
            yield lambda: received(run("const reply = client.session(name).reply('r');" + EVENTS, name=chat.name))


def received(body):
    """The pieces as a browser parses them, and the status."""
    events = [each for each in Parser().take("".join(body).encode()) if "data" in each]
    assert events[-1].get("event") == "end"
    *pieces, end = [json.loads(each["data"], parse_constant=pytest.fail, parse_int=float) for each in events]
    return pieces, end["status"]


def drawn(random):
    """Each value within random containers, and whether it must be accepted."""
    cases = [(value, values is GOOD) for values in (GOOD, UNREADABLE, UNSTORABLE) for value in values]
    for value, is_good in random.sample(cases, len(cases)):
        for wrap in random.choices(WRAPPERS, k=random.randint(1, 3)):
            value = wrap(value)
        yield value, is_good


def judged(is_good):
    return nullcontext() if is_good else pytest.raises((TypeError, ValueError, InvalidRequest))


def accepted(cases):
    return [
        json.loads(json.dumps(piece, default=vars), parse_constant=lambda _: None)
        for piece, is_good in cases
        if is_good
    ]


def test_a_job_continues_after_a_rejected_piece(chat, read, random):
    cases = [*drawn(random), ([Box(nested(70))], True), ({1: 1, "1": 2}, True)]
    with chat.reply("r") as reply:
        for piece, is_good in cases:
            with judged(is_good):
                reply.write(piece) if random.random() < 0.5 else reply.write_all([piece])
    assert read() == (accepted(cases), "complete")


def test_concurrent_writes_keep_their_order(url, chat, random):
    async def write(reply, piece, is_good):
        with judged(is_good):
            await reply.write(piece)

    async def main():
        async with AsyncClient(url) as client:
            async with client.session(chat.name).reply("r") as reply:
                writes = asyncio.gather(*(write(reply, *case) for case in cases))
                await asyncio.sleep(0)
            await writes
            return [each async for each in reply.events()]

    cases = list(drawn(random))
    assert received(asyncio.run(main())) == (accepted(cases), "complete")


def test_stored_pieces_are_made_readable(client, chat, read, random):
    with client.session(chat.reply("r").name).writer() as writer:
        writer.write_all(
            [{"numbers": [nan, inf, -inf, "NaN"]}, nan, -inf, *random.sample(UNREADABLE, len(UNREADABLE)), "last"]
        )
    pieces, status = read()
    assert (pieces[0], pieces[-1], status) == ({"numbers": [None, None, None, "NaN"]}, "last", "complete")


@pytest.mark.parametrize("size", [1000, LIMIT - 1000])
def test_a_rejected_last_batch_fails_the_reply(chat, size):
    with pytest.raises(InvalidRequest), chat.reply("r") as reply:
        reply.write_all([["x" * size]] * (4 * LIMIT // size + 1))
    assert reply.read().status == received(reply.events())[1] == "failed"


def test_a_message_is_stored_or_fails_the_reply(client):
    for values in (GOOD, UNREADABLE, UNSTORABLE):
        for value in values:
            reply = client.session(str(uuid4())).reply("r")
            reply.start()
            with suppress(TypeError, ValueError, InvalidRequest, ReplyEnded), reply:
                reply.message = {"content": value}
            assert received(reply.events()) == ([], "failed" if values is UNSTORABLE else "complete")


def test_a_reader_stores_any_message_of_a_dead_job(client, chat, read):
    with client.session(chat.reply("r").name).writer() as writer:
        writer.write(Message([nan, inf, *UNREADABLE], "message"))
    assert read() == ([], "complete")
    assert _json.dumps(chat.latest().data) == _json.dumps([nan, inf, *UNREADABLE])


@pytest.mark.debian("nodejs")
@pytest.mark.ci
def test_a_javascript_job(url, chat, random):
    good = {"NaN": None, "2n ** 70n": 2**70, "'\\ud800'": "\ud800", "nested(200)": nested(200), "undefined": None}
    good[f"'x'.repeat({LIMIT - 1000})"] = "x" * (LIMIT - 1000)
    bad = ["new Uint8Array(1)", "new Map()", "circular", f"nested({TOO_DEEP})", f"'é'.repeat({LIMIT // 2})"]
    pieces = random.sample([*good, *bad], len(good) + len(bad))
    job = """
        const nested = (depth) => Array.from({ length: depth }).reduce((inner) => [inner], 0);
        const circular = [];
        circular.push(circular);
        const write = (reply, piece) => reply.write([eval(piece)]).then(() => true, () => false);
        const body = (reply) => pieces.map((piece) => write(reply, piece));
        return await Promise.all(await client.session(name).reply(id).run(body, { leaseTtl: 600 }).catch(() => []));
    """
    with javascript(url) as run:
        assert run(job, name=chat.name, id="r", pieces=pieces) == [each in good for each in pieces]
        assert received(chat.reply("r").events()) == ([[good[each]] for each in pieces if each in good], "complete")
        chat.reply("full").start()
        run(job, name=chat.name, id="full", pieces=[f"'x'.repeat({LIMIT - 1000})"] * 5)
        assert received(chat.reply("full").events())[1] == "failed"

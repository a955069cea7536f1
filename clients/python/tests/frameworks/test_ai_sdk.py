"""Replies in the stream format of Vercel's AI SDK, as the Python and the JavaScript client send them."""

import asyncio
from contextlib import contextmanager, suppress
from math import nan
from uuid import uuid4

import pytest
from javascript_actor import javascript
from raftd import AsyncClient, Client, InvalidRequest, ReplyError, Unavailable
from replies import LONG
from testbed.cluster import Cluster

from .ai_sdk_page import chunks_of, message_of

pytestmark = pytest.mark.debian("nodejs")

SECRET = "sk-secret"
EARLY = {"type": "error", "errorText": "The response ended before the reply did. Resume the stream."}
GONE = {
    "type": "error",
    "errorText": "The reply was never started, was deleted or has expired. Reload the conversation.",
}
TEXTS = ["Hello", "", "\n\n", "data: [DONE]\r\n\n", "é😀\u2028", "\ud83d", '{"__proto__": 1}']
UNPARSABLE = [{"a": {"__proto__": 1}}, {"constructor": {"prototype": 1}}]
OTHERS: list[object] = [None, 7, [], [nan], {"type": []}, {"type": "interrupt"}, {"constructor": "x", "prototype": 1}]
OTHERS += [{"type": "tool_call", "name": "f", "call_id": None}, {"type": "approval", "name": None, "call_id": "a"}]
ENDINGS = {
    "complete": ("complete", None, "finish"),
    "stop": ("stopped", "Enough", "abort"),
    "supersede": ("superseded", None, "abort"),
    "raise": ("failed", "KeyError", "error"),
    "explain": ("failed", "No credit", "error"),
    "delete": ("gone", None, "error"),
}
OPEN = """
const shutdown = new AbortController();
const request = new Request("http://127.0.0.1/", { headers: { "Last-Event-ID": "now" } });
client = globalThis.configured ??= new client.constructor(...urls, { timeout });
const response = client.session(name).reply("r").response(request, { ...options, signal: shutdown.signal });
globalThis[key] = { shutdown, body: "", reader: response.body.pipeThrough(new TextDecoderStream()).getReader() };
return Object.fromEntries(response.headers);
"""
READ = """
const state = globalThis[key];
for (let step; !(marker && state.body.includes(marker)) && !(step = await state.reader.read()).done;) {
  state.body += step.value;
}
return state.body;
"""


class Readers:
    """Opens a response with each client."""

    def __init__(self, run, wait, client, settings):
        self.run = run
        self.wait = wait
        self.client = client
        self.settings = settings
        self.opened = []

    def open(self, chat, **options):
        key = len(self.opened)
        reply = self.client.session(chat.name).reply("r")
        self.opened.append(reply.events("now", format="ai-sdk", **options))
        headers = self.run(OPEN, name=chat.name, key=key, options={"format": "ai-sdk", **options}, **self.settings)
        assert headers == {name.lower(): value for name, value in reply.AI_SDK_HEADERS.items()}
        assert headers["x-vercel-ai-ui-message-stream"] == "v1"
        return Responses(self, key)


class Responses:
    """One of each client. They are read only on request: up to a marker, or to their end."""

    def __init__(self, readers, key):
        self.readers = readers
        self.key = key
        self.body = ""

    def each(self, marker=None):
        self.readers.wait(self._read_python(marker))
        return chunks_of(self.body), self.javascript(marker)

    def same(self, marker=None):
        python, other = self.each(marker)
        assert python == other
        return python

    def javascript(self, marker=None):
        return chunks_of(self.readers.run(READ, key=self.key, marker=marker))

    async def _read_python(self, marker):
        async for text in self.readers.opened[self.key]:
            self.body += text
            if marker and marker in self.body:
                break


@contextmanager
def reading(urls, timeout=50):
    with javascript(urls[0]) as run, asyncio.Runner() as runner:
        readers = Readers(run, runner.run, AsyncClient(*urls, timeout=timeout), {"urls": urls, "timeout": timeout})
        try:
            yield readers
        finally:
            runner.run(runner.get_loop().shutdown_asyncgens())
            runner.run(readers.client.close())


@pytest.fixture(scope="module")
def readers(node):
    with reading([node.url]) as readers:
        yield readers


def asked(client, timeout=LONG):
    chat = client.session(str(uuid4()))
    chat.reply("r").start(timeout=timeout)
    return chat


def write(chat, pieces, error=Unavailable):
    """Runs a job. After Unavailable the reply stays open, as after a crash."""
    with suppress(Unavailable, KeyError, ReplyError), chat.reply("r", lease_ttl=LONG) as reply:
        for piece in pieces:
            reply.write(piece)
        if error:
            raise error("No credit" if error is ReplyError else SECRET)


def draw(random):
    """Returns pieces, and the parts that a page shows for them."""
    pieces, parts, tools = [], [], {}
    is_in_text = False
    for _ in range(random.randrange(14)):
        kind = random.choice(["text", "text", "tool_call", "tool_call", "tool_result", "approval", "other"])
        id = random.choice("ab")
        if kind == "text":
            pieces.append(random.choice(TEXTS))
            if pieces[-1] and not is_in_text:
                parts.append({"text": "", "state": "done"})
                is_in_text = True
            if pieces[-1]:
                parts[-1]["text"] += pieces[-1]
            continue
        if kind == "other":
            pieces.append(random.choice(OTHERS + UNPARSABLE))
            if pieces[-1] in UNPARSABLE:
                continue
            parts.append({"data": [None] if pieces[-1] == [nan] else pieces[-1]})
        elif kind == "tool_result" and id not in tools:
            pieces.append({"type": kind, "call_id": id})
            parts.append({"data": pieces[-1]})
        else:
            pieces.append({"type": kind, "call_id": id, "name": f"f{len(pieces)}", "arguments": SECRET})
            if kind == "approval" and random.random() < 0.5:
                request = {"call_id": f"request {len(pieces)}", "confirms": id}
                pieces[-1:] = [{"type": "tool_call", "name": "confirm"} | request, pieces[-1] | request]
            if kind == "tool_call" or id not in tools:
                tools[id] = {"tool": pieces[-1]["name"]}
                parts.append(tools[id])
            states = {"tool_call": "input-available", "tool_result": "output-available"}
            tools[id]["state"] = states.get(kind, "approval-requested")
            if kind == "tool_result" and random.random() < 0.5:
                pieces[-1]["is_error"] = True
                tools[id]["state"] = "output-error"
        is_in_text = False
    return pieces, parts


@pytest.mark.ci
@pytest.mark.parametrize("ending", ENDINGS)
def test_a_page_shows_the_last_attempt_and_the_outcome(client, readers, random, ending):
    status, reason, last_type = ENDINGS[ending]
    for takeovers in range(3):
        chat = asked(client)
        live, slow = readers.open(chat), readers.open(chat)
        for attempt in range(takeovers):
            write(chat, [*draw(random)[0], f"attempt {attempt}"])
            for responses in (live, slow) if attempt == 0 else (live,):
                responses.same(f"attempt {attempt}")
        pieces, parts = draw(random)
        pieces += [["last activity"]] if ending == "delete" else []
        write(chat, pieces, {"complete": None, "raise": KeyError, "explain": ReplyError}.get(ending, Unavailable))
        if ending == "stop":
            chat.reply("r").stop(reason)
        elif ending == "supersede":
            chat.reply("newer").start()
        elif ending == "delete":
            live.same("last activity")
            chat.delete()
        chunks = live.same()
        message = message_of(chunks)
        assert (message["id"], message["metadata"]) == ("r", {"status": status, "reason": reason})
        assert chunks[-1]["type"] == last_type and SECRET not in str(chunks)
        for cut in range(1, len(chunks) - 1):
            assert message_of(chunks[:cut])["metadata"] == {"status": "open"}
        if ending == "delete":
            assert chunks[-1] == GONE
            assert readers.open(chat).same() == [GONE], "a start would empty the page's stored message"
            continue
        waiting = [part for part in parts if part.get("state") in ("input-available", "approval-requested")]
        for part in waiting:
            if part["state"] == "input-available" and status != "complete":
                part["state"] = "output-error"
        assert message["parts"] == parts
        assert chunks[-1].get("finishReason") in (None, "tool-calls" if waiting else "stop")
        assert chunks[-1].get("errorText") in (None, reason)
        blocking = chunks_of("".join(chat.reply("r").events(format="ai-sdk")))
        assert readers.open(chat).same() == blocking
        for other in (*slow.each(), blocking):
            assert message_of(other) == message


@pytest.mark.ci
def test_a_response_that_ends_early_is_an_error(client, readers):
    chat = asked(client)
    write(chat, ["Half"])
    for chunks in readers.open(chat, duration=0.2).each():
        assert (chunks[-1], message_of(chunks)["metadata"]) == (EARLY, {"status": "open"})
    responses = readers.open(chat)
    before = responses.same("Half")
    readers.run("globalThis[key].shutdown.abort()", key=responses.key)
    assert responses.javascript() == [*before, EARLY]


@pytest.mark.ci
def test_an_exception_reaches_the_server_but_not_the_page(client, readers):
    name = SECRET * 1000  # too long
    body = []
    with pytest.raises(InvalidRequest, match=SECRET):
        for text in client.session(name).reply("r").events(format="ai-sdk"):
            body.append(text)
    program = """
    let body = "";
    try {
      for await (const text of client.session(name).reply("r").events(null, { format: "ai-sdk" })) body += text;
    } catch { return body; }"""
    assert chunks_of("".join(body)) == chunks_of(readers.run(program, name=name)) == [EARLY]


def test_a_response_has_no_time_limit(client, node):
    chat = asked(client)
    write(chat, ["Draft"])
    with reading([node.url]) as readers:
        cluster, hours = readers.client._transport.cluster, [0]
        cluster.clock = lambda clock=cluster.clock: clock() + 3600 * hours[0]
        responses = readers.open(chat)
        responses.same("Draft")
        readers.run("const now = Date.now; Date.now = () => now() + 3600e3")
        hours[0] = 1
        write(chat, ["Late"])
        responses.same("Late")
        write(chat, ["Done"], None)
        assert responses.same()[-1] == {"type": "finish", "finishReason": "stop"}


@pytest.mark.ci
def test_a_reply_without_a_job_fails(client, readers):
    assert readers.open(asked(client, timeout=0.1)).same()[-1]["errorText"] == "no job has worked on it"


@pytest.mark.ci
def test_an_unknown_format_is_rejected(client, readers):
    with pytest.raises(ValueError, match="ai-sdk") as raised:
        client.session("chat").reply("r").events(format="vercel")
    program = "try { client.session('chat').reply('r').events(null, { format }); } catch (e) { return e.message; }"
    assert readers.run(program, format="vercel") == str(raised.value).replace("'", "")


def test_a_failover_is_invisible_and_an_outage_is_an_error(programs, tmp_path):
    with Cluster.on_free_ports(programs, tmp_path, []) as cluster:
        cluster.start()
        leader = cluster.wait_leader()
        urls = [leader.url, *(node.url for node in cluster.nodes if node is not leader)]
        with Client(*urls, timeout=50) as client, reading(urls, timeout=8) as readers:
            chat, other = asked(client), asked(client)
            write(other, ["Half"])
            responses, cut = readers.open(chat), readers.open(other)
            with chat.reply("r", lease_ttl=LONG) as reply:
                reply.write("Before ")
                responses.same("Before")
                leader.kill()
                cluster.wait_leader(cluster.running)
                reply.write("after")
            assert message_of(responses.same())["parts"] == [{"text": "Before after", "state": "done"}]
            before = cut.same("Half")
            for node in cluster.running:
                node.kill()
            assert cut.same() == [*before, EARLY]

"""A rejected `start` changes nothing, in either client."""

import asyncio
from bisect import bisect
from contextlib import ExitStack
from unittest.mock import patch
from uuid import uuid4

import pytest
from javascript_actor import javascript
from raftd import AsyncClient, Client, InvalidRequest, Message, Put, RaftdError, SessionChanged
from raftd._core.claims import claim_for
from raftd._leases.requests import Terms, acquire
from raftd._logs.writes import Write
from replies import stored
from servers import forward, serving

LIMIT = 600_000
SESSION_LIMIT = 8000
LARGE = "x" * (LIMIT - 1000)
REJECTED = {
    "message": {"append": [{"text": LARGE * 2}]},
    "one of two messages": {"append": [{"text": "short"}, {"text": LARGE * 2}]},
    "key": {"keys": [{"put": "k" * 100_000, "value": ""}]},
    "state": {"set": {"second": LARGE}},
    "name": {"set": {"n" * 513: 1}},
    "contradiction": {"set": {"title": 1}, "unset": ["title"]},
    "ttl": {"ttl": 10**12},
    "closed": {"append": [{"text": "short"}]},
}
IN_JAVASCRIPT = "return await client.session(chat).reply('new').start(options).then(() => true, () => false)"


@pytest.fixture(scope="module")
def url(shared_node):
    return shared_node(f"--max-append-size={LIMIT}").url


@pytest.fixture(scope="module")
def small_url(shared_node):
    return shared_node(f"--max-session-size={SESSION_LIMIT}").url


@pytest.fixture(params=["python", pytest.param("javascript", marks=[pytest.mark.debian("nodejs"), pytest.mark.ci])])
def starter(request):
    """Takes a URL. Returns a function that starts the reply `new`, and returns False if that is rejected."""

    def in_python(chat, options):
        keys = [Put(each["put"], each["value"]) for each in options.get("keys", [])]
        try:
            chat.reply("new").start(**options | {"keys": keys})
        except RaftdError:
            return False
        return True

    def in_javascript(url):
        run = stack.enter_context(javascript(url))
        return lambda chat, options: run(IN_JAVASCRIPT, chat=chat.name, options=options)

    with ExitStack() as stack:
        yield in_javascript if request.param == "javascript" else lambda _: in_python


def test_a_rejected_start_changes_nothing(url, starter):
    starts = starter(url)
    with Client(url) as client:
        for name, options in REJECTED.items():
            chat = client.session(uuid4().hex)
            chat.write(set={"first": LARGE} if name == "state" else {})
            if name == "closed":
                chat.close()
            assert not starts(chat, options) and chat.reply("new").read().status == "gone", name
            chat.reply("old").start()
            assert not starts(chat, options), name
            assert [chat.reply(id).read().status for id in ("old", "new")] == ["open", "gone"], name
            assert starts(chat, {}) and chat.current_reply().id == "new" and not stored(chat), name


@pytest.mark.parametrize("case", ["append", "several", "set", "truncate", "steps", "partial", "excessive partial"])
def test_a_start_beyond_the_size_of_a_log_keeps_the_open_reply(small_url, starter, case):
    def options(size):
        text = "ü" * (size // 2) + "x" * (size % 2)
        return {
            "several": {"append": [{"text": "short"}] * 50 + [{"text": text}]},
            "set": {"set": {"title": text}},
            "truncate": {"truncate": 1, "append": [{"text": text}]},
            "steps": {"truncate": 1, "append": [{"text": text}]},
        }.get(case, {"append": [{"text": text}]})

    def accepts(size, is_stopped):
        chat = client.session(uuid4().hex)
        chat.reply("old").start(append=["x" * 1000] * 2, set={"title": "x" * 500}, keep_partial="partial" in case)
        if case == "steps":
            chat.append(code="1", output_heap="heap", meta={"text": "x" * 1000})
        old = client.session(chat.reply("old").name)
        old.write(append=["x" * (SESSION_LIMIT - 1000 if case == "excessive partial" else 700)])
        if is_stopped:
            old.stop("superseded")
            chat.current_reply()
        if starts(chat, options(size)):
            return True
        assert is_stopped or [chat.reply(id).read().status for id in ("old", "new")] == ["open", "gone"]
        return False

    starts = starter(small_url)
    with Client(small_url) as client:
        too_large = bisect(range(SESSION_LIMIT), False, key=lambda size: not accepts(size, is_stopped=True))
        assert accepts(too_large - 1, is_stopped=False)
        assert not any(accepts(too_large + excess, is_stopped=False) for excess in (0, 1000))


@pytest.mark.parametrize("has_job", [False, True])
def test_a_start_that_supersedes_takes_four_requests(url, starter, has_job):
    def respond(request):
        requests.append(f"{request.method} {request.path}")
        return forward(request, url)

    requests = []
    with serving(respond) as proxy, Client(proxy) as counted, Client(url) as client:
        starts, chat = starter(proxy), client.session(uuid4().hex)
        (old := chat.reply("old")).start(append=["first"])
        if has_job:
            # A job that does not notice the end, and so does not race with the start.
            token = client._transport.call(acquire(Terms(old.name, "job", 600, "", 0), 0))
            client._transport.run(old._log.log.write(Write(as_writer=True), lease=claim_for(old.name, token)))
        assert starts(counted.session(chat.name), {"append": [{"text": "second"}]})
        assert len(requests) == 4, requests
        assert (old.read().status, chat.current_reply().id, client.holder(old.name)) == ("superseded", "new", None)
        assert len(stored(chat)) == 2


def test_a_write_during_the_checks_keeps_the_open_reply(url, monkeypatch):
    def write_first(step):
        if step.request.is_write and not stored(rival):
            rival.write(append=["rival"])
        return send(step)

    with Client(url) as client, Client(url) as other:
        chat, send = client.session(uuid4().hex), client._transport.send
        rival = other.session(chat.name)
        chat.reply("old").start()
        monkeypatch.setattr(client._transport, "send", write_first)
        with pytest.raises(SessionChanged):
            chat.reply("new").start(append=["late"], if_revision=chat.read().revision)
        assert [chat.reply(id).read().status for id in ("old", "new")] == ["open", "gone"]


@pytest.mark.debian("nodejs")
@pytest.mark.ci
def test_a_write_during_the_checks_keeps_the_open_reply_in_javascript(url):
    program = """
        const session = client.session(chat), { revision } = await session.read(), check = session._dryRun;
        session._dryRun = (...given) => {
            session._dryRun = check;
            return check.apply(session, given).finally(() => session.write({ append: [{ data: "rival" }] }));
        };
        return await session.reply("new").start({ ifRevision: revision }).catch((error) => error.code);
    """
    with Client(url) as client, javascript(url) as run:
        chat = client.session(uuid4().hex)
        chat.reply("old").start()
        assert run(program, chat=chat.name) == "revision_mismatch"
        assert [chat.reply(id).read().status for id in ("old", "new")] == ["open", "gone"]


@pytest.mark.parametrize("question", [[LARGE] * 2, ["short"] * 1001], ids=["large", "many"])
def test_a_question_beyond_one_request(url, question):
    with Client(url) as client:
        chat = client.session(uuid4().hex)
        chat.reply("old").start()
        for last, error in (object(), TypeError), (Message("short", "i" * 513), InvalidRequest):
            with pytest.raises(error):
                chat.reply("new").start(append=[*question, last])
        assert chat.current_reply().id == "old"
        chat.reply("new").start(append=question)
        assert stored(chat) == question


@pytest.mark.parametrize("is_valid", [False, True])
async def test_concurrent_starts_leave_the_reply_only_if_one_succeeds(url, random, is_valid):
    async def send_later(step):
        for _ in range(random.choice([0, 0, 5])):
            await other.get("pause")
        return await send(step)

    async with AsyncClient(url) as client, AsyncClient(url) as other:
        send = client._transport.send
        for _ in range(10):
            reply = client.session(uuid4().hex).reply("r")
            starts = [reply.start(**REJECTED["name"]), reply.start(**{} if is_valid else REJECTED["name"])]
            with patch.object(client._transport, "send", send_later):
                await asyncio.gather(*starts, return_exceptions=True)
            assert (await reply.read()).status == ("open" if is_valid else "gone")

"""Streams of session logs that share an HTTP/2 connection."""

import json
from contextlib import closing

from testbed.support.callers import api
from testbed.support.http2 import Multiplexer
from testbed.support.streams import stream, write


def test_each_stream_ends_by_itself(node, cleanup):
    client = cleanup.enter_context(closing(Multiplexer(node)))
    for name in "reply", "truncated":
        write(api(node), name, "one")
    head = client.open("HEAD", stream("reply"))
    assert client.answer(head) == (200, b"")
    offset = client.heads[head]["stream-next-offset"]
    poll, cancelled = (client.open("GET", stream("reply", live="long-poll", offset=offset)) for _ in range(2))
    events, failing = (client.open("GET", stream(name, live="sse")) for name in ("reply", "truncated"))
    client.wait(lambda: all(b'"one"' in client.bodies[each] for each in (events, failing)))
    client.cancel(cancelled)

    write(api(node), "truncated", truncate=0)
    client.wait(lambda: failing in client.resets or failing in client.ended)
    assert b"log_reset" in client.bodies[failing]

    write(api(node), "reply", "two", close=True)
    assert json.loads(client.answer(poll)[1]) == ["two"]
    assert client.heads[poll]["stream-closed"] == "true"
    assert b"streamClosed" in client.answer(events)[1].partition(b'"two"')[2]
    last = [("last-event-id", f"{client.heads[poll]['stream-next-offset']}.end")]
    assert client.fetch("GET", stream("reply", live="sse"), last) == (204, b"")
    assert failing not in client.ended, "a failed stream must not look complete"


def test_a_stream_without_a_window_blocks_no_other(node, cleanup):
    client = cleanup.enter_context(closing(Multiplexer(node, window=1000)))
    message = 'é😀\u2028"' * 30_000
    write(api(node), "large", message)
    write(api(node), "small", "one")
    blocked = client.open("GET", stream("large"))
    client.wait(lambda: len(client.bodies[blocked]) == 1000)
    assert json.loads(client.fetch("GET", stream("small"))[1]) == ["one"]
    client.set_window(1 << 24)
    assert json.loads(client.answer(blocked)[1]) == [message]

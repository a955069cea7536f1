"""What the reader of a session log sees when its node, its token or its history goes away."""

from signal import SIGCONT, SIGSTOP

import pytest
from testbed.support.callers import api
from testbed.support.metrics import metric
from testbed.support.nodes import roles
from testbed.support.streams import bind, stream, write
from testbed.support.tokens import new_caller, require_tokens
from testbed.support.waiting import eventually


@pytest.mark.nightly(job="faults")
@pytest.mark.parametrize("role", ["leader", "follower"])
def test_a_cut_off_node_ends_its_streams(cluster, read, role):
    leader, followers = roles(cluster)
    node = leader if role == "leader" else followers[0]
    others = [other for other in cluster.nodes if other is not node]
    caller = require_tokens(node)
    write(caller, "reply", "one")
    events = read(caller, stream("reply", live="sse"))
    resume = {"Last-Event-ID": events.event("data").id}
    poll = read(caller, stream("reply", live="long-poll"), resume)
    eventually("both readers", lambda: metric(node, "session_readers") == 2)
    for other in others:
        other.send_signal(SIGSTOP)

    rest, _ = events.rest()
    assert b"retry:" in rest and b"streamClosed" not in rest
    assert poll.response.status == 503
    # An EventSource would give up after 503.
    browser, client = (read(caller, stream("reply", live="sse"), headers) for headers in (resume, {}))
    assert (browser.response.status, client.response.status) == (200, 503)
    assert browser.rest()[0].split() == [b"retry:", b"1000"]

    for other in others:
        other.send_signal(SIGCONT)
    eventually("a leader", lambda: caller.put("key", "").status in (200, 201))
    write(caller, "reply", "two")
    assert read(caller, stream("reply", live="sse"), resume).event("data").data == ["two"]


def test_a_stopping_node_ends_its_streams(node_clock, node, read):
    write(api(node), "reply", "one")
    with node_clock.slowed():
        poll = read(api(node), stream("reply", live="long-poll", offset="now"))
        events = read(api(node), stream("reply", live="sse"))
        events.event("data")
        node.ask_to_stop()
        rest, _ = events.rest()
        assert b"retry:" in rest and b"streamClosed" not in rest
        assert poll.response.status == 503
        events.close()
        poll.close()
    assert node.wait_stopped() == 0


@pytest.mark.smoke
def test_an_offset_survives_a_restart_but_not_a_restore(started_cluster, raftctl):
    cluster = started_cluster("--peers", "", count=1)
    (node,) = cluster.nodes
    raftctl.connect(node)
    epoch = write(api(node), "reply", "saved")["epoch"]
    raftctl("backup", "file")
    write(api(node), "reply", "lost")
    offset = node.get(stream("reply")).headers["stream-next-offset"]
    cluster.restart(node)
    assert node.get(stream("reply", offset=offset)).json() == []

    raftctl.restore(node, "file")
    # The log grows past the offset in the same epoch.
    assert write(api(node), "reply", "other", "text")["epoch"] == epoch
    for mode in {}, {"live": "long-poll"}, {"live": "sse"}:
        answer = node.get(stream("reply", offset=offset, **mode))
        assert (answer.status, answer.code) == (410, "log_reset")
    assert node.get(stream("reply")).json() == ["saved", "other", "text"]


@pytest.mark.smoke
def test_a_token_reads_only_its_log_until_it_is_revoked(node, read):
    admin = require_tokens(node)
    guest = new_caller(admin, "guest", read=["sessions/chat-1"])
    lease = bind(admin, "chat-1", "mine")
    write(admin, "chat-10", "secret")
    targets = [stream("chat-10"), stream("chat-10", live="sse"), stream("absent", live="long-poll", wait=20)]
    for target in [*targets, "/v1/sessions/stream?name=chat-10", "/v1/watch?session=chat-10"]:
        for caller, status in (guest, 403), (api(node), 401):
            assert read(caller, target, {"Accept": "text/event-stream"}).response.status == status, target
    assert guest.ask("HEAD", stream("chat-10")).status == 403
    assert b"secret" not in guest.ask("GET", "/v1/sessions/chat-1/stream?name=chat-10").body
    assert guest.ask("POST", "/v1/sessions/chat-1", json={"close": True}).status == 403

    poll = read(guest, stream("chat-1", live="long-poll", offset="now"))
    revoked, kept = (read(caller, stream("chat-1", live="sse")) for caller in (guest, admin))
    assert revoked.event("data").data == kept.event("data").data == ["mine"]
    assert admin.ask("DELETE", "/v1/tokens/guest").status == 200
    write(admin, "chat-1", "later", lease=lease)
    assert revoked.event("failed").data["code"] == "unauthorized"
    assert revoked.rest() == (b"", False)
    assert poll.response.status == 401
    assert kept.event("data").data == ["later"]


@pytest.mark.extended
def test_the_advice_of_an_outdated_watch_works(node, read):
    caller = api(node)
    revision = write(caller, "chat-1", "one")["revision"]
    offset = node.get(stream("chat-1")).headers["stream-next-offset"]
    for _ in range(110):
        write(caller, "chat-10", *range(1000))
    outdated = read(caller, f"/v1/watch?session=chat-1&from_revision={revision + 1}").response
    assert outdated.status == 410
    advice = outdated.read()
    assert b"Raftd-Revision" in advice and b"/stream" in advice

    for name, path in ("chat-1", "chat-1"), ("chat-1", "chat-1/entries"), ("chat", "chat"):
        revision = int(node.get(f"/v1/sessions/{path}").headers["raftd-revision"])
        write(caller, "chat-10", "of another user")
        write(caller, name, path)
        event = read(caller, f"/v1/watch?session={name}&from_revision={revision + 1}").event("session_append")
        assert (event.data["session"], event.data["data"]) == (name, path)
    assert node.get(stream("chat-1", offset=offset)).json() == ["chat-1", "chat-1/entries"]

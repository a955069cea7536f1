"""Repeated and overlapping Lock and Campaign calls with one lease never cost the holder its lock."""

import signal
import time
from base64 import b64decode

import pytest
from testbed.support.callers import api
from testbed.support.etcd import call
from testbed.support.grpc import LOCK, OK, request
from testbed.support.metrics import etcd_watches
from testbed.support.nodes import roles
from testbed.support.waiting import eventually

CAMPAIGN, UNLOCK = "/v3electionpb.Election/Campaign", "/v3lockpb.Lock/Unlock"
NO_SPACE = (8, "etcdserver: mvcc: database space exceeded")
DEADLINE_EXCEEDED = (4, "context deadline exceeded")

both_methods = pytest.mark.parametrize("method", [LOCK, CAMPAIGN], ids=["lock", "campaign"])


def grant_leases(node):
    for lease in (1, 2):
        assert call(api(node), "lease/grant", ID=lease, TTL=600).status == 200


def set_no_space(node, action):
    assert call(api(node), "maintenance/alarm", action=action, alarm="NOSPACE").status == 200


def read(node, key):
    """The store's revision, and the key's record or None."""
    response = call(api(node), "kv/range", key=key)
    assert response.status == 200, response
    return response.json()["header"]["revision"], response.json().get("kvs", [None])[0]


def create_revision(node, key):
    _, record = read(node, key)
    return record and record["create_revision"]


def flush(channel):
    """Commits a write behind whatever the node has proposed for this channel's calls. Works under NOSPACE."""
    channel.settle()
    assert channel.ask(UNLOCK, request(b"absent")) == OK


def start_waiting(node, channel, method, name, lease):
    """Starts a call, and returns it once it watches its predecessor. The node must have no other watches."""
    eventually("earlier watches to end", lambda: etcd_watches(node) == 0)
    started = channel.start(method, request(name, lease))
    eventually("the call to wait", lambda: etcd_watches(node) > 0)
    return started


@both_methods
def test_a_rejected_repeat_keeps_the_lock(node, connect, method):
    channel = connect(node)
    grant_leases(node)
    assert channel.ask(method, request(b"door", 1)) == OK
    held = read(node, b"door/1")
    set_no_space(node, "ACTIVATE")
    assert channel.ask(method, request(b"door", 1)) == NO_SPACE
    flush(channel)
    set_no_space(node, "DEACTIVATE")
    assert read(node, b"door/1") == held
    assert channel.ask(method, request(b"door", 2), grpc_timeout="200m") == DEADLINE_EXCEEDED


@pytest.mark.parametrize(("method", "value"), [(LOCK, []), (CAMPAIGN, [b"same"])], ids=["lock", "campaign"])
def test_an_unchanged_repeat_writes_nothing(node, connect, method, value):
    channel = connect(node)
    grant_leases(node)
    assert channel.ask(method, request(b"door", 1, *value)) == OK
    revision, record = read(node, b"door/1")
    assert record["version"] == "1"
    assert channel.ask(method, request(b"door", 1, *value)) == OK
    assert read(node, b"door/1") == (revision, record)


def test_a_campaign_with_a_new_value_updates_it_once_and_keeps_its_place(node):
    grant_leases(node)
    leaders = [
        call(api(node), "election/campaign", name=b"vote", lease=1, value=value).json()["leader"]
        for value in (b"old", b"new", b"new")
    ]
    _, record = read(node, b"vote/1")
    assert leaders == [leaders[0]] * 3
    assert (b64decode(record["value"]), record["create_revision"]) == (b"new", leaders[0]["rev"])
    assert record["version"] == "2"


@pytest.mark.parametrize("outcome", ["cancelled", "rejected"])
@pytest.mark.extended
def test_failed_repeats_on_all_nodes_never_pass_the_lock_on(cluster, connect, random, outcome):
    nodes = cluster.nodes
    channels, rival = [connect(node) for node in nodes], connect(nodes[0])
    grant_leases(nodes[0])
    assert channels[0].ask(LOCK, request(b"door", 1)) == OK
    created = create_revision(nodes[0], b"door/1")
    waiting = start_waiting(nodes[0], rival, LOCK, b"door", 2)
    if outcome == "rejected":
        set_no_space(nodes[0], "ACTIVATE")
    for batch in range(10):
        for _ in range(50):
            channel = random.choice(channels)
            repeat = channel.start(random.choice([LOCK, CAMPAIGN]), request(b"door", 1))
            if outcome == "rejected":
                assert channel.status(repeat) == NO_SPACE
            else:
                # Short delays are favoured: they end the call between its steps.
                time.sleep(0.005 * random.random() ** 2)
                channel.cancel(repeat)
        for channel in [*channels, rival]:
            flush(channel)
        assert create_revision(nodes[0], b"door/1") == created, f"batch {batch}"
        assert waiting not in rival.statuses, f"batch {batch}"
    set_no_space(nodes[0], "DEACTIVATE")
    assert channels[0].ask(UNLOCK, request(b"door/1")) == OK
    assert rival.status(waiting) == OK


@pytest.mark.parametrize("first", ["original", "retry"])
def test_a_cancelled_call_leaves_the_key_that_its_retry_has_won(cluster, connect, random, first):
    """`first` is the call that reaches the log first. Even rounds delay the cancellation until the retry has won, by
    pausing the original's node; in odd rounds it races with the unlock."""
    leader, (node_a, node_b) = roles(cluster)
    holder, a, b = connect(leader), connect(node_a), connect(node_b)
    grant_leases(leader)
    won = {}
    for number in range(12):
        name, method = b"door%d" % number, random.choice([LOCK, CAMPAIGN])
        assert holder.ask(method, request(name, 1)) == OK
        if first == "original":
            original = start_waiting(node_a, a, method, name, 2)
            retry = start_waiting(node_b, b, method, name, 2)
        else:
            retry = start_waiting(node_b, b, method, name, 2)
            original = start_waiting(node_a, a, method, name, 2)
        key = name + b"/2"
        is_delayed = number % 2 == 0
        if is_delayed:
            node_a.send_signal(signal.SIGSTOP)
        # Unlike `cancel`, this does not wait for the node.
        a.http2.reset_stream(original, 8)
        if is_delayed:
            a.socket.sendall(a.http2.data_to_send())
        unlock = holder.start(UNLOCK, request(name + b"/1"))
        time.sleep(0.002 * random.random())
        a.socket.sendall(a.http2.data_to_send())
        assert holder.status(unlock) == OK
        status = b.status(retry)
        assert status == OK or not is_delayed, f"round {number}: {status}"
        if status == OK:
            won[key] = create_revision(node_b, key)
            assert won[key], f"round {number}: the retry has won without a key"
        node_a.send_signal(signal.SIGCONT)
        flush(a)
        assert {key: create_revision(leader, key) for key in won} == won, f"round {number}"

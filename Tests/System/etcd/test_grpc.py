"""How calls of gRPC end: by deadlines, cancellation, a missing leader, and requests that cannot be taken."""

import re
import signal

import pytest
from testbed.support.callers import api
from testbed.support.commands import output_of
from testbed.support.etcd import call, etcdctl
from testbed.support.grpc import LOCK, OK, PUT, RANGE, WATCH, message, request
from testbed.support.waiting import eventually, wait_status


@pytest.mark.smoke
def test_a_contender_leaves_the_line_at_its_deadline_or_when_it_cancels(node, connect):
    channel = connect(node)
    for lease in (1, 2, 3):
        call(api(node), "lease/grant", ID=lease, TTL=600)
    assert channel.ask(LOCK, request(b"door", 1)) == OK
    assert channel.ask(LOCK, request(b"door", 2), grpc_timeout="200m") == (4, "context deadline exceeded")
    waiting = channel.start(LOCK, request(b"door", 3))
    eventually("the contender's key", lambda: api(node).get("door/3").status == 200)
    channel.cancel(waiting)
    eventually("both keys to go", lambda: [api(node).get(f"door/{n}").status for n in (1, 2, 3)] == [200, 404, 404])


@pytest.mark.smoke
def test_watches_end_with_their_stream_and_their_connection(node, connect):
    def wait_watches(count):
        eventually(f"{count} watches", lambda: b"\nraftd_etcd_watches %d\n" % count in node.get("/metrics").body)

    channel = connect(node)
    calls = [channel.start(WATCH, request(message(b"key"))) for _ in range(2)]
    wait_watches(2)
    channel.cancel(calls[0])
    wait_watches(1)
    channel.close()
    wait_watches(0)


def test_only_calls_that_require_a_leader_end_without_one(cluster, connect):
    node, *others = cluster.nodes
    channel, no_leader = connect(node), (14, "etcdserver: no leader")
    strict, patient = (channel.start(WATCH, request(message(b"key")), hasleader=word) for word in ("true", "false"))
    channel.wait(lambda: channel.bodies[strict] and channel.bodies[patient])
    for other in others:
        other.kill()
    wait_status(node, "to know no leader", lambda status: not status.get("leader_id"))
    assert channel.status(strict) == no_leader
    assert channel.ask(PUT, request(b"key", b"lost"), hasleader="true") == no_leader
    cluster.start(others)
    eventually("a write", lambda: channel.ask(PUT, request(b"key", b"later")) == OK)
    channel.wait(lambda: b"later" in channel.bodies[patient])
    assert b"lost" not in channel.bodies[patient]


@pytest.mark.debian("etcd-client")
def test_a_cluster_serves_without_a_founder_that_never_reported_its_release(new_cluster, connect):
    """It dies before the first election."""
    cluster = new_cluster("--election-timeout-min=6000", "--election-timeout-max=7000")
    lost, node, other = cluster.nodes
    for each in cluster.nodes:
        each.start()
    for each in (node, other):
        wait_status(each, "to meet it", lambda status: f"{lost.node_id} reachable" in (status["not_ready"] or ""))
    lost.kill()
    cluster.wait_ready([node, other])
    assert node.get("/health").status == 200
    assert connect(node).ask(PUT, request(b"key", b"value")) == OK
    cluster.start([lost])
    assert output_of(*etcdctl(lost), "get", "key") == "key\nvalue\n"


def test_a_request_that_cannot_be_taken_ends_only_its_call(node, connect):
    channel, put = connect(node), request(b"key", b"value")
    assert channel.ask(PUT, (3 << 20).to_bytes(5), ends=False) == (
        8,
        "grpc: received message larger than max (3145728 vs. 2097152)",
    )
    assert channel.ask(PUT, b"\1" + put[1:])[0] == 12
    assert channel.ask("/etcdserverpb.KV/RangeStream", put)[0] == 12
    assert channel.ask(PUT, b"\0\0\0\0\1\xff")[0] == 3
    for path in (PUT, WATCH):
        assert channel.ask(path, put[:-1]) == (13, "the call ended before its request was complete")
    assert api(node).get("key").status == 404
    assert channel.ask(RANGE, request(b"key")) == OK


def test_a_request_is_the_same_at_every_split_point(node, connect):
    channel = connect(node)
    for cut in range(15):
        put = request(b"key", b"%02d" % cut)
        started = channel.start(PUT, put[:cut], ends=False)
        if cut < len(put):
            channel.settle()
        channel.send(started, put[cut:])
        assert (channel.status(started), api(node).get("key").body) == (OK, b"%02d" % cut)


def test_a_burst_of_large_writes_waits_for_room(node_clock, node, connect):
    """They become whole at once, and are more than the 64 MiB that a node has under way."""
    channel, put = connect(node), request(b"key", bytes(1 << 20))
    with node_clock.slowed():
        calls = [channel.start(PUT, put[:-1], ends=False) for _ in range(70)]
        channel.settle()
    for started in calls:
        channel.http2.send_data(started, put[-1:], end_stream=True)
    # A slow disk may take too long for some.
    assert set(map(channel.status, calls)) - {(14, "etcdserver: request timed out")} == {OK}


def test_progress_on_request_covers_what_another_node_has_acknowledged(steady_cluster, connect):
    leader = steady_cluster.wait_leader()
    follower = next(node for node in steady_cluster.nodes if node is not leader)
    writer, watcher = connect(leader), connect(follower)
    watch = watcher.start(WATCH, request(message(b"key")), ends=False)
    watcher.wait(lambda: watcher.bodies.pop(watch, None))
    for revision in range(2, 12):
        follower.send_signal(signal.SIGSTOP)
        assert writer.ask(PUT, request(b"elsewhere")) == OK
        # The request for progress is field 3; so is the revision in the answer's header, before the term.
        watcher.send(watch, b"\0\0\0\0\2\x1a\0", ends=False)
        follower.send_signal(signal.SIGCONT)
        watcher.wait(lambda: watcher.bodies[watch])
        assert b"\x18%c\x20" % revision in watcher.bodies.pop(watch)


def test_an_observer_misses_no_proclamation(node, connect):
    channel, values = connect(node), [b"value%02d" % number for number in range(50)]
    assert channel.ask(PUT, request(b"vote/1", values[0])) == OK
    observer = channel.start("/v3electionpb.Election/Observe", request(b"vote"))
    channel.wait(lambda: channel.bodies[observer])
    for value in values[1:]:
        channel.start(PUT, request(b"vote/1", value))
    channel.wait(lambda: values[-1] in channel.bodies[observer])
    assert re.findall(rb"value\d\d", channel.bodies[observer]) == values


def test_a_node_that_stops_ends_its_watches_and_answers_the_write_that_has_begun(node_clock, cluster, connect):
    node = cluster.wait_leader()
    channel, put = connect(node), request(b"key", b"value")
    watch = channel.start(WATCH, request(message(b"other")), ends=False)
    channel.wait(lambda: channel.bodies[watch])
    write = channel.start(PUT, put[:-1], ends=False)
    channel.settle()
    with node_clock.slowed():
        node.ask_to_stop()
        channel.wait(lambda: channel.http2.is_told_to_go)
        assert channel.status(watch) == (14, "etcdserver: server stopped")
        channel.send(write, put[-1:])
        assert channel.status(write) == OK
    assert node.wait_stopped() == 0
    assert api(cluster.wait_leader()).get("key").body == b"value"


@pytest.mark.debian("etcd-client")
def test_a_watch_goes_on_elsewhere_while_each_node_is_restarted(cluster, spawn):
    watch = spawn(*etcdctl(*cluster.nodes), "watch", "key", "--rev=1")
    for node in cluster.nodes:
        assert node.stop() == 0
        output_of(*etcdctl(*cluster.running), "put", "key", f"without-{node.node_id}")
        watch.wait_for(f"without-{node.node_id}")
        cluster.start([node])
    assert watch.output.count("without-") == 3

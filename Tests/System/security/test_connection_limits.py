"""What strangers cannot use up."""

from contextlib import suppress

import pytest
from testbed.client import NoAnswer, NotSent
from testbed.support.callers import api, peer, refusal
from testbed.support.nodes import roles
from testbed.support.secure import secure_cluster
from testbed.support.waiting import eventually

from .silent import connect_silently


@pytest.mark.extended
def test_who_says_nothing_disturbs_nobody_and_is_sent_away(secure):
    """etcd CVE-2026-73500, Consul CVE-2020-7219 and CVE-2020-13250."""
    client = api(secure.cluster.wait_leader(), secure.token)
    closed = connect_silently(2000, client.port)
    for number in range(20):
        assert client.put(f"busy/{number}", "value").status == 201
        assert client.get(f"busy/{number}").text == "value"
    assert closed.result() == 2000


@pytest.mark.extended
def test_one_address_cannot_take_all_places_of_the_cluster_port(secure):
    """Consul CVE-2020-7219."""
    client = peer(secure.cluster.nodes[0], secure.token)
    closed = connect_silently(128, client.port)
    neighbour = client.having(source="127.0.0.2")
    assert refusal(neighbour.ask("GET", "/livez")) == (503, "overloaded")
    assert client.ask("GET", "/livez").status == 200
    closed.result()
    # The node counts a connection until its close has completed, which is after the client sees it.
    eventually("the address to be admitted", lambda: neighbour.ask("GET", "/livez").status == 200)


def test_the_body_of_a_stranger_is_not_waited_for(secure):
    """Nats CVE-2026-27571, CVE-2026-27889 and CVE-2026-33219; Consul CVE-2025-11374 and CVE-2025-11375. The body is
    announced and never comes."""
    node = secure.cluster.nodes[0]
    length = {"Content-Length": str(64 << 20)}
    assert refusal(peer(node).ask("POST", "/raft/append-entries", headers=length)) == (403, "no_certificate")
    answer = api(node).put("x", None, length)
    assert refusal(answer) == (401, "unauthorized")
    assert answer.headers["www-authenticate"] == 'Bearer realm="raftd"'


@pytest.mark.extended
def test_a_new_leader_finds_its_followers(programs, tmp_path, cleanup):
    """Consul CVE-2020-7219. Strangers fill the cluster ports, each address within its limit, and the leader is lost."""
    secure = cleanup.enter_context(secure_cluster(programs, tmp_path))
    leader, others = roles(secure.cluster)
    crowds = [connect_silently(1024, node.cluster_port, addresses=10) for node in others]
    leader.kill()

    def is_written():
        with suppress(NotSent, NoAnswer):
            # 200 if an earlier attempt was carried out without an answer.
            return api(others[0], secure.token).put("after", "value").status in (200, 201)

    eventually("a new leader to take writes", is_written)
    assert api(others[1], secure.token).get("after").text == "value"
    for closed in crowds:
        closed.result()

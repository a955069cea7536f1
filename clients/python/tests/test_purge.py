"""`purge()`, against real nodes and in virtual time."""

import json
import pickle
from contextlib import suppress
from uuid import uuid4

import pytest
import raftd
from raftd import Client
from raftd._client.purge import purge
from raftd._core import cluster as _cluster
from raftd._core.steps import Send
from raftd._http.messages import Answer
from servers import VERSION
from testbed.cluster import Cluster
from testbed.node import Node
from virtual import Clock, carry_out


def stores(node: Node, marker: str) -> bool:
    for file in node.directory.rglob("*"):
        with suppress(FileNotFoundError):
            if file.is_file() and marker.encode() in file.read_bytes():
                return True
    return False


@pytest.mark.extended
def test_it_names_a_member_that_is_down_and_then_erases_everywhere(cluster: Cluster, urls: list[str]) -> None:
    marker = uuid4().hex
    with Client(*urls, timeout=50) as client:
        client.session("erased").append_message(marker)
        assert all(info.size and info.size > len(marker) for info in client.session_details())
        client.put("erased", marker)
        client.transaction([], [raftd.Get("erased"), raftd.Put("seen", "")], idempotency_key="read")
        client.delete("erased")
        client.session("erased").delete()
        leader = cluster.wait_leader()
        cluster.wait_for("the marker on disk", lambda: stores(leader, marker))
        leader.kill()
        with pytest.raises(raftd.PurgeIncomplete, match=leader.node_id) as caught:
            client.purge(timeout=0)
        assert leader.node_id in [member.node_id for member in pickle.loads(pickle.dumps(caught.value)).members]
        cluster.start([leader])
        client.purge()
        assert not any(stores(node, marker) for node in cluster.nodes)
        with pytest.raises(raftd.OutcomeErased):
            client.transaction([], [raftd.Get("erased"), raftd.Put("seen", "")], idempotency_key="read")


@pytest.mark.parametrize(("timeout", "pending"), [(40, ["n1", "n2"]), (600, ["n1"])])
def test_it_polls_through_an_outage_until_only_leftovers_remain(timeout: float, pending: list[str]) -> None:
    clock = Clock()
    start = clock.now

    def send(step: Send) -> Answer:
        if step.request.is_write:
            return Answer(200, VERSION, b'{"index": 7}')
        assert step.request.path == "/v1/purge?index=7"
        if clock.now < start + 30:
            return Answer(503)
        members = [
            {"node_id": "n1", "done": False, "reason": None, "leftovers": ["old"]},
            {"node_id": "n2", "done": clock.now > start + 60, "reason": "unreachable", "leftovers": []},
        ]
        return Answer(200, VERSION, json.dumps({"done": False, "members": members}).encode())

    with pytest.raises(raftd.PurgeIncomplete, match="n1: .*remove old") as caught:
        carry_out(purge(_cluster.Cluster(("http://127.0.0.1:1",), None, None, 10, clock), timeout), clock, send)
    assert [member.node_id for member in caught.value.members] == pending
    assert clock.now < start + 62
